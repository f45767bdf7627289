// What is wrong with the containers of a Pod, in the words of the reference server: names, images, ports, restarts, and what each
// list of containers may not have. Variables, mounts, resources, probes and security have files of their own.
import { has, isEqual, listIn, numberIn, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { dnsLabel, portName, portNumber } from '../../objects/names.ts'
import { checkWord, requireText } from '../field-checks.ts'
import { validateEnvironment } from './environment.ts'
import { probeFields, validateHandlers } from './handlers.ts'
import { exitCodesMost, restartRulesMost } from './limits.ts'
import { validateDevices, validateMounts, type VolumeKinds } from './mounts.ts'
import { validateResources, validateUsedClaims } from './resources.ts'
import { validateContainerSecurity } from './security.ts'
import type { Container, EphemeralContainer, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

const protocols = ['SCTP', 'TCP', 'UDP']
const messagePolicies = ['File', 'FallbackToLogsOnError']

/** When an image is fetched. */
export const pullPolicies: readonly string[] = ['Always', 'IfNotPresent', 'Never']

/** What the checks of one container need to know of its Pod. */
export interface PodFacts {
  readonly spec: JsonOf<PodSpec>
  readonly volumes: VolumeKinds
  /** The names of the Pod's claims of devices. */
  readonly claims: ReadonlySet<string>
}

/** Checks all containers of a Pod's spec. */
export function validateContainers(errors: FieldErrors, path: string, facts: PodFacts): void {
  const { spec } = facts
  const graceSeconds = numberIn(spec, 'terminationGracePeriodSeconds') ?? 0
  const containers = objectsIn(spec, 'containers')
  const names = new Set<string>()
  if (containers.length === 0) errors.required(`${path}.containers`)
  for (const [at, container] of containers.entries()) {
    const own = `${path}.containers[${at}]`
    validateCommon(errors, container, own, facts)
    validateUniqueName(errors, container, own, names)
    validateHandlers(errors, container, own, graceSeconds)
    validateRestarts(errors, container, own)
  }
  validateHostPorts(errors, containers, `${path}.containers`)
  for (const [at, container] of objectsIn(spec, 'initContainers').entries()) {
    const own = `${path}.initContainers[${at}]`
    validateCommon(errors, container, own, facts)
    validateRestarts(errors, container, own)
    if (stringIn(container, 'name') !== '' || names.has('')) validateUniqueName(errors, container, own, names)
    // They run one at a time, so each has the Node's ports to itself.
    validateHostPorts(errors, [container], `${path}.initContainers`)
    if (stringIn(container, 'restartPolicy') === 'Always') validateHandlers(errors, container, own, graceSeconds)
    else validateRunOnce(errors, container, own)
  }
  const targets = has(spec, 'ephemeralContainers') ? new Set(names) : names
  for (const [at, container] of objectsIn(spec, 'ephemeralContainers').entries()) {
    const own = `${path}.ephemeralContainers[${at}]`
    validateCommon(errors, container, own, facts)
    validateImageText(errors, container, own)
    validateUniqueName(errors, container, own, names)
    validateEphemeral(errors, container, own, targets)
  }
}

/** A template may have blanks around an image, which is how some tools mark one that they fill in later. A Pod may not. */
export function validateImageText(errors: FieldErrors, container: JsonOf<Container>, path: string): void {
  const image = stringIn(container, 'image')
  if (image !== image.trim()) errors.invalid(`${path}.image`, image, 'must not have leading or trailing whitespace')
}

function validateUniqueName(errors: FieldErrors, container: JsonOf<Container>, path: string, names: Set<string>): void {
  const name = stringIn(container, 'name')
  if (names.has(name)) errors.duplicate(`${path}.name`, name)
  names.add(name)
}

function validateCommon(errors: FieldErrors, container: JsonOf<Container>, path: string, { spec, volumes, claims }: PodFacts): void {
  requireText(errors, `${path}.name`, stringIn(container, 'name'), dnsLabel)
  if (stringIn(container, 'image') === '') errors.required(`${path}.image`)
  errors.oneOf(`${path}.terminationMessagePolicy`, stringIn(container, 'terminationMessagePolicy'), messagePolicies)
  validatePorts(errors, container, path)
  validateEnvironment(errors, container, path)
  validateMounts(errors, container, path, volumes)
  validateDevices(errors, container, path, volumes)
  errors.oneOf(`${path}.imagePullPolicy`, stringIn(container, 'imagePullPolicy'), pullPolicies)
  validateResources(errors, objectIn(container, 'resources'), `${path}.resources`)
  validateUsedClaims(errors, objectIn(container, 'resources'), `${path}.resources`, claims)
  validateResizePolicy(errors, container, `${path}.resizePolicy`, stringIn(spec, 'restartPolicy'))
  if (has(container, 'securityContext')) validateContainerSecurity(errors, objectIn(container, 'securityContext'), `${path}.securityContext`, spec)
}

function validateRunOnce(errors: FieldErrors, container: JsonOf<Container>, path: string): void {
  for (const field of ['lifecycle', ...probeFields] as const) {
    if (has(container, field)) errors.forbidden(`${path}.${field}`, 'may not be set for init containers without restartPolicy=Always')
  }
  for (const [at, { restartPolicy }] of objectsIn(container, 'resizePolicy').entries()) {
    if (restartPolicy !== 'RestartContainer') continue
    errors.invalid(`${path}.resizePolicy[${at}].restartPolicy`, restartPolicy, "must not be set to 'RestartContainer' for non-sidecar initContainers")
  }
}

const notForEphemeral = ['ports', 'resources', 'resizePolicy', 'restartPolicy', 'restartPolicyRules', ...probeFields, 'lifecycle'] as const

function validateEphemeral(errors: FieldErrors, container: JsonOf<EphemeralContainer>, path: string, targets: ReadonlySet<string>): void {
  const forbid = (field: string): void => errors.forbidden(`${path}.${field}`, 'cannot be set for an Ephemeral Container')
  const target = stringIn(container, 'targetContainerName')
  if (target !== '' && !targets.has(target)) errors.notFound(`${path}.targetContainerName`, target)
  for (const field of notForEphemeral) {
    const isSet = field === 'resources' ? !isEqual(objectIn(container, field), {}) : has(container, field)
    if (isSet) forbid(field)
  }
  for (const [at, mount] of objectsIn(container, 'volumeMounts').entries()) {
    for (const field of ['subPath', 'subPathExpr'] as const) if (stringIn(mount, field) !== '') forbid(`volumeMounts[${at}].${field}`)
  }
}

function validatePorts(errors: FieldErrors, container: JsonOf<Container>, path: string): void {
  const names = new Set<string>()
  for (const [at, port] of objectsIn(container, 'ports').entries()) {
    const own = `${path}.ports[${at}]`
    const name = stringIn(port, 'name')
    if (name !== '') {
      const wrong = portName(name)
      errors.each(`${own}.name`, name, wrong)
      if (wrong.length === 0 && names.has(name)) errors.duplicate(`${own}.name`, name)
      names.add(name)
    }
    const number = numberIn(port, 'containerPort') ?? 0
    const host = numberIn(port, 'hostPort') ?? 0
    if (number === 0) errors.required(`${own}.containerPort`)
    else errors.each(`${own}.containerPort`, number, portNumber(number))
    if (host !== 0) errors.each(`${own}.hostPort`, host, portNumber(host))
    errors.oneOf(`${own}.protocol`, stringIn(port, 'protocol'), protocols)
  }
}

function validateHostPorts(errors: FieldErrors, containers: readonly JsonOf<Container>[], path: string): void {
  const seen = new Set<string>()
  for (const [at, container] of containers.entries()) {
    for (const [index, port] of objectsIn(container, 'ports').entries()) {
      const host = numberIn(port, 'hostPort') ?? 0
      if (host === 0) continue
      const text = `${stringIn(port, 'protocol')}/${stringIn(port, 'hostIP')}/${host}`
      if (seen.has(text)) errors.duplicate(`${path}[${at}].ports[${index}].hostPort`, text)
      seen.add(text)
    }
  }
}

/** The reference names the list here, and seldom the item. */
function validateResizePolicy(errors: FieldErrors, container: JsonOf<Container>, path: string, podRestartPolicy: string): void {
  const seen = new Set<string>()
  for (const [at, policy] of objectsIn(container, 'resizePolicy').entries()) {
    const [resource, restart] = [stringIn(policy, 'resourceName'), stringIn(policy, 'restartPolicy')]
    if (seen.has(resource)) errors.duplicate(`${path}[${at}]`, resource)
    seen.add(resource)
    errors.oneOf(path, resource, ['cpu', 'memory'])
    errors.oneOf(path, restart, ['NotRequired', 'RestartContainer'])
    if (podRestartPolicy === 'Never' && restart !== 'NotRequired') errors.invalid(path, restart, "must be 'NotRequired' when `restartPolicy` is 'Never'")
  }
}

/** A container's own restart policy, and the rules that go before it. Source: KEP-5307, KEP-5532. */
function validateRestarts(errors: FieldErrors, container: JsonOf<Container>, path: string): void {
  const rules = objectsIn(container, 'restartPolicyRules')
  if (has(container, 'restartPolicy')) checkWord(errors, `${path}.restartPolicy`, stringIn(container, 'restartPolicy'), ['Always', 'Never', 'OnFailure'])
  else if (rules.length > 0) errors.required(`${path}.restartPolicy`, 'must specify restartPolicy when restart rules are used')
  if (rules.length > restartRulesMost) errors.tooMany(`${path}.restartPolicyRules`, rules.length, restartRulesMost)
  for (const [at, rule] of rules.entries()) {
    const own = `${path}.restartPolicyRules[${at}]`
    checkWord(errors, `${own}.action`, stringIn(rule, 'action'), ['Restart', 'RestartAllContainers'])
    if (!has(rule, 'exitCodes')) {
      errors.required(`${own}.exitCodes`, 'must be specified')
      continue
    }
    checkWord(errors, `${own}.exitCodes.operator`, stringIn(rule, 'exitCodes', 'operator'), ['In', 'NotIn'])
    const count = listIn(rule, 'exitCodes', 'values').length
    if (count > exitCodesMost) errors.tooMany(`${own}.exitCodes.values`, count, exitCodesMost)
  }
}
