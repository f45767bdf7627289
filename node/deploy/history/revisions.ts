// What a revision holds: the objects of the whole project after a deployment. Volumes are not part of it, and Secrets
// and ConfigMaps only by their names. Pure.
import { createHash } from 'node:crypto'
import { nginxPrefix } from '../../ingress/model/ingress/values.ts'
import { has } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { RevisionSummary } from '../../objects/pods/project-record.ts'
import { podReferences } from '../../objects/pods/references.ts'
import { podSpecOf } from '../convert/live.ts'
import { byService } from '../convert/sidecars/views.ts'
import type { Conversion, ProjectObject, Workload } from '../convert/types.ts'
import { isSuperseded } from '../rollout/jobs.ts'
import { keyOf, manager, serviceOf } from '../rollout/kinds.ts'
import { asJson } from '../rollout/plan.ts'
import { withoutSelector } from '../rollout/writing.ts'

/** The stored content of a revision. */
export interface Revision {
  readonly version: 1
  readonly objects: readonly ProjectObject[]
  /** The order of the rollout. A service that is not listed depends on nothing. */
  readonly services: readonly Omit<Workload, 'object'>[]
}

const isStored = ({ kind }: ProjectObject): boolean =>
  !['Namespace', 'PersistentVolumeClaim', 'ConfigMap', 'Secret'].includes(kind)

/**
 * A live object as it can be applied again: without what the cluster has assigned, and what others have set beside its
 * spec.
 */
function asApplied(live: ProjectObject): ProjectObject {
  const { name, namespace, labels, annotations = {}, managedFields = [] } = live.metadata
  const applied = managedFields.find((entry) => entry.manager === manager && entry.operation === 'Apply')
  const owned: JsonObject = asJson(applied?.fieldsV1)
  const own = Object.entries(annotations).filter(([key]) => has(owned, 'f:metadata', 'f:annotations', `f:${key}`))
  const metadata = { name, namespace, labels, annotations: own.length === 0 ? undefined : Object.fromEntries(own) }
  const object = { ...withoutSelector(live), metadata, status: undefined }
  if (object.kind === 'Deployment' && object.spec !== undefined && !has(owned, 'f:spec', 'f:replicas'))
    return { ...object, spec: { ...object.spec, replicas: undefined } }
  if (object.kind !== 'Service' || object.spec?.clusterIP === 'None') return object
  const ports = object.spec?.ports?.map((port) => ({ ...port, nodePort: undefined }))
  const assigned = { clusterIP: undefined, clusterIPs: undefined, healthCheckNodePort: undefined }
  return { ...object, spec: { ...object.spec, ...assigned, ports } }
}

/** The revision of what runs, for a project that was deployed without a history. */
export function revisionOfLive(live: readonly ProjectObject[]): Revision {
  const current = live.filter((object) => isStored(object) && !isSuperseded(object, live))
  return { version: 1, objects: current.map(asApplied), services: [] }
}

/**
 * The revision after a deployment. The services that it left alone are as in the `previous` one, or else as they run.
 */
export function revisionOf(
  { objects, workloads, inactive }: Conversion,
  previous: Revision | undefined,
  live: readonly ProjectObject[],
): Revision {
  const untouched = live.filter((object) => isStored(object) && inactive.includes(serviceOf(object)))
  const names = new Set(untouched.map(serviceOf))
  const known = (previous?.objects ?? []).filter((object) => names.has(serviceOf(object)))
  const unknown = untouched.filter((object) => !known.some((other) => serviceOf(other) === serviceOf(object)))
  const all = [...known, ...revisionOfLive(unknown).objects, ...objects.filter(isStored)]
  return {
    version: 1,
    objects: [...new Map(all.map((object) => [keyOf(object), object])).values()],
    services: [
      ...(previous?.services ?? []).filter(({ name }) => names.has(name)),
      ...workloads.map(({ service, name, dependsOn, startSeconds }) => ({ service, name, dependsOn, startSeconds })),
    ],
  }
}

/** The keys of the ConfigMaps, Secrets and claims that these objects and their Pods name. */
export function needsOf(objects: readonly ProjectObject[]): readonly string[] {
  const keys = objects.flatMap((object) => {
    const { configMaps, secrets, claims } = podReferences(asJson({ spec: podSpecOf(object) }))
    const passwords = object.kind === 'Ingress' ? object.metadata.annotations?.[`${nginxPrefix}auth-secret`] : undefined
    return [
      ...(passwords === undefined ? [] : [`secret/${passwords}`]),
      ...[...configMaps].map((name) => `configmap/${name}`),
      ...[...secrets].map((name) => `secret/${name}`),
      ...[...claims].map((name) => `persistentvolumeclaim/${name}`),
    ]
  })
  return [...new Set(keys)]
}

/** What the record says of a revision's objects. */
export function factsOf({ objects }: Revision): Pick<RevisionSummary, 'images' | 'initImages' | 'files' | 'digest'> {
  const images = new Map<string, string>()
  const initImages = new Set<string>()
  for (const object of objects.flatMap(byService)) {
    const { containers = [], initContainers = [] } = podSpecOf(object) ?? {}
    const main = containers[0]?.image
    if (main !== undefined) images.set(serviceOf(object), main)
    for (const { image } of initContainers) if (image !== undefined && image !== main) initImages.add(image)
  }
  const texts = objects.map((object) => JSON.stringify(object)).toSorted()
  return {
    images: Object.fromEntries(images),
    initImages: [...initImages],
    files: needsOf(objects).filter((key) => !key.startsWith('persistentvolumeclaim/')),
    digest: createHash('sha256').update(texts.join('\n')).digest('hex'),
  }
}

/**
 * Whether a service runs another image than in the revision, because something that keeps no history has changed it.
 */
export function hasDrifted({ images }: RevisionSummary, live: readonly ProjectObject[]): boolean {
  const recorded = new Map(Object.entries(images))
  return live.flatMap(byService).some((object) => {
    const running = object.kind === 'Job' ? undefined : podSpecOf(object)?.containers[0]?.image
    return running !== undefined && running !== recorded.get(serviceOf(object))
  })
}
