// The question for the table and its answer, as they travel between a guest and a full peer. An answer that does not
// hold all that differs says so, and the guest asks for the rest.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { tableAnswerBytes } from '../limits.ts'
import { isObject, parseObject, strings } from '../records.ts'
import type { TablePart, TableRow } from './table.ts'

export interface TableAnswer {
  /** When what the answering peer applied last was agreed; whoever answers with an earlier time is behind. */
  readonly timeMs: number
  readonly leader: PeerId | undefined
  /** Parts that differ, by their number. */
  readonly parts: ReadonlyMap<number, readonly TableRow[]>
  /** Further parts differ. */
  readonly more: boolean
}

/** `have`: the parts that the guest has. `isShort`: it needs no records of other guests. */
export function tableQuestion(have: readonly TablePart[], isShort = false): Uint8Array {
  return Buffer.from(
    JSON.stringify({ what: 'table', have: have.map(({ hash }) => hash), ...(isShort ? { isShort } : {}) }),
  )
}

/** The answer to a question, of which `have` is the field. */
export function tableAnswer(
  table: readonly TablePart[],
  have: unknown,
  { timeMs, leader }: Pick<TableAnswer, 'timeMs' | 'leader'>,
): Uint8Array {
  const known = strings(have)
  const parts: { [part: number]: readonly TableRow[] } = {}
  let sizeBytes = 0
  let more = false
  for (const [number, { hash, rows }] of table.entries()) {
    if (hash === known[number]) continue
    const partBytes = Buffer.byteLength(JSON.stringify(rows))
    more = sizeBytes > 0 && sizeBytes + partBytes > tableAnswerBytes
    if (more) break
    parts[number] = rows
    sizeBytes += partBytes
  }
  return Buffer.from(JSON.stringify({ timeMs, leader, parts, more }))
}

/** Reads an answer; undefined when it is none. */
export function readTableAnswer(frame: Uint8Array): TableAnswer | undefined {
  const { timeMs, leader, parts, more } = parseObject(frame) ?? {}
  if (typeof timeMs !== 'number' || !isObject(parts)) return undefined
  return {
    timeMs,
    leader: typeof leader === 'string' ? leader : undefined,
    more: more === true,
    parts: new Map(
      Object.entries(parts).map(([number, rows]) => [
        Number(number),
        (Array.isArray(rows) ? rows : []).flatMap(readRow),
      ]),
    ),
  }
}

function readRow(row: unknown): readonly TableRow[] {
  const [key, value] = strings(row)
  return key === undefined || value === undefined ? [] : [[key, value]]
}
