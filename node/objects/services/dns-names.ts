// Two annotations with which a headless Service answers as a service of Docker Swarm does: under names that no Service
// can have, such as `my_db`, and with an address that outlives its Pods. Other clusters ignore them, and answer the
// Service's name with its Pods. Pure.
import type { Service } from '../generated/core-v1.ts'

/**
 * Names, with commas between them, that the Service answers to besides its own. `serviceNameOf` each of them must be
 * its own.
 */
export const otherNamesAnnotation = 'shoal.dev/other-names'

/** The name of a Service in the same namespace, with whose cluster IP the headless one answers. */
export const addressOfAnnotation = 'shoal.dev/address-of'

/** The name of the Service that stands for a host name: a DNS label that begins with a letter. */
export function serviceNameOf(name: string): string {
  const dashed = name
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]/g, '-')
    .replace(/^-+/, '')
  const withLetter = /^[a-z]/.test(dashed) ? dashed : `s-${dashed}`
  return withLetter.slice(0, 63).replace(/-+$/, '')
}

/** Whether the Service lists the name, which is in lower case, among its other ones. */
export function hasOtherName({ metadata }: Service, name: string): boolean {
  return metadata.annotations?.[otherNamesAnnotation]?.split(',').includes(name) ?? false
}
