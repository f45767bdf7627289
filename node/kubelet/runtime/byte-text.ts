// Bytes as text and back without loss, for Secrets in environment variables: their values may be any bytes, and are
// joined with text by $(NAME). A byte that is no UTF-8 stands as a lone surrogate, U+DC80 to U+DCFF, which no valid
// text has (Python's surrogateescape, PEP 383).
import { isUtf8 } from 'node:buffer'

// A mark at the beginning is part of the value.
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const encoder = new TextEncoder()
const escaped = 0xdc00

/** How many bytes a character that begins so should have; 0 if none does. */
const lengthOf = (first: number): number =>
  first < 0x80 ? 1 : first < 0xc2 ? 0 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : first < 0xf5 ? 4 : 0

/** The bytes as text. */
export function textOfBytes(bytes: Uint8Array): string {
  if (isUtf8(bytes)) return decoder.decode(bytes)
  const parts: string[] = []
  for (let at = 0; at < bytes.length;) {
    const first = bytes[at] ?? 0
    const character = bytes.subarray(at, at + lengthOf(first))
    const isText = character.length > 0 && isUtf8(character)
    parts.push(isText ? decoder.decode(character) : String.fromCharCode(escaped + first))
    at += isText ? character.length : 1
  }
  return parts.join('')
}

/** The bytes that textOfBytes was given; of other text its UTF-8. */
export function bytesOfText(text: string): Uint8Array {
  if (text.isWellFormed()) return encoder.encode(text)
  return Buffer.concat(
    [...text].map((character) => {
      const code = character.codePointAt(0) ?? 0
      return code >= escaped + 0x80 && code <= escaped + 0xff
        ? Uint8Array.of(code - escaped)
        : encoder.encode(character)
    }),
  )
}
