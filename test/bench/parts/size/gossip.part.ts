// The row of `bench size` about gossip over real connections, by which the leader of a small cluster reaches every peer
// itself.
import { join } from 'node:path'
import { besideReference, referenced } from '../reference.ts'
import type { WireAnswer } from '../size-wire.ts'
import { printedBy, runPart } from './part.ts'

/** Processor time, as a ratio to the reference computation. */
const mostSend = 0.055

function sendMs(): number {
  const answer: WireAnswer = JSON.parse(printedBy(join(import.meta.dirname, '../size-wire.ts')))
  return answer.sendMs
}

await runPart(async () =>
  referenced('the leader sends one batch to one more peer', await besideReference(sendMs), mostSend),
)
