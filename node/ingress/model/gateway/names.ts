// The names that Shoal answers to in Gateway API, and how an object of it may name another one. Pure.
// Source: Gateway API reference, ReferenceGrant and the references of v1.
import { type Labels, matchesLabels, selectorOf } from '../../../objects/selector.ts'
import type { Gateway, NamespaceChoice, ObjectReference, ReferenceGrant } from './types.ts'

export const gatewayGroup = 'gateway.networking.k8s.io'
/** The release whose standard channel Shoal serves. */
export const gatewayRelease = 'v1.6.1'
/** The GatewayClass that every cluster begins with. */
export const ownGatewayClass = 'shoal'
/** What its `spec.controllerName` says, and what Shoal signs its part of a route's status with. */
export const ownGatewayController = 'shoal.dev/gateway'
/**
 * The same for a class whose Gateways each get their own address. A class cannot change its controller, so no Gateway
 * moves unasked, and earlier builds do not serve these on the nodes' addresses.
 */
export const dedicatedGatewayController = 'shoal.dev/dedicated-gateway'

/** Whether a class, or an entry of a status, is Shoal's. */
export const hasOwnController = ({ controllerName }: { readonly controllerName: string }): boolean =>
  controllerName === ownGatewayController || controllerName === dedicatedGatewayController

/** The condition of a stored object that the definitions would refuse now. */
export const invalidSpecCondition = 'shoal.dev/InvalidSpec'

/** Who refers to something: the kind of this group, in this namespace. */
export interface Referrer {
  readonly kind: string
  readonly namespace: string
}

/** The key of what is named, `namespace/name`. */
export const keyOfReference = (from: Referrer, { namespace, name }: ObjectReference): string =>
  `${namespace ?? from.namespace}/${name}`

/** Whether the owner of the namespace lets others in, where it is not the referrer's own. */
export function isGranted(
  from: Referrer,
  to: { readonly kind: 'ConfigMap' | 'Secret' | 'Service' } & ObjectReference,
  grants: readonly ReferenceGrant[],
): boolean {
  const { kind, name, namespace = from.namespace } = to
  if (namespace === from.namespace) return true
  return grants.some(
    ({ metadata, spec }) =>
      metadata.namespace === namespace &&
      spec.from.some(
        (one) => one.group === gatewayGroup && one.kind === from.kind && one.namespace === from.namespace,
      ) &&
      spec.to.some(
        (one) =>
          one.group === '' && one.kind === kind && (one.name === undefined || one.name === '' || one.name === name),
      ),
  )
}

/** `namespace/name` of an object. */
export const fullName = ({ metadata }: Pick<Gateway, 'metadata'>): string =>
  `${metadata.namespace ?? ''}/${metadata.name ?? ''}`

/** Whether an object of the namespace `own` lets those of another one attach to it. */
export function admitsNamespace(
  { from, selector }: NamespaceChoice,
  own: string | undefined,
  namespace: string,
  labels: Labels | undefined,
): boolean {
  if (from === 'All') return true
  if (from === 'Same') return own === namespace
  if (from !== 'Selector' || selector === undefined) return false
  const { matchLabels = {}, matchExpressions = [] } = selector
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => ({ key, operator, values }))
  return matchesLabels(selectorOf({ matchLabels, matchExpressions: expressions }), labels)
}
