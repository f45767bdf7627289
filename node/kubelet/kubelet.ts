// The kubelet: runs the Pods that are bound to this peer. It follows them in the local copy of the state, gives each a
// worker, watches the runtime, keeps the Node and its lease, and serves logs and streams. Pods outlive it: a new daemon
// finds them in the runtime and goes on. It never acts on a state older than one it has already seen.
import { mkdir } from 'node:fs/promises'
import { availableParallelism } from 'node:os'
import { join } from 'node:path'
import type { Readable } from 'node:stream'
import { required } from '../../protocol/base/assert.ts'
import { BackOff, shortBackOff } from '../base/back-off.ts'
import { afterAbout, type Timer } from '../base/clock.ts'
import { expositionText } from '../base/exposition.ts'
import { type Client, createClient } from '../client/client.ts'
import { createEventRecorder, type EventRecorder, referenceTo } from '../client/event-recorder.ts'
import { Informer } from '../client/informer.ts'
import { type Change, versionOf } from '../client/object-cache.ts'
import { nodes, pods } from '../client/resource-types.ts'
import { fencedPods } from '../objects/pods/fence.ts'
import { isPodTerminal } from '../objects/pods/lifecycle.ts'
import { isNodeReady } from '../objects/pods/shutdown.ts'
import type { Node, Pod } from '../objects/generated/core-v1.ts'
import { ifMissing } from '../platform/failures.ts'
import { CpuWeights } from './cpu-weights.ts'
import { ClaimedDevices } from './devices/claimed-devices.ts'
import { Devices } from './devices/devices.ts'
import { PodResources } from './devices/pod-resources.ts'
import { DeviceRegistration } from './devices/registration.ts'
import { NodePressure } from './eviction/pressure.ts'
import { Images } from './images/images.ts'
import { ImageRemoval } from './images/removal.ts'
import { credentialFiles, readNodeCredentials } from './images/node-credentials.ts'
import { leadToFolders, ownFolder, sharedFolder } from './known-folders.ts'
import { Leftovers } from './leftovers.ts'
import { logCheckMs } from './limits.ts'
import { LogKeeper } from './logs/keeper.ts'
import { LogLinks } from './logs/links.ts'
import { rotateLogs } from './logs/rotation.ts'
import { type Machine, readMachine, readUse } from './machine.ts'
import { NodeAgent } from './node/agent.ts'
import { newNode } from './node/node-status.ts'
import { ObservedVersion } from './observed-version.ts'
import { PodCgroups, removeGroups, timed } from './pod-cgroups.ts'
import { AddressTurns } from './pod/address-turns.ts'
import { Admitter } from './pod/admitter.ts'
import { Starter } from './pod/starter.ts'
import { identityOf, specOf } from './view.ts'
import { PluginWatcher } from './plugins/plugin-watcher.ts'
import { PodWorker } from './pod/worker.ts'
import { podsRunning } from './metrics.ts'
import { closedPortsOf } from './probes/closed-ports.ts'
import { probeMetricsText } from './probes/metrics-text.ts'
import { Relist } from './relist.ts'
import { Allocations } from './resize/allocations.ts'
import { readResolver } from './resolver.ts'
import { ReviewedAccess } from './server/reviewed-access.ts'
import { KubeletServer } from './server/server.ts'
import { StartPace } from './start-pace.ts'
import type { Kubelet, KubeletDeps, KubeletOptions, ServerCertificates } from './types.ts'
import { StatsCollector } from './stats/collector.ts'
import { containerMetricsText } from './stats/container-metrics.ts'
import { type ContainerReaderDeps, readContainers, readMachinePressures } from './stats/container-reader.ts'
import { groupCounts } from './stats/group-counts.ts'
import { recordFigures } from './stats/figures.ts'
import { liftFence } from './unique/fence.ts'
import { EndedTies } from './unique/ended-ties.ts'
import { UniqueGuard } from './unique/guard.ts'
import { WardenFiles } from './unique/warden-files.ts'
import { UserRanges } from './user-ranges.ts'
import { CsiStorage } from './volumes/csi/storage.ts'
import { Instants } from './volumes/instant/instants.ts'
import { TokenKeeper } from './volumes/tokens.ts'
import { Reclaimer } from './volumes/reclaimer.ts'
import { VolumeRooms } from './volumes/volume-rooms.ts'
import { Volumes } from './volumes/volumes.ts'

/** Makes the kubelet of this peer. Nothing happens before its start. */
export function createKubelet(deps: KubeletDeps, options: KubeletOptions): Kubelet {
  return new NodeKubelet(deps, options)
}

const retryMs = 1_000

class NodeKubelet implements Kubelet {
  readonly #deps: KubeletDeps
  readonly #options: KubeletOptions
  #certificate: string | undefined
  #authority: string | undefined
  readonly #client: Client
  readonly #recorder: EventRecorder
  readonly #images: Images
  readonly #imageRemoval: ImageRemoval
  readonly #pressure: NodePressure
  readonly #tokens: TokenKeeper
  readonly #volumes: Volumes
  readonly instants: Instants
  readonly #csi: CsiStorage
  readonly #rooms: VolumeRooms
  readonly #reclaimer: Reclaimer
  readonly #pods: Informer<Pod>
  readonly #node: Informer<Node>
  readonly #relist: Relist
  readonly #cgroups: PodCgroups
  readonly #weights: CpuWeights
  readonly #logs: LogKeeper
  readonly #logLinks: LogLinks
  readonly #server: KubeletServer
  readonly #agent: NodeAgent
  readonly #stats: StatsCollector
  readonly #starts: StartPace
  readonly #addressTurns: AddressTurns
  readonly #workers = new Map<string, PodWorker>()
  readonly #leftovers: Leftovers
  readonly #guard: UniqueGuard
  readonly #admitter: Admitter
  readonly #allocations: Allocations
  readonly #userRanges: UserRanges
  #starter: Starter | undefined
  #plugins: PluginWatcher | undefined
  readonly #devices: Devices
  readonly #claims: ClaimedDevices
  readonly #deviceRegistration: DeviceRegistration
  readonly #podResources: PodResources
  #machine: Machine | undefined
  readonly #version: ObservedVersion
  #timer: Timer | undefined
  #stopped = true
  #dismissed = false
  /** Told when no Pod is left here. */
  readonly #whenNone: (() => void)[] = []
  #lifting = false

  constructor(deps: KubeletDeps, options: KubeletOptions) {
    this.#deps = deps
    this.#options = options
    this.#certificate = options.certificates?.certificate
    this.#authority = options.certificates?.ca
    this.#starts = new StartPace(deps.clock, availableParallelism())
    this.#addressTurns = new AddressTurns({ ...deps, pace: this.#starts, workers: () => this.#workers.values() })
    this.#client = createClient(deps.transport)
    this.#version = new ObservedVersion(options.dataDirectory, deps.flushState)
    this.#recorder = createEventRecorder({ ...deps, client: this.#client, isInBurst: () => this.#starts.isCrowded }, 'kubelet', options.nodeName)
    this.#images = new Images({ ...deps, onAdded: () => this.#imageAdded(), isDiskShort: () => this.#imageRemoval.isShort }, { ...options, endpoint: options.criEndpoint })
    this.#imageRemoval = new ImageRemoval({
      ...deps, onShort: (message) => this.#tellNode('FreeDiskSpaceFailed', message), isPinned: (name) => this.#images.pinned.has(name),
      // Some snapshotters keep their images elsewhere than the runtime says.
      disk: async (folder = options.dataDirectory) => (await readUse(folder).catch(ifMissing(undefined))) ?? readUse(options.dataDirectory),
    })
    this.#tokens = new TokenKeeper(deps)
    const node = (): Node | undefined => this.#node.cache.get(options.nodeName)
    this.#csi = new CsiStorage({
      ...deps, client: this.#client, recorder: this.#recorder, tokens: this.#tokens, node,
      wake: (uid) => this.#workers.get(uid)?.retryNow(), refuse: (uid, refusal) => this.#workers.get(uid)?.refuse(refusal),
    }, options)
    this.#rooms = new VolumeRooms(deps.clock)
    const podsDirectory = join(options.dataDirectory, 'pods')
    this.#userRanges = new UserRanges(podsDirectory)
    this.#allocations = new Allocations({
      recorder: this.#recorder, pods: () => [...this.#workers.values()].map(({ pod }) => pod), allocatable: () => this.#agent.allocatable(),
      onChange: (uid) => this.#allocationChanged(uid),
    }, podsDirectory)
    const allocatedPod = (pod: Pod): Pod => this.#allocations.allocatedPod(pod)
    this.instants = new Instants({
      ...deps, client: this.#client, recorder: this.#recorder, ready: () => this.#volumes.ready(), groupOf: (pod) => this.#cgroups.groupOf(pod),
      pods: () => this.#pods.whenSynced().then(() => [...this.#workers.values()].map(({ pod }) => pod)), node, makeRoom: () => this.makeRoom(),
    }, options)
    this.#volumes = new Volumes({ ...deps, instants: this.instants, recorder: this.#recorder, tokens: this.#tokens, csi: this.#csi, node }, {
      ...options, podsDirectory,
      peerData: options.peerData === undefined ? undefined : { ...options.peerData, coverDirectory: join(options.dataDirectory, 'empty') },
    })
    const onStatus = (uid: string): void => this.#workers.get(uid)?.wake()
    this.#claims = new ClaimedDevices({
      ...deps, client: this.#client, recorder: this.#recorder, nodeName: options.nodeName, onStatus, onUnblocked: (uid) => this.#workers.get(uid)?.retryNow(),
    }, join(options.dataDirectory, 'device-claims.json'))
    this.#devices = new Devices({
      ...deps, claims: this.#claims, onStatus, onAmounts: () => this.#agent.hurry(),
      isActive: (uid) => this.#pods.cache.list().some((pod) => pod.metadata.uid === uid && !isPodTerminal(pod)),
    }, join(options.dataDirectory, 'device-plugins'))
    const folder = (name: string) => (): Promise<string> => ownFolder(options.knownDirectory, options.dataDirectory, name)
    this.#deviceRegistration = new DeviceRegistration(this.#devices, folder('device-plugins'))
    this.#podResources = new PodResources(this.#devices, () => this.#pods.cache.list(), folder('pod-resources'))
    this.#reclaimer = new Reclaimer({ ...deps, transport: deps.volumeTransport, recorder: this.#recorder, ready: this.#volumes.ready(), instants: this.instants }, options)
    this.#pods = new Informer({ ...deps, client: this.#client }, pods, { narrow: { fieldSelector: `spec.nodeName=${options.nodeName}` }, fromLocalCopy: true })
    this.#node = new Informer({ ...deps, client: this.#client }, nodes, { narrow: { fieldSelector: `metadata.name=${options.nodeName}` }, fromLocalCopy: true })
    this.#relist = new Relist({
      ...deps, isBusy: () => this.#workers.values().some(({ busy }) => busy), hasPods: () => this.#workers.size > 0,
      isAwaited: () => this.#isFenced(), onChange: (changed, all) => this.#runtimeChanged(changed, all),
    })
    this.#guard = new UniqueGuard({
      ...deps, client: this.#client, warden: new WardenFiles(options.wardenDirectory), freezer: this.instants.freezer,
      endedTies: new EndedTies(options.dataDirectory), node, pods: () => this.#pods.cache.list(),
      bootId: () => this.#machine?.bootId ?? '', wake: (uid) => this.#workers.get(uid)?.wake(),
    })
    this.#admitter = new Admitter({
      ...deps, client: this.#client, recorder: this.#recorder, node: () => this.#node.cache.get(options.nodeName), pods: () => this.#pods.cache.list(),
      devices: this.#devices, unregistered: () => newNode(options, required(this.#machine, 'the machine'), {}),
      pressureRefusal: (pod) => this.#pressure.refusal(pod), allocatedPod, lack: (pod) => required(this.#starter, 'the starter').lack(pod),
    }, options)
    const isDiskShort = (): boolean => this.#pressure.isOwnDiskShort
    this.#logs = new LogKeeper({ ...deps, client: createClient(deps.volumeTransport), workers: this.#workers, readUse, isDiskShort }, options)
    this.#leftovers = new Leftovers({
      ...deps, logs: this.#logs, volumes: this.#volumes, devices: this.#devices, guard: this.#guard,
      hasWorker: (uid) => this.#workers.has(uid), removeCgroups: (uid) => removeGroups(this.#deps, this.#cgroups, uid),
    }, options)
    this.#cgroups = new PodCgroups(deps.runtime, options.rootless ? undefined : options.cgroupParent)
    this.#pressure = new NodePressure({
      ...deps, machine: () => required(this.#machine, 'the machine'), cgroups: this.#cgroups, volumes: this.#volumes, workers: this.#workers,
      logFolder: (pod) => required(this.#starter, 'the starter').logFolder(pod), makeRoom: async (isOwnDisk) => (isOwnDisk && await this.#logs.makeRoom()) || await this.#reclaimer.makeRoom(isOwnDisk, options.dataDirectory) || this.#imageRemoval.makeRoom(),
      containerUse: async (byProcesses) => (await readContainers({ ...this.#readerDeps(), isRootless: byProcesses })).containers,
      tell: (...event) => this.#tellNode(...event), onChange: () => this.#agent.hurry(),
    }, options)
    this.#weights = new CpuWeights({ ...deps, pods: () => this.#pods.cache.list().map(allocatedPod), isMade: (uid) => this.#relist.has(uid), set: (group, shares) => timed(deps, 'update', this.#cgroups.weigh(group, shares)) })
    this.#logLinks = new LogLinks({ ...deps, containers: () => this.#relist.containers }, options)
    const measured = { containers: () => this.#relist.current(), groupCounts: groupCounts(this.#readerDeps()) }
    this.#stats = new StatsCollector({ ...deps, ...measured, signals: () => this.#pressure.readings }, options)
    this.#server = new KubeletServer({
      ...deps, logs: this.#logs, access: new ReviewedAccess({ ...deps, client: this.#client }, options.nodeName),
      pods: () => this.#pods.cache.list(), logFolder: (pod) => required(this.#starter, 'the starter').logFolder(pod), loadImage: (archive) => this.loadImage(archive), archiveOf: (image, pulled) => this.#images.archiveOf(image, pulled), images: this.#images, volumes: this.#volumes.contents,
      volumeStats: () => this.#rooms.ofAll(this.#volumes.ready()), stats: () => this.#stats.latest(), pastUse: () => this.#stats.past(),
      pressures: () => readMachinePressures(this.#readerDeps()), containerMetrics: async () => containerMetricsText(await readContainers(this.#readerDeps())), probeMetrics: () => probeMetricsText([...this.#workers.values()]),
      healthMetrics: () => expositionText([{ name: 'kubernetes_healthcheck', type: 'gauge', help: 'Whether a check of health passes (1) or fails (0).', samples: [{ labels: { name: 'pleg', type: 'healthz' }, value: this.#relist.healthy ? 1 : 0 }] }]),
    }, options)
    this.#agent = new NodeAgent({ ...deps, client: this.#client, node, images: this.#images, pressure: this.#pressure, devices: () => this.#devices.amounts(), runtimeHealthy: () => this.#relist.healthy }, options)
  }

  async start(): Promise<void> {
    if (!this.#stopped) return
    this.#stopped = false
    await this.#tidy('Pods that were left frozen', () => this.instants.freezer.thawLeftovers())
    // Containers reach their volumes by mounts, never by these paths: nobody else needs to get in.
    await mkdir(join(this.#options.dataDirectory, 'pods'), { recursive: true, mode: 0o700 })
    await mkdir(this.#options.volumesDirectory, { recursive: true, mode: 0o700 })
    await this.#tidy('what was left of copies of volumes', () => this.#volumes.contents.tidy())
    await mkdir(this.#options.volatileDirectory, { recursive: true, mode: 0o700 })
    await mkdir(this.#options.podLogDirectory, { recursive: true })
    await this.#tidy('the folders that charts know', () => leadToFolders(this.#options.knownDirectory, this.#options.dataDirectory))
    await Promise.all([this.#images.clear(), this.#allocations.load()])
    this.#machine = await readMachine(this.#options.cgroupParent)
    this.#starter = this.#makeStarter(this.#machine)
    await this.#pressure.start()
    await this.#guard.start()
    await this.#devices.start()
    this.#stats.start()
    recordFigures({ ...this.#deps, pods: () => this.#pods.cache.list(), readyVolumes: () => this.#volumes.ready().list(), roomOf: (volume) => this.#rooms.of(volume), certificate: () => this.#certificate }, this.#options.nodeName)
    await this.#server.start()
    this.#agent.start(this.#machine, this.#server.port())
    await this.#version.read()
    this.#pods.onChange((change) => this.#podChanged(change))
    // Others write Unknown while this peer seems dead: it says at once that it is not.
    this.#node.onChange(({ object }) => {
      if (!isNodeReady(object)) this.#agent.hurry()
      this.#liftFence()
      this.#reclaimer.look()
      void this.#tidy('volumes in use', () => this.#csi.look())
    })
    this.#node.start()
    this.#plugins = new PluginWatcher({ ...this.#deps, handlers: { CSIPlugin: this.#csi.drivers, DevicePlugin: this.#deviceRegistration, DRAPlugin: this.#claims } }, await sharedFolder(this.#options.knownDirectory, this.#options.dataDirectory, 'plugins_registry'))
    await this.#plugins.start()
    await this.#tidy('the socket of device plugins', () => this.#deviceRegistration.start())
    await this.#tidy('the socket of pod resources', () => this.#podResources.start())
    this.#beginWhenFresh()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    await this.#pressure.stop()
    await this.#tidy('frozen Pods', () => this.instants.stop())
    await Promise.all([this.#plugins?.stop(), this.#csi.stop(), this.#deviceRegistration.stop(), this.#podResources.stop(), this.#server.stop(), this.#agent.stop(), this.#stats.stop(), this.#node.stop(), this.#pods.stop(), this.#relist.stop(), this.#reclaimer.stop(), this.#weights.stop(), this.#logLinks.stop()])
    await Promise.all([this.#guard.stop(), ...[...this.#workers.values()].map((worker) => worker.stop())])
    this.#devices.stop()
    this.#workers.clear()
    await this.#tidy('the observed version', () => this.#version.save())
  }

  async makeRoom(): Promise<boolean> {
    return await this.#logs.shrink() || this.#reclaimer.makeRoom(true, this.#options.dataDirectory)
  }

  get images(): Images {
    return this.#images
  }

  /** The registry logins of this machine. */
  nodeCredentials(): ReturnType<typeof readNodeCredentials> {
    return readNodeCredentials(credentialFiles(this.#options.knownDirectory))
  }

  async loadImage(archive: string | Readable): Promise<void> {
    await this.#images.load(archive)
    this.#imageAdded()
  }

  #imageAdded(): void {
    for (const worker of this.#workers.values()) worker.retryNow()
    this.#agent.hurry()
  }

  dismiss(): Promise<void> {
    this.#dismissed = true
    for (const worker of this.#workers.values()) worker.dismissed()
    return new Promise((resolve) => {
      this.#whenNone.push(resolve)
      this.#count()
    })
  }

  readonly pods = (): readonly PodWorker[] | undefined => (this.#pods.hasSynced() ? [...this.#workers.values()] : undefined)

  readonly reportNode = (): void => this.#agent.hurry()

  renewCertificates(certificates: ServerCertificates): void {
    // With the authority the cluster replaces the key of tokens.
    if (certificates.ca !== this.#authority) this.#tokens.renewAll()
    this.#authority = certificates.ca
    this.#certificate = certificates.certificate
    this.#server.renew(certificates)
  }

  readonly port = (): number => this.#server.port()

  #makeStarter(machine: Machine): Starter {
    const options = this.#options
    return new Starter({
      ...this.#deps, logs: this.#logs, freezer: this.instants.freezer,
      images: this.#images,
      volumes: this.#volumes,
      podCgroups: this.#pressure,
      cpuWeights: this.#weights,
      userRanges: this.#userRanges,
      devices: this.#devices,
      recorder: this.#recorder,
      heldNow: (uid) => this.#guard.heldNow(uid),
      startSlot: (run) => this.#starts.container(() => this.instants.freezer.starting(run)),
      nodeCredentials: () => this.nodeCredentials(),
      machine: () => ({
        hostAddresses: options.addresses,
        allocatable: this.#agent.allocatable(),
        memoryBytes: machine.memoryBytes,
        kernel: machine.kernel,
        clusterDomain: options.clusterDomain,
        clusterDns: options.clusterDns,
        resolver: (inHostNetwork) => readResolver({ inHostNetwork, otherwise: options.clusterDns }),
        podLogDirectory: options.podLogDirectory,
        cgroupParent: (pod) => this.#cgroups.parentOf(pod),
        cgroups: options.rootless ? undefined : machine.cgroups,
      }),
    })
  }

  /** Waits until the local copy is at least as new as what was seen before a restart, then follows it. */
  #beginWhenFresh(backOff = new BackOff(this.#deps.clock, shortBackOff(retryMs))): void {
    const query = { resourceVersion: String(this.#version.saved), resourceVersionMatch: 'NotOlderThan', limit: '1' }
    const fresh = this.#version.saved === 0 ? Promise.resolve() : this.#deps.transport.send({ method: 'GET', path: '/api/v1/pods', query: { ...query, fieldSelector: `spec.nodeName=${this.#options.nodeName}` } })
    fresh.then(() => this.#begin(), (error: unknown) => {
      this.#deps.logger.info('the kubelet waits for the local copy of the state', { version: this.#version.saved, error })
      if (!this.#stopped) this.#timer = this.#deps.clock.after(backOff.nextMs(error), () => this.#beginWhenFresh(backOff))
    })
  }

  #begin(): void {
    if (this.#stopped) return
    this.#pods.start()
    void this.#reclaimer.start()
    void this.#pods.whenSynced().then(() => {
      if (this.#stopped) return
      this.#relist.start()
      this.#pressure.hurry()
      this.#logLinks.changed()
      void this.#housekeep()
    })
  }

  #podChanged(change: Change<Pod>): void {
    const { object } = change
    if (specOf(object).nodeName !== this.#options.nodeName) return
    this.#version.observe(versionOf(object))
    const { uid } = identityOf(object)
    const worker = this.#workers.get(uid)
    if (change.kind === 'deleted') {
      worker?.removed(object)
      return
    }
    // A new object under an old name: the old one is gone.
    if (change.kind === 'updated' && change.previous.metadata.uid !== uid) this.#workers.get(identityOf(change.previous).uid)?.removed(undefined)
    if (worker !== undefined) worker.update(object)
    else this.#startWorker(object)
    if (isPodTerminal(object)) this.#allocations.retryPending()
    this.#relist.hurry()
  }

  #allocationChanged(podUid: string): void {
    this.#workers.get(podUid)?.wake()
    this.#weights.changed()
  }

  #startWorker(pod: Pod): void {
    const { uid } = identityOf(pod)
    const worker = new PodWorker({
      ...this.#deps, freezer: this.instants.freezer,
      client: this.#client,
      recorder: this.#recorder,
      starter: required(this.#starter, 'the starter'),
      volumes: this.#volumes,
      devices: this.#devices,
      guard: this.#guard,
      admitter: this.#admitter,
      allocations: this.#allocations,
      podCgroups: this.#cgroups,
      cgroups: this.#options.rootless ? undefined : this.#machine?.cgroups,
      userRanges: this.#userRanges,
      closedPorts: closedPortsOf(pod, this.#options.dataDirectory),
      longestBackOffMs: this.#options.maxRestartDelaySeconds * 1000,
      hostAddresses: () => this.#options.addresses,
      startSlot: (run, addresses) =>
        specOf(pod).hostNetwork === true ? this.#starts.sandbox(run) : this.#addressTurns.sandbox(run, addresses),
      onGone: (gone) => {
        this.#workers.delete(gone)
        this.#deps.localReporter?.forget(gone)
        this.#guard.forget(gone)
        this.#admitter.forget(gone)
        this.#allocations.forget(gone)
        this.#count()
        removeGroups(this.#deps, this.#cgroups, gone)
      },
    }, pod)
    this.#workers.set(uid, worker)
    this.#count()
    if (this.#dismissed) worker.dismissed()
    else worker.wake()
  }

  #readerDeps(): ContainerReaderDeps {
    return {
      ...this.#deps, isRootless: this.#options.rootless, pods: () => this.#pods.cache.list(), groupOf: (pod) => this.#cgroups.groupOf(pod),
      firstProcesses: (containers) => this.#stats.firstProcesses(containers), machine: () => required(this.#machine, 'the machine'),
    }
  }

  #count(): void {
    this.#deps.metrics.gauge(podsRunning).set({}, this.#workers.size)
    this.#weights.changed()
    if (this.#workers.size === 0) for (const tell of this.#whenNone.splice(0)) tell()
  }

  #runtimeChanged(changed: ReadonlySet<string>, all: ReadonlySet<string>): void {
    this.#liftFence()
    if (changed.size > 0) {
      this.#weights.changed()
      this.#logLinks.changed()
    }
    for (const uid of changed) this.#workers.get(uid)?.listed(this.#relist.summaryOf(uid))
    this.#leftovers.listed(all)
  }

  #isFenced(): boolean {
    const node = this.#node.cache.get(this.#options.nodeName)
    return node !== undefined && fencedPods(node).length > 0
  }

  /** What was replaced here while this peer was away is told to be gone; tried again with the next change or look. */
  #liftFence(): void {
    const node = this.#node.cache.get(this.#options.nodeName)
    if (this.#lifting || node === undefined || !this.#isFenced() || !this.#pods.hasSynced()) return
    this.#lifting = true
    liftFence(this.#client, this.#deps.runtime, node)
      .catch((error: unknown) => this.#deps.logger.debug('a fence could not be lifted yet', { error }))
      .finally(() => { this.#lifting = false })
  }

  /** What makes room comes first: on a full disk that which writes must fail. */
  async #housekeep(): Promise<void> {
    await this.#tidy('archived logs', () => this.#logs.tidy())
    await this.#tidy('snapshots of volumes', () => this.instants.sweep())
    await this.#tidy('folders of deleted volumes', () => this.#reclaimer.makeRoom())
    await this.#tidy('released volumes', () => this.#reclaimer.look())
    await this.#tidy('unused images', () => this.#imageRemoval.look())
    await this.#tidy('folders of Pods that are gone', () => this.#leftovers.removeFolders())
    const rotate = async (): Promise<void> =>
      rotateLogs(this.#options.podLogDirectory, this.#deps.runtime, undefined, await this.#relist.current())
    if (!this.#relist.isEmpty) await this.#tidy('logs', rotate)
    await this.#tidy('the observed version', () => this.#version.save())
    if (!this.#stopped) this.#timer = afterAbout(this.#deps.clock, logCheckMs, () => void this.#housekeep())
  }

  /** Does one part of the housekeeping. What fails keeps no other part from its turn, and has its own again with the next look. */
  async #tidy(part: string, act: () => Promise<unknown> | void): Promise<void> {
    try {
      await act()
    } catch (error) {
      this.#deps.logger.warn('the kubelet could not tidy up', { part, error })
    }
  }

  /** False while the Node is not known here. */
  #tellNode(reason: string, message: string, type: 'Normal' | 'Warning' = 'Warning'): boolean {
    const node = this.#node.cache.get(this.#options.nodeName)
    if (node !== undefined) this.#recorder.event(referenceTo(nodes, node), type, reason, message)
    return node !== undefined
  }
}
