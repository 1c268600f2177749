import { type Document, parseDocument, visit, type YAMLError } from 'yaml'

export type Complaint = Readonly<{ offset: number; message: string }>

/** The parser's errors and warnings. Warnings count too, because the parsed value would differ from the written one. */
export const complaintsOf = (document: Document, text: string): readonly Complaint[] => {
  if (/^[^\0]{0,3}\0[^\0]\0/.test(text)) return [{ offset: 0, message: 'the file is UTF-16: save it as UTF-8' }]
  const errors = [...document.errors, ...document.warnings]
  if (errors.length === 0) return text.includes('\uFFFD') ? undecodable(document) : []
  // For these mistakes, the parser reports a misleading error on another line.
  const found = MISTAKES.flatMap(([pattern, message]) => {
    const offset = text.search(pattern)
    return offset < 0 ? [] : [{ offset, message }]
  })
  return found.length > 0 ? found : errors.map((error) => ({ offset: error.pos[0], message: wordsOf(error, text) }))
}

const MISTAKES = [
  [/(?<=^ *)\t[\t ]*[^\s#]/m, 'Tabs are not allowed as indentation: use spaces'],
  [/\u00a0/, 'this is a non-breaking space: type an ordinary one'],
  [/\r(?!\n)/, 'this line ends with CR alone: save the file with LF or CRLF'],
  [/^<{7} /m, 'a merge conflict begins here: resolve it'],
] as const

/** Values with bytes that are not UTF-8, which Node reads as U+FFFD. In comments they do no harm. */
const undecodable = (document: Document): readonly Complaint[] => {
  const found: Complaint[] = []
  visit(document, {
    Scalar: (_, { source, range }) => {
      if (source?.includes('\uFFFD'))
        found.push({ offset: range?.[0] ?? 0, message: 'this text is not UTF-8: save the file as UTF-8' })
    },
  })
  return found
}

const wordsOf = ({ code, message, pos }: YAMLError, text: string): string => {
  const key = /^[\w.-]+:(?=\S)/.exec(text.slice(pos[0], pos[0] + 100))?.[0]
  if (key !== undefined && (code === 'MULTILINE_IMPLICIT_KEY' || code === 'MISSING_CHAR'))
    return `a space is missing after "${key}"`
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
