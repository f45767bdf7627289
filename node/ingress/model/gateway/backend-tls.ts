// Which BackendTLSPolicy holds for a port of a Service, and whom it trusts. A policy that cannot be followed still
// holds: requests for its Service are refused, and never sent in plain text. Pure. Source: Gateway API reference,
// BackendTLSPolicy.
import type { Service, ServicePort } from '../../../objects/generated/core-v1.ts'
import { type CertificateWorld, noAuthority, resolveAuthorities } from './certificates.ts'
import { byAge } from './listeners.ts'
import { fullName } from './names.ts'
import type { BackendTlsPolicy, Fault, PolicyTarget } from './types.ts'

/** A policy with what it names. */
export interface PolicyView {
  readonly policy: BackendTlsPolicy
  /** PEM; undefined: the well-known authorities. */
  readonly authorities: string | undefined
  /** Why it cannot be followed. */
  readonly refused: Fault | undefined
  /** One of its authorities cannot be had. */
  readonly unresolved: Fault | undefined
}

/** One target of a policy. */
export interface Targeting {
  readonly view: PolicyView
  readonly target: PolicyTarget
}

/** What targets each Service, by `namespace/name`; the oldest policy first. */
export type PolicyIndex = ReadonlyMap<string, readonly Targeting[]>

function viewPolicy(policy: BackendTlsPolicy, world: CertificateWorld): PolicyView {
  const { caCertificateRefs = [], wellKnownCACertificates = '' } = policy.spec.validation
  if (wellKnownCACertificates !== '') {
    const unknown = {
      reason: 'Invalid',
      message: `Shoal has no CA certificates called ${wellKnownCACertificates}. Choose System, or use caCertificateRefs.`,
    }
    return {
      policy,
      authorities: undefined,
      refused: wellKnownCACertificates === 'System' ? undefined : unknown,
      unresolved: undefined,
    }
  }
  const from = { kind: 'BackendTLSPolicy', namespace: policy.metadata.namespace ?? '' }
  const found = resolveAuthorities(from, caCertificateRefs, 'InvalidKind', world)
  return {
    policy,
    authorities: found.pem,
    refused: found.pem === '' ? noAuthority(found) : undefined,
    unresolved: found.fault,
  }
}

/** Sorts the policies by the Services that they target. */
export function indexPolicies(policies: readonly BackendTlsPolicy[], world: CertificateWorld): PolicyIndex {
  const views = policies.toSorted(byAge).map((policy) => viewPolicy(policy, world))
  const isService = ({ group = '', kind }: PolicyTarget): boolean => group === '' && kind === 'Service'
  const all = views.flatMap((view) => view.policy.spec.targetRefs.filter(isService).map((target) => ({ view, target })))
  return Map.groupBy(all, ({ view, target }) => `${view.policy.metadata.namespace ?? ''}/${target.name}`)
}

/** The policy for a port: the oldest that names it, or else the oldest for all of the Service. */
export function policyFor(index: PolicyIndex, service: Service, port: ServicePort): PolicyView | undefined {
  const all = index.get(fullName(service)) ?? []
  const withSection = (name: string | undefined): PolicyView | undefined =>
    all.find(({ target }) => target.sectionName === name)?.view
  return withSection(port.name) ?? withSection(undefined)
}

/** Why a policy does not hold at one of its targets. */
export function targetFault(index: PolicyIndex, service: Service, { view, target }: Targeting): Fault | undefined {
  const { sectionName } = target
  const hasPort = sectionName === undefined || service.spec?.ports?.some(({ name }) => name === sectionName) === true
  if (!hasPort)
    return {
      reason: 'TargetNotFound',
      message: `The Service ${fullName(service)} has no port with the name ${sectionName}.`,
    }
  const first = index.get(fullName(service))?.find((one) => one.target.sectionName === sectionName)?.view ?? view
  if (first === view) return undefined
  return {
    reason: 'Conflicted',
    message: `The older BackendTLSPolicy ${fullName(first.policy)} holds for the Service ${fullName(service)}. Delete one of them.`,
  }
}
