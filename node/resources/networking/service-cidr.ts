// Service CIDRs: networks from which Services get their addresses. The one named `kubernetes` shows the cluster's own,
// which never changes; others add to it. Source: Kubernetes API reference, ServiceCIDR v1; messages are the
// reference's.
import { objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { ServiceCIDR } from '../../objects/generated/networking-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { canonicalCidrErrors, lenientNetwork } from '../address-checks.ts'
import { age, name } from '../cells.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind, isDeleting } from '../kind.ts'
import type { StrategyContext } from '../types.ts'

type Range = JsonOf<ServiceCIDR>

/** A new one is in use at once, before its controller has said so. */
const isInUse = (range: Range): boolean =>
  !isDeleting(range) &&
  !objectsIn(range, 'status', 'conditions').some((one) => one.type === 'Ready' && stringIn(one, 'status') !== 'True')

/** The networks of all ServiceCIDRs that give out addresses. They are read when the first is asked for. */
export function* furtherRanges({ stored }: StrategyContext): Generator<string> {
  for (const range of stored?.all('networking.k8s.io', 'servicecidrs') ?? [])
    if (isInUse(range)) yield* stringsIn(range, 'spec', 'cidrs')
}

function validateNetworks(errors: FieldErrors, cidrs: readonly string[]): void {
  if (cidrs.length === 0) return errors.required('spec.cidrs', 'at least one CIDR required')
  if (cidrs.length > 2) return errors.invalid('spec.cidrs', { CIDRs: cidrs }, 'may only hold up to 2 values')
  for (const [at, cidr] of cidrs.entries()) errors.each(`spec.cidrs[${at}]`, cidr, canonicalCidrErrors(cidr))
  const [first, second] = cidrs.map((cidr) => lenientNetwork(cidr)?.network)
  if (first !== undefined && second !== undefined && familyOf(first) === familyOf(second)) {
    errors.invalid(
      'spec.cidrs',
      cidrs,
      'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64',
    )
  }
}

/** The one change that is allowed adds a network of the other family. */
function validateChange(errors: FieldErrors, cidrs: readonly string[], before: readonly string[]): void {
  const isExtended = before.length === 1 && cidrs.length === 2
  if (!isExtended && cidrs.length !== before.length)
    return errors.invalid('spec.cidrs', cidrs.length === 0 ? null : cidrs, 'field is immutable')
  for (const [at, known] of before.entries()) errors.immutable(`spec.cidrs[${at}]`, cidrs[at], known)
  if (isExtended) validateNetworks(errors, cidrs)
}

function validate(errors: FieldErrors, range: Range, old: Range | undefined): void {
  const cidrs = stringsIn(range, 'spec', 'cidrs')
  if (old === undefined) validateNetworks(errors, cidrs)
  else validateChange(errors, cidrs, stringsIn(old, 'spec', 'cidrs'))
}

export const serviceCidrs = defineKind({
  key: 'networking.k8s.io/v1/servicecidrs',
  definition: 'io.k8s.api.networking.v1.ServiceCIDR',
  subresources: ['status'],
  createsStatus: true,
  validate,
  cells: (range, nowMs) => [name(range), stringsIn(range, 'spec', 'cidrs').join(','), age(range, nowMs)],
})
