import { quote } from '../../remote/shell.ts'

export type Listed = Readonly<{ path: string; text: string }>

/**
 * Prints `twice:INDEX:FILE` for each foreign file that also lists one of these repositories. apt reads no sources at
 * all once a repository has two keys, even if the other file names no key.
 * Source: sources.list(5)
 */
export const listedTwice = (all: readonly Listed[]): string => `
twice() {
  {
    grep -lsE "^[[:blank:]]*deb(-src)?[[:blank:]]([^#]*[[:blank:]])?$3/?[[:blank:]]+$4([[:blank:]]|$)" /etc/apt/sources.list /etc/apt/sources.list.d/*.list || :
    for file in $(grep -lsE "^URIs:(.*[[:blank:]])?$3/?([[:blank:]]|$)" /etc/apt/sources.list.d/*.sources); do
      [ "$file" = "$2" ] || ! grep -qE "^Suites:(.*[[:blank:]])?$4([[:blank:]]|$)" "$file" || grep -qiE '^Enabled:[[:blank:]]*(no|false|0)' "$file" || echo "$file"
    done
  } | sed "s/^/twice:$1:/"
}
${all.map(({ path, text }, index) => `twice ${index} ${quote(path)} ${quote(oneOf(text, 'URIs'))} ${quote(oneOf(text, 'Suites'))}`).join('\n')}`

/** An extended regular expression that matches any word of a field. */
const oneOf = (text: string, field: string): string => {
  const [, value = ''] = new RegExp(`^${field}: (.*)$`, 'm').exec(text) ?? []
  return `(${value
    .split(' ')
    .map((word) => word.replace(/(?<=.)\/$/, '').replaceAll(/[.+*?()[\]{}|^$\\]/g, '\\$&'))
    .join('|')})`
}
