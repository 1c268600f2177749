import type { Site } from './vars.ts'

// Servers read paths differently. nginx drops `.` and empty segments, Tomcat drops `;name=value`, Express ignores case,
// Rails drops `.json`, PHP frameworks drop `/index.php`, and URL parsers read `\` as `/` and `//name` as a host.

/** The start of a segment that a server may drop. */
const DROPPED = String.raw`[.]*[\x00-\x20/\\;]`
/** After a name: the start of a suffix that a server may drop. */
const SUFFIX = String.raw`[\x00-\x20.\\;]`
const END = '[^a-z0-9_~-]|$'

// No repetition spans segments, because HAProxy reads a match that takes too long as "no match".
const patternOf = ([first = '', ...rest]: readonly string[]): string => {
  const after = rest.length === 0 ? END : `${SUFFIX}|${patternOf(rest)}`
  return `/([^/]*[.]php/)?(${DROPPED}|${first.replaceAll('.', '[.]')}(${after}))`
}

/** A decoded path that matches `pattern` and contains `word` may be read as this path, or as one below it. */
export const spellingsOf = (path: string): Readonly<{ pattern: string; word: string }> => {
  const segments = path.split('/').slice(1)
  return { pattern: `^${patternOf(segments)}`, word: segments.at(-1) ?? '' }
}

/** The sites that decide whether a request needs the login. Sites after the last login cannot change that. */
export const deciding = <One extends Pick<Site, 'login'>>(sites: readonly One[]): readonly One[] =>
  sites.slice(0, sites.findLastIndex(({ login }) => login) + 1)
