// The path of a request as routes are compared with it: decoded, with dot segments resolved and slashes merged, so that
// no other spelling of a path leads past its rule. Pure. Sources: RFC 3986, sections 5.2.4 and 6.2.2; nginx
// documentation, `location`.

/** A request's target, read. */
export interface RequestTarget {
  /** The normal form of its path, which routes are compared with. It is percent-encoded only where a path must be. */
  readonly path: string
  /** Path and query for the backend: as the client wrote them, unless the backend could take that for another path. */
  readonly target: string
  /** The host of a target that is a whole URL. It counts instead of the header. */
  readonly authority?: string
}

/** Nearly all targets are normal as they come. */
const plainTarget = /^((?:\/[\w~!$&'()*+,=:@-][\w.~!$&'()*+,;=:@-]*)*\/?)(?:\?[^#]*)?$/
const wholeUrl = /^https?:\/\/([^/?#@]+)(?=$|[/?#])/i
const plainCharacter = /[\w.~!$&'()*+,;=:@/-]/
/** Dot segments for servers that take `\` for a slash or cut `;parameters` off, and the end of a C string. */
const ambiguous = /(?:\/|%5C)\.\.(?:;|%5C)|%5C\.\.(?:\/|$)|%00/
/** A segment with the slash before it, which may be encoded. */
const rawSegment = /(?:\/|%2f)(?:(?!%2f)[^/])*/gi

const encodedByte = (byte: number): string => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`

/** Each byte in its one spelling. Characters stand for bytes, as HTTP's parsers hand them over. */
function respelled(text: string): string {
  return text.replace(/%([\da-f]{2})|[^\w.~!$&'()*+,;=:@/-]/gi, (found, hex: string | undefined) => {
    const byte = hex === undefined ? found.charCodeAt(0) : Number.parseInt(hex, 16)
    const character = String.fromCharCode(byte)
    return plainCharacter.test(character) ? character : encodedByte(byte)
  })
}

const merged = (path: string): string => path.replace(/\/{2,}/g, '/')

/** The path without dot segments, all else spelled as it was; undefined if it leads above the root. */
function withoutDots(path: string): string | undefined {
  const segments = path.match(rawSegment) ?? []
  const names = segments.map(respelled)
  if (!names.includes('/.') && !names.includes('/..')) return path
  const kept: string[] = []
  for (const [at, name] of names.entries()) {
    if (name === '/..' && kept.pop() === undefined) return undefined
    if (!/^\/\.{0,2}$/.test(name)) kept.push(segments[at] ?? '')
  }
  const endsAsFolder = /^\/\.{0,2}$/.test(names.at(-1) ?? '')
  return kept.join('') + (endsAsFolder ? '/' : '')
}

/** Reads the target of a request; undefined if it names no path, or one that servers disagree about. */
export function readTarget(written: string): RequestTarget | undefined {
  const plain = plainTarget.exec(written)?.[1]
  if (plain !== undefined && plain !== '') return { path: plain, target: written }
  if (written === '*') return { path: written, target: written }
  const [origin = '', authority] = wholeUrl.exec(written) ?? []
  const [, rawPath = '', query = ''] = /^([^?#]*)([^#]*)/.exec(written.slice(origin.length)) ?? []
  if (authority === undefined && !rawPath.startsWith('/')) return undefined
  const resolved = withoutDots(rawPath)
  if (resolved === undefined) return undefined
  // Parsers of URLs take what follows two slashes for a host.
  const sent = resolved.replace(/^(?:[/\\]|%2f)*/i, '/')
  const path = merged(respelled(sent))
  if (ambiguous.test(path) || /\/\.\.?(?:\/|$)/.test(path)) return undefined
  return { path, target: sent + query, ...(authority === undefined ? {} : { authority }) }
}

/** Text with all that is not printable ASCII percent-encoded as UTF-8. */
export function asAscii(text: string): string {
  return text.replace(/[^!-~]+/g, (found) => Array.from(new TextEncoder().encode(found), encodedByte).join(''))
}

/** Text from a request, a character for each byte, with the bytes above ASCII percent-encoded. */
export const encodeRawBytes = (text: string): string =>
  text.replace(/[\x80-\xff]/g, (found) => encodedByte(found.charCodeAt(0)))

/** The normal form of a path that a rule names. */
export const normalPath = (path: string): string => merged(respelled(asAscii(path)))

/** What follows the prefix of a rule in a path that it matches, spelled as the client spelled it. */
export function afterPrefix(path: string, prefix: string): string {
  let left = normalPath(prefix)
    .split('/')
    .filter((name) => name !== '').length
  const segments = path.match(rawSegment) ?? []
  while (left > 0 && segments.length > 0) if (respelled(segments.shift() ?? '') !== '/') left--
  return segments.join('').replace(/^%2f/i, '/')
}

/** A longer expression counts as none: reading it would keep API and proxy busy. */
export const mostPatternLength = 4_096

/** Whether a regular expression has an alternative outside of all groups. */
function hasOuterAlternative(pattern: string): boolean {
  let rest = pattern.replace(/\\.|\[[^\]]*\]/g, '_')
  for (let before = ''; before !== rest;) [before, rest] = [rest, rest.replace(/\([^()]*\)/g, '_')]
  return rest.includes('|')
}

/**
 * The whole elements with which a path pattern begins: `/api` for `/api(/|$)(.*)` and for `/api/v[12]`, and `/` for
 * `/api.*`.
 */
export function prefixOfPattern(pattern: string): string {
  if (pattern.length > mostPatternLength || hasOuterAlternative(pattern)) return '/'
  // A dot between letters is meant as a dot.
  const literal = /^(?:[^\\.+*?()|[\]{}^$]|\.(?=\w))*/.exec(pattern)?.[0] ?? ''
  const rest = pattern.slice(literal.length)
  const endsElement = rest === '' || rest === '$' || /^\((?:\/\|\$|\$\|\/)\)(?![?*{])/.test(rest)
  if (endsElement) return normalPath(literal)
  const certain = /^[?*{]/.test(rest) ? literal.slice(0, -1) : literal
  return normalPath(certain.slice(0, certain.lastIndexOf('/'))) || '/'
}
