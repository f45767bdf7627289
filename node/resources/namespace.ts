// Namespaces: the label with their own name, the finalizer that holds them until they are empty, and their phase.
// Emptying them is the namespace controller's work; it clears spec.finalizers through the subresource `finalize`.
import { has, objectIn, stringIn, stringsIn, withFields, withTexts } from '../objects/access.ts'
import { metadataOf } from '../objects/encoding.ts'
import { foregroundFinalizer, orphanFinalizer } from '../objects/finalizers.ts'
import { dnsLabel, qualifiedName } from '../objects/names.ts'
import { securityLevels } from '../objects/pods/security-levels.ts'
import { age, name } from './cells.ts'
import type { FieldErrors } from './field-errors.ts'
import { defineKind } from './kind.ts'
import type { Namespace } from '../objects/generated/core-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { ResourceDefinition, StrategyContext } from './types.ts'

const nameLabel = 'kubernetes.io/metadata.name'
const finalizer = 'kubernetes'

function defaults(namespace: JsonOf<Namespace>): JsonObject {
  const own = name(namespace)
  const labels = own === '' ? objectIn(namespace, 'metadata', 'labels') : { ...objectIn(namespace, 'metadata', 'labels'), [nameLabel]: own }
  const metadata = own === '' ? metadataOf(namespace) : withFields(metadataOf(namespace), { labels })
  return withFields(namespace, { metadata, status: withTexts(objectIn(namespace, 'status'), { phase: 'Active' }) })
}

function prepare(namespace: JsonOf<Namespace>, old: JsonOf<Namespace> | undefined, subresource: string): JsonObject {
  if (old === undefined) {
    const finalizers = stringsIn(namespace, 'spec', 'finalizers')
    const spec = { ...objectIn(namespace, 'spec'), finalizers: finalizers.includes(finalizer) ? finalizers : [...finalizers, finalizer] }
    return defaults(withFields(namespace, { spec, status: { phase: 'Active' } }))
  }
  // Only the subresource may shorten the finalizers of the spec.
  if (subresource !== 'finalize') return withFields(namespace, { spec: old.spec })
  const shown = withFields(old, { spec: namespace.spec, kind: namespace.kind, apiVersion: namespace.apiVersion, metadata: namespace.metadata })
  return withFields(shown, { status: old.status })
}

/** Labels that hold Pods to a level (admission/pod-security.ts): a level that is none would hold them to nothing. */
function validateSecurityLabels(errors: FieldErrors, labels: JsonObject): void {
  for (const mode of ['enforce', 'audit', 'warn']) {
    const [level, version] = ['', '-version'].map((suffix) => [`pod-security.kubernetes.io/${mode}${suffix}`, labels[`pod-security.kubernetes.io/${mode}${suffix}`]] as const)
    if (level?.[1] !== undefined && !securityLevels.some((known) => known === level[1])) errors.invalid(`metadata.labels[${level[0]}]`, level[1], 'must be one of privileged, baseline, restricted')
    if (version?.[1] !== undefined && !/^(latest|v1\.\d+)$/.test(String(version[1]))) errors.invalid(`metadata.labels[${version[0]}]`, version[1], 'must be "latest" or "v1.x"')
  }
}

function validateFinalizer(errors: FieldErrors, path: string, text: string): void {
  errors.each(path, text, qualifiedName(text))
  const isStandard = [finalizer, orphanFinalizer, foregroundFinalizer].includes(text)
  if (!isStandard && !text.includes('/')) errors.invalid(path, text, 'name is neither a standard finalizer name nor is it fully qualified')
}

function validatePhase(errors: FieldErrors, namespace: JsonOf<Namespace>): void {
  const phase = stringIn(namespace, 'status', 'phase')
  const isDeleting = has(namespace, 'metadata', 'deletionTimestamp')
  if (!isDeleting && phase !== 'Active') errors.invalid('status.Phase', phase, "may only be 'Active' if `deletionTimestamp` is empty")
  if (isDeleting && phase !== 'Terminating') errors.invalid('status.Phase', phase, "may only be 'Terminating' if `deletionTimestamp` is not empty")
}

function validate(errors: FieldErrors, namespace: JsonOf<Namespace>, _old: JsonOf<Namespace> | undefined, { subresource }: StrategyContext): void {
  for (const [at, text] of stringsIn(namespace, 'spec', 'finalizers').entries()) {
    validateFinalizer(errors, subresource === 'finalize' ? `spec.finalizers[${at}]` : 'spec.finalizers', text)
  }
  validateSecurityLabels(errors, objectIn(namespace, 'metadata', 'labels'))
  if (subresource === 'status') validatePhase(errors, namespace)
}

export const namespaces: ResourceDefinition = {
  ...defineKind({
    key: '/v1/namespaces',
    definition: 'io.k8s.api.core.v1.Namespace',
    subresources: ['status', 'finalize'],
    hasNamespaceLabel: false,
    nameRule: dnsLabel,
    defaults,
    prepare: (object, old, context) => prepare(object, old, context.subresource),
    validate,
    cells: (object, nowMs) => [name(object), stringIn(object, 'status', 'phase'), age(object, nowMs)],
    selectable: (object) => ({ 'status.phase': stringIn(object, 'status', 'phase') }),
  }),
  holdsDeletion: (namespace: JsonOf<Namespace>) => stringsIn(namespace, 'spec', 'finalizers').length > 0,
  terminate: (namespace: JsonOf<Namespace>) => withFields(namespace, { status: { ...objectIn(namespace, 'status'), phase: 'Terminating' } }),
}
