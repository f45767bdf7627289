// Narrows a converted project to some of its services, for `shoal deploy SERVICE`. The others stay as they are. Pure.
import type { Project } from '../compose/types.ts'
import { podSpecOf } from './live.ts'
import { objectName } from './names.ts'
import { hostOf } from './sidecars/groups.ts'
import { type Conversion, type ProjectObject, serviceLabel, type WantedBuild } from './types.ts'

const serviceOf = ({ metadata }: ProjectObject): string | undefined => metadata.labels?.[serviceLabel]

/** All services of the file, also inactive ones and those in a sidecar's Pod, as the values of `serviceLabel`. */
export function servicesIn({ workloads, inactive }: Conversion): ReadonlySet<string> {
  const active = workloads.flatMap(({ name, members = [] }) => [name, ...members.map(objectName)])
  return new Set([...active, ...inactive])
}

/** The named services, the Jobs that they wait for, and those of their dependencies that are not among `live`. */
export function withDependencies(
  { workloads }: Conversion,
  named: readonly string[],
  live: readonly ProjectObject[],
): readonly string[] {
  const deployed = new Set(live.filter((object) => podSpecOf(object) !== undefined).map(serviceOf))
  const chosen = new Set(named)
  for (const name of chosen) {
    const { members = [], dependsOn = [] } = workloads.find((each) => each.service === name) ?? {}
    for (const member of members) chosen.add(member)
    for (const { service, condition } of dependsOn) {
      if (condition === 'service_completed_successfully' || !deployed.has(objectName(service))) chosen.add(service)
    }
  }
  return [...chosen]
}

/** The services, and those that share a Pod with one of them: it is replaced as a whole. */
export function withPodMates({ services }: Project, named: readonly string[]): readonly string[] {
  const hosts = services.filter(({ name }) => named.includes(name)).map(hostOf)
  return [...new Set([...named, ...services.filter((each) => hosts.includes(hostOf(each))).map(({ name }) => name)])]
}

/** The services, and those with which they restart: their Pod templates depend on the images of those. */
export function withFollowed(project: Project, selected: readonly string[] | undefined): readonly string[] | undefined {
  if (selected === undefined) return undefined
  const all = new Set(selected)
  for (const name of all) {
    const followed = project.services.find((service) => service.name === name)?.restartsWith ?? []
    for (const other of withPodMates(project, followed)) all.add(other)
  }
  return [...all]
}

/** The builds of the services, of the images that carry their files, and of the images that they build on. */
function buildsFor(all: readonly WantedBuild[], services: readonly string[], images: string): readonly WantedBuild[] {
  const isNeeded = (key: string): boolean =>
    services.includes(key) || (key.startsWith('files-') && images.includes(key))
  const needed = new Set(all.filter((build) => build.services.some(isNeeded)))
  for (const { additionalContexts } of needed) {
    const contexts = Object.values(additionalContexts)
    for (const base of all) if (base.services.some((key) => contexts.includes(`service:${key}`))) needed.add(base)
  }
  return all.filter((build) => needed.has(build))
}

/** The conversion of only these services. Nothing of any other is written or removed, even if it has left the file. */
export function selectServices(
  conversion: Conversion,
  services: readonly string[] | undefined,
  live: readonly ProjectObject[],
): Conversion {
  if (services === undefined) return conversion
  const isChosen = ({ service }: { readonly service: string }): boolean => services.includes(service)
  const names = services.map(objectName)
  const own = conversion.objects.filter((object) => names.includes(serviceOf(object) ?? ''))
  const pods = own.flatMap((object) => podSpecOf(object) ?? [])
  const claims = pods.flatMap(({ volumes = [] }) => volumes).map((volume) => volume.persistentVolumeClaim?.claimName)
  const initImages = pods.flatMap(({ initContainers = [] }) => initContainers).map(({ image }) => image)
  const isWanted = (object: ProjectObject): boolean =>
    object.kind === 'PersistentVolumeClaim'
      ? claims.includes(object.metadata.name)
      : serviceOf(object) === undefined || own.includes(object)
  const others = live.map((object) => serviceOf(object) ?? '').filter((name) => !names.includes(name))
  return {
    ...conversion,
    objects: conversion.objects.filter(isWanted),
    workloads: conversion.workloads.filter(isChosen),
    inactive: [...new Set([...conversion.inactive, ...others])],
    builds: buildsFor(conversion.builds, services, initImages.join(' ')),
    images: conversion.images.filter((image) => image.services.some((service) => services.includes(service))),
    hosts: conversion.hosts.filter(isChosen),
    ports: conversion.ports.filter(isChosen),
  }
}
