// What is wrong with a Pod or with a template of Pods, in the words of the reference server. The order of the checks is
// the order of the causes that a client sees. Source: the Kubernetes API reference, PodSpec.
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { between, dnsLabel, dnsSubdomain, tooLong } from '../../objects/names.ts'
import { isMirrorPod } from '../../objects/pods/references.ts'
import { validateIp } from '../address-checks.ts'
import { nameServersMost, searchDomainsMost } from '../limits.ts'
import { validateAnnotations, validateLabels } from '../metadata.ts'
import { validatePodAnnotations } from './annotations.ts'
import { validateContainers, validateImageText } from './containers.ts'
import { validateEnvFiles } from './environment.ts'
import { everyContainer, lastingLists } from './every-container.ts'
import { hostnameOverrideMostBytes, searchListMostBytes } from './limits.ts'
import { validateAffinity, validateGates, validateSpreading, validateTolerations } from './placement.ts'
import { validateProfilesAgree } from './profiles.ts'
import { validatePodClaims, validatePodResources, validateResources } from './resources.ts'
import { validateOwnUsers, validatePodSecurity } from './security.ts'
import { validateVolumes } from './volumes.ts'
import { validateHostProcesses, validateSystem } from './windows.ts'
import type { Pod, PodSpec, PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const restartPolicies = ['Always', 'OnFailure', 'Never']
const dnsPolicies = ['ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None']

/** The largest `activeDeadlineSeconds`. */
export const deadlineMost = 2 ** 31 - 1

/** Checks a template, which stands at `path`, after its defaults. */
export function validatePodTemplate(errors: FieldErrors, template: JsonOf<PodTemplateSpec>, path: string): void {
  const spec = objectIn(template, 'spec')
  const annotations = objectIn(template, 'metadata', 'annotations')
  validateLabels(errors, objectIn(template, 'metadata', 'labels'), `${path}.labels`)
  validateAnnotations(errors, annotations, `${path}.annotations`)
  validatePodAnnotations(errors, annotations, spec, `${path}.annotations`)
  validateSpec(errors, spec, `${path}.spec`, undefined)
  validateProfilesAgree(errors, annotations, spec, `${path}.spec`, 'template')
  if (has(spec, 'ephemeralContainers')) errors.forbidden(`${path}.spec.ephemeralContainers`, 'ephemeral containers not allowed in pod template')
}

/** Checks the spec of a Pod after its defaults, whether the Pod is new or not. */
export function validatePodSpec(errors: FieldErrors, pod: JsonOf<Pod>): void {
  const spec = objectIn(pod, 'spec')
  if (isMirrorPod(pod) && has(spec, 'resourceClaims')) errors.forbidden('[]', 'static pods do not support resource claims')
  validateSpec(errors, spec, 'spec', stringIn(pod, 'metadata', 'name'))
  if (stringIn(spec, 'serviceAccountName') === '') forbidTokens(errors, spec)
  for (const list of lastingLists) {
    for (const [at, container] of objectsIn(spec, list).entries()) validateImageText(errors, container, `spec.${list}[${at}]`)
  }
}

/** Checks a new Pod. */
export function validateNewPod(errors: FieldErrors, pod: JsonOf<Pod>): void {
  const spec = objectIn(pod, 'spec')
  const annotations = objectIn(pod, 'metadata', 'annotations')
  validatePodAnnotations(errors, annotations, spec, 'metadata.annotations')
  validatePodSpec(errors, pod)
  if (has(spec, 'ephemeralContainers')) errors.forbidden('spec.ephemeralContainers', 'cannot be set on create')
  if (has(spec, 'schedulingGates') && stringIn(spec, 'nodeName') !== '') {
    errors.forbidden('spec.nodeName', 'cannot be set until all schedulingGates have been cleared')
  }
  validateProfilesAgree(errors, annotations, spec, 'spec', 'pod')
}

function forbidTokens(errors: FieldErrors, spec: JsonOf<PodSpec>): void {
  for (const [at, volume] of objectsIn(spec, 'volumes').entries()) {
    for (const [index, source] of objectsIn(volume, 'projected', 'sources').entries()) {
      if (!has(source, 'serviceAccountToken')) continue
      errors.forbidden(`spec.volumes[${at}].projected.sources[${index}].serviceAccountToken`, 'must not be specified when serviceAccountName is not set')
    }
  }
}

/** A template has no `podName`. */
function validateSpec(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, podName: string | undefined): void {
  const containers = everyContainer(spec, path)
  const volumes = validateVolumes(errors, spec, path, podName)
  const claims = validatePodClaims(errors, spec, path)
  validateContainers(errors, path, { spec, volumes, claims })
  validatePodResources(errors, spec, path, claims)
  if (isTrue(spec, 'hostNetwork')) validateHostNetworkPorts(errors, spec, path, podName === undefined)
  errors.oneOf(`${path}.restartPolicy`, stringIn(spec, 'restartPolicy'), restartPolicies)
  errors.oneOf(`${path}.dnsPolicy`, stringIn(spec, 'dnsPolicy'), dnsPolicies)
  validateLabels(errors, objectIn(spec, 'nodeSelector'), `${path}.nodeSelector`)
  validatePodSecurity(errors, spec, path)
  validateAffinity(errors, spec, path)
  validateDns(errors, spec, `${path}.dnsConfig`)
  validateGates(errors, spec, path)
  validateSpreading(errors, spec, path)
  validateHostProcesses(errors, spec, path, containers)
  validateOwnUsers(errors, spec, path, containers)
  if (has(spec, 'hostnameOverride')) validateHostnameOverride(errors, spec, `${path}.hostnameOverride`)
  validateNames(errors, spec, path, ['serviceAccountName', 'nodeName'], dnsSubdomain)
  const seconds = numberIn(spec, 'activeDeadlineSeconds')
  if (seconds !== undefined && (seconds < 1 || seconds > deadlineMost)) errors.invalid(`${path}.activeDeadlineSeconds`, seconds, between(1, deadlineMost))
  validateNames(errors, spec, path, ['hostname', 'subdomain'], dnsLabel)
  validateTolerations(errors, spec, path)
  validateAliases(errors, spec, path)
  validateNames(errors, spec, path, ['priorityClassName', 'runtimeClassName'], dnsSubdomain)
  if (has(spec, 'preemptionPolicy')) errors.oneOf(`${path}.preemptionPolicy`, stringIn(spec, 'preemptionPolicy'), ['PreemptLowerPriority', 'Never'])
  if (has(spec, 'overhead')) validateResources(errors, { limits: spec.overhead }, `${path}.overhead`)
  validateSystem(errors, spec, path, containers)
  validateEnvFiles(errors, spec, containers)
}

function validateNames(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, fields: readonly (keyof PodSpec)[], check: typeof dnsSubdomain): void {
  for (const field of fields) {
    const name = spec[field]
    if (typeof name === 'string') errors.each(`${path}.${field}`, name, check(name))
  }
}

/** In a template the ports of the Node may be missing: each Pod that is made of it gets its own. */
function validateHostNetworkPorts(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, isTemplate: boolean): void {
  for (const [at, container] of objectsIn(spec, 'containers').entries()) {
    for (const [index, port] of objectsIn(container, 'ports').entries()) {
      const host = numberIn(port, 'hostPort') ?? 0
      if (host === (numberIn(port, 'containerPort') ?? 0) || (isTemplate && host === 0)) continue
      errors.invalid(`${path}.containers[${at}].ports[${index}].hostPort`, host, 'must match `containerPort` when `hostNetwork` is true')
    }
  }
}

function validateHostnameOverride(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  const name = stringIn(spec, 'hostnameOverride')
  for (const field of ['setHostnameAsFQDN', 'hostNetwork'] as const) {
    if (isTrue(spec, field)) errors.forbidden(path, `may not be specified when ${field} is true`)
  }
  if (name.length > hostnameOverrideMostBytes) errors.tooManyBytes(path, hostnameOverrideMostBytes)
  errors.each(path, name, dnsSubdomain(name))
}

function validateAliases(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  for (const [at, alias] of objectsIn(spec, 'hostAliases').entries()) {
    const own = `${path}.hostAliases[${at}]`
    validateIp(errors, `${own}.ip`, stringIn(alias, 'ip'))
    for (const [index, name] of stringsIn(alias, 'hostnames').entries()) errors.each(`${own}.hostnames[${index}]`, name, dnsSubdomain(name))
  }
}

const searchLabel = '_?[a-z0-9]([-_a-z0-9]*[a-z0-9])?'
const searchDomain = `${searchLabel}(\\.${searchLabel})*`
const searchPattern = new RegExp(`^${searchDomain}$`)
const searchRule = "a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '_', '-' or '.', and must start and end with an "
  + `alphanumeric character (e.g. 'example.com', regex used for validation is '${searchDomain}')`
const domainLengthMost = 253

/** A domain to search in may have underscores, as those of SRV records do. */
function searchDomainErrors(domain: string): readonly string[] {
  return [...(domain.length > domainLengthMost ? [tooLong(domainLengthMost)] : []), ...(searchPattern.test(domain) ? [] : [searchRule])]
}

function validateDns(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  const config = objectIn(spec, 'dnsConfig')
  const [servers, searches] = [stringsIn(config, 'nameservers'), stringsIn(config, 'searches')]
  if (stringIn(spec, 'dnsPolicy') === 'None') {
    if (!has(spec, 'dnsConfig')) return errors.required(path, 'must provide `dnsConfig` when `dnsPolicy` is None')
    if (servers.length === 0) return errors.required(`${path}.nameservers`, 'must provide at least one DNS nameserver when `dnsPolicy` is None')
  }
  if (servers.length > nameServersMost) errors.invalid(`${path}.nameservers`, servers, `must not have more than ${nameServersMost} nameservers`)
  for (const [at, server] of servers.entries()) validateIp(errors, `${path}.nameservers[${at}]`, server)
  if (searches.length > searchDomainsMost) errors.invalid(`${path}.searches`, searches, `must not have more than ${searchDomainsMost} search paths`)
  if (searches.join(' ').length > searchListMostBytes) {
    errors.invalid(`${path}.searches`, searches, `must not have more than ${searchListMostBytes} characters (including spaces) in the search list`)
  }
  for (const [at, search] of searches.entries()) {
    const domain = search.replace(/\.$/, '')
    if (search !== '.') errors.each(`${path}.searches[${at}]`, domain, searchDomainErrors(domain))
  }
  for (const [at, option] of objectsIn(config, 'options').entries()) {
    if (stringIn(option, 'name') === '') errors.required(`${path}.options[${at}]`, 'must not be empty')
  }
}
