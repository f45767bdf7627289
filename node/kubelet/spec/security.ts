// Security contexts of Pods and containers as the runtime takes them (Kubernetes documentation, Configure a Security
// Context). A container's own setting wins over its Pod's. Pure.
import { posix } from 'node:path'
import { assert } from '../../../protocol/base/assert.ts'
import type { AppArmorProfile, Container, Pod, SeccompProfile, SELinuxOptions } from '../../objects/generated/core-v1.ts'
import { containerConfigFailed } from '../errors.ts'
import type { ContainerConfig, IdMapping, NamespaceOption, RuntimeImage, SandboxConfig, SecurityProfile, SelinuxOptions } from '../runtime/types.ts'
import { specOf } from '../view.ts'

const maskedPaths = [
  '/proc/asound', '/proc/acpi', '/proc/kcore', '/proc/keys', '/proc/latency_stats', '/proc/timer_list', '/proc/timer_stats',
  '/proc/sched_debug', '/proc/scsi', '/sys/firmware', '/sys/devices/virtual/powercap',
]
const readonlyPaths = ['/proc/bus', '/proc/fs', '/proc/irq', '/proc/sys', '/proc/sysrq-trigger']
/** Where every kubelet looks for profiles of the type `Localhost`, and where operators put them. */
const seccompDirectory = '/var/lib/kubelet/seccomp'

/** Which namespaces the containers share. `users` is the range of a Pod that has a user namespace. */
export function namespaceOptions(pod: Pod, users?: IdMapping): NamespaceOption {
  const spec = specOf(pod)
  assert(spec.hostUsers !== false || users !== undefined, 'a Pod that asks for a user namespace never runs without one')
  return {
    network: spec.hostNetwork === true ? 'NODE' : 'POD',
    pid: spec.hostPID === true ? 'NODE' : spec.shareProcessNamespace === true ? 'POD' : 'CONTAINER',
    ipc: spec.hostIPC === true ? 'NODE' : 'POD',
    ...(users === undefined ? {} : { usernsOptions: { mode: 'POD', uids: [users], gids: [users] } }),
  }
}

function seccomp(profile: SeccompProfile | undefined, privileged: boolean): SecurityProfile {
  if (privileged || profile === undefined || profile.type === 'Unconfined') return { profileType: 'Unconfined' }
  if (profile.type === 'RuntimeDefault') return { profileType: 'RuntimeDefault' }
  return { profileType: 'Localhost', localhostRef: posix.resolve(seccompDirectory, profile.localhostProfile ?? '') }
}

/** The runtime's own profile is what it takes by itself; asked for by name it would fail where the machine has no AppArmor. */
function apparmor(profile: AppArmorProfile | undefined): { readonly apparmor?: SecurityProfile } {
  if (profile === undefined || profile.type === 'RuntimeDefault') return {}
  return { apparmor: profile.type === 'Unconfined' ? { profileType: 'Unconfined' } : { profileType: 'Localhost', localhostRef: profile.localhostProfile ?? '' } }
}

const selinux = (options: SELinuxOptions | undefined): { readonly selinuxOptions?: SelinuxOptions } =>
  (options === undefined ? {} : { selinuxOptions: { user: options.user ?? '', role: options.role ?? '', type: options.type ?? '', level: options.level ?? '' } })

const int64 = (value: number | undefined): { readonly value: number } | undefined => (value === undefined ? undefined : { value })

function groups(pod: Pod): Pick<ContainerConfig['linux']['securityContext'], 'supplementalGroups' | 'supplementalGroupsPolicy'> {
  const context = specOf(pod).securityContext
  const supplementalGroups = [...(context?.supplementalGroups ?? []), ...(context?.fsGroup === undefined ? [] : [context.fsGroup])]
  return context?.supplementalGroupsPolicy === 'Strict' ? { supplementalGroups, supplementalGroupsPolicy: 'Strict' } : { supplementalGroups }
}

/** The user that every container is told to run as; undefined when one is told nothing, or another. */
export function commonUser(pod: Pod): number | undefined {
  const { initContainers = [], containers, securityContext } = specOf(pod)
  const [first, ...others] = [...initContainers, ...containers].map((each) => each.securityContext?.runAsUser ?? securityContext?.runAsUser)
  return others.every((each) => each === first) ? first : undefined
}

/** Fails when the container must not run as root and would. `image` says as whom it runs by itself. */
function refuseRoot(pod: Pod, container: Container, image: RuntimeImage, user: number | undefined): void {
  if ((container.securityContext?.runAsNonRoot ?? specOf(pod).securityContext?.runAsNonRoot) !== true) return
  const named = `container: ${container.name})`
  if (user === 0) throw containerConfigFailed.make({ reason: `container's runAsUser breaks non-root policy (pod: "${pod.metadata.name}", ${named}` })
  if (user !== undefined) return
  if (image.username !== '') throw containerConfigFailed.make({ reason: `container has runAsNonRoot and image has non-numeric user (${image.username}), cannot verify user is non-root (pod: "${pod.metadata.name}", ${named}` })
  if (image.uid === undefined || image.uid === 0) throw containerConfigFailed.make({ reason: `container has runAsNonRoot and image will run as root (pod: "${pod.metadata.name}", ${named}` })
}

/** As whom a container runs. A group without a user is refused by the runtime: the image's own user stands in. */
function asWhom(user: number | undefined, group: number | undefined, image: RuntimeImage): Pick<ContainerConfig['linux']['securityContext'], 'runAsUser' | 'runAsUsername' | 'runAsGroup'> {
  if (group === undefined) return user === undefined ? {} : { runAsUser: { value: user } }
  const runAsGroup = { value: group }
  if (user === undefined && image.username !== '') return { runAsUsername: image.username, runAsGroup }
  return { runAsUser: { value: user ?? image.uid ?? 0 }, runAsGroup }
}

/**
 * The container's part. `joinedId` is the container whose processes this one is to see. Throws containerConfigFailed where
 * runAsNonRoot forbids it.
 */
export function containerSecurity(pod: Pod, container: Container, image: RuntimeImage, joinedId?: string, users?: IdMapping): ContainerConfig['linux']['securityContext'] {
  const own = container.securityContext
  const shared = specOf(pod).securityContext
  const privileged = own?.privileged === true
  const user = own?.runAsUser ?? shared?.runAsUser
  const group = own?.runAsGroup ?? shared?.runAsGroup
  refuseRoot(pod, container, image, user)
  const namespaces = namespaceOptions(pod, users)
  const unmasked = privileged || own?.procMount === 'Unmasked'
  return {
    privileged,
    // Where the Pod's containers see each other's processes anyway, there is none to join.
    namespaceOptions: joinedId === undefined || namespaces.pid !== 'CONTAINER' ? namespaces : { ...namespaces, pid: 'TARGET', targetId: joinedId },
    ...selinux(own?.seLinuxOptions ?? shared?.seLinuxOptions),
    ...asWhom(user, group, image),
    readonlyRootfs: own?.readOnlyRootFilesystem === true,
    ...groups(pod),
    noNewPrivs: own?.allowPrivilegeEscalation === false && !privileged,
    maskedPaths: unmasked ? [] : maskedPaths,
    readonlyPaths: unmasked ? [] : readonlyPaths,
    seccomp: seccomp(own?.seccompProfile ?? shared?.seccompProfile, privileged),
    ...apparmor(own?.appArmorProfile ?? shared?.appArmorProfile),
    ...(own?.capabilities === undefined ? {} : { capabilities: { addCapabilities: own.capabilities.add ?? [], dropCapabilities: own.capabilities.drop ?? [] } }),
  }
}

/** The sandbox's part. */
export function sandboxSecurity(pod: Pod, users?: IdMapping): SandboxConfig['linux']['securityContext'] {
  const context = specOf(pod).securityContext
  const runAsUser = int64(context?.runAsUser)
  const runAsGroup = int64(context?.runAsGroup)
  return {
    namespaceOptions: namespaceOptions(pod, users),
    ...selinux(context?.seLinuxOptions),
    ...(runAsUser === undefined ? {} : { runAsUser }),
    ...(runAsGroup === undefined || runAsUser === undefined ? {} : { runAsGroup }),
    ...groups(pod),
    privileged: specOf(pod).containers.some((each) => each.securityContext?.privileged === true),
    seccomp: seccomp(context?.seccompProfile, false),
  }
}
