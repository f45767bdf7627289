// What a guest or a follower runs on top of its peer, in order: the way to the API of full peers, that API's port here,
// network and Pods. It holds no state and no keys of the cluster. A follower passes on the commands that take them; a
// guest refuses these and names a full peer.
import { isFollower, storedRole } from '../../protocol/base/roles.ts'
import { createClient } from '../client/client.ts'
import { Informers } from '../client/informers.ts'
import { withOutlines } from '../client/remote/outlines.ts'
import { remoteTransport } from '../client/remote-transport.ts'
import { nodes, pods, services } from '../client/resource-types.ts'
import { handling, refusing } from '../control/handlers.ts'
import { dialMachine } from '../identity/machine-dial.ts'
import { DataDirectory } from '../peer/data-directory.ts'
import type { Peer } from '../peer/peer.ts'
import { PodNetworkChecker } from '../control/pod-network/on-demand.ts'
import { ClusterAccess } from '../control/cluster-access.ts'
import { type ControlRoutes } from '../control/control-server.ts'
import type { ClusterStatus, DoctorReport } from '../base/control.ts'
import { stateOf } from '../control/fresh-routes.ts'
import { statusOf } from '../control/status.ts'
import { doctorRoutes } from '../control/survivor-routes.ts'
import { alreadyMember, guestOnly } from '../control/errors.ts'
import { ApiPassage } from '../guests/api-passage.ts'
import { Passing } from '../guests/commands.ts'
import { withOwnPrograms } from '../control/program-findings.ts'
import { followerRoutes, namedInState, withFindingsOfState } from '../guests/follower-routes.ts'
import { attachedHosts, fullPeerHosts, fullPeers, holdersToAsk } from '../guests/full-peers.ts'
import { withDataSafe } from '../control/leaving.ts'
import { drainGuest, leaveAsGuest, moveOffGuest } from '../guests/guest-leaving.ts'
import { askStatus } from '../guests/guest-status.ts'
import type { NamedImages } from '../images/keeper.ts'
import { imagesIn } from '../images/named.ts'
import { keepsImages, kubeletCertificates, type MemberDeps, runMachine } from './machine.ts'
import { recordProcess } from './process-metrics.ts'
import { type Settings, version } from './settings.ts'
import { endpointByTable } from './upgrading/of-peer.ts'

/** Starts it; answers what its control socket answers. `address` is this machine's. */
export async function runGuest(deps: MemberDeps, options: Settings, address: string): Promise<ControlRoutes> {
  const { clock, logger, metrics, random, store, peer, location, run, farewell } = deps
  const { file } = peer.identity
  const { name } = file
  const { apiPort } = options
  recordProcess(metrics, clock, version)
  const hosts = (): readonly string[] => fullPeerHosts(peer, (bound) => random.integer(bound))
  const serverAt = (host: string): string => `https://${host}:${apiPort}`
  const api = remoteTransport({
    servers: () => hosts().map(serverAt),
    attached: () => attachedHosts(peer).map(serverAt),
    credentials: () => ({
      ca: peer.identity.authority,
      certificate: peer.identity.node.certificate,
      key: peer.identity.node.privateKey,
      dial: (target, refuse) => dialMachine(target, clock, refuse),
    }),
    cacheDirectory: new DataDirectory(options.dataDirectory).answers,
    clock,
    logger: logger.child('client'),
  })
  await run({ start: () => Promise.resolve(), stop: () => api.close() })
  const client = createClient(api)
  const informers = new Informers(
    { client: createClient(withOutlines(api)), clock, logger: logger.child('client') },
    { fromLocalCopy: true },
  )
  const access = new ClusterAccess({ peer, clock, kubeletPort: options.kubeletPort })
  access.follow(informers.of(nodes), informers.of(services))
  await run(new ApiPassage({ hosts, membership: peer.members, logger: logger.child('daemon') }, { port: apiPort }))
  await run({ start: () => Promise.resolve(informers.start()), stop: () => informers.stop() })
  const endpoint = (holder: string): ReturnType<typeof endpointByTable> =>
    access.endpoint(holder) ?? endpointByTable(peer, options.kubeletPort, holder)
  const asking = {
    passing: new Passing({ holders: () => holdersToAsk(peer), endpoint, membership: peer.members, clock }),
    clock,
  }
  const namedImages = async (): Promise<NamedImages> => {
    if (keepsImages(file)) return namedInState(asking)
    const { items } = await client.resource(pods).list({ fieldSelector: `spec.nodeName=${name}` })
    // Also while it is cut off: what it removes then it can have again from the others.
    return { images: new Set(imagesIn(JSON.stringify(items))), isCurrent: true }
  }
  // A guest does not see which images the Pods of other machines run, so none of them gives a right to an image here.
  const { network, kubelet, shutdown, imageKeeper } = await runMachine(deps, options, address, {
    informers,
    access,
    podsOn: () => [],
    namedImages,
    node: api,
    volumes: api,
    events: client,
  })
  const checker = await run(new PodNetworkChecker({ clock, peer, network, nodes: () => access.nodes() }))
  peer.follow({
    asked: (from, frame) => checker.answer(from, frame),
    renewed: (identity) => kubelet.renewCertificates(kubeletCertificates(identity)),
    removed: () => void kubelet.dismiss(),
  })
  logger.child('daemon').info(`this machine runs Pods as a ${storedRole(file)}`, { name, address })
  const ownStatus = (): ClusterStatus => statusOf({ store, peer, access, apiPort })
  const complete = (report: DoctorReport): Promise<DoctorReport> =>
    isFollower(file) ? withFindingsOfState(report, asking) : withOwnPrograms(report, name, true)
  const ofGuest: ControlRoutes = {
    ...handling({
      status: () => askStatus(peer, clock, ownStatus()),
    }),
    '*': () => Promise.reject(guestOnly.make({ name, able: anyFullPeer(peer) })),
  }
  return {
    ...handling({
      state: () => Promise.resolve(stateOf(name, 'member', network.awaitsEdge())),
      moveVolumesOff: async ({ body }) => moveOffGuest(peer, body.begins),
      drain: async ({ body }) => {
        if (peer.removed()) return {}
        const handOver = async (): Promise<void> => (keepsImages(file) ? imageKeeper.handOver() : undefined)
        return withDataSafe(name, body, await drainGuest(peer, body), handOver)
      },
      leave: async ({ body }) => {
        const isForced = body.force
        if (keepsImages(file) && !isForced && !peer.removed()) await imageKeeper.handOver()
        await leaveAsGuest({ peer, kubelet, clock }, isForced)
        farewell()
      },
    }),
    ...refusing(['init', 'join'], () => alreadyMember.make({ name })),
    ...shutdown.routes(),
    ...doctorRoutes(peer, (isExamined) => network.examine(isExamined), location, complete, checker),
    ...(isFollower(file)
      ? followerRoutes({ ...asking, access, ownStatus, ownApi: () => `https://${location.host()}:${apiPort}` })
      : ofGuest),
  }
}

/** One that seems alive, if any does. */
const anyFullPeer = (peer: Peer): string =>
  fullPeers(peer)
    .members()
    .toSorted((a, b) => Number(b.state === 'alive') - Number(a.state === 'alive'))[0]?.name ?? 'a full peer'
