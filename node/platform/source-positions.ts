// Makes stack traces of the linked program name the sources. Each linked file has a sorted table beside it, `.lines`,
// whose records are four 32-bit numbers: line and column in the file, the number of a source, and the line there. It is
// searched on disk, since a source map would take megabytes in every thread. Each thread of the linked program imports
// this first.
import { closeSync, fstatSync, openSync, readFileSync, readSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** Names of the sources from the project's top, which is two folders above; beside the tables. */
export const sourceNames = 'sources.json'

interface Origin {
  readonly source: number
  readonly line: number
}

/** Binary search for the last record at or before a position. */
function search(table: number, line: number, column: number): Origin | undefined {
  const record = new Uint32Array(4)
  let found: Origin | undefined
  let low = 0
  let high = fstatSync(table).size / record.byteLength
  while (low < high) {
    const middle = Math.floor((low + high) / 2)
    readSync(table, record, 0, record.byteLength, middle * record.byteLength)
    const [startLine = 0, startColumn = 0, source = 0, sourceLine = 0] = record
    if (startLine > line || (startLine === line && startColumn > column)) {
      high = middle
    } else {
      found = { source, line: sourceLine }
      low = middle + 1
    }
  }
  return found
}

/** The position in the sources of one in a linked file; undefined when nothing tells. */
function sourceOf(file: string, line: number, column: number): string | undefined {
  const table = openSync(`${file}.lines`, 'r')
  try {
    const origin = search(table, line, column)
    if (origin === undefined) return undefined
    const names: readonly string[] = JSON.parse(readFileSync(join(dirname(file), sourceNames), 'utf8'))
    const name = names[origin.source]
    if (name === undefined) return undefined
    return `${pathToFileURL(join(dirname(file), '../../..', name)).href}:${origin.line}`
  } finally {
    closeSync(table)
  }
}

/** One frame of a stack trace with the position in the sources. `folder` is the address of the linked files. */
export function named(frame: string, folder: string): string {
  return frame.replace(/file:\/\/[^\s()]+\.js:\d+:\d+/, (position) => {
    const [, file = '', line, column] = /^(.+):(\d+):(\d+)$/.exec(position) ?? []
    if (!file.startsWith(folder)) return position
    try {
      return sourceOf(fileURLToPath(file), Number(line), Number(column)) ?? position
    } catch {
      // An error must be told also when its position cannot be read, as when no more files may be open.
      return position
    }
  })
}

const folder = new URL('.', import.meta.url).href

// V8 asks when somebody reads the stack, not when an error is made (V8, stack trace API).
Error.prepareStackTrace = (error, frames) =>
  [String(error), ...frames.map((frame) => `    at ${named(String(frame), folder)}`)].join('\n')
