// The paths between the machines of a test's cluster, as its daemons tell them.
import { deepEqual } from 'node:assert/strict'
import type { PairStatus, PathsReport } from '../../../node/base/control.ts'
import { controlRequest } from '../../../node/cli/control-client.ts'
import type { TestCluster } from './cluster.ts'
import { eventually } from '../eventually.ts'

/** By `peer-1 peer-2`, in the order of the names. Empty while that daemon does not answer. */
export async function pairsOf(
  cluster: TestCluster,
  asked = 'peer-1',
): Promise<{ readonly [pair: string]: PairStatus }> {
  const answer = await controlRequest<{ paths?: PathsReport }>(cluster.local.machine(asked).socket, {
    path: '/paths',
    timeoutMs: 10_000,
  }).catch(() => undefined)
  return Object.fromEntries((answer?.paths?.pairs ?? []).map((pair) => [pair.between.join(' '), pair]))
}

/** Waits until these pairs have paths of these kinds; a failure shows how they differ. */
export async function pathsBecome(
  cluster: TestCluster,
  wanted: { readonly [pair: string]: string },
  withinMs = 30_000,
  asked = 'peer-1',
): Promise<void> {
  let kinds = {}
  const areThere = async (): Promise<boolean> => {
    const pairs = await pairsOf(cluster, asked)
    kinds = Object.fromEntries(Object.keys(wanted).map((pair) => [pair, pairs[pair]?.kind]))
    await new Promise((resolve) => setTimeout(resolve, 200))
    return JSON.stringify(kinds) === JSON.stringify(wanted)
  }
  await eventually('the paths', areThere, withinMs).catch(() => deepEqual(kinds, wanted))
}
