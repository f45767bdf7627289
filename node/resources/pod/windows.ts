// What is wrong with the operating system that a Pod names, and with its options for Windows. No Node of Shoal runs
// Windows; these are checked so that YAML which is right here is right in every cluster. Source: the Kubernetes API
// reference, PodSpec.os.
import { has, isTrue, objectIn, stringIn, valueIn } from '../../objects/access.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import type { PodSpec, WindowsSecurityContextOptions } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PlacedContainer } from './every-container.ts'

const credentialsMostKiB = 64
const domainLengthBelow = 256
const userLengthMost = 104
const netBiosName = /^[^\\/:*?"<>|.][^\\/:*?"<>|]{0,14}$/
const dnsName = /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?)*$/i

/** What is wrong with `user` or `domain\user`. */
function userNameErrors(text: string): readonly string[] {
  const parts = text.split('\\')
  if (text === '') return ['runAsUserName cannot be an empty string']
  if (/[^ -~\u0080-\uffff]/.test(text)) return ['runAsUserName cannot contain control characters']
  if (parts.length > 2) return ['runAsUserName cannot contain more than one backslash']
  const [user = '', domain] = parts.reverse()
  const faults: readonly (readonly [boolean, string])[] = [
    [(domain ?? '').length >= domainLengthBelow, `Domain length must be under ${domainLengthBelow} characters`],
    [
      domain !== undefined && !netBiosName.test(domain) && !dnsName.test(domain),
      "Domain doesn't match the NetBios nor the DNS format",
    ],
    [user === '', 'User cannot be empty'],
    [user.length > userLengthMost, `User length must not be longer than ${userLengthMost} characters`],
    [/^[. ]+$/.test(user), 'User cannot contain only periods or spaces'],
    [/["/\\:;|=,+*?<>@[\]]/.test(user), 'User cannot contain the following characters: "/\\:;|=,+*?<>@[]'],
  ]
  return faults.filter(([holds]) => holds).map(([, fault]) => `runAsUserName's ${fault}`)
}

function credentialsErrors(text: string): readonly string[] {
  if (text === '') return ['gmsaCredentialSpec cannot be an empty string']
  return text.length > credentialsMostKiB * 1024
    ? [`gmsaCredentialSpec size must be under ${credentialsMostKiB} KiB`]
    : []
}

/** Checks `windowsOptions` of a Pod or a container. */
export function validateWindowsOptions(
  errors: FieldErrors,
  options: JsonOf<WindowsSecurityContextOptions>,
  path: string,
): void {
  const rules = [
    ['gmsaCredentialSpecName', dnsSubdomain],
    ['gmsaCredentialSpec', credentialsErrors],
    ['runAsUserName', userNameErrors],
  ] as const
  for (const [field, rule] of rules) {
    if (has(options, field)) errors.each(`${path}.${field}`, stringIn(options, field), rule(stringIn(options, field)))
  }
}

/** Either all containers are processes of the host or none is, and then the Pod is in the host's network. */
export function validateHostProcesses(
  errors: FieldErrors,
  spec: JsonOf<PodSpec>,
  path: string,
  containers: readonly PlacedContainer[],
): void {
  const ofPod = valueIn(spec, 'securityContext', 'windowsOptions', 'hostProcess')
  let count = 0
  for (const one of containers) {
    const own = valueIn(one.container, 'securityContext', 'windowsOptions', 'hostProcess')
    if (own !== undefined && ofPod !== undefined && own !== ofPod) {
      errors.invalid(
        `${one.path}.securityContext.windowsOptions.hostProcess`,
        own,
        `pod hostProcess value must be identical if both are specified, was ${ofPod === true}`,
      )
    }
    if ((own ?? ofPod) === true) count++
  }
  if (count === 0) return
  if (count < containers.length)
    errors.invalid(
      path,
      '',
      'If pod contains any hostProcess containers then all containers must be HostProcess containers',
    )
  if (!isTrue(spec, 'hostNetwork'))
    errors.invalid(`${path}.hostNetwork`, false, 'hostNetwork must be true if pod contains any hostProcess containers')
}

/** What Pods of one system may not have: as paths in the spec, and as fields of a container's security context. */
const foreign = {
  linux: {
    message: 'windows options cannot be set for a linux pod',
    ofPod: ['securityContext.windowsOptions'],
    ofContainer: ['windowsOptions'],
  },
  windows: {
    message: 'cannot be set for a windows pod',
    ofPod: [
      'securityContext.appArmorProfile',
      'securityContext.seLinuxOptions',
      'hostUsers',
      'hostPID',
      'hostIPC',
      'securityContext.seccompProfile',
      'securityContext.fsGroup',
      'securityContext.fsGroupChangePolicy',
      'securityContext.sysctls',
      'shareProcessNamespace',
      'securityContext.runAsUser',
      'securityContext.runAsGroup',
      'securityContext.supplementalGroups',
      'securityContext.supplementalGroupsPolicy',
      'securityContext.seLinuxChangePolicy',
    ],
    ofContainer: [
      'appArmorProfile',
      'seLinuxOptions',
      'seccompProfile',
      'capabilities',
      'readOnlyRootFilesystem',
      'privileged',
      'allowPrivilegeEscalation',
      'procMount',
      'runAsUser',
      'runAsGroup',
    ],
  },
} as const

/** Checks `os`, and that the Pod asks for nothing that only the other system has. */
export function validateSystem(
  errors: FieldErrors,
  spec: JsonOf<PodSpec>,
  path: string,
  containers: readonly PlacedContainer[],
): void {
  if (!has(spec, 'os')) return
  const name = stringIn(spec, 'os', 'name')
  if (name === '') return errors.required(`${path}.os.name`)
  if (name !== 'linux' && name !== 'windows') return errors.notSupported(`${path}.os`, name, Object.keys(foreign))
  const { message, ofPod, ofContainer } = foreign[name]
  for (const field of ofPod)
    if (has<unknown, string[]>(spec, ...field.split('.'))) errors.forbidden(`${path}.${field}`, message)
  for (const one of containers) {
    const context = objectIn(one.container, 'securityContext')
    for (const field of ofContainer)
      if (has(context, field)) errors.forbidden(`${one.path}.securityContext.${field}`, message)
  }
}
