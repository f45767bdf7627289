// What a side shows of a story, as lines such as `Deployment web: status.replicas = 2`. What is made up anew each time
// has a placeholder: times, ids, addresses, suffixes of names and hashes of templates. Of equal events one counts.
import { controllerRevisions, events, replicaSets } from '../../../node/client/resource-types.ts'
import type { Event } from '../../../node/objects/generated/core-v1.ts'
import { knownDifferences } from '../known-differences.ts'
import { kinds, type Side } from './side.ts'

const placeholders: readonly (readonly [RegExp, string])[] = [
  [/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, '<uid>'],
  [/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '<time>'],
  [/kube-api-access-\w{5}/g, 'kube-api-access-*'],
  [/\b10\.96\.\d+\.\d+/g, '<cluster IP>'],
  [/-----BEGIN CERTIFICATE-----.*-----END CERTIFICATE-----(\\n)?/g, '<certificate>'],
  // In a Secret: the beginnings of a certificate and of a token.
  [/"(LS0tLS1CRUdJTi|ZXlKaGJHY2)[^"]+"/g, '"<credential>"'],
  // A Pod that was refused is not among the names that were seen.
  [/-\w{5}(\\?" is forbidden)/g, '-*$1'],
  // The real recorder sums up a flood of events that differ only in such names.
  [/\(combined from similar events\): /g, ''],
  // Which of these a rollout says while it waits depends on the age of the real controller's cache.
  [/"(NewReplicaSetCreated|FoundNewReplicaSet|ReplicaSetUpdated)"/g, '"<under way>"'],
  [/"(?:(?:Created|Found) new replica set|ReplicaSet) \\"([^"]+)\\"(?: is progressing\.)?"/g, '"$1 <is under way>"'],
  // Only a Pod that is tried again while its victims end says so.
  [/ (no new claims to deallocate, )?preemption: not eligible due to a terminating pod on the nominated node\./g, ''],
  // The Job of a CronJob is named after its minute.
  [/-\d{8}\b/g, '-<minute>'],
]

/** Fields that tell of the store and of who wrote, not of what was done. */
const unseenFields = new Set(['managedFields', 'resourceVersion'])

/** Lists whose order means nothing. */
const unorderedLists = new Set([
  'endpoints',
  'addresses',
  'notReadyAddresses',
  'subsets',
  'ports',
  'active',
  'finalizers',
])

/** Events that tell only who was faster: a loop or its cache, or one loop or another. */
const races = [
  /the object has been modified|already exists|StorageError|Precondition failed/,
  /skip schedule deleting pod/,
  /waiting for (ephemeral volume|pod .* to be scheduled)/,
  /available: persistentvolumeclaim .* (not found|is being deleted)/,
  // The real API server checks addresses against a cache that can lag behind its own allocation.
  /is not allocated; repairing/,
]

/** The lines, sorted. */
export function factsOf(side: Side, namespace: string): readonly string[] {
  const plain = plainTextOf(side, namespace)
  const ofObjects = kinds
    .filter((kind) => kind.kind !== events.kind)
    .flatMap((kind) =>
      side.objectsOf(kind, namespace).flatMap((object) => {
        const content: unknown = JSON.parse(
          plain(JSON.stringify({ ...object, apiVersion: undefined, kind: undefined })),
        )
        const subject = `${kind.kind} ${plain(object.metadata.name ?? '')}`
        return leavesOf(content, '').map((leaf) => `${subject}: ${leaf}`)
      }),
    )
  const told = side.objectsOf(events, namespace).filter(({ message = '' }) => !races.some((race) => race.test(message)))
  return [...ofObjects, ...new Set(told.map((event) => plain(lineOf(event))))].sort()
}

function lineOf({ involvedObject, type, reason, message, source, reportingComponent }: Event): string {
  return `Event ${involvedObject.kind} ${involvedObject.name}: ${type} ${reason} from ${source?.component ?? reportingComponent}: ${message}`
}

/** The hashes that a side has had, with the image that each stands for. Events name ReplicaSets that are gone. */
const knownHashes = new WeakMap<Side, Map<string, string>>()

/** Stories change a template by its image, so the image can stand for the template's hash. */
function hashesOf(side: Side, namespace: string): ReadonlyMap<string, string> {
  const hashes = knownHashes.get(side) ?? new Map<string, string>()
  knownHashes.set(side, hashes)
  for (const object of [...side.objectsOf(replicaSets, namespace), ...side.objectsOf(controllerRevisions, namespace)]) {
    const labels = object.metadata.labels ?? {}
    const hash =
      labels['pod-template-hash'] ?? labels['controller-revision-hash'] ?? labels['controller.kubernetes.io/hash']
    const image = /"image":"([^"]+)"/.exec(JSON.stringify(object))?.[1]
    if (hash !== undefined) hashes.set(hash, `<${image}>`)
  }
  return hashes
}

function plainTextOf(side: Side, namespace: string): (text: string) => string {
  const generated = side.generatedNamesIn(namespace)
  const hashes = hashesOf(side, namespace)
  const withoutSuffix = (name: string): string => (generated.has(name) ? `${generated.get(name)}*` : name)
  return (text) => {
    const named = text.replace(/[a-z0-9-]+/g, withoutSuffix).replace(/[a-z0-9]+/g, (word) => hashes.get(word) ?? word)
    const general = placeholders.reduce((rest, [pattern, placeholder]) => rest.replace(pattern, placeholder), named)
    return general.replaceAll(namespace, '<namespace>')
  }
}

function leavesOf(value: unknown, path: string): readonly string[] {
  if (typeof value !== 'object' || value === null || Object.keys(value).length === 0)
    return [`${path} = ${JSON.stringify(value)}`]
  if (Array.isArray(value))
    return value.flatMap((item: unknown, at) => leavesOf(item, `${path}[${labelOf(item, at, path)}]`))
  const fields = Object.entries(value).filter(([field]) => !unseenFields.has(field))
  return fields.flatMap(([field, inner]) => leavesOf(inner, path === '' ? field : `${path}.${field}`))
}

/** What stands for an item of a list in its path. */
function labelOf(item: unknown, at: number, path: string): string {
  const list = path.slice(path.lastIndexOf('.') + 1)
  if (list === 'conditions' && typeof item === 'object' && item !== null && 'type' in item) return String(item.type)
  return unorderedLists.has(list) ? '' : String(at)
}

/**
 * Takes out of one side's lines what the known differences say of that side. An entry that names no side takes the
 * whole line.
 */
export function withoutKnown(lines: readonly string[], story: string, whose: 'real' | 'ours'): readonly string[] {
  const entries = knownDifferences.filter(({ inStories, id }) => inStories === true && (id?.test(story) ?? true))
  return lines.flatMap((line) => {
    const matching = entries.filter(({ where }) => where?.test(line) ?? true)
    if (matching.some(({ real, ours }) => real === undefined && ours === undefined)) return []
    return matching.reduce((rest, entry) => rest.replace(entry[whose] ?? '', ''), line)
  })
}

/** The lines that only one side has, those of the real one with `-` and Shoal's with `+`. */
export function differences(real: readonly string[], shoal: readonly string[]): readonly string[] {
  const surplus = new Map<string, number>()
  for (const line of real) surplus.set(line, (surplus.get(line) ?? 0) + 1)
  for (const line of shoal) surplus.set(line, (surplus.get(line) ?? 0) - 1)
  const uneven = [...surplus].filter(([, count]) => count !== 0).sort(([a], [b]) => (a < b ? -1 : 1))
  return uneven.map(([line, count]) => `${count > 0 ? '-' : '+'} ${line}`)
}
