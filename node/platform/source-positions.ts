// Stack traces of the linked program name the sources. Its files have a table beside them, `.lines`: for each line the number of a
// source and the line there, eight bytes together. So a position is one short read, and takes no memory; a source map would take
// megabytes in every thread. Each thread of the linked program imports this first; from sources nobody does.
import { closeSync, openSync, readFileSync, readSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'

/** Bytes for one line in the table. */
export const lineBytes = 8

/** Names of the sources from the project's top, which is two folders above; beside the tables. */
export const sourceNames = 'sources.json'

/** The position in the sources of one in a linked file; undefined when nothing tells. */
function sourceOf(file: string, line: number): string | undefined {
  const record = Buffer.alloc(lineBytes)
  const table = openSync(`${file}.lines`, 'r')
  try {
    if (readSync(table, record, 0, lineBytes, (line - 1) * lineBytes) < lineBytes) return undefined
  } finally {
    closeSync(table)
  }
  const names: readonly string[] = JSON.parse(readFileSync(join(dirname(file), sourceNames), 'utf8'))
  const name = names[record.readUInt32LE(0)]
  return name === undefined
    ? undefined
    : `${pathToFileURL(join(dirname(file), '../../..', name)).href}:${record.readUInt32LE(4)}`
}

/** One frame of a stack trace with the position in the sources. `folder` is the address of the linked files. */
export function named(frame: string, folder: string): string {
  return frame.replace(/file:\/\/[^\s()]+\.js:\d+:\d+/, (position) => {
    const [, file = '', line = ''] = /^(.+):(\d+):\d+$/.exec(position) ?? []
    if (!file.startsWith(folder)) return position
    try {
      return sourceOf(fileURLToPath(file), Number(line)) ?? position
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
