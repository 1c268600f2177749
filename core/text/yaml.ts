import { type Document, parseDocument, type YAMLError } from 'yaml'

export type Complaint = Readonly<{ offset: number; message: string }>

/** The parser's errors and warnings. Warnings count too, because the parsed value would differ from the written one. */
export const complaintsOf = ({ errors, warnings }: Document, text: string): readonly Complaint[] => {
  const all = [...errors, ...warnings].map((error) => ({ offset: error.pos[0], message: wordsOf(error) }))
  if (all.length === 0) return all
  // For these mistakes, the parser reports a misleading error on another line.
  const found = SPACES.flatMap(([pattern, message]) => {
    const offset = text.search(pattern)
    return offset < 0 ? [] : [{ offset, message }]
  })
  return found.length === 0 ? all : found
}

const SPACES = [
  [/(?<=^ *)\t[\t ]*[^\s#]/m, 'Tabs are not allowed as indentation: use spaces'],
  [/\u00a0/, 'this is a non-breaking space: type an ordinary one'],
] as const

const wordsOf = ({ code, message }: YAMLError): string => {
  if (code === 'TAG_RESOLVE_FAILED')
    return `${message.replace('Unresolved tag: ', '')} is not supported: write the value itself, and keep secrets with playbooks/secrets.mjs`
  return code === 'MULTIPLE_DOCS' ? 'a second document begins here: remove the line with ---' : message
}

/** A YAML text as plain values. @throws SyntaxError with the first complaint */
export const parseYaml = (text: string): unknown => {
  const document = parseDocument(text, { prettyErrors: false })
  const [first] = complaintsOf(document, text)
  if (first !== undefined) throw new SyntaxError(first.message)
  return document.toJS()
}
