// What is wrong with where a Pod wants to run: tolerations, affinity, spreading, scheduling gates. In the words of the
// reference server. Which Node is chosen is the scheduler's work.
import { has, isEqual, listIn, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import { labelValueErrors, qualifiedName } from '../../objects/names.ts'
import { validateNodeSelector, validateTerm } from '../node-selectors.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { NodeAffinity, NodeSelectorTerm, PodAffinityTerm, PodSpec, PreferredSchedulingTerm, TopologySpreadConstraint } from '../../objects/generated/core-v1.ts'
import type { LabelSelector } from '../../objects/generated/meta-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const effects: readonly string[] = ['NoSchedule', 'PreferNoSchedule', 'NoExecute']
const weightMost = 100

/** Checks a LabelSelector object; handed in, because the kinds that own Pods use it as well. */
export type SelectorCheck = (errors: FieldErrors, selector: JsonOf<LabelSelector>, path: string) => void

/** Checks the tolerations of a Pod. */
export function validateTolerations(errors: FieldErrors, spec: JsonOf<Pick<PodSpec, 'tolerations'>>, path: string): void {
  for (const [at, toleration] of objectsIn(spec, 'tolerations').entries()) {
    const own = `${path}.tolerations[${at}]`
    const [key, operator, value, effect] = [stringIn(toleration, 'key'), stringIn(toleration, 'operator'), stringIn(toleration, 'value'), stringIn(toleration, 'effect')]
    if (key !== '') errors.each(`${own}.key`, key, qualifiedName(key))
    if (key === '' && operator !== 'Exists') errors.invalid(`${own}.operator`, operator, 'operator must be Exists when `key` is empty, which means "match all values and all keys"')
    if (has(toleration, 'tolerationSeconds') && effect !== 'NoExecute') errors.invalid(`${own}.effect`, effect, "effect must be 'NoExecute' when `tolerationSeconds` is set")
    if (operator === '' || operator === 'Equal') errors.each(`${own}.operator`, value, labelValueErrors(value))
    else if (operator === 'Exists') {
      if (value !== '') errors.invalid(`${own}.operator`, value, "value must be empty when `operator` is 'Exists'")
    } else errors.notSupported(`${own}.operator`, operator, ['Equal', 'Exists'])
    if (effect !== '' && !effects.includes(effect)) errors.notSupported(`${own}.effect`, effect, effects)
  }
}

function validateWeight(errors: FieldErrors, preference: JsonOf<Pick<PreferredSchedulingTerm, 'weight'>>, path: string): void {
  const weight = numberIn(preference, 'weight') ?? 0
  if (weight < 1 || weight > weightMost) errors.invalid(`${path}.weight`, weight, 'must be in the range 1-100')
}

function validateNodeAffinity(errors: FieldErrors, affinity: JsonOf<NodeAffinity>, path: string): void {
  const needed = 'requiredDuringSchedulingIgnoredDuringExecution'
  if (has(affinity, needed)) validateNodeSelector(errors, objectIn(affinity, needed), `${path}.${needed}`)
  const wanted = 'preferredDuringSchedulingIgnoredDuringExecution'
  for (const [at, preference] of objectsIn(affinity, wanted).entries()) {
    validateWeight(errors, preference, `${path}.${wanted}[${at}]`)
    validateTerm(errors, objectIn(preference, 'preference'), `${path}.${wanted}[${at}].preference`)
  }
}

function validatePodTerm(errors: FieldErrors, term: JsonOf<PodAffinityTerm>, path: string, checkSelector: SelectorCheck): void {
  checkSelector(errors, objectIn(term, 'labelSelector'), `${path}.labelSelector`)
  checkSelector(errors, objectIn(term, 'namespaceSelector'), `${path}.namespaceSelector`)
  if (stringsIn(term, 'matchLabelKeys').length > 0 && !has(term, 'labelSelector')) errors.forbidden(`${path}.matchLabelKeys`, 'must not be specified when labelSelector is not set')
  const key = stringIn(term, 'topologyKey')
  if (key === '') errors.required(`${path}.topologyKey`, 'can not be empty')
  errors.each(`${path}.topologyKey`, key, qualifiedName(key))
}

/** Checks the affinity of a Pod. */
export function validateAffinity(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, checkSelector: SelectorCheck): void {
  const affinity = objectIn(spec, 'affinity')
  validateNodeAffinity(errors, objectIn(affinity, 'nodeAffinity'), `${path}.affinity.nodeAffinity`)
  for (const kind of ['podAffinity', 'podAntiAffinity'] as const) {
    const own = `${path}.affinity.${kind}`
    const needed = 'requiredDuringSchedulingIgnoredDuringExecution'
    for (const [at, term] of objectsIn(affinity, kind, needed).entries()) validatePodTerm(errors, term, `${own}.${needed}[${at}]`, checkSelector)
    const wanted = 'preferredDuringSchedulingIgnoredDuringExecution'
    for (const [at, preference] of objectsIn(affinity, kind, wanted).entries()) {
      validateWeight(errors, preference, `${own}.${wanted}[${at}]`)
      validatePodTerm(errors, objectIn(preference, 'podAffinityTerm'), `${own}.${wanted}[${at}].podAffinityTerm`, checkSelector)
    }
  }
}

/** Checks the spreading constraints of a Pod. */
export function validateSpreading(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, checkSelector: SelectorCheck): void {
  const pairOf = (constraint: JsonOf<TopologySpreadConstraint>): string => `{${stringIn(constraint, 'topologyKey')}, ${stringIn(constraint, 'whenUnsatisfiable')}}`
  const last = new Map(objectsIn(spec, 'topologySpreadConstraints').map((constraint, at) => [pairOf(constraint), at]))
  for (const [at, constraint] of objectsIn(spec, 'topologySpreadConstraints').entries()) {
    const own = `${path}.topologySpreadConstraints[${at}]`
    const when = stringIn(constraint, 'whenUnsatisfiable')
    const skew = numberIn(constraint, 'maxSkew') ?? 0
    if (skew <= 0) errors.invalid(`${own}.maxSkew`, skew, 'must be greater than zero')
    if (stringIn(constraint, 'topologyKey') === '') errors.required(`${own}.topologyKey`, 'can not be empty')
    if (!['DoNotSchedule', 'ScheduleAnyway'].includes(when)) errors.notSupported(`${own}.whenUnsatisfiable`, when, ['DoNotSchedule', 'ScheduleAnyway'])
    // The earlier one of two equal constraints is named.
    if (last.get(pairOf(constraint)) !== at) errors.duplicate(`${own}.{topologyKey, whenUnsatisfiable}`, pairOf(constraint))
    validateMinDomains(errors, constraint, when, own)
    for (const policy of ['nodeAffinityPolicy', 'nodeTaintsPolicy'] as const) {
      if (has(constraint, policy)) errors.oneOf(`${own}.${policy}`, stringIn(constraint, policy), ['Honor', 'Ignore'])
    }
    for (const [index, key] of stringsIn(constraint, 'matchLabelKeys').entries()) {
      errors.each(`${own}.matchLabelKeys[${index}]`, key, qualifiedName(key))
      if (has(constraint, 'labelSelector', 'matchLabels', key)) errors.invalid(`${own}.matchLabelKeys[${index}]`, key, 'exists in both matchLabelKeys and labelSelector')
    }
    checkSelector(errors, objectIn(constraint, 'labelSelector'), `${own}.labelSelector`)
  }
}

function validateMinDomains(errors: FieldErrors, constraint: JsonOf<TopologySpreadConstraint>, when: string, path: string): void {
  const least = numberIn(constraint, 'minDomains')
  if (least === undefined) return
  if (least <= 0) errors.invalid(`${path}.minDomains`, least, 'must be greater than zero')
  else if (when !== 'DoNotSchedule') errors.invalid(`${path}.minDomains`, least, `can only use minDomains if whenUnsatisfiable=DoNotSchedule, not ${when}`)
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

/** The spec with the node selector and the node affinity of the one before, where it does no more than narrow them. Source: Pod Scheduling Readiness. */
export function withoutNarrowing(spec: JsonOf<PodSpec>, before: JsonOf<PodSpec>): JsonOf<PodSpec> {
  const [selector, known] = [objectIn(spec, 'nodeSelector'), objectIn(before, 'nodeSelector')]
  const [affinity, knownAffinity] = [objectIn(spec, 'affinity', 'nodeAffinity'), objectIn(before, 'affinity', 'nodeAffinity')]
  const keepsSelector = Object.entries(known).every(([key, value]) => selector[key] === value)
  return withFields(spec, {
    nodeSelector: keepsSelector ? known : selector,
    affinity: withFields(objectIn(spec, 'affinity'), { nodeAffinity: keepsTerms(affinity, knownAffinity) ? knownAffinity : affinity }),
  })
}

/** Terms are alternatives: another one would widen the choice, and so would the first condition of a term that matches nothing. Preferences are free. */
function keepsTerms(affinity: JsonOf<NodeAffinity>, before: JsonOf<NodeAffinity>): boolean {
  const termsOf = (of: JsonOf<NodeAffinity>): readonly JsonOf<NodeSelectorTerm>[] => objectsIn(of, 'requiredDuringSchedulingIgnoredDuringExecution', 'nodeSelectorTerms')
  const lists = ['matchExpressions', 'matchFields'] as const
  const isEmpty = (term: JsonOf<NodeSelectorTerm>): boolean => lists.every((list) => listIn(term, list).length === 0)
  const [terms, known] = [termsOf(affinity), termsOf(before)]
  return known.length === 0 || (terms.length === known.length && known.every((old, at) => {
    const term = terms[at] ?? {}
    return isEmpty(old) ? isEmpty(term) : lists.every((list) => isEqual(listIn(term, list).slice(0, listIn(old, list).length), listIn(old, list)))
  }))
}
