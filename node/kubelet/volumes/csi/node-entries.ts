// What the API says of the storage drivers of a machine: the entries of its CSINode, and the Node's labels for their
// topology. Schedulers, provisioners and attachers read them. Pure. Source: Kubernetes API reference, CSINode v1; the
// annotation is the reference's.
import type { Node } from '../../../objects/generated/core-v1.ts'
import type { CSINodeDriver } from '../../../objects/generated/storage-v1.ts'
import type { NodeInfo, Texts } from './driver.ts'

/** Drivers and their names for the machine, as JSON. */
export const nodeIdsAnnotation = 'csi.volume.kubernetes.io/nodeid'

/** The API's largest number for it. */
const countMost = 2 ** 31 - 1

export interface Drivers {
  /** Those that serve now, by name. */
  readonly present: ReadonlyMap<string, NodeInfo>
  /**
   * Those that this daemon has seen go. What one before it has written stays until then: after a restart they come back
   * in a moment.
   */
  readonly gone: ReadonlySet<string>
}

const topologyOf = (info: NodeInfo): Texts => info.accessibleTopology?.segments ?? {}

function entryOf(name: string, info: NodeInfo): CSINodeDriver {
  const keys = Object.keys(topologyOf(info)).sort()
  return {
    name,
    nodeID: info.nodeId,
    topologyKeys: keys.length === 0 ? undefined : keys,
    allocatable: info.maxVolumesPerNode > 0 ? { count: Math.min(info.maxVolumesPerNode, countMost) } : undefined,
  }
}

/** The drivers of the CSINode; undefined if they are right as they are. */
export function driverEntries(
  old: readonly CSINodeDriver[],
  { present, gone }: Drivers,
): readonly CSINodeDriver[] | undefined {
  const kept = old.filter(({ name }) => !gone.has(name) && !present.has(name))
  const entries = [...kept, ...[...present].map(([name, info]) => entryOf(name, info))].sort((a, b) =>
    a.name < b.name ? -1 : 1,
  )
  const text = (list: readonly CSINodeDriver[]): string =>
    JSON.stringify(
      list.map(({ name, nodeID, topologyKeys, allocatable }) => [name, nodeID, topologyKeys, allocatable?.count]),
    )
  return text(entries) === text([...old].sort((a, b) => (a.name < b.name ? -1 : 1))) ? undefined : entries
}

/**
 * The entries that may take the place of the old ones at once: one whose machine or topology is another has to be
 * removed first.
 */
export function withoutReplaced(
  entries: readonly CSINodeDriver[],
  old: readonly CSINodeDriver[],
): readonly CSINodeDriver[] {
  const identityOf = ({ nodeID, topologyKeys }: CSINodeDriver): string => JSON.stringify([nodeID, topologyKeys ?? []])
  return entries.filter((entry) =>
    old.every((before) => before.name !== entry.name || identityOf(before) === identityOf(entry)),
  )
}

/** Labels and annotation of the Node that are to be written; undefined if they are right. */
export function nodeEntries(
  node: Node,
  { present, gone }: Drivers,
): { readonly labels: Texts; readonly annotations: { readonly [name: string]: string | null } } | undefined {
  const { labels = {}, annotations = {} } = node.metadata
  const old: Texts = JSON.parse(annotations[nodeIdsAnnotation] ?? '{}')
  const ids = Object.fromEntries([
    ...Object.entries(old).filter(([name]) => !gone.has(name)),
    ...[...present].map(([name, { nodeId }]) => [name, nodeId] as const),
  ])
  // They stay when a driver goes, as in the reference: volumes that are bound by them do, too.
  const wanted = Object.assign({}, ...[...present.values()].map(topologyOf))
  const text = JSON.stringify(ids)
  const isRight = Object.entries(wanted).every(([key, value]) => labels[key] === value) && text === JSON.stringify(old)
  return isRight ? undefined : { labels: wanted, annotations: { [nodeIdsAnnotation]: text === '{}' ? null : text } }
}

/** Why the machine cannot be where the driver says: another label says otherwise. Undefined if it can. */
export function topologyConflict(node: Node | undefined, info: NodeInfo): string | undefined {
  const [key] =
    Object.entries(topologyOf(info)).find(([name, value]) => (node?.metadata.labels?.[name] ?? value) !== value) ?? []
  return key === undefined
    ? undefined
    : `it says that this machine is in ${key}=${topologyOf(info)[key]}, but the Node's label says ${node?.metadata.labels?.[key]}`
}
