// The Container Runtime Interface over gRPC: containerd or CRI-O behind a Unix socket. It translates calls and answers
// and nothing else; which container should exist is decided elsewhere. Debian 12's containerd knows the CRI of about
// Kubernetes 1.24.
import { runtimeError } from '../errors.ts'
import { criCallTimeoutMs } from '../limits.ts'
import { readDefinitions, RpcClient } from '../rpc.ts'
import type { Call, CallRecorder } from '../rpc.ts'
import { bytesOfText } from './byte-text.ts'
import { containerdEvents } from './containerd-events.ts'
import { withImageMounts } from './image-mounts.ts'
import { mountedImagesAnnotation } from './types.ts'
import type { CgroupDriver, ContainerConfig, ContainerCount, Labels, ProcessUser, Runtime, RuntimeContainer, RuntimeContainerStatus, RuntimeHandler, RuntimeImage, Sandbox } from './types.ts'

interface SandboxMessage {
  readonly id: string
  readonly metadata: { readonly name: string; readonly uid: string; readonly namespace: string; readonly attempt: number }
  readonly state: string
  readonly createdAt: number
  readonly labels: Labels
  readonly annotations: Labels
}

interface ContainerMessage {
  readonly id: string
  readonly podSandboxId?: string
  readonly metadata: { readonly name: string; readonly attempt: number }
  readonly image: { readonly image: string } | null
  readonly imageRef: string
  readonly state: string
  readonly createdAt: number
  readonly labels: Labels
  readonly annotations: Labels
}

interface ContainerStatusMessage extends ContainerMessage {
  readonly startedAt: number
  readonly finishedAt: number
  readonly exitCode: number
  readonly reason: string
  readonly message: string
  readonly logPath: string
  readonly user: { readonly linux: ProcessUser | null } | null
}

interface ImageMessage {
  readonly id: string
  readonly repoTags: readonly string[]
  readonly repoDigests: readonly string[]
  readonly size: number
  readonly uid: { readonly value: number } | null
  readonly username: string
}

interface StatusMessage {
  readonly status: { readonly conditions: readonly { readonly type: string; readonly status: boolean; readonly message: string }[] }
  readonly runtimeHandlers: readonly { readonly name: string; readonly features: RuntimeHandler['features'] | null }[]
  readonly features: { readonly supplementalGroupsPolicy: boolean } | null
}

const nanosPerMs = 1_000_000
const podUidLabel = 'io.kubernetes.pod.uid'
/** On everything that we make: another kubelet may use the same runtime, and its Pods are not ours to see, or to end. */
const ownLabel = 'shoal.dev/own'

const toMs = (nanos: number): number => (nanos <= 0 ? 0 : Math.floor(nanos / nanosPerMs))

const states: { readonly [name: string]: RuntimeContainer['state'] } = {
  CONTAINER_CREATED: 'created', CONTAINER_RUNNING: 'running', CONTAINER_EXITED: 'exited',
}

const toSandbox = (message: SandboxMessage): Sandbox => ({
  id: message.id,
  podName: message.metadata.name,
  podNamespace: message.metadata.namespace,
  podUid: message.metadata.uid,
  attempt: message.metadata.attempt,
  ready: message.state === 'SANDBOX_READY',
  createdMs: toMs(message.createdAt),
  labels: message.labels,
  annotations: message.annotations,
})

const toContainer = (message: ContainerMessage): RuntimeContainer => ({
  id: message.id,
  sandboxId: message.podSandboxId ?? '',
  name: message.metadata.name,
  attempt: message.metadata.attempt,
  image: message.image?.image ?? '',
  imageRef: message.imageRef,
  state: states[message.state] ?? 'unknown',
  createdMs: toMs(message.createdAt),
  labels: message.labels,
  annotations: message.annotations,
})

const toImage = (message: ImageMessage): RuntimeImage => ({
  id: message.id,
  tags: message.repoTags,
  digests: message.repoDigests,
  sizeBytes: message.size,
  uid: message.uid?.value,
  username: message.username,
})

const podFilter = (podUid: string | undefined): object => ({ filter: { labelSelector: { [ownLabel]: 'true', ...(podUid === undefined ? {} : { [podUidLabel]: podUid }) } } })

const owned = <Config extends { readonly labels: Labels }>(config: Config): Config => ({ ...config, labels: { ...config.labels, [ownLabel]: 'true' } })

/** Connects to the runtime at `endpoint`, a path or a `unix://` address. The connection is made when first used. */
export function criRuntime(endpoint: string, record: CallRecorder = () => undefined): Runtime {
  // containerd keeps what belongs to Kubernetes apart, and its own services must be told so.
  const client = new RpcClient(endpoint, { timeoutMs: criCallTimeoutMs, failed: (failure, cause) => runtimeError.make(failure, cause), headers: { 'containerd-namespace': 'k8s.io' } })
  const cri = readDefinitions(new URL('./cri.proto', import.meta.url))
  const runtime = client.service(cri.lookupService('runtime.v1.RuntimeService'), record)
  const images = client.service(cri.lookupService('runtime.v1.ImageService'), record)
  // No part of the runtime interface, and of its figures.
  const content = client.service(readDefinitions(new URL('./containerd.proto', import.meta.url)).lookupService('containerd.services.content.v1.Content'))
  const driver = client.oncePerConnection(() => cgroupDriver(runtime))
  return {
    ...sandboxCalls(runtime), ...containerCalls(runtime), ...statsCalls(runtime), ...streamCalls(runtime),
    ...imageCalls(images),
    cgroupDriver: driver,
    watch: containerdEvents(client),
    arrivedBytes: () => arrivedBytes(content),
    close: () => client.close(),
  }
}

/** Of what containerd says of its configuration; other runtimes say none of it. */
interface ContainerdConfig {
  /** Since version 1.7. */
  readonly enableCDI?: boolean
  readonly containerd?: {
    readonly defaultRuntimeName?: string
    readonly runtimes?: { readonly [name: string]: { readonly options?: { readonly SystemdCgroup?: boolean } | null } }
  }
}

async function containerdConfig(call: Call): Promise<ContainerdConfig> {
  const { info } = await call<{ info: Labels }>('Status', { verbose: true }, 5_000)
  return JSON.parse(info['config'] ?? '{}')
}

async function knowsDeviceNames(call: Call): Promise<boolean> {
  const { containerd, enableCDI } = await containerdConfig(call)
  // CRI-O always does.
  return containerd === undefined || enableCDI === true
}

/** Runtimes without RuntimeConfig (containerd before 2.0) say it in their configuration, if at all. */
async function cgroupDriver(call: Call): Promise<CgroupDriver> {
  try {
    const { linux } = await call<{ linux: { cgroupDriver: string } | null }>('RuntimeConfig', {}, 5_000)
    return linux?.cgroupDriver === 'SYSTEMD' ? 'systemd' : 'cgroupfs'
  } catch (error) {
    if (!runtimeError.is(error) || error.details.isUnknownCall !== true) throw error
  }
  const { containerd } = await containerdConfig(call)
  // CRI-O, which says nothing here, has systemd make them unless told otherwise.
  if (containerd === undefined) return 'systemd'
  return containerd.runtimes?.[containerd.defaultRuntimeName ?? 'runc']?.options?.SystemdCgroup === true ? 'systemd' : 'cgroupfs'
}

function sandboxCalls(call: Call): Pick<Runtime, 'knowsDeviceNames' | 'version' | 'status' | 'listSandboxes' | 'sandboxAddresses' | 'sandboxPid' | 'runSandbox' | 'stopSandbox' | 'removeSandbox'> {
  return {
    knowsDeviceNames: () => knowsDeviceNames(call),
    version: async () => {
      const answer = await call<{ runtimeName: string; runtimeVersion: string }>('Version', { version: 'v1' }, 5_000)
      return { name: answer.runtimeName, version: answer.runtimeVersion }
    },
    status: async () => {
      const answer = await call<StatusMessage>('Status', {}, 5_000)
      const of = (type: string): boolean => answer.status.conditions.find((each) => each.type === type)?.status ?? false
      const message = answer.status.conditions.filter((each) => !each.status).map((each) => each.message).join('; ')
      // containerd names them in another order each time.
      const handlers = answer.runtimeHandlers.toSorted((a, b) => (a.name < b.name ? -1 : 1)).map(({ name, features }) => ({ name, features: features ?? { recursiveReadOnlyMounts: false, userNamespaces: false } }))
      return { runtimeReady: of('RuntimeReady'), networkReady: of('NetworkReady'), message, handlers, hasGroupsPolicy: answer.features?.supplementalGroupsPolicy === true }
    },
    listSandboxes: async (podUid) => (await call<{ items: readonly SandboxMessage[] }>('ListPodSandbox', podFilter(podUid))).items.map(toSandbox),
    sandboxAddresses: async (id) => {
      const answer = await call<{ status: { network: { ip: string; additionalIps: readonly { ip: string }[] } | null } }>('PodSandboxStatus', { id })
      const network = answer.status.network
      return network === null || network.ip === '' ? [] : [network.ip, ...network.additionalIps.map((each) => each.ip)]
    },
    sandboxPid: (id) => pidOf(call, 'PodSandboxStatus', id),
    runSandbox: async (config, runtimeHandler) => (await call<{ podSandboxId: string }>('RunPodSandbox', { config: owned(config), runtimeHandler })).podSandboxId,
    stopSandbox: async (id) => {
      await call('StopPodSandbox', { id })
    },
    removeSandbox: async (id) => {
      await call('RemovePodSandbox', { id })
    },
  }
}

/** Newer versions of the interface say that values are bytes. On the wire it is the same. */
const withBytes = (config: ContainerConfig): Omit<ContainerConfig, 'envs'> & { readonly envs: readonly { readonly key: string; readonly value: Uint8Array }[] } =>
  ({ ...config, envs: config.envs.map(({ key, value }) => ({ key, value: bytesOfText(value) })) })

function containerCalls(call: Call): Pick<Runtime, 'listContainers' | 'usedImages' | 'containerStatus' | 'createContainer' | 'startContainer' | 'updateContainer' | 'stopContainer' | 'removeContainer' | 'reopenLog'> {
  return {
    listContainers: async (podUid) => (await call<{ containers: readonly ContainerMessage[] }>('ListContainers', podFilter(podUid))).containers.map(toContainer),
    usedImages: async () => {
      const { containers } = await call<{ containers: readonly ContainerMessage[] }>('ListContainers', {})
      const mounted = containers.flatMap(({ annotations }) => annotations[mountedImagesAnnotation]?.split(' ') ?? [])
      return new Set([...containers.flatMap((each) => [each.imageRef, each.image?.image ?? '']), ...mounted])
    },
    containerStatus: async (id) => {
      const { status } = await call<{ status: ContainerStatusMessage }>('ContainerStatus', { id })
      const full: RuntimeContainerStatus = {
        ...toContainer(status),
        startedMs: toMs(status.startedAt),
        finishedMs: toMs(status.finishedAt),
        exitCode: status.exitCode,
        reason: status.reason,
        message: status.message,
        logPath: status.logPath,
        user: status.user?.linux ?? undefined,
      }
      return full
    },
    createContainer: async (podSandboxId, config, sandbox) => {
      const create = async (made: ContainerConfig): Promise<string> =>
        (await call<{ containerId: string }>('CreateContainer', { podSandboxId, config: owned(withBytes(made)), sandboxConfig: owned(sandbox) })).containerId
      return create(await withImageMounts(call, config, create))
    },
    startContainer: async (id) => {
      await call('StartContainer', { id })
    },
    updateContainer: async (id, resources) => {
      await call('UpdateContainerResources', { containerId: id, linux: resources })
    },
    stopContainer: async (id, graceSeconds) => {
      await call('StopContainer', { containerId: id, timeout: graceSeconds }, graceSeconds * 1000 + criCallTimeoutMs)
    },
    removeContainer: async (id) => {
      await call('RemoveContainer', { id })
    },
    reopenLog: async (id) => {
      await call('ReopenContainerLog', { id })
    },
  }
}

interface StatsMessage {
  readonly attributes: { readonly id: string } | null
  readonly cpu: { readonly timestamp: number; readonly usageCoreNanoSeconds: { readonly value: number } | null } | null
  readonly memory: { readonly workingSetBytes: { readonly value: number } | null } | null
  readonly writableLayer: { readonly [count in 'usedBytes' | 'inodesUsed']: { readonly value: number } | null } | null
}

function toCount(message: StatsMessage): readonly ContainerCount[] {
  const { attributes, cpu, memory } = message
  if (attributes === null || cpu === null || cpu.usageCoreNanoSeconds === null) return []
  return [{ id: attributes.id, atMs: toMs(cpu.timestamp), cpuNanos: cpu.usageCoreNanoSeconds.value, memoryBytes: memory?.workingSetBytes?.value ?? 0 }]
}

function statsCalls(call: Call): Pick<Runtime, 'listContainerStats' | 'writableLayers' | 'containerPid'> {
  return {
    listContainerStats: async () => (await call<{ stats: readonly StatsMessage[] }>('ListContainerStats', {})).stats.flatMap(toCount),
    writableLayers: async (unit = 'bytes') => {
      const count = unit === 'bytes' ? 'usedBytes' : 'inodesUsed'
      const { stats } = await call<{ stats: readonly StatsMessage[] }>('ListContainerStats', {})
      return new Map(stats.flatMap(({ attributes, writableLayer }) => (attributes === null || writableLayer === null ? [] : [[attributes.id, writableLayer[count]?.value ?? 0]])))
    },
    containerPid: (id) => pidOf(call, 'ContainerStatus', id),
  }
}

/** Only the verbose answer names the process: a text of JSON under `info`, as containerd and CRI-O write it. */
async function pidOf(call: Call, method: 'ContainerStatus' | 'PodSandboxStatus', id: string): Promise<number | undefined> {
  const { info } = await call<{ info: Labels }>(method, { id, verbose: true })
  const detail: { readonly pid?: number } = JSON.parse(info['info'] ?? '{}')
  return detail.pid === undefined || detail.pid === 0 ? undefined : detail.pid
}

function streamCalls(call: Call): Pick<Runtime, 'execSync' | 'execUrl' | 'attachUrl' | 'portForwardUrl'> {
  return {
    execSync: async (id, command, timeoutMs) => {
      const timeout = Math.max(1, Math.ceil(timeoutMs / 1000))
      // The runtime counts in whole seconds; the call's own deadline a little later catches a runtime that hangs.
      return call<{ stdout: Uint8Array; stderr: Uint8Array; exitCode: number }>('ExecSync', { containerId: id, cmd: command, timeout }, timeout * 1000 + 2_000)
    },
    execUrl: async (id, command, streams) => (await call<{ url: string }>('Exec', { containerId: id, cmd: command, ...streams })).url,
    attachUrl: async (id, streams) => (await call<{ url: string }>('Attach', { containerId: id, ...streams })).url,
    portForwardUrl: async (sandboxId, ports) => (await call<{ url: string }>('PortForward', { podSandboxId: sandboxId, port: ports })).url,
  }
}

async function arrivedBytes(call: Call): Promise<number | undefined> {
  try {
    const { statuses } = await call<{ statuses: readonly { readonly offset: number }[] }>('ListStatuses', {})
    return statuses.length === 0 ? undefined : statuses.reduce((sum, { offset }) => sum + offset, 0)
  } catch (error) {
    // Of another runtime than containerd.
    if (runtimeError.is(error) && error.details.isUnknownCall === true) return undefined
    throw error
  }
}

function imageCalls(call: Call): Pick<Runtime, 'listImages' | 'imageStatus' | 'pullImage' | 'removeImage' | 'imageFilesystem'> {
  return {
    listImages: async () => (await call<{ images: readonly ImageMessage[] }>('ListImages', {})).images.map(toImage),
    imageStatus: async (image) => {
      const answer = await call<{ image: ImageMessage | null }>('ImageStatus', { image: { image } })
      return answer.image === null ? undefined : toImage(answer.image)
    },
    pullImage: async (image, credential, signal) =>
      (await call<{ imageRef: string }>('PullImage', { image: { image }, ...(credential === undefined ? {} : { auth: credential }) }, Infinity, signal)).imageRef,
    removeImage: async (image) => {
      await call('RemoveImage', { image: { image } })
    },
    imageFilesystem: async () => {
      const answer = await call<{ imageFilesystems: readonly { fsId: { mountpoint: string } | null; usedBytes: { value: number } | null }[] }>('ImageFsInfo', {})
      const first = answer.imageFilesystems[0]
      return first?.fsId === undefined || first.fsId === null ? undefined : { mountpoint: first.fsId.mountpoint, usedBytes: first.usedBytes?.value ?? 0 }
    },
  }
}
