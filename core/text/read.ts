import { readFileSync } from 'node:fs'

/** Undefined if the file is missing or unreadable. */
export const readText = (path: string): string | undefined => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return undefined
  }
}

/** Undefined if the text is missing or is not JSON. */
export const parseJson = (text = ''): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
