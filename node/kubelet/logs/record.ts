// Records whose logs a folder holds. The record is written while the Pod exists, because the Pod and its namespace may
// be deleted while the daemon is down.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../../client/client.ts'
import { namespaces, pods } from '../../client/resource-types.ts'
import { has, objectIn, stringIn, stringsIn } from '../../objects/access.ts'
import { sharedNetworkOf } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { parseObject } from '../../objects/logs/history.ts'
import { ifMissing } from '../../platform/failures.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { identityOf, type PodIdentity, specOf } from '../view.ts'

/** What is known of a Pod after it is gone. */
export interface PodRecord extends PodIdentity {
  readonly version: 1
  readonly node: string
  readonly namespaceUid: string
  /** Pods with the same value share their part of the archive. */
  readonly workload: string
  readonly firstContainer: string
  /** Only of a Pod that several services share: their containers. */
  readonly services?: readonly string[]
  readonly labels: JsonObject
}

/** No container can have this name. */
const fileName = 'shoal-pod.json'

/** Undefined if the text is damaged or of another version. */
export function parseRecord(text: string): PodRecord | undefined {
  const fields = parseObject(text)
  if (fields?.['version'] !== 1) return undefined
  return {
    version: 1,
    namespace: stringIn(fields, 'namespace'),
    name: stringIn(fields, 'name'),
    uid: stringIn(fields, 'uid'),
    node: stringIn(fields, 'node'),
    namespaceUid: stringIn(fields, 'namespaceUid'),
    workload: stringIn(fields, 'workload'),
    firstContainer: stringIn(fields, 'firstContainer'),
    ...(has(fields, 'services') ? { services: stringsIn(fields, 'services') } : {}),
    labels: objectIn(fields, 'labels'),
  }
}

/** The record in a Pod's log folder, if there is one. */
export async function readRecord(folder: string): Promise<PodRecord | undefined> {
  return parseRecord(await readFile(join(folder, fileName), 'utf8').catch(ifMissing('')))
}

/** Does nothing if the folder has been removed. */
export function writeRecord(folder: string, record: PodRecord): Promise<void> {
  return writeFileAtomic(join(folder, fileName), JSON.stringify(record), { mode: 0o600 }).catch(ifMissing(undefined))
}

/** The same for all revisions of a Deployment, for all runs of a CronJob, and for all Pods without an owner. */
function workloadOf({ metadata }: Pod): string {
  const { kind = '', name = '' } = metadata.ownerReferences?.[0] ?? {}
  const stem = kind === 'ReplicaSet' || kind === 'Job' ? name.replace(/-[^-]*$/, '') : name
  return `${kind}/${stem}`
}

/** Undefined if the Pod's namespace is gone. Rejects if the API cannot be asked. */
export async function makeRecord(client: Client, pod: Pod): Promise<PodRecord | undefined> {
  const identity = identityOf(pod)
  // A guest may list namespaces, but not get them.
  const named = (name: string) => ({ fieldSelector: `metadata.name=${name}`, resourceVersion: '0' })
  const [namespace] = (await client.resource(namespaces).list(named(identity.namespace))).items
  const { uid: namespaceUid, creationTimestamp = '' } = namespace?.metadata ?? {}
  if (namespaceUid === undefined) return undefined

  // A namespace that is not older than the Pod may have replaced the Pod's own, unless the Pod is still in it.
  if (creationTimestamp >= (pod.metadata.creationTimestamp ?? '')) {
    const { items } = await client.resource(pods).list({ ...named(identity.name), namespace: identity.namespace })
    if (items[0]?.metadata.uid !== identity.uid) return undefined
  }
  const { nodeName = '', containers } = specOf(pod)
  return {
    version: 1,
    ...identity,
    node: nodeName,
    namespaceUid,
    workload: workloadOf(pod),
    firstContainer: containers[0]?.name ?? '',
    ...(sharedNetworkOf(pod) === undefined ? {} : { services: containers.map(({ name }) => name) }),
    labels: pod.metadata.labels ?? {},
  }
}
