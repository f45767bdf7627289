// Whom `shoal doctor` asks. In a large cluster a question to each machine would cost a connection and a tunnel to each,
// so there it asks those that the cluster depends on, and a sample of the others. Pure.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { fewMachines } from '../../base/many.ts'

/** Of the machines without the state, so many that are missed are asked, and so many that seem well. */
const sampleMachines = 8

export interface Examined {
  readonly asked: readonly PeerRecord[]
  /** Not asked, though this peer misses them. */
  readonly missed: readonly PeerRecord[]
}

/**
 * `misses`: whom `self` takes for dead or suspect. The sample follows `self` in the table, so it is the same each time,
 * and another on each machine.
 */
export function chooseExamined(records: readonly PeerRecord[], self: PeerId, misses: ReadonlySet<PeerId>): Examined {
  const others = records.filter(({ peer }) => peer !== self)
  if (records.length <= fewMachines) return { asked: others, missed: [] }
  const at = Math.max(
    0,
    records.findIndex(({ peer }) => peer === self),
  )
  const stateless = [...others.slice(at), ...others.slice(0, at)].filter(({ role }) => role === 'guest')
  const missed = stateless.filter(({ peer }) => misses.has(peer))
  const sample = new Set([
    ...missed.slice(0, sampleMachines),
    ...stateless.filter(({ peer }) => !misses.has(peer)).slice(0, sampleMachines),
  ])
  return {
    asked: others.filter((record) => record.role !== 'guest' || sample.has(record)),
    missed: missed.slice(sampleMachines),
  }
}
