// Shows a Deployment that runs several services as one workload for each, so that whatever reads a service's image,
// variables and volumes need not know that it shares a Pod. A view has the name of the real Deployment. Pure.
import { objectIn } from '../../../objects/access.ts'
import {
  listedIn,
  sharedNetworkOf,
  stoppedContainersAnnotation,
  templateOfService,
  textsOf,
} from '../../../objects/docker/shared-network.ts'
import { parseObject } from '../../../objects/logs/history.ts'
import { serviceLabel, stoppedKey } from '../../../objects/pods/projects.ts'
import { objectName } from '../names.ts'
import type { ProjectObject } from '../types.ts'

/** On such a Deployment: for each service but the sidecar, the annotations of the workload that it would have alone. */
const servicesAnnotation = 'shoal.dev/service-annotations'

/** That annotation, for these services and their own workloads. */
export function serviceAnnotations(
  workloads: readonly (readonly [string, ProjectObject])[],
): Readonly<Record<string, string>> {
  const entries = workloads.map(([service, { metadata }]) => [objectName(service), metadata.annotations ?? {}])
  return { [servicesAnnotation]: JSON.stringify(Object.fromEntries(entries)) }
}

/** The services that the object runs in its sidecar's network, without the sidecar. */
export function membersOf(object: ProjectObject): readonly string[] {
  const template = object.kind === 'Deployment' ? object.spec?.template : undefined
  if (template === undefined || sharedNetworkOf(template) === undefined) return []
  return (template.spec?.containers ?? []).slice(1).map(({ name }) => name)
}

/** The object once for each service that it runs; any other object as it is. */
export function byService<T extends ProjectObject>(object: T): readonly T[] {
  const deployment: ProjectObject = object
  const members = membersOf(deployment)
  if (members.length === 0 || deployment.kind !== 'Deployment' || deployment.spec === undefined) return [object]
  const { metadata, spec } = deployment
  const recorded = parseObject(metadata.annotations?.[servicesAnnotation] ?? '')
  const views = members.map((name) => {
    const isMarked = listedIn(deployment, stoppedContainersAnnotation).includes(name)
    const stopped = isMarked ? '1' : metadata.annotations?.[stoppedKey]
    const annotations = {
      ...textsOf(objectIn(recorded, name)),
      ...(stopped === undefined ? {} : { [stoppedKey]: stopped }),
    }
    return {
      ...object,
      metadata: { ...metadata, labels: { ...metadata.labels, [serviceLabel]: name }, annotations },
      spec: { ...spec, replicas: isMarked ? 0 : spec.replicas, template: templateOfService(spec.template, name) },
    }
  })
  return [{ ...object, spec: { ...spec, template: templateOfService(spec.template, metadata.name) } }, ...views]
}

/** For the view of a service in another one's network: that one. */
export function sidecarOf({ kind, metadata }: ProjectObject): string | undefined {
  const isOwn = kind !== 'Deployment' || (metadata.labels?.[serviceLabel] ?? metadata.name) === metadata.name
  return isOwn ? undefined : metadata.name
}
