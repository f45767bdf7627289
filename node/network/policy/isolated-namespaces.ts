// The policies that count where namespaces are isolated. Policies add up, so any stored one could open such a namespace
// again: a fixed policy takes the place of them all. Pure.
import type { Namespace } from '../../objects/generated/core-v1.ts'
import type { NetworkPolicy, NetworkPolicySpec } from '../../objects/generated/networking-v1.ts'
import { hasIsolatedLabel, isolatedLabel } from '../../objects/services/isolated.ts'

const amongThemselves: NetworkPolicySpec = {
  podSelector: {},
  policyTypes: ['Ingress', 'Egress'],
  ingress: [{ from: [{ podSelector: {} }] }],
  egress: [{ to: [{ podSelector: {} }] }],
}

/** The enforcer tells policies apart by their identity. */
const known = new WeakMap<Namespace, NetworkPolicy>()

function policyOf(namespace: Namespace): NetworkPolicy {
  const { name, uid } = namespace.metadata
  // No stored policy can have this name, by which the model knows it.
  const metadata = { namespace: name, name: isolatedLabel, uid }
  return known.getOrInsertComputed(namespace, () => ({ metadata, spec: amongThemselves }))
}

/** The policies to enforce. */
export function effectivePolicies(
  stored: readonly NetworkPolicy[],
  namespaces: readonly Namespace[],
): readonly NetworkPolicy[] {
  const isolated = namespaces.filter(hasIsolatedLabel)
  if (isolated.length === 0) return stored
  const names = new Set(isolated.map(({ metadata }) => metadata.name))
  return [...stored.filter(({ metadata }) => !names.has(metadata.namespace)), ...isolated.map(policyOf)]
}
