// From a Pod to the runtime's configurations of its sandbox and containers. Labels and annotations are the ones that every
// kubelet writes (io.kubernetes.*), so that tools, and this daemon after a restart, recognise what runs. Pure.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import type { ContainerConfig, ContainerResources, IdMapping, Labels, RuntimeDevice, RuntimeImage, RuntimeMount, SandboxConfig } from '../runtime/types.ts'
import type { DeviceParts } from '../devices/fitting-out.ts'
import { mountedImagesNote, roundNote, specNotes } from './container-notes.ts'
import { podHostname, resolverConfig } from './dns.ts'
import type { DnsContext } from './dns.ts'
import { expand } from './expansion.ts'
import { recursiveMountsNote } from './recursive-mounts.ts'
import { containerSecurity, sandboxSecurity } from './security.ts'
import { identityOf, specOf } from '../view.ts'
import type { PodIdentity } from '../view.ts'

export const podUidLabel = 'io.kubernetes.pod.uid'
export const podNameLabel = 'io.kubernetes.pod.name'
export const podNamespaceLabel = 'io.kubernetes.pod.namespace'
export const containerNameLabel = 'io.kubernetes.container.name'
export const restartCountAnnotation = 'io.kubernetes.container.restartCount'
/** Where the container's termination message lies on this machine. */
export const terminationFileAnnotation = 'shoal.dev/termination-file'

export interface SandboxContext extends DnsContext {
  /** The Pod's folder under the log directory. */
  readonly logDirectory: string
  /** The control group under which Pods lie; undefined without control groups. */
  readonly cgroupParent: string | undefined
  /** The ids of a Pod that has a user namespace. */
  readonly users?: IdMapping | undefined
}

/** The folder of a Pod's logs under the log directory, as every kubelet names it. */
export const logFolderName = ({ namespace, name, uid }: PodIdentity): string => `${namespace}_${name}_${uid}`
export const podLogFolder = (pod: Pod): string => logFolderName(identityOf(pod))

const identityLabels = (pod: Pod): Labels => {
  const { namespace, name, uid } = identityOf(pod)
  return { [podNameLabel]: name, [podNamespaceLabel]: namespace, [podUidLabel]: uid }
}

/** With dots between the parts, as the runtime wants it; `net/ipv4/conf/eth0.1/x` is `net.ipv4.conf.eth0/1.x`. */
export const sysctlName = (name: string): string =>
  (/^[^./]*\//.test(name) ? name.replace(/[./]/g, (separator) => (separator === '/' ? '.' : '/')) : name)

/** What the runtime is told of a Pod's sandbox; `attempt` counts those before it. */
export function sandboxConfig(pod: Pod, attempt: number, context: SandboxContext): SandboxConfig {
  const { namespace, name, uid } = identityOf(pod)
  const sysctls = Object.fromEntries((specOf(pod).securityContext?.sysctls ?? []).map((each) => [sysctlName(each.name), each.value]))
  return {
    metadata: { name, namespace, uid, attempt },
    hostname: podHostname(pod, context.clusterDomain),
    logDirectory: context.logDirectory,
    dnsConfig: resolverConfig(pod, context),
    // Ports of the host are rules of the network zone, not of the runtime.
    portMappings: [],
    labels: { ...pod.metadata.labels, ...identityLabels(pod) },
    annotations: {},
    linux: {
      ...(context.cgroupParent === undefined ? {} : { cgroupParent: context.cgroupParent }),
      sysctls,
      securityContext: sandboxSecurity(pod, context.users),
    },
  }
}

export interface ContainerContext {
  readonly attempt: number
  readonly image: RuntimeImage
  readonly imageRef: string
  readonly environment: readonly { readonly key: string; readonly value: string }[]
  readonly mounts: readonly RuntimeMount[]
  /** Of what its devices need: the devices themselves, and annotations. Undefined if it has none. */
  readonly fitted?: Pick<DeviceParts, 'devices' | 'cdiDevices' | 'annotations'> | undefined
  /** Volumes that are devices. */
  readonly volumeDevices?: readonly RuntimeDevice[]
  readonly resources: ContainerResources | undefined
  readonly terminationFile: string
  /** The container whose processes this one is to see. */
  readonly joinedId?: string | undefined
  /** The ids of a Pod that has a user namespace. */
  readonly users?: IdMapping | undefined
  /** How often all containers of the Pod were restarted together. */
  readonly round?: number | undefined
}

/** The container's log under its Pod's folder. */
export const containerLogPath = (name: string, attempt: number): string => `${name}/${attempt}.log`

/**
 * A device as a mount. An ordinary user may make none: there the runtime would mount it from the path that it has in the container, where the
 * machine may have another one, or nothing.
 */
const deviceMount = ({ containerPath, hostPath, permissions }: RuntimeDevice): RuntimeMount =>
  ({ containerPath, hostPath, readonly: !permissions.includes('w'), propagation: 'PROPAGATION_PRIVATE' })

/** What the runtime is told of a container. Variables in command and arguments are expanded here. */
export function containerConfig(pod: Pod, container: Container, context: ContainerContext): ContainerConfig {
  const values = new Map(context.environment.map((each) => [each.key, each.value]))
  const devices = [...context.volumeDevices ?? [], ...context.fitted?.devices ?? []]
  // Only root has control groups, and with them resources.
  const isOrdinary = context.resources === undefined
  const { users } = context
  const mounts = users === undefined ? context.mounts : context.mounts.map((mount) => ({ ...mount, uidMappings: [users], gidMappings: [users] }))
  const expanded = (list: readonly string[] | undefined): readonly string[] => (list ?? []).map((text) => expand(text, (name) => values.get(name)))
  return {
    metadata: { name: container.name, attempt: context.attempt },
    image: { image: context.imageRef },
    command: expanded(container.command),
    args: expanded(container.args),
    ...(container.workingDir === undefined ? {} : { workingDir: container.workingDir }),
    envs: context.environment,
    mounts: isOrdinary ? [...mounts, ...devices.map(deviceMount)] : mounts,
    ...(devices.length === 0 || isOrdinary ? {} : { devices }),
    ...(context.fitted === undefined ? {} : { CDIDevices: context.fitted.cdiDevices }),
    labels: { ...identityLabels(pod), [containerNameLabel]: container.name },
    annotations: {
      ...context.fitted?.annotations,
      [restartCountAnnotation]: String(context.attempt),
      ...specNotes(pod, container),
      ...roundNote(context.round ?? 0),
      ...mountedImagesNote(mounts),
      [terminationFileAnnotation]: context.terminationFile,
      ...recursiveMountsNote(context.mounts),
    },
    logPath: containerLogPath(container.name, context.attempt),
    stdin: container.stdin === true,
    stdinOnce: container.stdinOnce === true,
    tty: container.tty === true,
    linux: {
      ...(context.resources === undefined ? {} : { resources: context.resources }),
      securityContext: containerSecurity(pod, container, context.image, context.joinedId, users),
    },
  }
}
