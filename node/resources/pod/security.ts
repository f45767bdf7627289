// What is wrong with the security contexts of a Pod and of its containers, in the words of the reference server.
// Whether a cluster wants to allow what they ask for is not decided here.
import { has, isTrue, listIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { between } from '../../objects/names.ts'
import { checkWord } from '../field-checks.ts'
import { appArmorProfileMostBytes } from './limits.ts'
import { validateDescending } from './paths.ts'
import { goStruct } from './shown.ts'
import { validateWindowsOptions } from './windows.ts'
import type { AppArmorProfile, PodSpec, SeccompProfile, SecurityContext } from '../../objects/generated/core-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PlacedContainer } from './every-container.ts'

const idMost = 2 ** 31 - 1
const profileTypes = ['Localhost', 'RuntimeDefault', 'Unconfined']
const sysctlLengthMost = 253
const sysctlPattern = /^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$/
const sysctlRule = 'must have at most 253 characters and match regex ^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$'
/** Kernel settings that belong to a namespace of the network, and to one of IPC. */
const networkSysctl = /^net[./]/
const ipcSysctl = /^(?:kernel[./](?:sem|shm(?:all|max|mni|_rmid_forced)?|msg(?:max|mnb|mni)?)$|fs[./]mqueue[./])/

/** Checks the id of a user or a group, if there is one. */
export function validateId(errors: FieldErrors, id: Json | undefined, path: string): void {
  if (typeof id === 'number' && (id < 0 || id > idMost)) errors.invalid(path, id, between(0, idMost))
}

const shownProfile = (profile: JsonObject): JsonObject => goStruct(profile, { Type: '', LocalhostProfile: null })

function validateSeccomp(errors: FieldErrors, profile: JsonOf<SeccompProfile>, path: string): void {
  const type = stringIn(profile, 'type')
  const file = `${path}.localhostProfile`
  if (type === '') errors.required(`${path}.type`, 'type is required when seccompProfile is set')
  else checkWord(errors, `${path}.type`, type, profileTypes)
  if (!has(profile, 'localhostProfile')) {
    if (type === 'Localhost') errors.required(file, 'must be set when seccomp type is Localhost')
  } else if (type === 'Localhost') validateDescending(errors, stringIn(profile, 'localhostProfile'), file)
  else errors.invalid(file, shownProfile(profile), 'can only be set when seccomp type is Localhost')
}

/** Checks an `appArmorProfile`. */
export function validateAppArmor(errors: FieldErrors, profile: JsonOf<AppArmorProfile>, path: string): void {
  const [type, name] = [stringIn(profile, 'type'), stringIn(profile, 'localhostProfile')]
  const own = `${path}.localhostProfile`
  if (type === '') return errors.required(`${path}.type`, 'type is required when appArmorProfile is set')
  if (!profileTypes.includes(type)) return errors.notSupported(`${path}.type`, type, profileTypes)
  if (type !== 'Localhost') {
    if (has(profile, 'localhostProfile')) errors.invalid(own, name, 'can only be set when AppArmor type is Localhost')
    return
  }
  if (name !== name.trim()) errors.invalid(own, name, 'must not be padded with whitespace')
  else if (name === '') errors.required(own, 'must be set when AppArmor type is Localhost')
  if (name.length > appArmorProfileMostBytes) errors.tooManyBytes(own, appArmorProfileMostBytes)
}

function validateSysctls(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string): void {
  const seen = new Set<string>()
  for (const [at, sysctl] of objectsIn(spec, 'securityContext', 'sysctls').entries()) {
    const own = `${path}.sysctls[${at}].name`
    const name = stringIn(sysctl, 'name')
    if (name === '') errors.required(own)
    else if (name.length > sysctlLengthMost || !sysctlPattern.test(name)) errors.invalid(own, name, sysctlRule)
    else if (seen.has(name)) errors.duplicate(own, name)
    seen.add(name)
    if (isTrue(spec, 'hostNetwork') && networkSysctl.test(name)) errors.invalid(own, name, "may not be specified when 'hostNetwork' is true")
    if (isTrue(spec, 'hostIPC') && ipcSysctl.test(name)) errors.invalid(own, name, "may not be specified when 'hostIPC' is true")
  }
}

/** Checks the Pod's own context. */
export function validatePodSecurity(errors: FieldErrors, spec: JsonOf<PodSpec>, specPath: string): void {
  const context = objectIn(spec, 'securityContext')
  const path = `${specPath}.securityContext`
  const validatePolicy = (field: 'fsGroupChangePolicy' | 'supplementalGroupsPolicy' | 'seLinuxChangePolicy', allowed: readonly string[]): void => {
    if (has(context, field)) checkWord(errors, `${path}.${field}`, stringIn(context, field), allowed)
  }
  for (const field of ['fsGroup', 'runAsUser', 'runAsGroup'] as const) validateId(errors, context[field], `${path}.${field}`)
  for (const [at, group] of listIn(context, 'supplementalGroups').entries()) validateId(errors, group, `${path}.supplementalGroups[${at}]`)
  if (isTrue(spec, 'shareProcessNamespace') && isTrue(spec, 'hostPID')) {
    errors.invalid(`${path}.shareProcessNamespace`, true, 'ShareProcessNamespace and HostPID cannot both be enabled')
  }
  validateSysctls(errors, spec, path)
  validatePolicy('fsGroupChangePolicy', ['Always', 'OnRootMismatch'])
  if (has(context, 'seccompProfile')) validateSeccomp(errors, objectIn(context, 'seccompProfile'), `${path}.seccompProfile`)
  if (has(context, 'windowsOptions')) validateWindowsOptions(errors, objectIn(context, 'windowsOptions'), `${path}.windowsOptions`)
  if (has(context, 'appArmorProfile')) validateAppArmor(errors, objectIn(context, 'appArmorProfile'), `${path}.appArmorProfile`)
  validatePolicy('supplementalGroupsPolicy', ['Merge', 'Strict'])
  // `MountOption` needs a feature that is off by default.
  validatePolicy('seLinuxChangePolicy', ['Recursive'])
}

/** Checks a container's context. */
export function validateContainerSecurity(errors: FieldErrors, context: JsonOf<SecurityContext>, path: string, spec: JsonOf<PodSpec>): void {
  for (const field of ['runAsUser', 'runAsGroup'] as const) validateId(errors, context[field], `${path}.${field}`)
  const procMount = stringIn(context, 'procMount')
  if (has(context, 'procMount')) checkWord(errors, `${path}.procMount`, procMount, ['Default', 'Unmasked'])
  if (procMount === 'Unmasked' && spec.hostUsers !== false) errors.invalid(`${path}.procMount`, procMount, '`hostUsers` must be false to use `Unmasked`')
  if (has(context, 'seccompProfile')) validateSeccomp(errors, objectIn(context, 'seccompProfile'), `${path}.seccompProfile`)
  if (context.allowPrivilegeEscalation === false) {
    const contradicts = (what: string): void => errors.invalid(path, shownContext(context), `cannot set \`allowPrivilegeEscalation\` to false and ${what}`)
    if (isTrue(context, 'privileged')) contradicts('`privileged` to true')
    if (stringsIn(context, 'capabilities', 'add').includes('CAP_SYS_ADMIN')) contradicts('`capabilities.Add` CAP_SYS_ADMIN')
  }
  if (has(context, 'windowsOptions')) validateWindowsOptions(errors, objectIn(context, 'windowsOptions'), `${path}.windowsOptions`)
  if (has(context, 'appArmorProfile')) validateAppArmor(errors, objectIn(context, 'appArmorProfile'), `${path}.appArmorProfile`)
}

function shownContext(context: JsonOf<SecurityContext>): JsonObject {
  const part = (field: keyof SecurityContext, unset: { readonly [goName: string]: Json }): Json => (has(context, field) ? goStruct(objectIn(context, field), unset) : null)
  return {
    Capabilities: part('capabilities', { Add: null, Drop: null }),
    Privileged: context.privileged ?? null,
    SELinuxOptions: part('seLinuxOptions', { User: '', Role: '', Type: '', Level: '' }),
    WindowsOptions: part('windowsOptions', { GMSACredentialSpecName: null, GMSACredentialSpec: null, RunAsUserName: null, HostProcess: null }),
    ...goStruct(context, { RunAsUser: null, RunAsGroup: null, RunAsNonRoot: null, ReadOnlyRootFilesystem: null, AllowPrivilegeEscalation: null, ProcMount: null }),
    SeccompProfile: part('seccompProfile', { Type: '', LocalhostProfile: null }),
    AppArmorProfile: part('appArmorProfile', { Type: '', LocalhostProfile: null }),
  }
}

/** A Pod with users of its own shares nothing with the machine that its users could not own. Source: KEP-127. */
export function validateOwnUsers(errors: FieldErrors, spec: JsonOf<PodSpec>, path: string, containers: readonly PlacedContainer[]): void {
  if (spec.hostUsers !== false) return
  const forbid = (field: string): void => errors.forbidden(field, 'when `hostUsers` is false')
  // The reference spells two of these with a capital.
  for (const [field, shown] of [['hostNetwork', 'hostNetwork'], ['hostPID', 'HostPID'], ['hostIPC', 'HostIPC']] as const) {
    if (isTrue(spec, field)) forbid(`${path}.${shown}`)
  }
  for (const one of containers) if (has(one.container, 'volumeDevices')) forbid(`${one.path}.volumeDevices`)
}
