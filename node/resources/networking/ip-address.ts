// IP addresses as objects: one for each cluster address of a Service, which a controller keeps
// (controllers/service-cidr). One that somebody else makes reserves its address. Source: Kubernetes API reference,
// IPAddress v1; messages are the reference's.
import { has, objectIn, stringIn } from '../../objects/access.ts'
import type { IPAddress, ParentReference } from '../../objects/generated/networking-v1.ts'
import { dnsSubdomain, pathSegment } from '../../objects/names.ts'
import { allocatorName, managedByLabel } from '../../objects/services/service-ranges.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { canonicalIpErrors } from '../address-checks.ts'
import { age, name } from '../cells.ts'
import { checkUnlessEmpty, requireText } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import type { StrategyContext } from '../types.ts'

/** Whether the key of an allocation is that of an address which somebody has reserved. */
export function isReserved(key: string, { stored }: StrategyContext): boolean {
  const [kind, address = ''] = key.split('/')
  const found = kind === 'clusterips' ? stored?.find('networking.k8s.io', 'ipaddresses', address) : undefined
  return found !== undefined && stringIn(found, 'metadata', 'labels', managedByLabel) !== allocatorName
}

function validateParent(errors: FieldErrors, parent: JsonOf<ParentReference>): void {
  checkUnlessEmpty(errors, 'spec.parentRef.group', stringIn(parent, 'group'), dnsSubdomain)
  for (const field of ['resource', 'name'] as const)
    requireText(errors, `spec.parentRef.${field}`, stringIn(parent, field), pathSegment)
  checkUnlessEmpty(errors, 'spec.parentRef.namespace', stringIn(parent, 'namespace'), pathSegment)
}

function validate(errors: FieldErrors, address: JsonOf<IPAddress>, old: JsonOf<IPAddress> | undefined): void {
  const parent = objectIn(address, 'spec', 'parentRef')
  const isGiven = has(address, 'spec', 'parentRef')
  if (isGiven) validateParent(errors, parent)
  else errors.required('spec.parentRef')
  if (old === undefined) return
  const shown = {
    Group: stringIn(parent, 'group'),
    Resource: stringIn(parent, 'resource'),
    Namespace: stringIn(parent, 'namespace'),
    Name: stringIn(parent, 'name'),
  }
  errors.immutable('spec.parentRef', parent, objectIn(old, 'spec', 'parentRef'), isGiven ? shown : null)
}

/** `services/default/kubernetes`. */
function parentCell(parent: JsonOf<ParentReference>): string {
  const kind = [stringIn(parent, 'resource'), stringIn(parent, 'group')].filter((part) => part !== '').join('.')
  return [kind.toLowerCase(), stringIn(parent, 'namespace'), stringIn(parent, 'name')]
    .filter((part) => part !== '')
    .join('/')
}

export const ipAddresses = defineKind({
  key: 'networking.k8s.io/v1/ipaddresses',
  definition: 'io.k8s.api.networking.v1.IPAddress',
  nameRule: canonicalIpErrors,
  validate,
  cells: (address, nowMs) => [name(address), parentCell(objectIn(address, 'spec', 'parentRef')), age(address, nowMs)],
})
