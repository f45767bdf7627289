// `--host` and its `--port` hold until they are given anew: whoever forgets them once must not take the site off the
// web. They are kept in an annotation of the Ingresses that they have led to. Pure.
import { objectName } from '../../deploy/convert/names.ts'
import type { Conversion, ConvertOptions, ProjectObject } from '../../deploy/convert/types.ts'
import { hostsOf, serviceOf } from '../../deploy/rollout/kinds.ts'
import { badArgument } from '../errors.ts'

const annotation = 'shoal.dev/host-flags'

/** The two flags. */
export type HostFlags = Pick<ConvertOptions, 'hosts' | 'port'>

/** As they would be typed. */
export function hostFlagsText({ hosts = [], port }: HostFlags): string {
  const flags = hosts.map((host) => `--host ${host}`)
  return (port === undefined ? flags : [...flags, `--port ${port}`]).join(' ')
}

/** Those of the last deployment, if it had a `--host`. */
export function hostFlagsIn(live: readonly ProjectObject[]): HostFlags | undefined {
  const text = live.map(({ metadata }) => metadata.annotations?.[annotation]).find((value) => value !== undefined) ?? ''
  const valuesOf = (flag: string): readonly string[] =>
    [...text.matchAll(new RegExp(`--${flag} (\\S+)`, 'g'))].map(([, value = '']) => value)
  const hosts = valuesOf('host')
  return hosts.length === 0 ? undefined : { hosts, port: valuesOf('port').map(Number)[0] }
}

/** The conversion with the flags noted in it. */
export function withHostFlags(conversion: Conversion, flags: HostFlags): Conversion {
  if (flags.hosts === undefined) return conversion
  const noted = (object: ProjectObject): ProjectObject => {
    if (object.kind !== 'Ingress') return object
    const annotations = { ...object.metadata.annotations, [annotation]: hostFlagsText(flags) }
    return { ...object, metadata: { ...object.metadata, annotations } }
  }
  return { ...conversion, objects: conversion.objects.map(noted) }
}

/** Throws if the flags would change the hosts of a service that is not among the `selected` ones. */
export function checkHostsStay(
  { objects, inactive }: Conversion,
  selected: readonly string[],
  live: readonly ProjectObject[],
): void {
  const exempt = [...selected.map(objectName), ...inactive]
  const hostsOfOthers = (all: readonly ProjectObject[]): ReadonlySet<string> =>
    new Set(all.filter((object) => !exempt.includes(serviceOf(object))).flatMap(hostsOf))
  const [changed] = hostsOfOthers(objects).symmetricDifference(hostsOfOthers(live))
  if (changed !== undefined)
    throw badArgument.make({
      argument: '--host',
      expected: `a deployment of the whole project, since ${changed} belongs to another service`,
    })
}
