// The leader's part in turns to reboot: it has the next step agreed, keeps new Pods off the machine whose turn it is, and evicts those that are under
// a disruption budget. It keeps nothing between two looks, and is loaded when the first machine asks for a turn.
import { isDeepStrictEqual } from 'node:util'
import type { Client } from '../../client/client.ts'
import { ApiError, isConflict } from '../../client/errors.ts'
import { nodes, podDisruptionBudgets, pods } from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { hasOtherNode } from '../../objects/pods/shutdown.ts'
import { isUpgrading, putJson, unchanged, upgradeKey } from '../../peer/records.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import { rebootsLevel, upgradeCommitMs } from '../limits.ts'
import type { Machine } from '../plan.ts'
import type { UpgradeGround } from '../types.ts'
import { judgeBudgets } from './budgets.ts'
import { planReboots } from './plan.ts'
import { readReboots, rebootsKey } from './records.ts'

/** Not a cordon: that is people's, and stays as they have left it. */
export const rebootTaint = { key: 'shoal.dev/rebooting', effect: 'NoSchedule' } as const

const isTainted = (node: Node): boolean => node.spec?.taints?.some(({ key }) => key === rebootTaint.key) === true

/** One look. */
export async function conductReboots({ store, clock, logger, commit }: UpgradeGround, client: Client, members: () => readonly Machine[]): Promise<void> {
  const machines = members()
  const conditions = [rebootsKey, upgradeKey].map((key) => unchanged(store, key))
  const before = readReboots(store)
  const isUpgraded = isUpgrading(store)
  const heldBy = isUpgraded ? 'an upgrade is under way' : agreedLevel(store) < rebootsLevel ? 'not all machines run a version that takes turns' : undefined
  const allNodes = (await client.resource(nodes).list()).items
  const judged = await judgeMachines(client, allNodes, machines.filter(({ report }) => report?.reboot !== undefined))
  const budgets = (name: string) => ({ toDrain: judged.get(name)?.toEvict.length ?? 0, forbidding: judged.get(name)?.forbidding })
  const next = planReboots(before, { machines, budgets, heldBy, nowMs: clock.wallMs() })
  const holder = machines.find(({ peer }) => peer === next.turn?.peer)?.name
  // Before the record: once that says that all is over, nobody looks again.
  const closed = before.turn !== undefined && next.turn?.stage !== 'returned' ? holder : undefined
  for (const node of allNodes) if (!await setTaint(client, node, node.metadata.name === closed)) return
  if (!isDeepStrictEqual(before, next)) {
    const { kind } = await commit({ conditions, writes: [putJson(rebootsKey, next)] }, upgradeCommitMs)
    logger.info('turns to reboot went on', { notes: next.notes, outcome: kind })
  } else if (next.turn?.stage === 'draining') {
    for (const pod of judged.get(holder ?? '')?.toEvict ?? []) await evict(client, pod)
  }
}

async function judgeMachines(client: Client, allNodes: readonly Node[], machines: readonly Machine[]): Promise<ReadonlyMap<string, ReturnType<typeof judgeBudgets>>> {
  const budgets = (await client.resource(podDisruptionBudgets).list()).items
  const judged = new Map<string, ReturnType<typeof judgeBudgets>>()
  for (const { name } of budgets.length === 0 ? [] : machines) {
    const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${name}` })
    judged.set(name, judgeBudgets(items, budgets, hasOtherNode(allNodes, name)))
  }
  return judged
}

/** False if the Node has changed meanwhile. */
async function setTaint(client: Client, node: Node, isWanted: boolean): Promise<boolean> {
  if (isTainted(node) === isWanted) return true
  const { name = '', resourceVersion } = node.metadata
  const others = (node.spec?.taints ?? []).filter(({ key }) => key !== rebootTaint.key)
  try {
    await client.resource(nodes).patch(name, undefined, { metadata: { resourceVersion }, spec: { taints: isWanted ? [...others, rebootTaint] : others } })
    return true
  } catch (error) {
    if (!isConflict(error)) throw error
    return false
  }
}

/** Gone already, replaced, or its budget allows no more now: the next look sees what is left. */
const laterCodes: readonly number[] = [404, 409, 429]

async function evict(client: Client, { metadata: { name, namespace, uid } }: Pod): Promise<void> {
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace }, deleteOptions: { preconditions: { uid } } }
  try {
    await client.transport.send({ method: 'POST', path: client.resource(pods).path(namespace, name, 'eviction'), body })
  } catch (error) {
    if (!(error instanceof ApiError) || !laterCodes.includes(error.code)) throw error
  }
}
