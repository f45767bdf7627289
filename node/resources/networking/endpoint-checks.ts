// What Services, their endpoints and Ingresses check alike: ports, the addresses of endpoints, and where a load
// balancer is found.
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { dnsLabel, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { ipWarnings, lenientAddress } from '../address-checks.ts'
import { specialRange } from '../addresses.ts'
import { checkUnlessEmpty } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'

/** The protocols of ports, in the order in which messages list them. */
export const protocols: readonly string[] = ['SCTP', 'TCP', 'UDP']

/** How many items a cell shows before it counts the others. */
const shownMost = 3

/** A port needs a name if it has others beside it. */
export function validatePortName(errors: FieldErrors, path: string, name: string, hasOthers: boolean): void {
  if (name === '' && hasOthers) errors.required(path)
  checkUnlessEmpty(errors, path, name, dnsLabel)
}

/** An endpoint may not lead to the machine itself or to its link, where a cloud's metadata are served. */
export function validateReachable(errors: FieldErrors, path: string, text: string): void {
  const address = lenientAddress(text)
  const fault = address === undefined ? 'must be a valid IP address' : specialRange(address)
  if (fault !== undefined) errors.invalid(path, text, fault)
}

/** Checks the host name in the status of a Service or an Ingress. */
export function validateBalancerHostname(errors: FieldErrors, path: string, hostname: string): void {
  checkUnlessEmpty(errors, path, hostname, dnsSubdomain)
  if (lenientAddress(hostname) !== undefined) errors.invalid(path, hostname, 'must be a DNS name, not an IP address')
}

/** What a Service and an Ingress have alike. */
type Balanced = JsonOf<Pick<Service, 'status'>>

/** Warnings for the addresses in such a status. */
export const balancerWarnings = (object: Balanced): readonly string[] =>
  objectsIn(object, 'status', 'loadBalancer', 'ingress').flatMap((entry, at) =>
    ipWarnings(`status.loadBalancer.ingress[${at}]`, stringIn(entry, 'ip')),
  )

/** The addresses and host names in such a status, each once and in order, for a cell. */
export function balancerAddresses(object: Balanced): readonly string[] {
  const texts = objectsIn(object, 'status', 'loadBalancer', 'ingress').map(
    (entry) => stringIn(entry, 'ip') || stringIn(entry, 'hostname'),
  )
  return [...new Set(texts)].filter((text) => text !== '').sort()
}

/** `a,b,c + 2 more...` */
export function shortList(texts: readonly string[]): string {
  const shown = texts.slice(0, shownMost).join(',')
  return texts.length <= shownMost ? shown : `${shown} + ${texts.length - shownMost} more...`
}
