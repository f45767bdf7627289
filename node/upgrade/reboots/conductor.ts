// The leader's part in turns to reboot: it has the next step agreed, keeps new Pods off the machines whose turn it is,
// and evicts those that are under a disruption budget. It keeps nothing between two looks, and is loaded when the first
// machine asks for a turn.
import { isDeepStrictEqual } from 'node:util'
import { rebootsLevel, sizeLevel } from '../../../protocol/base/levels.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import { fewMachines } from '../../base/many.ts'
import type { Client } from '../../client/client.ts'
import { ApiError, isConflict } from '../../client/errors.ts'
import { nodes, pods } from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { hasOtherNode } from '../../objects/pods/shutdown.ts'
import { isUpgrading, putJson, unchanged, upgradeKey } from '../../peer/records.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { StateReader } from '../../store/types.ts'
import { readShares } from '../budget-reading.ts'
import { fitsBeside } from '../budget-shares.ts'
import { judgedMost, looksWithoutWish, upgradeCommitMs, upgradeLookMs } from '../limits.ts'
import type { Machine } from '../machines.ts'
import type { UpgradeGround } from '../types.ts'
import { judgeBudgets } from './budgets.ts'
import { planReboots, type Several } from './plan.ts'
import { leavePrefix, readReboots, type Reboots, rebootsKey, rebootTurnsOf, type Turn } from './records.ts'

/** Not a cordon: that is people's, and stays as they have left it. */
export const rebootTaint = { key: 'shoal.dev/rebooting', effect: 'NoSchedule' } as const

const isTainted = (node: Node): boolean => node.spec?.taints?.some(({ key }) => key === rebootTaint.key) === true

/** One look. */
export async function conductReboots(
  { store, clock, logger, commit }: UpgradeGround,
  client: Client,
  members: () => readonly Machine[],
): Promise<void> {
  const machines = members()
  const conditions = [rebootsKey, upgradeKey].map((key) => unchanged(store, key))
  const before = readReboots(store)
  const level = agreedLevel(store)
  const heldBy = isUpgrading(store)
    ? 'an upgrade is under way'
    : level < rebootsLevel
      ? 'not all machines run a version that takes turns'
      : undefined
  const isLarge = level >= sizeLevel && machines.length > fewMachines
  const allNodes = (await client.resource(nodes).list()).items
  const asking = machines.filter(({ report }) => report?.reboot !== undefined)
  const shares = await readShares(client, isLarge ? toJudge(before, asking, clock.wallMs()) : asking)
  const judged = new Map(
    [...(shares ?? [])].map(([name, own]) => [name, judgeBudgets(own, hasOtherNode(allNodes, name))]),
  )
  const budgets = (name: string) => ({
    toDrain: judged.get(name)?.toEvict.length ?? 0,
    forbidding: judged.get(name)?.forbidding,
  })
  const several: Several = {
    isJudged: ({ name }) => shares?.has(name) !== false,
    fits: (machine, beside) =>
      fitsBeside(
        shares?.get(machine.name),
        beside.map(({ name }) => shares?.get(name)),
      ),
  }
  const next = planReboots(before, {
    machines,
    budgets,
    heldBy,
    several: isLarge ? several : undefined,
    nowMs: clock.wallMs(),
  })
  const namesOf = (turns: readonly Turn[]): readonly string[] =>
    machines.filter(({ peer }) => turns.some((turn) => turn.peer === peer)).map(({ name }) => name)
  // Only turns that were agreed in an earlier look.
  const agreed = rebootTurnsOf(next).filter(({ peer }) => rebootTurnsOf(before).some((turn) => turn.peer === peer))
  // Before the record: once that says that all is over, nobody looks again.
  const closed = new Set(namesOf(agreed.filter(({ stage }) => stage !== 'returned')))
  for (const node of allNodes) if (!(await setTaint(client, node, closed.has(node.metadata.name ?? '')))) return
  const isSame = isDeepStrictEqual(before, next)
  if (!isSame) {
    const writes = [putJson(rebootsKey, next), ...(level >= sizeLevel ? leaveWrites(store, next) : [])]
    const { kind } = await commit({ conditions, writes }, upgradeCommitMs)
    logger.info('turns to reboot went on', {
      ...(isLarge ? { turns: namesOf(rebootTurnsOf(next)) } : { notes: next.notes }),
      outcome: kind,
    })
    // The record of a large cluster changes in nearly every look.
    if (!isLarge || kind !== 'applied') return
  }
  for (const name of namesOf(agreed.filter(({ stage }) => stage === 'draining'))) {
    for (const pod of judged.get(name)?.toEvict ?? []) await evict(client, pod)
  }
}

/**
 * Those that have a turn, and some of those that could get one: others at each look, so that a budget that holds some
 * back starves none.
 */
function toJudge(before: Reboots, asking: readonly Machine[], nowMs: number): readonly Machine[] {
  const turns = new Set(rebootTurnsOf(before).map(({ peer }) => peer))
  const mayGo = ({ peer, state, report }: Machine): boolean =>
    !turns.has(peer) && before.past[peer] === undefined && state === 'alive' && report?.reboot?.waitsFor === undefined
  const waiting = asking.filter(mayGo)
  const first = (Math.floor(nowMs / (looksWithoutWish * upgradeLookMs)) * judgedMost) % Math.max(1, waiting.length)
  const some = [...waiting.slice(first), ...waiting.slice(0, first)].slice(0, judgedMost)
  return [...asking.filter(({ peer }) => turns.has(peer)), ...some]
}

/** Gives each machine that may go down its own copy of the turn, and takes the others' away. */
function leaveWrites(store: StateReader, next: Reboots): readonly Write[] {
  const wanted = new Map(
    rebootTurnsOf(next)
      .filter(({ stage }) => stage === 'rebooting')
      .map((turn) => [leavePrefix + turn.peer, turn]),
  )
  const ended = store.range(leavePrefix).items.filter(({ key }) => !wanted.has(key))
  return [
    ...[...wanted].map(([key, turn]) => putJson(key, turn)),
    ...ended.map(({ key }): Write => ({ kind: 'delete', key })),
  ]
}

/** False if the Node has changed meanwhile. */
async function setTaint(client: Client, node: Node, isWanted: boolean): Promise<boolean> {
  if (isTainted(node) === isWanted) return true
  const { name = '', resourceVersion } = node.metadata
  const others = (node.spec?.taints ?? []).filter(({ key }) => key !== rebootTaint.key)
  try {
    await client.resource(nodes).patch(name, undefined, {
      metadata: { resourceVersion },
      spec: { taints: isWanted ? [...others, rebootTaint] : others },
    })
    return true
  } catch (error) {
    if (!isConflict(error)) throw error
    return false
  }
}

/** Gone already, replaced, or its budget allows no more now: the next look sees what is left. */
const laterCodes: readonly number[] = [404, 409, 429]

async function evict(client: Client, { metadata: { name, namespace, uid } }: Pod): Promise<void> {
  const body = {
    apiVersion: 'policy/v1',
    kind: 'Eviction',
    metadata: { name, namespace },
    deleteOptions: { preconditions: { uid } },
  }
  try {
    await client.transport.send({ method: 'POST', path: client.resource(pods).path(namespace, name, 'eviction'), body })
  } catch (error) {
    if (!(error instanceof ApiError) || !laterCodes.includes(error.code)) throw error
  }
}
