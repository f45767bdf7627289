// Looks for texts in stored objects without parsing them, so that a peer need not decode what is none of its business.
// Stored bytes are what JSON.stringify writes (objects/encoding.ts): a field with a text has one spelling, and quotes
// within texts are escaped. How deep a field lies is not seen, so a find may be a label of that name; but what is not
// found is not there.

const quote = '"'.charCodeAt(0)

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)

/** A name without its first quote: a search stops at each byte that is like its first, and JSON is full of quotes. */
const searched = (name: string): string => JSON.stringify(name).slice(1)

/** Where `wanted` follows a quote, from `from` on; -1 if nowhere. */
function fieldIn(buffer: Buffer, wanted: Buffer, from: number): number {
  let at = buffer.indexOf(wanted, from)
  while (at !== -1 && buffer[at - 1] !== quote) at = buffer.indexOf(wanted, at + 1)
  return at
}

/** Makes a test whether stored bytes have a field of this name with this text, at any depth. */
export function hasText(name: string, text: string): (bytes: Uint8Array) => boolean {
  const wanted = Buffer.from(`${searched(name)}:${JSON.stringify(text)}`)
  return (bytes) => fieldIn(bufferOf(bytes), wanted, 0) !== -1
}

/**
 * Makes a search for the texts of all fields of this name, at any depth. Only for texts that need no escapes, such as
 * names.
 */
export function textsNamed(name: string): (bytes: Uint8Array) => readonly string[] {
  const beginning = Buffer.from(`${searched(name)}:"`)
  return (bytes) => {
    const buffer = bufferOf(bytes)
    const texts: string[] = []
    for (let at = fieldIn(buffer, beginning, 0); at !== -1; at = fieldIn(buffer, beginning, at + 1)) {
      const from = at + beginning.length
      texts.push(buffer.toString('utf8', from, buffer.indexOf(quote, from)))
    }
    return texts
  }
}
