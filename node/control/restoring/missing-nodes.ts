// Finds the restored workloads that are pinned to a node which the cluster does not have, and offers another node.
import type { Candidate } from '../../backup/restoring/order.ts'
import { claimNamesOf, pinsOf } from '../../backup/restoring/pins.ts'
import { nodesPrefix, objectsUnder } from '../../backup/state/objects.ts'
import type { RestoreReport } from '../../base/control.ts'
import { someOf } from '../../base/many.ts'
import { numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { hostnameLabel } from '../../objects/volumes/annotations.ts'
import type { StateReader } from '../../store/types.ts'

/** A workload that no node of the cluster can run. */
export interface Unplaceable {
  readonly key: string
  /** `namespace/name`, as are its claims. */
  readonly title: string
  readonly node: string
  readonly claims: readonly string[]
  /** Whether it wants a Pod now. One that does not keeps no restore from succeeding. */
  readonly isActive: boolean
}

function isActive({ place, object }: Candidate): boolean {
  const hasEnded = stringIn(object, 'status', 'completionTime') !== ''
  const isIdle = numberIn(object, 'spec', 'replicas') === 0 || objectIn(object, 'spec')['suspend'] === true
  return place.resource !== 'apps/daemonsets' && !hasEnded && !isIdle
}

/** Those of the workloads that are pinned only to missing nodes. */
export function unplaceable(store: StateReader, workloads: readonly Candidate[]): readonly Unplaceable[] {
  const nodes = objectsUnder<Node>(store, nodesPrefix)
  const names = new Set(nodes.flatMap(({ metadata }) => [metadata.name, metadata.labels?.[hostnameLabel]]))
  return workloads.flatMap((workload) => {
    const { key, place, object } = workload
    const pins = pinsOf(place.resource, object)
    const [node] = pins
    if (node === undefined || pins.some((pin) => names.has(pin))) return []
    const claims = claimNamesOf(place.resource, object).map((name) => `${place.namespace}/${name}`)
    return [{ key, title: `${place.namespace}/${place.name}`, node, claims, isActive: isActive(workload) }]
  })
}

function lineOf(node: string, workloads: readonly Unplaceable[], others: readonly string[]): string {
  const [offered = 'NODE', ...more] = others
  return [
    `${someOf(workloads.map(({ title }) => title))} can run only on ${node}, which is not in this cluster.`,
    `Join a node of that name, or repeat the restore with \`--node ${node}=${offered}\`,`,
    `which moves the workloads and their data to ${offered}`,
    ...(more.length === 0 ? [] : [`(other nodes: ${someOf(more)})`]),
  ].join(' ')
}

/** The report with a line for each missing node. The command does not wait for what cannot come. */
export function withMissingNodes(
  store: StateReader,
  report: RestoreReport,
  found: readonly Unplaceable[],
): RestoreReport {
  if (found.length === 0) return report
  const others = objectsUnder<Node>(store, nodesPrefix)
    .filter((node) => !isUnreachable(node) && node.spec?.unschedulable !== true)
    .map(({ metadata }) => metadata.name ?? '')
  const lines = (workloads: readonly Unplaceable[]): readonly string[] =>
    [...Map.groupBy(workloads, ({ node }) => node)].map(([node, own]) => lineOf(node, own, others))
  const active = found.filter((one) => one.isActive)
  const waiting = new Set(active.flatMap(({ key, claims }) => [key, ...claims]))
  return {
    ...report,
    notes: [...report.notes, ...lines(found.filter((one) => !one.isActive))],
    failed: [...report.failed, ...lines(active)],
    volumes: (report.volumes ?? []).filter(({ claim }) => !waiting.has(claim)),
    workloads: (report.workloads ?? []).filter((key) => !waiting.has(key)),
  }
}
