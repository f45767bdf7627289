// What a ServiceCIDR needs next: its finalizer, its condition, its end; and which IPAddress an address should have.
// Pure.
// Source: Kubernetes documentation, "Extend Service IP Ranges"; reasons and messages are the reference's.
import { addressNumber, addressRange } from '../../objects/address-ranges.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { IPAddress, ServiceCIDR } from '../../objects/generated/networking-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { allocatorName, managedByLabel, ownServiceCidr } from '../../objects/services/service-ranges.ts'
import { serviceCidrGraceMs } from './limits.ts'

/** Keeps a ServiceCIDR while Services have addresses that no other one covers. */
export const cidrFinalizer = 'networking.k8s.io/service-cidr-finalizer'

/** The condition `Ready`. */
export interface Readiness {
  readonly status: 'True' | 'False'
  readonly reason: string
  readonly message: string
}

export type CidrStep =
  | { readonly kind: 'finalizers'; readonly finalizers: readonly string[] }
  | { readonly kind: 'readiness'; readonly readiness: Readiness }
  | { readonly kind: 'wait'; readonly delayMs: number }

export interface CidrView {
  readonly range: ServiceCIDR
  readonly all: readonly ServiceCIDR[]
  /** Why its addresses may not be given out, if so. */
  readonly obstacle: string | undefined
  /** Those of all Services; asked only of a range that is being deleted. */
  readonly addresses: () => readonly string[]
  readonly nowMs: number
}

const stillInUse =
  'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR'

const readinessOf = (range: ServiceCIDR): { readonly status: string; readonly message: string } | undefined =>
  range.status?.conditions?.find(({ type }) => type === 'Ready')

function covers(range: ServiceCIDR, address: string): boolean {
  const number = addressNumber(address) ?? 0n
  return (range.spec?.cidrs ?? []).some((cidr) => {
    const network = addressRange(cidr)
    return (
      network !== undefined && familyOf(cidr) === familyOf(address) && network.first < number && number < network.last
    )
  })
}

function say(range: ServiceCIDR, readiness: Readiness): CidrStep | undefined {
  const said = readinessOf(range)
  return said?.status === readiness.status && said.message === readiness.message
    ? undefined
    : { kind: 'readiness', readiness }
}

function planEnd({ range, all, addresses, nowMs }: CidrView, deletedMs: number): CidrStep | undefined {
  const finalizers = range.metadata.finalizers ?? []
  if (!finalizers.includes(cidrFinalizer)) return undefined
  const staying = all.filter((other) => other.metadata.deletionTimestamp === undefined)
  const isNeeded = addresses().some(
    (address) => covers(range, address) && !staying.some((other) => covers(other, address)),
  )
  if (isNeeded) return say(range, { status: 'False', reason: 'Terminating', message: stillInUse })
  const delayMs = deletedMs + serviceCidrGraceMs - nowMs
  return delayMs > 0
    ? { kind: 'wait', delayMs }
    : { kind: 'finalizers', finalizers: finalizers.filter((one) => one !== cidrFinalizer) }
}

/** The next step; undefined if all is as it should be. */
export function planCidr(view: CidrView): CidrStep | undefined {
  const { range, obstacle } = view
  const { name, deletionTimestamp, finalizers = [] } = range.metadata
  if (typeof deletionTimestamp === 'string') return planEnd(view, Date.parse(deletionTimestamp))
  if (!finalizers.includes(cidrFinalizer)) return { kind: 'finalizers', finalizers: [...finalizers, cidrFinalizer] }
  if (obstacle !== undefined)
    return say(range, {
      status: 'False',
      reason: 'Overlapping',
      message: `No more addresses are given out: ${obstacle}`,
    })
  return say(range, {
    status: 'True',
    reason: '',
    message: `Kubernetes ${name === ownServiceCidr ? 'default ' : ''}Service CIDR is ready`,
  })
}

export type AddressStep =
  | { readonly kind: 'create'; readonly object: IPAddress }
  | { readonly kind: 'delete'; readonly object: IPAddress }

/** What makes the IPAddress name the Service that has the address. One that somebody else has made is left alone. */
export function planAddress(
  address: string,
  holder: Service | undefined,
  existing: IPAddress | undefined,
): AddressStep | undefined {
  const { name, namespace } = holder?.metadata ?? {}
  if (existing === undefined) {
    if (name === undefined) return undefined
    const labels = { 'ipaddress.kubernetes.io/ip-family': familyOf(address), [managedByLabel]: allocatorName }
    return {
      kind: 'create',
      object: { metadata: { name: address, labels }, spec: { parentRef: { resource: 'services', namespace, name } } },
    }
  }
  const parent = existing.spec?.parentRef
  const isRight =
    name !== undefined && parent?.resource === 'services' && parent.name === name && parent.namespace === namespace
  const isOurs = existing.metadata.labels?.[managedByLabel] === allocatorName
  return isOurs && !isRight && existing.metadata.deletionTimestamp === undefined
    ? { kind: 'delete', object: existing }
    : undefined
}
