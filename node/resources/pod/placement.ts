// What is wrong with where a Pod wants to run: tolerations, affinity, spreading, scheduling gates. In the words of the
// reference server. Which Node is chosen is the scheduler's work.
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { dnsLabel, labelValueErrors, qualifiedName } from '../../objects/names.ts'
import { checkWord } from '../field-checks.ts'
import { validateLabelSelector } from '../label-selectors.ts'
import { validateNodeSelector, validateTerm } from '../node-selectors.ts'
import type { PodAffinityTerm, PodSpec, TopologySpreadConstraint } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const effects = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']
const weightMost = 100

/** The field with what an affinity demands. */
export const demanded = 'requiredDuringSchedulingIgnoredDuringExecution'
/** The field with what it prefers. */
export const preferred = 'preferredDuringSchedulingIgnoredDuringExecution'

/** Checks the tolerations of what stands at `path`, where they are called `field`. */
export function validateTolerations(errors: FieldErrors, holder: JsonOf<Pick<PodSpec, 'tolerations'>>, path: string, field = 'tolerations'): void {
  for (const [at, toleration] of objectsIn(holder, 'tolerations').entries()) {
    const own = `${path}.${field}[${at}]`
    const [key, operator] = [stringIn(toleration, 'key'), stringIn(toleration, 'operator')]
    const [value, effect] = [stringIn(toleration, 'value'), stringIn(toleration, 'effect')]
    if (key !== '') errors.each(`${own}.key`, key, qualifiedName(key))
    else if (operator !== 'Exists') {
      errors.invalid(`${own}.operator`, operator, 'operator must be Exists when `key` is empty, which means "match all values and all keys"')
    }
    if (has(toleration, 'tolerationSeconds') && effect !== 'NoExecute') {
      errors.invalid(`${own}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")
    }
    if (operator === '' || operator === 'Equal') {
      const wrong = labelValueErrors(value)
      if (wrong.length > 0) errors.invalid(`${own}.operator`, value, wrong.join(';'))
    } else if (operator !== 'Exists') errors.notSupported(`${own}.operator`, operator, ['Equal', 'Exists'])
    else if (value !== '') errors.invalid(`${own}.operator`, value, "value must be empty when `operator` is 'Exists'")
    if (effect !== '') checkWord(errors, `${own}.effect`, effect, effects)
  }
}

function validateWeight(errors: FieldErrors, weight: number | undefined, path: string): void {
  if (weight === undefined || weight < 1 || weight > weightMost) errors.invalid(`${path}.weight`, weight ?? 0, 'must be in the range 1-100')
}

/** A term of the Pod's affinity to other Pods, and where it stands. */
export interface PlacedTerm {
  readonly term: JsonOf<PodAffinityTerm>
  readonly path: string
  /** Of a preference. */
  readonly weight?: { readonly value: number | undefined; readonly path: string }
}

/** All such terms of the spec that stands at `path`. */
export function* podAffinityTerms(spec: JsonOf<PodSpec>, path: string): Iterable<PlacedTerm> {
  for (const kind of ['podAffinity', 'podAntiAffinity'] as const) {
    const own = `${path}.affinity.${kind}`
    for (const [at, term] of objectsIn(spec, 'affinity', kind, demanded).entries()) yield { term, path: `${own}.${demanded}[${at}]` }
    for (const [at, preference] of objectsIn(spec, 'affinity', kind, preferred).entries()) {
      const weight = { value: numberIn(preference, 'weight'), path: `${own}.${preferred}[${at}]` }
      yield { term: objectIn(preference, 'podAffinityTerm'), path: `${weight.path}.podAffinityTerm`, weight }
    }
  }
}

/**
 * Checks the keys of labels whose values a selector takes from the Pod itself. A new Pod has them in its selector already, once:
 * a second mention is the user's own.
 */
function validateLabelKeys(errors: FieldErrors, term: JsonOf<Pick<PodAffinityTerm, 'labelSelector' | 'matchLabelKeys' | 'mismatchLabelKeys'>>, path: string): void {
  for (const field of ['matchLabelKeys', 'mismatchLabelKeys'] as const) {
    const keys = stringsIn(term, field)
    if (keys.length > 0 && !has(term, 'labelSelector')) errors.forbidden(`${path}.${field}`, 'must not be specified when labelSelector is not set')
    else for (const [at, key] of keys.entries()) errors.each(`${path}.${field}[${at}]`, key, qualifiedName(key))
  }
  const places = new Map(stringsIn(term, 'matchLabelKeys').map((key, at) => [key, at]))
  const mentioned = new Set(Object.keys(objectIn(term, 'labelSelector', 'matchLabels')))
  for (const expression of objectsIn(term, 'labelSelector', 'matchExpressions')) {
    const key = stringIn(expression, 'key')
    if (places.has(key) && mentioned.has(key)) errors.invalid(`${path}[${places.get(key)}]`, key, 'exists in both matchLabelKeys and labelSelector')
    mentioned.add(key)
  }
  const mismatching = new Set(stringsIn(term, 'mismatchLabelKeys'))
  for (const [at, key] of stringsIn(term, 'matchLabelKeys').entries()) {
    if (mismatching.has(key)) errors.invalid(`${path}.matchLabelKeys[${at}]`, key, 'exists in both matchLabelKeys and mismatchLabelKeys')
  }
}

/** Checks the affinity of a Pod. */
export function validateAffinity(errors: FieldErrors, spec: JsonOf<PodSpec>, specPath: string): void {
  if (!has(spec, 'affinity')) return
  const toNodes = objectIn(spec, 'affinity', 'nodeAffinity')
  if (has(toNodes, demanded)) validateNodeSelector(errors, objectIn(toNodes, demanded), `${specPath}.affinity.nodeAffinity.${demanded}`)
  for (const [at, preference] of objectsIn(toNodes, preferred).entries()) {
    const own = `${specPath}.affinity.nodeAffinity.${preferred}[${at}]`
    validateWeight(errors, numberIn(preference, 'weight'), own)
    validateTerm(errors, objectIn(preference, 'preference'), `${own}.preference`, 'preferred')
  }
  for (const { term, path, weight } of podAffinityTerms(spec, specPath)) {
    if (weight !== undefined) validateWeight(errors, weight.value, weight.path)
    validateLabelSelector(errors, objectIn(term, 'labelSelector'), `${path}.labelSelector`)
    validateLabelSelector(errors, objectIn(term, 'namespaceSelector'), `${path}.namespaceSelector`)
    for (const name of stringsIn(term, 'namespaces')) errors.each(`${path}.namespace`, name, dnsLabel(name))
    validateLabelKeys(errors, term, path)
    const key = stringIn(term, 'topologyKey')
    if (key === '') errors.required(`${path}.topologyKey`, 'can not be empty')
    errors.each(`${path}.topologyKey`, key, qualifiedName(key))
  }
}

const pairOf = (constraint: JsonOf<TopologySpreadConstraint>): string => `{${stringIn(constraint, 'topologyKey')}, ${stringIn(constraint, 'whenUnsatisfiable')}}`

/** Checks the spreading constraints of a Pod. */
export function validateSpreading(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  const constraints = objectsIn(spec, 'topologySpreadConstraints')
  const last = new Map(constraints.map((constraint, at) => [pairOf(constraint), at]))
  for (const [at, constraint] of constraints.entries()) {
    const own = `${path}.topologySpreadConstraints[${at}]`
    const when = stringIn(constraint, 'whenUnsatisfiable')
    const [skew, domains] = [numberIn(constraint, 'maxSkew') ?? 0, numberIn(constraint, 'minDomains')]
    if (skew <= 0) errors.invalid(`${own}.maxSkew`, skew, 'must be greater than zero')
    if (stringIn(constraint, 'topologyKey') === '') errors.required(`${own}.topologyKey`, 'can not be empty')
    checkWord(errors, `${own}.whenUnsatisfiable`, when, ['DoNotSchedule', 'ScheduleAnyway'])
    // The earlier one of two equal constraints is named.
    if (last.get(pairOf(constraint)) !== at) errors.duplicate(`${own}.{topologyKey, whenUnsatisfiable}`, pairOf(constraint))
    if (domains !== undefined && domains <= 0) errors.invalid(`${own}.minDomains`, domains, 'must be greater than zero')
    if (domains !== undefined && when !== 'DoNotSchedule') {
      errors.invalid(`${own}.minDomains`, domains, `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${when}`)
    }
    for (const policy of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      if (has(constraint, policy)) checkWord(errors, `${own}.${policy}`, stringIn(constraint, policy), ['Honor', 'Ignore'])
    }
    validateLabelKeys(errors, constraint, own)
    validateLabelSelector(errors, objectIn(constraint, 'labelSelector'), `${own}.labelSelector`)
  }
}

/** Checks readiness gates and scheduling gates. */
export function validateGates(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  for (const [at, gate] of objectsIn(spec, 'readinessGates').entries()) {
    const type = stringIn(gate, 'conditionType')
    errors.each(`${path}.readinessGates[${at}].conditionType`, type, qualifiedName(type))
  }
  const seen = new Set<string>()
  for (const [at, gate] of objectsIn(spec, 'schedulingGates').entries()) {
    const name = stringIn(gate, 'name')
    errors.each(`${path}.schedulingGates[${at}]`, name, qualifiedName(name))
    if (seen.has(name)) errors.duplicate(`${path}.schedulingGates[${at}]`, name)
    seen.add(name)
  }
}
