// Looks for texts in stored objects without parsing them, so that a peer need not decode what is none of its business. Stored bytes are what
// JSON.stringify writes (objects/encoding.ts): a field with a text has one spelling, and quotes within texts are escaped. How deep a field lies is
// not seen, so a find may be a label of that name; but what is not found is not there.

const quote = '"'.charCodeAt(0)

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)

/** Makes a test whether stored bytes have a field of this name with this text, at any depth. */
export function hasText(name: string, text: string): (bytes: Uint8Array) => boolean {
  const wanted = Buffer.from(`${JSON.stringify(name)}:${JSON.stringify(text)}`)
  return (bytes) => bufferOf(bytes).includes(wanted)
}

/** Makes a search for the texts of all fields of this name, at any depth. Only for texts that need no escapes, such as names. */
export function textsNamed(name: string): (bytes: Uint8Array) => readonly string[] {
  const beginning = Buffer.from(`${JSON.stringify(name)}:"`)
  return (bytes) => {
    const buffer = bufferOf(bytes)
    const texts: string[] = []
    for (let at = buffer.indexOf(beginning); at !== -1; at = buffer.indexOf(beginning, at + 1)) {
      const from = at + beginning.length
      texts.push(buffer.toString('utf8', from, buffer.indexOf(quote, from)))
    }
    return texts
  }
}
