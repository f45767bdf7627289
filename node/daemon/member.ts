// The middle of the composition root: what a member runs on top of its state and its agreement, in order: API, network,
// Pods; works.ts is the rest. It is a file of its own so that it is loaded last: the others wait for a word of a peer that comes back, and
// the peer speaks long before all this is there. It decides nothing itself.
import { randomUUID } from 'node:crypto'
import { createApiServer, type ApiServer } from '../apiserver/api-server.ts'
import { commandFact, sessionFact } from '../apiserver/verbs/author.ts'
import type { ClusterStatus, DoctorReport } from '../base/control.ts'
import { createClient } from '../client/client.ts'
import { Informers } from '../client/informers.ts'
import { SharedObjects } from '../client/shared-objects.ts'
import { horizontalPodAutoscalers, nodes, services } from '../client/resource-types.ts'
import { handling } from '../control/handlers.ts'
import { authenticatedGroup, mastersGroup, nodesGroup } from '../identity/users.ts'
import { type Protection, protectionPath } from '../base/findings/protection.ts'
import { monitorOf, type PeerMonitor } from '../notify/of-peer.ts'
import { DataDirectory } from '../peer/data-directory.ts'
import type { Peer } from '../peer/peer.ts'
import { formerHolders } from '../peer/holders/places.ts'
import { Succession } from '../peer/holders/succession.ts'
import { giveVoteUp, type RemovalDeps, removeSelf } from '../peer/joining/removal.ts'
import { mainThreadWait } from '../platform/processor-wait.ts'
import { resources } from '../resources/registry.ts'
import { AutoscalerHistory } from '../apiserver/dashboard/autoscaler-history.ts'
import { PodNetworkChecker } from '../control/pod-network/on-demand.ts'
import { ClusterAccess } from '../control/cluster-access.ts'
import { JournalSecrets } from '../undo/journal-secrets.ts'
import { changeRoutes } from '../control/undo-routes.ts'
import { overlayRoutes } from '../control/overlay-routes.ts'
import { peerCredentials } from '../control/peer-credentials.ts'
import { memberRoutes } from '../control/control-routes.ts'
import type { ControlRoutes } from '../control/control-server.ts'
import { commandsOfFollowers } from '../guests/commands.ts'
import { fitnessOf } from '../guests/fitness.ts'
import { guestFarewells } from '../guests/guest-leaving.ts'
import { tellStatus } from '../guests/guest-status.ts'
import type { NamedImages } from '../images/keeper.ts'
import { namedImages } from '../images/named.ts'
import { type UploadsOnDemand, uploadsOnDemand } from '../images/on-demand.ts'
import { Prepuller } from '../images/prepuller.ts'
import { projectCredentials } from '../images/project-credentials.ts'
import { drain, endRest, forgetNode } from '../control/leaving.ts'
import { apiFeatures } from './api-features.ts'
import { apiGuards } from './api-guards.ts'
import { archivesDirectory, kubeletCertificates, type Machine, type MemberDeps, runMachine } from './machine.ts'
import { PeerViews } from '../apiserver/dashboard/peer-views.ts'
import { processorMs, recordProcess } from './process-metrics.ts'
import { RemovalWatch } from '../peer/removal-watch.ts'
import { concealing, revealed, revealing } from '../peer/keys/secrets-at-rest.ts'
import { agreedRelease } from '../peer/writes/feature-levels.ts'
import { flagsOf, type Settings, version } from './settings.ts'
import { statusOf } from '../control/status.ts'
import { nameSuffix } from './suffix.ts'
import { upgradeRoutes } from '../control/upgrade-routes.ts'
import { recordVolumes } from '../control/volumes/overview.ts'

/** A member that runs, as the daemon sees it. */
export interface Member {
  readonly peer: Peer
  /** With what invitations and removals are made. */
  readonly manage: RemovalDeps
  /** What its control socket answers. */
  readonly routes: ControlRoutes
  readonly api: ApiServer
  /** With the informers of its works. */
  readonly objects: SharedObjects
  readonly copying: Machine['copying']
  readonly images: UploadsOnDemand['contents']
}

/** Starts everything that a member runs, in the order in which the parts need each other. `address` is this machine's. */
export async function runMember(deps: MemberDeps, options: Settings, address: string): Promise<Member> {
  const { clock, logger, metrics, random, store, journal, peer, location, run } = deps
  const access = new ClusterAccess({ peer, clock, kubeletPort: options.kubeletPort })
  const name = peer.identity.file.name
  const dataKey = (): Buffer | undefined => peer.keys.dataKey()
  const earlierKey = (): Buffer | undefined => peer.keys.dataKeys()?.earlier
  const shown = revealing(store, dataKey, earlierKey)
  const status = (): ClusterStatus => statusOf({ store, peer, access, apiPort: options.apiPort })
  const examine = async (): Promise<DoctorReport> => {
    const [report, paths] = await Promise.all([peer.survivors.examine(), location.paths()])
    return { ...report, ...(paths === undefined ? {} : { paths }) }
  }
  const views = new PeerViews({ clock, logger: logger.child('daemon'), status, examine })
  recordProcess(metrics, clock, version)
  recordVolumes(metrics, { store, access, clock })
  let history: AutoscalerHistory | undefined
  const uploads = await run(uploadsOnDemand())
  let routes: ControlRoutes = {}
  let deliveries: PeerMonitor['deliveries'] | undefined
  const protection = async (): Promise<Protection> => {
    const { readProtection } = await import('../notify/protection.ts')
    return readProtection(shown, { nowMs: clock.wallMs(), deliveries: deliveries?.() ?? [], credentials: await api.validCredentials() })
  }
  const api = createApiServer(
    {
      features: apiFeatures,
      store: shown, agreed: concealing(peer.agreed, dataKey), resources, clock, random, metrics, kubelets: access, logger, mainWaitedMs: mainThreadWait(),
      ids: { uid: () => randomUUID(), suffix: (length) => nameSuffix(random.integer.bind(random), length) },
      ...apiGuards(store, peer),
      tokenKeys: () => peer.keys.tokenVerifiers(), signToken: (keyId, input) => peer.signing.token(keyId, input),
      proxyCertificate: () => access.frontProxy(),
      peerCredentials: peerCredentials(store, peer, clock),
      images: uploads.answer,
      commands: async (command) => (await import('../control/through-api.ts')).runCommand({ name, routes, logger: logger.child('daemon') }, command),
      release: agreedRelease(store),
      isWorking: (work) => isWorking(status(), work),
      audit: {
        directory: new DataDirectory(options.dataDirectory).audit,
        self: name,
        peers: () => peer.peers().filter(({ role }) => role === 'peer').map((one) => one.name),
        formerPeers: () => formerHolders(store),
        endpoint: (other) => access.apiEndpoint(other, options.apiPort),
      },
      views: {
        '/shoal/peers': () => Promise.resolve(views.read()), '/shoal/autoscalers': () => Promise.resolve(history?.read() ?? {}),
        [protectionPath]: async () => JSON.parse(JSON.stringify(await protection())),
      },
    },
    {
      addresses: ['0.0.0.0'], port: options.apiPort, serving: apiServingOf(peer), serverAddress: `${location.host()}:${options.apiPort}`, ranges: location.network,
      defaultTolerationSeconds: options.defaultTolerationSeconds, flags: flagsOf(options),
    },
  )
  const client = createClient(api.transport({ name: 'system:shoal', groups: [mastersGroup] }))
  const objects = new SharedObjects()
  const informers = new Informers({ client, clock, logger: logger.child('client'), shared: objects }, { fromLocalCopy: true })
  access.follow(informers.of(nodes), informers.of(services))
  history = new AutoscalerHistory({ clock, autoscalers: informers.of(horizontalPodAutoscalers) })
  await run(api)
  await run(new RemovalWatch({ store, removed: (isChanged) => api.dropStrangers(isChanged) }))
  await run({ start: () => Promise.resolve(informers.start()), stop: () => informers.stop() })
  const named = async (): Promise<NamedImages> => ({ isCurrent: await api.storage.fresh() === undefined, images: await namedImages(store) })
  const served = Promise.withResolvers<ControlRoutes>()
  const { network, kubelet, upgrader, shutdown, imagePeers, imageKeeper, copying } = await runMachine(deps, options, address, {
    informers, access, podsOn: (node) => api.podsOn(node), events: client, node: api.transport({ name: `system:node:${name}`, groups: [nodesGroup, authenticatedGroup] }),
    namedImages: named, serveCommand: commandsOfFollowers(served.promise, logger.child('daemon')),
    // A node's own rights do not reach so far.
    volumes: api.transport({ name: 'system:shoal:local-path', groups: [mastersGroup] }),
  })
  const imageDeps = {
    images: kubelet.images, peers: imagePeers, state: store, nodes: () => access.nodes(), clock, logger: logger.child('daemon'),
    directory: archivesDirectory(options), client, nodeCredentials: () => kubelet.nodeCredentials(),
  }
  uploads.open(imageDeps)
  await run(new Prepuller({ ...imageDeps, credentials: (namespace, image) => projectCredentials(imageDeps, namespace, image) }))
  const manage: RemovalDeps = {
    store, clock, commit: peer.commit.bind(peer), voters: () => peer.voters(), own: () => ({ peer: peer.peerId, addresses: location.describe().endpoints ?? peer.addresses() }),
  }
  const farewells = guestFarewells(client, manage)
  const checker = await run(new PodNetworkChecker({ clock, peer, network, nodes: () => access.nodes() }))
  const { dataDirectory } = options
  const monitor = await run(monitorOf({ store: shown, objects, peer, clock, logger: logger.child('daemon'), dataDirectory, location, network, sites: { client, options } }))
  deliveries = () => monitor.deliveries()
  peer.follow({
    asked: async (from, frame) => tellStatus(status, frame) ?? await checker.answer(from, frame) ?? await monitor.answer(from, frame) ?? farewells(from, frame),
    renewed: (identity) => {
      api.renew(apiServingOf(peer))
      // What an authority has signed that was replaced counts no more, on connections that are open neither.
      api.dropStrangers()
      kubelet.renewCertificates(kubeletCertificates(identity))
    },
    removed: () => void kubelet.dismiss(),
  })
  logger.child('daemon').info('this peer serves', { name, address, processorMs: processorMs() })
  await run(new JournalSecrets({ journal, peer, clock, logger: logger.child('daemon') }))
  const fitness = (node: string): ReturnType<typeof fitnessOf> => fitnessOf(informers.of(nodes).cache.get(node))
  await run(new Succession({ store, peer, clock, logger: logger.child('peer'), fitness }, options))
  const changes = changeRoutes({
    client, say: (line) => logger.child('daemon').info('an undo checks a new Pod', { line }),
    name, journal, store: shown, resources, clock, reveal: (row) => revealed(row, dataKey, earlierKey), fresh: () => api.storage.fresh(),
    transport: (session, user) => api.transport({ name: user, groups: [mastersGroup], extra: { [commandFact]: ['shoal undo'], [sessionFact]: [session] } }),
  })
  const leave = async (): Promise<void> => {
    const isMember = !peer.removed()
    if (isMember) {
      await giveVoteUp(manage, name)
      await drain(client, name, clock)
    }
    await endRest(kubelet, clock)
    if (isMember) {
      // Its kubelet would make the Node anew.
      await kubelet.stop()
      await forgetNode(client, name)
      await removeSelf(manage, name, () => peer.removed())
    }
    deps.farewell()
  }
  routes = {
    ...memberRoutes({
      store, peer, access, api, client, clock, manage, name, apiPort: options.apiPort, host: () => location.host(), archivesDirectory: archivesDirectory(options), leave, journal,
      ranges: location.network, examineNetwork: (isExamined) => network.examine(isExamined), location, handOverImages: () => imageKeeper.handOver(), holders: options.holders,
      images: uploads.contents,
      survey: async (node, question) => (await copying.station()).holders.survey(node, question),
      checker,
      protection,
      awaitsEdge: () => network.awaitsEdge(),
    }),
    ...overlayRoutes({ store, commit: manage.commit, location, nodes: () => access.nodes() }),
    ...changes,
    ...monitor.routes,
    ...shutdown.routes(),
    ...upgradeRoutes({ store, clock, commit: manage.commit, upgrader, name }),
    ...handling({
      // For a follower that has held the state, and still keeps images.
      namedImages: async () => {
        const { images, isCurrent } = await named()
        return { images: [...images], isCurrent }
      },
    }),
  }
  served.resolve(routes)
  return { peer, manage, api, objects, copying, routes, images: uploads.contents }
}

const apiServingOf = ({ identity: { serving, authority }, keys }: Peer): { readonly certificate: string; readonly privateKey: string; readonly clientCa: string } => ({
  ...serving,
  clientCa: authority + keys.formerAuthorities(),
})

/** Whether the work is given to a peer that lives. */
function isWorking({ works, peers }: ClusterStatus, wanted: string): boolean {
  const holder = works.find(({ work }) => work === wanted)?.peer
  return peers.some(({ name, state }) => name === holder && state === 'alive')
}
