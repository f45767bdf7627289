// A guest's transaction on its way to a full peer, and what became of it on its way back.
import type { TransactionResult } from '../../../protocol/message/transaction.ts'
import type { NoAgreement } from '../../base/agreed-state.ts'
import { isObject, parseObject, type Json } from '../records.ts'

/** `transaction`: encoded. */
export const writeQuestion = (transaction: Uint8Array): Uint8Array =>
  Buffer.from(JSON.stringify({ what: 'write', transaction: Buffer.from(transaction).toString('base64') }))

/** The encoded transaction of a question. */
export function writtenIn({ transaction }: Json): Uint8Array {
  return Buffer.from(typeof transaction === 'string' ? transaction : '', 'base64')
}

export const writeAnswer = (outcome: TransactionResult | NoAgreement): Uint8Array =>
  Buffer.from(JSON.stringify(typeof outcome === 'string' ? { refused: outcome } : { result: outcome }))

const reasons: readonly NoAgreement[] = [
  'noMajority',
  'behind',
  'overloaded',
  'diskFull',
  'maybe',
  'stopped',
  'removed',
]

/** Reads an answer; what cannot be read may stand for anything. */
export function readWriteAnswer(frame: Uint8Array): TransactionResult | NoAgreement {
  const { result, refused, isUnread } = parseObject(frame) ?? {}
  // A peer that does not have the guest in its table yet.
  if (isUnread === true) return 'behind'
  if (isObject(result) && typeof result['revision'] === 'number') {
    const { kind, revision, condition } = result
    if (kind === 'applied') return { kind, revision }
    if (kind === 'refused' && typeof condition === 'number') return { kind, revision, condition }
  }
  return reasons.find((reason) => reason === refused) ?? 'maybe'
}
