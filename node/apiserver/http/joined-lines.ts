// Several lines as the bytes of one write. Watchers get the same lines one after the other, so the last result is kept
// for the next.

/** Makes a function that joins lines, each in the parts that `partsOf` makes of it. */
function joiner(partsOf: (line: Uint8Array) => readonly Uint8Array[]): (lines: readonly Uint8Array[]) => Buffer {
  let lastLines: readonly Uint8Array[] = []
  let last = Buffer.alloc(0)
  return (lines) => {
    if (lines.length !== lastLines.length || lines.some((line, at) => line !== lastLines[at])) {
      last = Buffer.concat(lines.flatMap(partsOf))
      lastLines = lines
    }
    return last
  }
}

const lineEnd = Buffer.from('\r\n')

/** The lines as they are. */
export const joinedLines = joiner((line) => [line])

/** Each line as a chunk of HTTP/1.1 (RFC 9112, 7.1). None may be empty, which would end the answer. */
export const chunkedLines = joiner((line) => [Buffer.from(`${line.length.toString(16)}\r\n`), line, lineEnd])
