// The text of a file as people save it. Editors and shells of Windows write a byte order mark, and UTF-16. Pure.

/** The encoding that a byte order mark names, or that the zero byte of a first ASCII character shows. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  const [first, second] = bytes
  if (first === undefined || second === undefined) return 'utf-8'
  if ((first === 0xff && second === 0xfe) || (first !== 0 && second === 0)) return 'utf-16le'
  if ((first === 0xfe && second === 0xff) || (first === 0 && second !== 0)) return 'utf-16be'
  return 'utf-8'
}

/** The text, without a byte order mark. What is not valid in its encoding becomes U+FFFD. */
export const savedText = (bytes: Uint8Array): string => new TextDecoder(encodingOf(bytes)).decode(bytes)

/** Its lines, whichever system ended them. */
export const linesOf = (text: string): readonly string[] => text.split(/\r\n?|\n/)
