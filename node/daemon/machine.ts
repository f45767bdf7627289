// What a full peer and a guest both run for Pods of their machine: network, kubelet, and their part in upgrades,
// started in the order in which they need each other. Both read the cluster through the API; whose API that is, is the
// caller's matter. It decides nothing itself.
import { join, resolve } from 'node:path'
import type { Random } from '../../protocol/base/random.ts'
import { isFollower } from '../../protocol/base/roles.ts'
import { requestTo } from '../apiserver/kubelets/kubelet-connection.ts'
import type { Clock } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import { type Client, createClient } from '../client/client.ts'
import { createEventRecorder } from '../client/event-recorder.ts'
import { exceptionEvents } from '../client/exception-events.ts'
import type { Informers } from '../client/informers.ts'
import { LocalInformers } from '../client/local/local-informers.ts'
import { loneStart } from '../client/local/lone-start.ts'
import { nodes as nodeType, persistentVolumes, services as serviceType } from '../client/resource-types.ts'
import { copyWithData } from '../copies/api.ts'
import { ipv6Relays } from '../edge/ipv6-relay/starter.ts'
import { type EdgeDeps, openEdge } from '../edge/node-edge.ts'
import { ingressPorts } from '../ingress/port-claims.ts'
import { trafficOnDemand } from '../ingress/proxy/traffic/on-demand.ts'
import { clusterNetworks } from '../objects/services/cluster-networks.ts'
import { keepDirect } from '../platform/outside/route.ts'
import type { Transport } from '../client/types.ts'
import { ProgramReporter } from '../programs/reporter.ts'
import { RestartWatch } from '../programs/restarts/watch.ts'
import { isUpgrading } from '../peer/records.ts'
import { absenceHindrance } from '../upgrade/machines.ts'
import { Copying } from '../copies/on-demand.ts'
import { listsImage } from '../kubelet/images/names.ts'
import { createKubelet } from '../kubelet/kubelet.ts'
import { LocalReporter } from '../kubelet/pod/local-reporter.ts'
import { callRecorder } from '../kubelet/runtime/call-metrics.ts'
import { criRuntime } from '../kubelet/runtime/cri.ts'
import { withDurableImages } from '../kubelet/runtime/durable-images.ts'
import { atClusterTime } from '../kubelet/runtime/runtime-times.ts'
import type { ServeCommand } from '../kubelet/server/access.ts'
import type { Kubelet, ServerCertificates } from '../kubelet/types.ts'
import { addressAnnotations, withClientsFeature } from '../network/clients/node-report.ts'
import { Network } from '../network/network.ts'
import { gatewayOf } from '../network/overlay/ranges.ts'
import { repairCniFiles } from '../network/overlay/cni-repair.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { clusterDomain, dnsAddressOf } from '../objects/services/fixed-addresses.ts'
import type { JsonOf } from '../objects/typed-json.ts'
import type { Peer } from '../peer/peer.ts'
import { hasUnreadConnections } from '../platform/kernel/tcp-sockets.ts'
import { avoidOomKiller } from '../platform/priority.ts'
import type { Journal } from '../store/journal/journal.ts'
import type { StateStore } from '../store/types.ts'
import type { ClusterAccess } from '../control/cluster-access.ts'
import { rootlessLabel } from '../control/status.ts'
import { fullPeers } from '../guests/full-peers.ts'
import { watchMachine } from '../health/machine-checks.ts'
import type { NodeChecks } from '../health/node-checks.ts'
import { ImageKeeper, type NamedImages } from '../images/keeper.ts'
import { ImagePeers } from '../images/peers.ts'
import type { Location } from '../tunnel/member/location.ts'
import { withMachineState } from '../kubelet/node/node-conditions.ts'
import { endpointsWithdrawn, imageFromPeers } from '../kubelet/remote/other-kubelets.ts'
import { kubeletGuards, trustOf } from './guards.ts'
import type { Settings } from './settings.ts'
import { shutdownOf } from '../shutdown/of-machine.ts'
import type { Shutdown } from '../shutdown/shutdown.ts'
import { diskWords } from '../peer/writes/full-disks.ts'
import { gitVersionOf } from '../base/releases.ts'
import { agreedRelease } from '../peer/writes/feature-levels.ts'
import { upgraderOf } from './upgrading/of-peer.ts'
import type { Upgrader } from '../upgrade/upgrader.ts'

const volatileDirectory = '/run/shoal/kubelet'

/** What everything on top of a peer gets. */
export interface MemberDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly random: Random
  readonly store: StateStore
  readonly journal: Journal
  readonly peer: Peer
  readonly location: Location
  readonly checks: NodeChecks
  /** Starts a part, and stops it when the daemon ends, in reverse order. */
  readonly run: <Part extends Startable>(part: Part) => Promise<Part>
  /** This peer is no member any more: forgets its identity and ends the daemon. */
  readonly farewell: () => void
}

/** By what it reads and writes objects. */
export interface MachineAccess {
  readonly informers: Informers
  readonly access: ClusterAccess
  /** The Pods of another machine, as far as this one knows what they run. */
  readonly podsOn: (node: string) => Iterable<JsonOf<Pod>>
  /** The images that objects name, as far as this machine must keep them. */
  readonly namedImages: () => Promise<NamedImages>
  /** As this machine's Node. */
  readonly node: Transport
  /** As somebody who may read this Node's volumes and write their finalizers. */
  readonly volumes: Transport
  /** For events of its network. On a full peer it has all rights. */
  readonly events: Client
  /** On a machine that holds the state. */
  readonly serveCommand?: ServeCommand
}

export interface Machine {
  readonly network: Network
  readonly kubelet: Kubelet
  readonly upgrader: Upgrader
  readonly shutdown: Shutdown
  readonly imagePeers: ImagePeers
  readonly imageKeeper: ImageKeeper
  readonly copying: Copying
}

/** Archives of images on their way. */
export const archivesDirectory = ({ dataDirectory }: Settings): string => join(dataDirectory, 'archives')

/**
 * Whether images that no registry has may be on this machine alone: they are given to holders, and stay on one that
 * becomes a follower.
 */
export const keepsImages = (file: Peer['identity']['file']): boolean =>
  file.role === 'peer' || (isFollower(file) && file.logged > 0)

/** Starts them; `address` is this machine's. */
export async function runMachine(
  deps: MemberDeps,
  options: Settings,
  address: string,
  api: MachineAccess,
): Promise<Machine> {
  const { clock, logger, metrics, random, store, journal, peer, location, run } = deps
  const { file } = peer.identity
  const { name, role } = file
  const { informers, access } = api
  const trust = trustOf(file, peer)
  const { pods: clusterCidr, services, nodePorts } = location.network
  const [nodeCache, serviceCache] = [informers.of(nodeType).cache, informers.of(serviceType).cache]
  await run(exceptionEvents({ client: api.events, clock, random, metrics, logger }, name, nodeCache))
  keepDirect(() => clusterNetworks(location.network, nodeCache.list(), serviceCache.list()))
  const dnsAddress = dnsAddressOf(services)
  const networkLogger = logger.child('network')
  const localReporter = new LocalReporter(volatileDirectory, logger.child('kubelet'))
  const localInformers = new LocalInformers(informers, localReporter.reports, name)
  // Only a full peer has waited for a quorum by now.
  if (role === 'peer' && !peer.agreed.quorum()) await run(loneStart(localInformers, peer.lease))
  const ipamDirectory = join(options.dataDirectory, 'ipam')
  await repairCniFiles(networkLogger, ipamDirectory)
  const networkDeps = {
    informers: localInformers,
    membership: peer.members,
    health: peer.health,
    clock,
    metrics,
    logger: networkLogger,
    nodePorts,
    events: createEventRecorder({ client: api.events, clock, random, metrics, logger: networkLogger }, 'ingress', name),
  }
  const traffic = trafficOnDemand(networkDeps, options.dataDirectory)
  const onTraffic: EdgeDeps['onTraffic'] = (report) => void traffic().then(({ history }) => history.add(report))
  const edgeSettings = {
    dataDirectory: resolve(options.dataDirectory),
    nodeName: name,
    domain: clusterDomain,
    dnsAddress,
  }
  const network = await run(
    new Network(
      {
        ...networkDeps,
        backend: location.backend(),
        openEdge: () => openEdge({ ...networkDeps, onTraffic }, edgeSettings),
        edgePorts: ingressPorts,
        isTrustedMember: trust.isTrustedMember,
      },
      {
        nodeName: name,
        address,
        cniDirectory: options.cniDirectory,
        ipamDirectory,
        clusterCidr,
        serviceCidr: services,
        dnsAddress,
        domain: clusterDomain,
        outsideAddress: () => location.outside(),
        entrances: trust.entrances,
      },
    ),
  )
  peer.holdLevelWhile(() => network.awaitsEdge())
  const upgrader = upgraderOf({
    store,
    peer,
    clock,
    random,
    logger: logger.child('daemon'),
    options,
    nodes: () => access.nodes(),
    endpoint: (node) => access.endpoint(node),
    client: role === 'guest' ? undefined : api.events,
  })
  const cri = criRuntime(options.criEndpoint, callRecorder(metrics))
  const watched = watchMachine(deps.checks, cri)
  const runtime = atClusterTime(withDurableImages(watched, logger.child('kubelet')), peer.time.clock)
  // After the kubelet, and with all that nobody waits for any more, as the pull of an image: it would keep the process.
  await run({ start: () => Promise.resolve(), stop: () => Promise.resolve(runtime.close()) })
  const imagePeers = new ImagePeers({ membership: fullPeers(peer), find: (node) => access.endpoint(node), self: name })
  const release = agreedRelease(store)
  const relays = ipv6Relays({ ...networkDeps, runtime }, name)
  const { shutdown, vote } = shutdownOf({
    store,
    peer,
    clock,
    logger: logger.child('daemon'),
    informers,
    transport: api.node,
    kubelet: () => kubelet,
    dataDirectory: options.dataDirectory,
  })
  // Without the tunnel, other nodes connect to the outside address.
  const isKubeletPrivate = !options.kubeletListenAll && !location.internal().includes(location.outside())
  // `shoal doctor` on other nodes connects to the kubelet there.
  const bridgeAddress = (): string | undefined => {
    const podCidr = nodeCache.get(name)?.spec?.podCIDR
    return podCidr === undefined ? undefined : gatewayOf(podCidr)
  }
  const kubelet: Kubelet = createKubelet(
    {
      transport: api.node,
      volumeTransport: api.volumes,
      runtime,
      clock,
      metrics,
      random,
      logger: logger.child('kubelet'),
      lease: peer.lease,
      takeover: peer.takeover,
      endpointsWithdrawn: (addresses, timeoutMs) =>
        endpointsWithdrawn(
          {
            membership: peer.members,
            find: (node) => access.endpoint(node),
            clock,
            own: (waited, ms) => network.waitEndpointOut(waited, ms),
            self: name,
          },
          addresses,
          timeoutMs,
        ),
      hasUnreadConnections,
      localReporter,
      ...kubeletGuards({ peer, store, journal, network, shutdown, access, podsOn: api.podsOn }),
      rulesInForce: (timeoutMs) => network.whenInForce(timeoutMs),
      waitEndpointOut: (waited, timeoutMs) => network.waitEndpointOut(waited, timeoutMs),
      clusterRanges: [clusterCidr, services],
      preferAddress: (wanted) => network.preferAddress(wanted),
      nextAddresses: (wanted, avoided) => network.nextAddresses(wanted, avoided),
      imageFromPeers: (image, archive, from, pulled) =>
        imageFromPeers(
          {
            membership: fullPeers(peer, from),
            find: (node) => access.endpoint(node),
            self: name,
            below: (bound) => random.integer(bound),
            isLikely: (other) => access.nodes().some((node) => node.metadata.name === other && listsImage(node, image)),
          },
          image,
          archive,
          pulled,
        ),
      imageSources: imagePeers,
      packageFile: (hash) => upgrader.station?.packageFile(hash),
      copyWithData,
      serveCopies: async (asked, exchange) => (await copying.station()).desk.answer(asked, exchange),
      serveCommand: api.serveCommand,
      machines: () => nodeCache.size,
      ingressTraffic: async (query) => (await traffic()).answer(query),
      networkReady: () => network.ready(),
      whenReachable: relays.whenRelayed,
      ensureResolver: async (settings, folder) =>
        (await import('../edge/pod-resolver/starter.ts')).ensureResolver(settings, folder, clock),
      place: () => location.nodePlace(),
      annotations: () => ({ ...programs.annotations, ...restarts.annotations, ...addressAnnotations() }),
      amendNode: (status, old) => {
        const disk = peer.agreed.disks.of(peer.peerId)
        return withMachineState(withClientsFeature(status), old, {
          isShuttingDown: shutdown.isUnderWay,
          fullDisk: disk && diskWords(name, disk),
          nowMs: clock.wallMs(),
        })
      },
    },
    {
      nodeName: name,
      addresses: location.internal(),
      labels: {
        ...(options.rootless ? { [rootlessLabel]: 'true' } : {}),
        ...trust.labels,
      },
      dataDirectory: join(options.dataDirectory, 'kubelet'),
      knownDirectory: '/var/lib/kubelet',
      volumesDirectory: join(options.dataDirectory, 'volumes'),
      peerData: { directory: options.dataDirectory, shown: ['cni', 'kubelet', 'volumes'] },
      archivesDirectory: archivesDirectory(options),
      volatileDirectory,
      wardenDirectory: '/run/shoal/warden',
      podLogDirectory: '/var/log/pods',
      containerLogDirectory: '/var/log/containers',
      logRetentionHours: options.logRetentionHours,
      logRetentionMib: options.logRetentionMib,
      criEndpoint: options.criEndpoint,
      ctrPath: 'ctr',
      port: options.kubeletPort,
      listenAddress: isKubeletPrivate ? '127.0.0.1' : undefined,
      moreListenAddresses: isKubeletPrivate ? [...location.internal().map((own) => () => own), bridgeAddress] : [],
      certificates: kubeletCertificates(peer.identity),
      rootless: options.rootless,
      cgroupParent: options.cgroupRoot,
      clusterDomain,
      clusterDns: [dnsAddress],
      capacity: options.maxPods === 0 ? {} : { pods: String(options.maxPods) },
      allowedUnsafeSysctls: options.allowedUnsafeSysctls,
      // It rises with the feature level, while the kubelet runs.
      get version() {
        return gitVersionOf(release())
      },
      maxRestartDelaySeconds: options.maxRestartDelaySeconds,
      systemReserved: options.systemReserved,
      evictionHard: options.evictionHard,
      evictionTransitionSeconds: options.evictionTransitionSeconds,
      podMaxPids: options.podMaxPids,
    },
  )
  const copying = copyingOf(deps, options, api, kubelet)
  const programs: ProgramReporter = new ProgramReporter({
    clock,
    logger: logger.child('kubelet'),
    changed: () => kubelet.reportNode(),
  })
  const restarts: RestartWatch = new RestartWatch({
    clock,
    logger: logger.child('daemon'),
    nodeName: name,
    criEndpoint: options.criEndpoint,
    cgroupRoot: options.cgroupRoot,
    runtime: cri,
    ownNode: () => nodeCache.get(name),
    cluster: () => ({ nodes: nodeCache.list(), isTrusted: trust.isFullPeer }),
    hindrance: () => absenceHindrance(name, upgrader.machines(), isUpgrading(store)),
    changed: () => kubelet.reportNode(),
  })
  avoidOomKiller()
  await run(kubelet)
  await run(relays)
  await run(copying)
  await run(programs)
  await run(vote)
  await run(shutdown)
  await run(upgrader)
  await run(restarts)
  const imageKeeper = await run(
    new ImageKeeper(
      { store: kubelet.images, peers: imagePeers, named: api.namedImages, clock, logger: logger.child('daemon') },
      { makesCopies: keepsImages(file), unusedMs: options.unusedImageSeconds * 1000 },
    ),
  )
  return { network, kubelet, upgrader, shutdown, imagePeers, imageKeeper, copying }
}

/** This machine's part in the copies of volumes. */
function copyingOf(
  { clock, logger, metrics, random, peer }: MemberDeps,
  options: Settings,
  api: MachineAccess,
  kubelet: Kubelet,
): Copying {
  const self = peer.identity.file.name
  const common = { clock, logger: logger.child('kubelet') }
  return new Copying(
    {
      ...common,
      self,
      openPlace: async (to, fields) => (await import('../backup/restic/place-files.ts')).openPlaceFiles(to, fields),
      instants: kubelet.instants,
      makeRoom: () => kubelet.makeRoom(),
      client: createClient(api.volumes),
      recorder: createEventRecorder({ ...common, client: api.events, random, metrics }, 'volume-copies', self),
      volumes: api.informers.of(persistentVolumes),
      membership: peer.members,
      isFullPeer: trustOf(peer.identity.file, peer).isFullPeer,
      address: (node) => {
        const endpoint = api.access.endpoint(node)
        return endpoint === undefined ? undefined : requestTo(endpoint)
      },
    },
    options.dataDirectory,
  )
}

/** For the kubelet's server. */
export const kubeletCertificates = ({ serving, authority }: Peer['identity']): ServerCertificates => ({
  certificate: serving.certificate,
  key: serving.privateKey,
  ca: authority,
})
