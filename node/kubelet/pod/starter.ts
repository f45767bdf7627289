// Carries out the planned actions that make a Pod run: its sandbox, its volumes, its containers with their hooks. Each
// step is safe to repeat after a crash between any two. It decides nothing; failures come back as what the API shows.
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Transport } from '../../client/types.ts'
import { messageOf } from '../../base/errors.ts'
import { unlessAborted } from '../../base/unless-aborted.ts'
import { devicesAnnotation, dockerResolverAddress, hasDockerDefaults, nodeCpAnnotation } from '../../objects/docker/annotations.ts'
import { dnsServersOf, fixedAddressesOf, type ResolverSettings } from '../../objects/docker/network-settings.ts'
import type { Container, Pod, Secret } from '../../objects/generated/core-v1.ts'
import { hasIsolatedLabel } from '../../objects/services/isolated.ts'
import { isOptionalInit } from '../../objects/pods/optional-init.ts'
import { untilPromoted } from '../../objects/returning/rehearsal.ts'
import { type Lack, lackOf, needsAbilities } from '../abilities.ts'
import { containerConfigFailed, devicesFailed, isRuntimeNotFound, limitsFailed, nodeUnable, pluginCallFailed, runtimeError, volumeFailed } from '../errors.ts'
import { keptDeadContainers, postStartMostMs } from '../limits.ts'
import type { ImageResult, Images } from '../images/images.ts'
import { credentialsFor } from '../images/credentials.ts'
import { ifMissing } from '../../platform/failures.ts'
import type { LogKeeper } from '../logs/keeper.ts'
import { readPodObjects, readRuntimeHandler, readServices } from '../objects-reader.ts'
import type { PodObjects } from '../objects-reader.ts'
import { type HandlerDeps, runHook } from '../probes/handlers.ts'
import type { CpuWeights } from '../cpu-weights.ts'
import type { PodCgroups } from '../pod-cgroups.ts'
import type { ContainerConfig, IdMapping, RuntimeDevice, RuntimeMount, RuntimeContainerStatus, SandboxConfig } from '../runtime/types.ts'
import type { UserRanges } from '../user-ranges.ts'
import { readEnvFiles } from '../volumes/env-files.ts'
import type { Volumes } from '../volumes/volumes.ts'
import type { Devices } from '../devices/devices.ts'
import { lacksProgram } from './passed-over.ts'
import type { PodAction } from './plan.ts'
import { remoteVolumeOf } from './remote-volumes.ts'
import { containerConfig, podLogFolder, sandboxConfig } from '../spec/configs.ts'
import type { CgroupAbilities } from '../../platform/cgroups.ts'
import type { SandboxContext } from '../spec/configs.ts'
import { hostNetworkHostsFile, hostsFile } from '../spec/dns.ts'
import { environment } from '../spec/environment.ts'
import { neededVolumes } from '../spec/needed-volumes.ts'
import { imageMounts, volumeImages, type WantedImage } from '../spec/image-volumes.ts'
import { wantsRecursion } from '../spec/recursive-mounts.ts'
import { containerResources, oomScore, withPodLimits } from '../spec/resources.ts'
import { identityOf, newestContainer, readySandbox, specOf } from '../view.ts'
import type { NamedContainer, PodView, Waiting } from '../view.ts'

/** What the machine offers to Pods. */
export interface MachineContext {
  readonly hostAddresses: readonly string[]
  readonly allocatable: { readonly [name: string]: string }
  readonly memoryBytes: number
  readonly kernel: string
  readonly clusterDomain: string
  readonly clusterDns: readonly string[]
  /** What Pods are told of the machine's resolver, now. */
  readonly resolver: (inHostNetwork: boolean) => Promise<SandboxContext['machine']>
  readonly podLogDirectory: string
  /** The control group for a Pod's containers; undefined where there are none (without root). */
  readonly cgroupParent: (pod: Pod) => Promise<string | undefined>
  /** What they can do here; undefined where there are none. */
  readonly cgroups: CgroupAbilities | undefined
}

export interface StarterDeps extends HandlerDeps {
  readonly images: Images
  readonly volumes: Volumes
  readonly logs: Pick<LogKeeper, 'record' | 'removeInstance' | 'removeInstanceLater' | 'removePod'>
  readonly devices: Pick<Devices, 'fit'>
  readonly podCgroups: Pick<PodCgroups, 'bound'>
  readonly cpuWeights: Pick<CpuWeights, 'sandboxStarted'>
  readonly userRanges: Pick<UserRanges, 'of'>
  readonly transport: Transport
  readonly recorder: EventRecorder
  readonly machine: () => MachineContext
  /** Credentials for registries that belong to this machine; a Pod's own are tried first. */
  readonly nodeCredentials: () => Promise<readonly Secret[]>
  /** Why a container of the Pod must not start at this moment; undefined when it may. */
  readonly heldNow: (podUid: string) => Waiting | undefined
  /** Bounds how many containers are started at the same time. */
  readonly startSlot: <T>(run: () => Promise<T>) => Promise<T>
  readonly ensureResolver?: (settings: ResolverSettings, podFolder: string) => Promise<void>
  /** Whether the cluster rehearses a restore, in which no Pod may act on the outside. */
  readonly isRehearsal: () => Promise<boolean>
  /** Resolves to undefined when network policies hold for the Pod's addresses, and to why they don't otherwise. */
  readonly admitPod: (uid: string, addresses: readonly string[], needsIsolation: boolean) => Promise<string | undefined>
}

/** Why an action could not be carried out. `retryAtMs` (boot clock) when the cause itself says when to try again. */
export interface StartFailure {
  readonly waiting: Waiting
  readonly retryAtMs: number | undefined
}

const showBackOffMs = 1_000

const interrupted: StartFailure = { waiting: { reason: 'ContainerCreating', message: '' }, retryAtMs: undefined }

/** How events tell that there is no image to start from. */
function pullEvent(name: string, { reason, message }: Extract<ImageResult, { readonly ok: false }>): readonly ['Normal' | 'Warning', string, string] {
  switch (reason) {
    case 'ImagePullBackOff': return ['Normal', 'BackOff', `Back-off pulling image "${name}"`]
    case 'ErrImagePull': return ['Warning', 'Failed', `Failed to pull image "${name}": ${message}`]
    case 'ErrImageNeverPull': return ['Warning', 'ErrImageNeverPull', message]
    case 'InvalidImageName': return ['Warning', 'InspectFailed', message]
  }
}

const hasNoDevices = (error: unknown): error is Error => devicesFailed.is(error) || pluginCallFailed.is(error)

const noDeviceNames = 'the driver or plugin of its devices names them by the Container Device Interface, which this container runtime does not know: containerd does from version 1.7 on, with enable_cdi = true'

type StartAction = Extract<PodAction, { readonly kind: 'startContainer' }>

type PresentImage = Extract<ImageResult, { readonly ok: true }>

/** The image of a container, and the ids of those that it mounts, by the names of their volumes. */
interface ImagesOfContainer extends PresentImage {
  readonly mounted: ReadonlyMap<string, string>
}

export class Starter {
  readonly #deps: StarterDeps

  constructor(deps: StarterDeps) {
    this.#deps = deps
  }

  /** The folder of a Pod's logs. */
  logFolder(pod: Pod): string {
    return join(this.#deps.machine().podLogDirectory, podLogFolder(pod))
  }

  async sandboxConfig(pod: Pod, attempt: number): Promise<SandboxConfig> {
    const machine = this.#deps.machine()
    return sandboxConfig(pod, attempt, {
      clusterDomain: machine.clusterDomain,
      clusterDns: machine.clusterDns,
      machine: await machine.resolver(specOf(pod).hostNetwork === true),
      logDirectory: this.logFolder(pod),
      cgroupParent: await machine.cgroupParent(pod),
      users: await this.#users(pod),
    })
  }

  async #users(pod: Pod): Promise<IdMapping | undefined> {
    return specOf(pod).hostUsers === false ? this.#deps.userRanges.of(identityOf(pod).uid) : undefined
  }

  /** What the Pod needs and this machine lacks. The runtime is asked each time: it may have been replaced. Rejects with runtimeError. */
  async lack(pod: Pod): Promise<Lack | undefined> {
    if (!needsAbilities(pod)) return undefined
    const { runtime, transport } = this.#deps
    const { kernel, cgroups } = this.#deps.machine()
    const [version, health, handler] = await Promise.all([runtime.version(), runtime.status(), readRuntimeHandler(transport, pod)])
    return lackOf(pod, handler, { ...health, runtime: version, kernel, rootless: cgroups === undefined })
  }

  async #checkAbilities(pod: Pod): Promise<void> {
    const lack = await this.lack(pod)
    if (lack !== undefined) throw nodeUnable.make({ reason: lack.message })
  }

  /** Makes the sandbox. Rejects with runtimeError or nodeUnable. */
  async createSandbox(pod: Pod, attempt: number): Promise<void> {
    await this.#checkAbilities(pod)
    await mkdir(this.logFolder(pod), { recursive: true })
    void this.#deps.logs.record(this.logFolder(pod))
    await this.#deps.runtime.runSandbox(await this.sandboxConfig(pod, attempt), await readRuntimeHandler(this.#deps.transport, pod))
    this.#deps.cpuWeights.sandboxStarted(identityOf(pod).uid)
  }

  /** Sets up the Pod's volumes, or refreshes them. Throws volumeFailed. */
  async setUpVolumes(view: PodView, objects: PodObjects, signal: AbortSignal): Promise<ReadonlyMap<string, string>> {
    const remote = await this.#deps.isRehearsal() ? await remoteVolumeOf(view.pod, objects) : undefined
    if (remote !== undefined) throw volumeFailed.make({ volume: remote, reason: `the original cluster may be using it. ${untilPromoted}` })
    const machine = this.#deps.machine()
    const context = { objects, signal, podAddresses: view.addresses, hostAddresses: machine.hostAddresses, allocatable: machine.allocatable }
    return this.#deps.volumes.setUp(view.pod, context, neededVolumes(view.pod))
  }

  /** Reads again what the Pod's volumes show. */
  async refreshVolumes(view: PodView, signal: AbortSignal): Promise<void> {
    const reading = readPodObjects(this.#deps.transport, view.pod)
    const refreshing = reading.then((all) => this.setUpVolumes(view, all, signal))
    // A resolver that was killed comes back at this pace too, also without the API.
    await Promise.all([refreshing, this.#keepNetworkSettings(view)])
  }

  /** Takes the volumes of a Pod down that has ended. If one stays, so does the Pod, and says why. */
  async tearDownVolumes(pod: Pod): Promise<void> {
    await this.#deps.volumes.tearDown(identityOf(pod).uid).catch((error: unknown) => {
      this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedUnMount', `The Pod's volumes are still mounted: ${messageOf(error)}`)
      throw error
    })
  }

  /**
   * Starts a container; answers why not when it could not. The signal ends what may take long, a volume, a pull or a hook: then it has not
   * started, or nobody has waited for its hook.
   */
  async startContainer(view: PodView, sandboxId: string, sandboxAttempt: number, action: StartAction, signal: AbortSignal): Promise<StartFailure | undefined> {
    const { container } = action.target
    try {
      const unprotected = await this.#admit(view)
      if (unprotected !== undefined) return unprotected
      await this.#checkAbilities(view.pod)
      await this.#bound(view)
      await this.#clear(view, action)
      const objects = await readPodObjects(this.#deps.transport, view.pod)
      const paths = await this.setUpVolumes(view, objects, signal)
      const image = await unlessAborted(this.#images(view.pod, container, objects), signal)
      if (image === undefined) return interrupted
      if (!image.ok) {
        // Soon after a failed pull the answer is ImagePullBackOff, which tells people that it is being tried again.
        const isFirst = image.reason === 'ErrImagePull'
        return { waiting: { reason: image.reason, message: image.message }, retryAtMs: isFirst ? this.#deps.clock.bootMs() + showBackOffMs : image.retryAtMs }
      }
      const config = await this.#config(view, action, objects, paths, image, signal)
      await this.#setUpDockerNetwork(view, sandboxId)
      await this.#keepNetworkSettings(view, sandboxId)
      const id = await this.#deps.runtime.createContainer(sandboxId, config, await this.sandboxConfig(view.pod, sandboxAttempt))
      this.#event(view.pod, container, 'Normal', 'Created', `Created container: ${container.name}`)
      return await this.#start(view, action, id, signal)
    } catch (error) {
      // Of a Pod that is being deleted there is no volume to complain about, nor a device.
      return signal.aborted && (volumeFailed.is(error) || hasNoDevices(error)) ? interrupted : this.#failure(view.pod, container, error)
    }
  }

  /** Gives the Pod its resolver and its fixed addresses, if it needs and lacks them. Throws containerConfigFailed. */
  async #keepNetworkSettings(view: PodView, sandboxId = readySandbox(view)?.id): Promise<void> {
    const { pod, addresses: [podAddress] } = view
    const servers = dnsServersOf(pod)
    const hasFixed = fixedAddressesOf(pod).size > 0
    if ((servers.length === 0 && !hasFixed) || sandboxId === undefined) return
    const { runtime, volumes, transport, ensureResolver } = this.#deps
    const sandboxPid = await runtime.sandboxPid(sandboxId)
    const [clusterDns] = this.#deps.machine().clusterDns
    if (sandboxPid === undefined || podAddress === undefined || clusterDns === undefined)
      throw containerConfigFailed.make({ reason: 'its network settings need a sandbox with a process and an address' })
    const folder = volumes.podDirectory(identityOf(pod).uid)
    if (servers.length > 0) {
      if (ensureResolver === undefined) throw containerConfigFailed.make({ reason: 'this node starts no resolvers' })
      await ensureResolver({ sandboxPid, podAddress, clusterDns, servers }, folder)
    }
    if (!hasFixed) return
    const { keepFixedAddresses } = await import('../docker/fixed-addresses.ts')
    await keepFixedAddresses(transport, pod, { sandboxId, sandboxPid, podAddress }, folder)
  }

  /** Few programs need it, so the container also starts if this fails. */
  async #setUpDockerNetwork({ pod, addresses }: PodView, sandboxId: string): Promise<void> {
    if (!hasDockerDefaults(pod) || specOf(pod).hostNetwork === true) return
    const { setUpDockerNetwork } = await import('../docker/network.ts')
    const { clusterDns, cgroups } = this.#deps.machine()
    const pid = await this.#deps.runtime.sandboxPid(sandboxId)
    const network = { pid, address: addresses[0], dnsAddress: clusterDns[0], isRootless: cgroups === undefined }
    const reason = await setUpDockerNetwork(pod, network)
    if (reason === undefined) return
    const message = `The Pod has no DNS server at ${dockerResolverAddress}: ${reason}`
    this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedDockerResolver', message)
  }

  /** Has the limits of the whole Pod in force. In the middle of a resize the resizer lowers them, when all containers fit. */
  async #bound({ pod, resizeInProgress }: PodView): Promise<void> {
    const { cgroups } = this.#deps.machine()
    if (cgroups !== undefined) await this.#deps.podCgroups.bound(pod, cgroups, resizeInProgress === undefined ? 'exactly' : 'atLeast')
  }

  /** Has network policies in force for the Pod's addresses; answers why it must wait when they are not. */
  async #admit({ pod, addresses }: PodView): Promise<StartFailure | undefined> {
    if (specOf(pod).hostNetwork === true && await this.#deps.isRehearsal()) {
      const message = `The host network cannot be cut off from the outside. ${untilPromoted}`
      return { waiting: { reason: 'ContainerCreating', message }, retryAtMs: undefined }
    }
    const reason = specOf(pod).hostNetwork === true
      ? undefined
      : await this.#deps.admitPod(identityOf(pod).uid, addresses, hasIsolatedLabel(pod))
    if (reason === undefined) return undefined
    const message = `Network policies of the Pod are not in force: ${reason}`
    this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedNetworkPolicy', message)
    return { waiting: { reason: 'ContainerCreating', message }, retryAtMs: undefined }
  }

  async #start(view: PodView, action: StartAction, id: string, signal: AbortSignal): Promise<StartFailure | undefined> {
    const { container } = action.target
    try {
      const refused = await this.#deps.startSlot(async (): Promise<StartFailure | undefined> => {
        if (signal.aborted) return interrupted
        const held = this.#deps.heldNow(identityOf(view.pod).uid)
        if (held !== undefined) return { waiting: held, retryAtMs: undefined }
        await this.#deps.runtime.startContainer(id)
        return undefined
      })
      if (refused !== undefined) return refused
    } catch (error) {
      const reason = runtimeError.is(error) ? error.details.reason : String(error)
      // It is passed over, which is no failure.
      if (isOptionalInit(view.pod, container.name) && lacksProgram(reason)) return undefined
      this.#event(view.pod, container, 'Warning', 'Failed', `Error: ${reason}`)
      return { waiting: { reason: 'RunContainerError', message: reason }, retryAtMs: undefined }
    }
    this.#event(view.pod, container, 'Normal', 'Started', `Started container ${container.name}`)
    const hook = container.lifecycle?.postStart
    if (hook === undefined) return undefined
    const result = await unlessAborted(runHook(this.#deps, hook, container, id, this.#address(view), postStartMostMs, signal), signal)
    if (result === undefined) return interrupted
    if (result.ok) return undefined
    this.#event(view.pod, container, 'Warning', 'FailedPostStartHook', `PostStartHook failed: ${result.message}`)
    await this.#deps.runtime.stopContainer(id, specOf(view.pod).terminationGracePeriodSeconds ?? 30)
    return { waiting: { reason: 'PostStartHookError', message: result.message }, retryAtMs: undefined }
  }

  #address(view: PodView): string {
    return view.addresses[0] ?? this.#deps.machine().hostAddresses[0] ?? '127.0.0.1'
  }

  /** Removes what is in the way: a container that never ran, and ended ones beyond those that are kept. */
  async #clear(view: PodView, action: StartAction): Promise<void> {
    const same = view.containers.filter((each) => each.name === action.target.container.name)
    const ended = same.filter((each) => each.state === 'exited')
    const stuck = same.filter((each) => each.state === 'created' || each.state === 'unknown')
    // If this start fails, the next reuses the log path of a stuck container, so that log must be gone by then.
    for (const each of stuck) await this.removeContainer(each)
    for (const each of ended.slice(keptDeadContainers)) {
      await this.#removeFromRuntime(each)
      // The archive may be busy with the logs of many other Pods.
      if (each.logPath !== '') this.#deps.logs.removeInstanceLater(each.logPath)
    }
  }

  /** Removes a container, and moves its logs to the archive. */
  async removeContainer(container: RuntimeContainerStatus): Promise<void> {
    await this.#removeFromRuntime(container)
    if (container.logPath !== '') await this.#deps.logs.removeInstance(container.logPath)
  }

  async #removeFromRuntime(container: RuntimeContainerStatus): Promise<void> {
    try {
      if (container.state === 'unknown') await this.#deps.runtime.stopContainer(container.id, 0)
      await this.#deps.runtime.removeContainer(container.id)
    } catch (error) {
      if (!isRuntimeNotFound(error)) throw error
    }
  }

  /** Moves the Pod's logs to the archive. */
  async removeLogs(pod: Pod): Promise<void> {
    await this.#deps.logs.removePod(identityOf(pod).uid)
  }

  /** All images that the container needs, or why the first that is missing cannot be had. */
  async #images(pod: Pod, container: Container, objects: PodObjects): Promise<ImagesOfContainer | Exclude<ImageResult, PresentImage>> {
    const mounted = new Map<string, string>()
    for (const [volume, wanted] of volumeImages(pod, container)) {
      const result = await this.#image(pod, container, wanted, objects)
      if (!result.ok) return { ...result, message: `image "${wanted.image}" of volume "${volume}": ${result.message}` }
      mounted.set(volume, result.image.id)
    }
    const own = await this.#image(pod, container, container, objects)
    return own.ok ? { ...own, mounted } : own
  }

  async #image(pod: Pod, container: Container, wanted: WantedImage, objects: PodObjects): Promise<ImageResult> {
    const secrets = (specOf(pod).imagePullSecrets ?? []).map((each) => objects.secret(each.name ?? '')).filter((each): each is Secret => each !== undefined)
    const own = await this.#deps.nodeCredentials()
    const name = wanted.image ?? ''
    const startedMs = this.#deps.clock.bootMs()
    const result = await this.#deps.images.ensure(identityOf(pod).uid, wanted, credentialsFor(name, [...secrets, ...own]), () => this.#event(pod, container, 'Normal', 'Pulling', `Pulling image "${name}"`))
    if (!result.ok) {
      const [type, reason, message] = pullEvent(name, result)
      this.#event(pod, container, type, reason, message)
    } else if (result.pulled) {
      this.#event(pod, container, 'Normal', 'Pulled', `Successfully pulled image "${name}" in ${Math.round(this.#deps.clock.bootMs() - startedMs)}ms. Image size: ${result.image.sizeBytes} bytes.`)
    } else if (result.fromPeer !== undefined) {
      this.#event(pod, container, 'Normal', 'Pulled', `Container image "${name}" was taken from another node: ${result.fromPeer}`)
    } else this.#event(pod, container, 'Normal', 'Pulled', `Container image "${name}" already present on machine`)
    return result
  }

  async #config(view: PodView, action: StartAction, objects: PodObjects, paths: ReadonlyMap<string, string>, image: ImagesOfContainer, signal: AbortSignal): Promise<ContainerConfig> {
    const { pod } = view
    const { container } = action.target
    const machine = this.#deps.machine()
    const fitted = await this.#deps.devices.fit(pod, container.name, signal)
    if (fitted !== undefined && fitted.cdiDevices.length > 0 && !await this.#deps.runtime.knowsDeviceNames()) throw containerConfigFailed.make({ reason: noDeviceNames })
    const ownVariables = environment(pod, container, {
      configMap: (name) => objects.configMap(name),
      secret: (name) => objects.secret(name),
      file: await readEnvFiles(container, paths),
      services: await readServices(this.#deps.transport, pod),
      podAddresses: specOf(pod).hostNetwork === true ? machine.hostAddresses : view.addresses,
      hostAddresses: machine.hostAddresses,
      allocatable: machine.allocatable,
    })
    const variables = [...(fitted?.environment ?? []).filter(({ key }) => !ownVariables.some((each) => each.key === key)), ...ownVariables]
    const binary = variables.filter((each) => !each.value.isWellFormed()).map((each) => each.key)
    if (binary.length > 0) this.#event(pod, container, 'Warning', 'InvalidEnvironmentVariableValues', `The values of ${binary.join(', ')} are not UTF-8, and most container runtimes replace such bytes: mount the Secret as a volume`)
    const named = new Map(variables.map((each) => [each.key, each.value]))
    const own = await this.#ownMounts(view, container, action.attempt)
    const ofVolumes = await this.#deps.volumes.mounts(pod, container, paths, named, await this.#canRecurse(pod, container))
    const mounts = [...ofVolumes, ...imageMounts(container, image.mounted, named), ...await this.#nodeCp(pod)]
    const taken = new Set(mounts.map((each) => each.containerPath))
    const size = { resources: withPodLimits(container.resources, specOf(pod).resources) }
    const resources = machine.cgroups === undefined ? undefined : { ...containerResources(size, machine.cgroups), oomScoreAdj: oomScore(pod, container, machine.memoryBytes) }
    return containerConfig(pod, container, {
      attempt: action.attempt,
      image: image.image,
      imageRef: image.ref,
      environment: variables,
      mounts: [...(fitted?.mounts ?? []).filter((each) => !taken.has(each.containerPath)), ...mounts, ...own.mounts.filter((each) => !taken.has(each.containerPath))],
      fitted,
      volumeDevices: [...this.#deps.volumes.devices(pod, container, paths), ...await this.#hostDevices(pod, container)],
      resources,
      terminationFile: own.terminationFile,
      joinedId: this.#joined(view, action.target),
      users: await this.#users(pod),
      round: action.round,
    })
  }

  async #hostDevices(pod: Pod, container: Container): Promise<readonly RuntimeDevice[]> {
    if (pod.metadata.annotations?.[devicesAnnotation] === undefined) return []
    const { hostDevices } = await import('../docker/devices.ts')
    const folder = join(this.#deps.volumes.podDirectory(identityOf(pod).uid), 'host-devices', container.name)
    return hostDevices(pod, container, this.#deps.machine().cgroups === undefined ? undefined : folder)
  }

  async #nodeCp(pod: Pod): Promise<readonly RuntimeMount[]> {
    const folder = pod.metadata.annotations?.[nodeCpAnnotation]
    return folder === undefined ? [] : (await import('../docker/node-cp.ts')).nodeCpMounts(folder)
  }

  /** Whether the runtime can make read-only what is mounted below a mount; it is only asked for containers that want it. */
  async #canRecurse(pod: Pod, container: Container): Promise<boolean> {
    if (container.volumeMounts?.some(wantsRecursion) !== true) return false
    const [{ handlers }, name] = await Promise.all([this.#deps.runtime.status(), readRuntimeHandler(this.#deps.transport, pod)])
    return handlers.some((handler) => handler.name === name && handler.features.recursiveReadOnlyMounts)
  }

  #joined(view: PodView, { joins }: NamedContainer): string | undefined {
    if (joins === undefined || joins === '') return undefined
    const found = newestContainer(view, joins)
    if (found?.state !== 'running') throw containerConfigFailed.make({ reason: `unable to find target container ${joins}` })
    return found.id
  }

  /** /etc/hosts and the termination message: files that every container gets. */
  async #ownMounts(view: PodView, container: Container, attempt: number): Promise<{ readonly mounts: readonly RuntimeMount[]; readonly terminationFile: string }> {
    const { pod } = view
    const folder = this.#deps.volumes.podDirectory(identityOf(pod).uid)
    const terminationFile = join(folder, 'containers', container.name, String(attempt))
    await mkdir(join(folder, 'containers', container.name), { recursive: true })
    await writeFile(terminationFile, '')
    // Whoever the container runs as may write it. A mode given when it is made would be cut by the daemon's mask.
    await chmod(terminationFile, 0o666)
    const mount = (containerPath: string, hostPath: string): RuntimeMount => ({ containerPath, hostPath, readonly: false, propagation: 'PROPAGATION_PRIVATE' })
    const hosts = join(folder, 'etc-hosts')
    await writeFile(hosts, specOf(pod).hostNetwork === true
      ? hostNetworkHostsFile(pod, await readFile('/etc/hosts', 'utf8').catch(ifMissing('')))
      : hostsFile(pod, view.addresses, this.#deps.machine().clusterDomain))
    const mounts = [mount(container.terminationMessagePath ?? '/dev/termination-log', terminationFile), mount('/etc/hosts', hosts)]
    return { mounts, terminationFile }
  }

  #failure(pod: Pod, container: Container, error: unknown): StartFailure {
    if (containerConfigFailed.is(error) || nodeUnable.is(error) || limitsFailed.is(error) || hasNoDevices(error)) {
      this.#event(pod, container, 'Warning', 'Failed', `Error: ${error.message}`)
      return { waiting: { reason: 'CreateContainerConfigError', message: error.message }, retryAtMs: undefined }
    }
    if (volumeFailed.is(error)) {
      if (error.details.isUnderWay !== true) this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedMount', error.message)
      return { waiting: { reason: 'ContainerCreating', message: error.message }, retryAtMs: undefined }
    }
    if (runtimeError.is(error)) {
      this.#event(pod, container, 'Warning', 'Failed', `Error: ${error.details.reason}`)
      return { waiting: { reason: 'CreateContainerError', message: error.details.reason }, retryAtMs: undefined }
    }
    throw error
  }

  #event(pod: Pod, container: Container, type: 'Normal' | 'Warning', reason: string, message: string): void {
    this.#deps.recorder.event(referenceTo(pods, pod, `spec.containers{${container.name}}`), type, reason, message)
  }
}
