// Keeps a peer's copy of the problem history in a file. The file's modification time says when the daemon last ran.
import { readFile, stat, utimes } from 'node:fs/promises'
import { parseObject } from '../peer/records.ts'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import type { JsonObject } from '../objects/json.ts'
import { type History, readHistory } from './model/history.ts'
import type { HistoryStorage } from './types.ts'

/** What JSON.parse has made is JSON. */
const isJson = (parsed: object | undefined): parsed is JsonObject => parsed !== undefined

/** The JSON object in these bytes; an empty one if they hold none. */
export function jsonIn(bytes: Uint8Array): JsonObject {
  const parsed = parseObject(bytes)
  return isJson(parsed) ? parsed : {}
}

/** The storage in this file. A damaged file counts as none: the other peers have copies. */
export function historyFile(path: string): HistoryStorage {
  let saved: History | undefined
  return {
    load: async () => {
      const bytes = await readFile(path).catch(ifMissing(undefined))
      const history = bytes && readHistory(jsonIn(bytes))
      return history && { history, aliveMs: Math.round((await stat(path)).mtimeMs) }
    },
    save: async (history, nowMs) => {
      const isSaved = history === saved
      // After a failure, the next call writes the whole file.
      saved = undefined
      if (!isSaved) await writeFileAtomic(path, JSON.stringify(history), { mode: 0o600, flush: true })
      await utimes(path, new Date(nowMs), new Date(nowMs))
      saved = history
    },
  }
}
