// Checks configurations of mutating and validating webhooks. Source: Kubernetes API reference; messages are the
// reference's.
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { MutatingWebhook, MutatingWebhookConfiguration } from '../../objects/generated/admissionregistration-v1.ts'
import { dns1035Label, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import { checkChoice, checkConditions, checkMatchPolicy, checkRule, checkSelectors } from './rule-checks.ts'
import { validateClient } from '../webhook-client.ts'

const reviewVersions = ['v1', 'v1beta1']
const sideEffects = ['None', 'NoneOnDryRun']

function checkName(errors: FieldErrors, name: string, path: string): void {
  const faults = dnsSubdomain(name)
  if (name === '') errors.required(path)
  else if (faults.length > 0) errors.invalid(path, name, faults.join(','))
  else if (name.split('.').length < 3)
    errors.invalid(path, name, 'should be a domain with at least three segments separated by dots')
}

function checkReviewVersions(errors: FieldErrors, versions: readonly string[], path: string): void {
  if (versions.length === 0) return errors.required(path, `must specify one of ${reviewVersions.join(', ')}`)
  const earlier = new Set<string>()
  for (const [at, version] of versions.entries()) {
    errors.each(`${path}[${at}]`, version, earlier.has(version) ? ['duplicate version'] : dns1035Label(version))
    earlier.add(version)
  }
  const isUnderstood = reviewVersions.some((version) => earlier.has(version))
  if (!isUnderstood) errors.invalid(path, versions, `must include at least one of ${reviewVersions.join(', ')}`)
}

function checkWebhook(errors: FieldErrors, webhook: JsonOf<MutatingWebhook>, path: string): void {
  checkName(errors, stringIn(webhook, 'name'), `${path}.name`)
  for (const [at, rule] of objectsIn(webhook, 'rules').entries()) checkRule(errors, rule, `${path}.rules[${at}]`)
  checkChoice(errors, `${path}.failurePolicy`, stringIn(webhook, 'failurePolicy'), ['Fail', 'Ignore'])
  checkMatchPolicy(errors, webhook, path)
  if (has(webhook, 'sideEffects'))
    checkChoice(errors, `${path}.sideEffects`, stringIn(webhook, 'sideEffects'), sideEffects)
  else errors.required(`${path}.sideEffects`, `must specify one of ${sideEffects.join(', ')}`)
  const timeout = numberIn(webhook, 'timeoutSeconds') ?? 10
  if (timeout < 1 || timeout > 30)
    errors.invalid(`${path}.timeoutSeconds`, timeout, 'the timeout value must be between 1 and 30 seconds')
  checkSelectors(errors, webhook, path)
  if (has(webhook, 'reinvocationPolicy')) {
    checkChoice(errors, `${path}.reinvocationPolicy`, stringIn(webhook, 'reinvocationPolicy'), ['IfNeeded', 'Never'])
  }
  validateClient(errors, objectIn(webhook, 'clientConfig'), `${path}.clientConfig`)
  checkConditions(errors, objectsIn(webhook, 'matchConditions'), `${path}.matchConditions`)
  checkReviewVersions(errors, stringsIn(webhook, 'admissionReviewVersions'), `${path}.admissionReviewVersions`)
}

/** Of both kinds: a validating webhook has all fields of a mutating one but `reinvocationPolicy`. */
export function checkWebhooks(errors: FieldErrors, configuration: JsonOf<MutatingWebhookConfiguration>): void {
  const earlier = new Set<string>()
  for (const [at, webhook] of objectsIn(configuration, 'webhooks').entries()) {
    checkWebhook(errors, webhook, `webhooks[${at}]`)
    const name = stringIn(webhook, 'name')
    if (name !== '' && earlier.has(name)) errors.duplicate(`webhooks[${at}].name`, name)
    earlier.add(name)
  }
}
