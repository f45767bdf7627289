// Reads which images a project runs, and compares its services with what a deployment would make of them.
import { posix } from 'node:path'
import { podsOfServices } from '../../objects/docker/shared-network.ts'
import { completeImageName, repositoryOf } from '../../objects/images/names.ts'
import { isEqual, valueIn } from '../../objects/access.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import type { Service } from '../compose/types.ts'
import { recordedConfig } from '../convert/image-record.ts'
import { mountsOf, podSpecOf } from '../convert/live.ts'
import { objectName } from '../convert/names.ts'
import { byService } from '../convert/sidecars/views.ts'
import type { ProjectObject, Workload } from '../convert/types.ts'
import { isWorkload, keyOf, serviceOf } from '../rollout/kinds.ts'
import type { Session } from '../rollout/session.ts'
import { rehearseAll } from '../rollout/writing.ts'
import { type ResolvedImage, withDigest } from './resolver.ts'

/** The newest workload of a service. */
function workloadOf(service: string, live: readonly ProjectObject[]): ProjectObject | undefined {
  const createdAt = ({ metadata }: ProjectObject): string => metadata.creationTimestamp ?? ''
  return live
    .flatMap(byService)
    .filter((object) => isWorkload(object) && serviceOf(object) === objectName(service))
    .toSorted((a, b) => createdAt(a).localeCompare(createdAt(b)))
    .at(-1)
}

/** The image with which a service is deployed, if it is. */
export function deployedImage(service: string, live: readonly ProjectObject[]): ResolvedImage | undefined {
  const workload = workloadOf(service, live)
  if (workload === undefined) return undefined
  const pod = podSpecOf(workload)
  return {
    reference: pod?.containers[0]?.image ?? '',
    config: recordedConfig(workload),
    pullSecret: pod?.imagePullSecrets?.find(({ name }) => name?.startsWith('registry-login-'))?.name,
  }
}

/** Whether a reference is this name with a digest. */
export const isPinOf = (reference: string, name: string): boolean =>
  name.includes('@') ? reference === name : reference.startsWith(`${name}@`)

/** What a service runs under a name: the digest in its workload, or else the one that its Pods have pulled. */
export function pinnedImage(
  service: string,
  name: string,
  live: readonly ProjectObject[],
  pods: readonly Pod[],
): ResolvedImage | undefined {
  const deployed = deployedImage(service, live)
  if (deployed === undefined || isPinOf(deployed.reference, name)) return deployed
  const prefix = `${repositoryOf(completeImageName(name))}@`
  const pulled = pods
    .flatMap(podsOfServices)
    .filter((pod) => serviceOf(pod) === objectName(service) && pod.spec?.containers[0]?.image === name)
    .map(({ status }) => status?.containerStatuses?.[0]?.imageID ?? '')
    .find((id) => id.startsWith(prefix))
  if (pulled === undefined) return undefined
  return { reference: withDigest(name, pulled.slice(prefix.length)), pullSecret: deployed.pullSecret }
}

function templateOf(object: unknown): Json | undefined {
  const json: Json = JSON.parse(JSON.stringify(object ?? {}))
  return valueIn(json, 'spec', 'template') ?? valueIn(json, 'spec', 'jobTemplate')
}

/** The services whose Pods would not be replaced if these workloads were applied. */
export async function unchangedServices(
  session: Session,
  workloads: readonly Workload[],
  live: readonly ProjectObject[],
): Promise<ReadonlySet<string>> {
  const present = new Map(live.map((object) => [keyOf(object), object]))
  const existing = workloads.filter(({ object }) => present.has(keyOf(object)))
  const objects = existing.map(({ object }) => object)
  const rehearsed = await rehearseAll(session, objects)
  const isUnchanged = (key: string): boolean => isEqual(templateOf(present.get(key)), templateOf(rehearsed.get(key)))
  return new Set(existing.filter(({ object }) => isUnchanged(keyOf(object))).map(({ service }) => service))
}

/** The paths at which a running service would get another volume than it has, only because its image declares one. */
export function newImageVolumes(
  service: Service,
  wanted: ProjectObject,
  live: readonly ProjectObject[],
): readonly string[] {
  const running = workloadOf(service.name, live)
  if (running === undefined || running.kind === 'Job') return []
  const own = workloadOf(service.name, [wanted]) ?? wanted
  const declared = recordedConfig(own)?.volumes.map((path) => posix.resolve('/', path)) ?? []
  const before = new Map(mountsOf(running).map(({ target, volume }) => [target, volume.name]))
  return mountsOf(own)
    .filter(({ target, volume }) => declared.includes(target) && before.get(target) !== volume.name)
    .map(({ target }) => target)
    .filter((target) => !service.mounts.some((mount) => mount.target === target))
}
