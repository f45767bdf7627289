// The contract of a container runtime as the kubelet uses it: sandboxes, containers, images, streams. Two twins keep one
// contract suite: CRI over gRPC (cri.ts) and a fake in memory for tests. Configurations have the shape of CRI messages
// (runtime.v1) so that nothing is translated on the way out; answers are in Shoal's own words with times in milliseconds.

export type Labels = { readonly [key: string]: string }

export type NamespaceMode = 'POD' | 'CONTAINER' | 'NODE' | 'TARGET'

/** A range of ids of users or groups in a container, and where it begins on the machine. */
export interface IdMapping {
  readonly hostId: number
  readonly containerId: number
  readonly length: number
}

export interface NamespaceOption {
  readonly network: NamespaceMode
  readonly pid: NamespaceMode
  readonly ipc: NamespaceMode
  readonly targetId?: string
  /** Without it users are those of the machine. */
  readonly usernsOptions?: { readonly mode: 'POD'; readonly uids: readonly IdMapping[]; readonly gids: readonly IdMapping[] }
}

export interface SecurityProfile {
  readonly profileType: 'RuntimeDefault' | 'Unconfined' | 'Localhost'
  readonly localhostRef?: string
}

export interface SelinuxOptions {
  readonly user: string
  readonly role: string
  readonly type: string
  readonly level: string
}

export interface Int64Value {
  readonly value: number
}

/** What a Pod's sandbox is made of. */
export interface SandboxConfig {
  readonly metadata: { readonly name: string; readonly uid: string; readonly namespace: string; readonly attempt: number }
  readonly hostname: string
  readonly logDirectory: string
  readonly dnsConfig?: { readonly servers: readonly string[]; readonly searches: readonly string[]; readonly options: readonly string[] }
  readonly portMappings: readonly { readonly protocol: 'TCP' | 'UDP' | 'SCTP'; readonly containerPort: number; readonly hostPort: number; readonly hostIp: string }[]
  readonly labels: Labels
  readonly annotations: Labels
  readonly linux: {
    readonly cgroupParent?: string
    readonly sysctls?: Labels
    readonly securityContext: {
      readonly namespaceOptions: NamespaceOption
      readonly selinuxOptions?: SelinuxOptions
      readonly runAsUser?: Int64Value
      readonly runAsGroup?: Int64Value
      readonly supplementalGroups?: readonly number[]
      readonly supplementalGroupsPolicy?: 'Strict'
      readonly privileged?: boolean
      readonly seccomp?: SecurityProfile
    }
  }
}

export interface RuntimeMount {
  readonly containerPath: string
  readonly hostPath: string
  readonly readonly: boolean
  readonly propagation: 'PROPAGATION_PRIVATE' | 'PROPAGATION_HOST_TO_CONTAINER' | 'PROPAGATION_BIDIRECTIONAL'
  /** What is mounted below is read-only as well. */
  readonly recursiveReadOnly?: boolean
  /** In a user namespace: files have the same owners in the container as on the machine. */
  readonly uidMappings?: readonly IdMapping[]
  readonly gidMappings?: readonly IdMapping[]
  /** What is mounted in place of a path of the machine, and which folder of it. */
  readonly image?: { readonly image: string }
  readonly imageSubPath?: string
}

/** One of the ways in which the runtime runs containers, and what it can do. The default one has no name. */
export interface RuntimeHandler {
  readonly name: string
  readonly features: { readonly recursiveReadOnlyMounts: boolean; readonly userNamespaces: boolean }
}

export interface RuntimeHealth {
  readonly runtimeReady: boolean
  readonly networkReady: boolean
  /** Why not, when one of them is not. */
  readonly message: string
  /** Empty where the runtime does not tell. */
  readonly handlers: readonly RuntimeHandler[]
  /** Whether it honours `supplementalGroupsPolicy`, and tells as whom containers run. */
  readonly hasGroupsPolicy: boolean
}

/** Control group settings: shares and quota in the units of the kernel's cpu controller (microseconds). */
export interface ContainerResources {
  readonly cpuPeriod?: number
  readonly cpuQuota?: number
  readonly cpuShares?: number
  readonly memoryLimitInBytes?: number
  readonly oomScoreAdj?: number
  /** Files of a control group of version 2 and what to write into them. */
  readonly unified?: { readonly [file: string]: string }
}

/** A device of the machine. Permissions are letters: to read, to write, and to make such a device (`rwm`). */
export interface RuntimeDevice {
  readonly containerPath: string
  readonly hostPath: string
  readonly permissions: string
}

/** What a container is made of. */
export interface ContainerConfig {
  readonly metadata: { readonly name: string; readonly attempt: number }
  readonly image: { readonly image: string }
  readonly command: readonly string[]
  readonly args: readonly string[]
  readonly workingDir?: string
  /** Bytes that are no UTF-8 stand in a value as byte-text.ts writes them. */
  readonly envs: readonly { readonly key: string; readonly value: string }[]
  readonly mounts: readonly RuntimeMount[]
  readonly devices?: readonly RuntimeDevice[]
  /** Devices that the runtime knows by name (Container Device Interface). */
  readonly CDIDevices?: readonly { readonly name: string }[]
  readonly labels: Labels
  readonly annotations: Labels
  /** Relative to the sandbox's log directory. */
  readonly logPath: string
  readonly stdin: boolean
  readonly stdinOnce: boolean
  readonly tty: boolean
  readonly linux: {
    readonly resources?: ContainerResources
    readonly securityContext: {
      readonly capabilities?: { readonly addCapabilities: readonly string[]; readonly dropCapabilities: readonly string[] }
      readonly privileged: boolean
      readonly namespaceOptions: NamespaceOption
      readonly selinuxOptions?: SelinuxOptions
      readonly runAsUser?: Int64Value
      /** Instead of a number: the user as the image names it. */
      readonly runAsUsername?: string
      readonly runAsGroup?: Int64Value
      readonly readonlyRootfs: boolean
      readonly supplementalGroups: readonly number[]
      /** Without it the groups that the image gives its user are added. */
      readonly supplementalGroupsPolicy?: 'Strict'
      readonly noNewPrivs: boolean
      readonly maskedPaths: readonly string[]
      readonly readonlyPaths: readonly string[]
      readonly seccomp: SecurityProfile
      /** Without it the runtime's own profile counts, where the machine has AppArmor. */
      readonly apparmor?: SecurityProfile
    }
  }
}

/** A sandbox as the runtime has it. */
export interface Sandbox {
  readonly id: string
  readonly podName: string
  readonly podNamespace: string
  readonly podUid: string
  readonly attempt: number
  readonly ready: boolean
  readonly createdMs: number
  readonly labels: Labels
  readonly annotations: Labels
}

/** A container in the runtime's list. */
export interface RuntimeContainer {
  readonly id: string
  readonly sandboxId: string
  readonly name: string
  readonly attempt: number
  readonly image: string
  readonly imageRef: string
  readonly state: 'created' | 'running' | 'exited' | 'unknown'
  readonly createdMs: number
  readonly labels: Labels
  readonly annotations: Labels
}

/** A container in full. Times are 0 while they have not come. */
export interface RuntimeContainerStatus extends RuntimeContainer {
  readonly startedMs: number
  readonly finishedMs: number
  readonly exitCode: number
  readonly reason: string
  readonly message: string
  readonly logPath: string
  /** As whom its first process began; undefined where the runtime does not tell. */
  readonly user?: ProcessUser | undefined
}

/** The ids of a process. */
export interface ProcessUser {
  readonly uid: number
  readonly gid: number
  readonly supplementalGroups: readonly number[]
}

/** On a container that mounts images: their ids, with spaces between them. */
export const mountedImagesAnnotation = 'shoal.dev/mounted-images'

export interface RuntimeImage {
  readonly id: string
  readonly tags: readonly string[]
  readonly digests: readonly string[]
  readonly sizeBytes: number
  /** The user that the image runs as: a number, or a name when the image says a name. */
  readonly uid: number | undefined
  readonly username: string
}

export interface ExecResult {
  readonly stdout: Uint8Array
  readonly stderr: Uint8Array
  readonly exitCode: number
}

export interface ExecStreams {
  readonly stdin: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  readonly tty: boolean
}

export interface ImageCredentials {
  readonly username: string
  readonly password: string
}

/** What a container has used so far, as the runtime counts it. */
export interface ContainerCount {
  readonly id: string
  /** When it was counted, by the wall clock. */
  readonly atMs: number
  /** Processor time since the container's start. */
  readonly cpuNanos: number
  /** Memory that cannot be taken back without loss. */
  readonly memoryBytes: number
}

/** Errors of all methods are RuntimeError (errors.ts), whose `notFound` tells that the id or image is not there. */
/** The runtime itself, or systemd at its request. */
export type CgroupDriver = 'cgroupfs' | 'systemd'

export interface Runtime {
  version(): Promise<{ readonly name: string; readonly version: string }>
  /** Whether the runtime and its network plugin are ready, and what it can do. */
  status(): Promise<RuntimeHealth>
  /** All sandboxes, or those of one Pod. */
  listSandboxes(podUid?: string): Promise<readonly Sandbox[]>
  /** The addresses of a sandbox; empty in the host's network. */
  sandboxAddresses(id: string): Promise<readonly string[]>
  /** The process that holds the sandbox's namespaces, if the runtime names one. */
  sandboxPid(id: string): Promise<number | undefined>
  /** `handler` names one of the runtime's handlers; the default one when empty. */
  runSandbox(config: SandboxConfig, handler: string): Promise<string>
  /** Who makes the control groups of containers, and so how they are named. */
  cgroupDriver(): Promise<CgroupDriver>
  /** Whether containers can get devices by name (Container Device Interface); a runtime that cannot leaves them out without a word. */
  knowsDeviceNames(): Promise<boolean>
  /** Ends every process of the sandbox and its network. Safe to repeat. */
  stopSandbox(id: string): Promise<void>
  /** Removes it with its containers, and ends it before that if it still runs. */
  removeSandbox(id: string): Promise<void>
  /** All containers, or those of one Pod. */
  listContainers(podUid?: string): Promise<readonly RuntimeContainer[]>
  /**
   * Calls `onEvent` when a sandbox or container is created, started or removed, and with its id when it has exited.
   * Lists show that a moment later. Resolves with the reason when the events end: at once, if the runtime has none.
   */
  watch?(onEvent: (exitedId: string | undefined) => void): Promise<string>
  containerStatus(id: string): Promise<RuntimeContainerStatus>
  createContainer(sandboxId: string, config: ContainerConfig, sandbox: SandboxConfig): Promise<string>
  startContainer(id: string): Promise<void>
  /** Changes the control group of a container that runs. */
  updateContainer(id: string, resources: ContainerResources): Promise<void>
  /** Sends the stop signal, waits up to `graceSeconds`, then kills. Resolves when the container has ended. */
  stopContainer(id: string, graceSeconds: number): Promise<void>
  removeContainer(id: string): Promise<void>
  reopenLog(id: string): Promise<void>
  /** What running containers have used, by their control groups; a container that has just ended may be missing. */
  listContainerStats(): Promise<readonly ContainerCount[]>
  /** Bytes, or inodes, that containers have written beside their volumes, by id. Empty where the runtime does not count. */
  writableLayers(unit?: 'bytes' | 'inodes'): Promise<ReadonlyMap<string, number>>
  /** The process that a running container began with, as this machine numbers it; undefined when it does not run. */
  containerPid(id: string): Promise<number | undefined>
  /** Runs a command to its end. After `timeoutMs` it is killed and the call fails. */
  execSync(id: string, command: readonly string[], timeoutMs: number): Promise<ExecResult>
  /** The address of the runtime's streaming server for one use. */
  execUrl(id: string, command: readonly string[], streams: ExecStreams): Promise<string>
  attachUrl(id: string, streams: ExecStreams): Promise<string>
  portForwardUrl(sandboxId: string, ports: readonly number[]): Promise<string>
  listImages(): Promise<readonly RuntimeImage[]>
  imageStatus(image: string): Promise<RuntimeImage | undefined>
  /** Ids and names of the images that containers were made from or mount, those of other kubelets on this runtime too. */
  usedImages(): Promise<ReadonlySet<string>>
  /** Answers the reference under which containers are made from it. It takes as long as it takes; the signal ends it. */
  pullImage(image: string, credentials?: ImageCredentials, signal?: AbortSignal): Promise<string>
  /** How much has arrived of images on their way; undefined while there are none, and where the runtime does not tell. */
  arrivedBytes(): Promise<number | undefined>
  /** Resolves when all images are on disk. Not part of CRI: `withDurableImages` adds it. */
  syncImages?(): Promise<void>
  removeImage(image: string): Promise<void>
  /** Where images lie and how much they take. */
  imageFilesystem(): Promise<{ readonly mountpoint: string; readonly usedBytes: number } | undefined>
  close(): void
}
