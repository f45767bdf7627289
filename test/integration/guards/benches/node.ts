// One node in this process: a real peer with its API server, journal and control routes. No controllers run, and its
// kubelet only notes requests, so what a command asks of either can be seen and is never carried out.
import { once } from 'node:events'
import { createServer } from 'node:https'
import { join } from 'node:path'
import { commandFact, sessionFact } from '../../../../node/apiserver/verbs/author.ts'
import { silentLogger as logger } from '../../../../node/base/logger.ts'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { nodes, services } from '../../../../node/client/resource-types.ts'
import { SharedObjects } from '../../../../node/client/shared-objects.ts'
import { ClusterAccess } from '../../../../node/control/cluster-access.ts'
import { memberRoutes } from '../../../../node/control/control-routes.ts'
import type { ControlRoutes } from '../../../../node/control/control-server.ts'
import { peerCredentials } from '../../../../node/control/peer-credentials.ts'
import { changeRoutes } from '../../../../node/control/undo-routes.ts'
import { monitorOf } from '../../../../node/notify/of-peer.ts'
import { concealing, revealed, revealing } from '../../../../node/peer/keys/secrets-at-rest.ts'
import { highestLevel } from '../../../../node/peer/limits.ts'
import { agreedLevel } from '../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { resources } from '../../../../node/resources/registry.ts'
import { Journal } from '../../../../node/store/journal/journal.ts'
import { administrator, ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'
import { reservePort } from '../../../support/network/ports.ts'
import { TestCluster, type TestPeer } from '../../../support/peer/peers.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'
import type { Probe } from '../guard.ts'
import { Users } from './users.ts'

const name = 'ant'
const clock = systemClock()

/** The node `ant`. Its fields are set by `start`. */
export class NodeBench {
  readonly cluster = new TestCluster()
  /** The control routes that were called. */
  readonly called = new Set<string>()
  api!: ApiFixture
  client!: Client
  users!: Users
  access!: ClusterAccess
  /** Whether the daemon was told to leave the cluster. */
  hasLeft = false
  readonly #journal = new Journal(logger, { directory: join(this.cluster.root, 'journal'), mostBytes: 1 << 24 })
  readonly #kubeletRequests: string[] = []
  readonly #cleanUp = new AsyncDisposableStack()
  readonly #dataKey = () => this.self.peer.keys.dataKey()
  readonly #earlierKey = () => this.self.peer.keys.dataKeys()?.earlier

  get self(): TestPeer {
    return this.cluster.get(name)
  }

  async start(): Promise<void> {
    this.#cleanUp.defer(() => this.cluster.end())
    this.cluster.journals.set(name, this.#journal)
    const { store, peer } = await this.cluster.init(name)
    await eventually('the feature level', () => agreedLevel(store) === highestLevel, 30_000)
    const kubeletPort = await this.#startKubelet()
    this.access = new ClusterAccess({ peer, clock, kubeletPort })
    this.api = await ApiFixture.start(this.access, undefined, undefined, undefined, name, {
      store: revealing(store, this.#dataKey, this.#earlierKey),
      agreed: concealing(peer.agreed, this.#dataKey),
      peerCredentials: peerCredentials(store, peer, clock),
    })
    this.#cleanUp.defer(() => this.api.stop())
    this.client = createClient(this.api.transport())
    await this.#followNodes(kubeletPort)
    this.users = await Users.of(this.api)
    this.#cleanUp.defer(() => this.users.command.end())
    this.api.routes = this.#routes()
    await this.users.command.serve(this.api.routes)
  }

  stop(): Promise<void> {
    return this.#cleanUp.disposeAsync()
  }

  /** Restarts the peer in a new incarnation, as the daemon does. */
  async recover(): Promise<void> {
    await this.cluster.recover(name)
    this.api.routes = this.#routes()
  }

  /** Whether the kubelet gets a request from now on with this text in its method and path. */
  reachesKubelet(text: string | RegExp): Probe {
    this.#kubeletRequests.length = 0
    return () =>
      this.#kubeletRequests.some((request) => (typeof text === 'string' ? request.includes(text) : text.test(request)))
  }

  /** Whether the object at this path of the API is changed, created or deleted from now on. */
  async changes(path: string): Promise<Probe> {
    const read = async (): Promise<string> => (await this.api.http('GET', path)).text
    const before = await read()
    return async () => (await read()) !== before
  }

  async #startKubelet(): Promise<number> {
    const { certificate: cert, privateKey: key } = this.self.peer.identity.serving
    const server = createServer({ cert, key }, (request, response) => {
      this.#kubeletRequests.push(`${request.method} ${request.url}`)
      request.resume().once('end', () => response.writeHead(409, { connection: 'close' }).end('noted'))
    })
    const port = await reservePort()
    await once(this.#cleanUp.use(server).listen(port, '127.0.0.1'), 'listening')
    return port
  }

  async #followNodes(kubeletPort: number): Promise<void> {
    const { client } = this
    const node = makeNode(name)
    const addresses = [{ type: 'InternalIP', address: '127.0.0.1' }]
    const daemonEndpoints = { kubeletEndpoint: { Port: kubeletPort } }
    await client.resource(nodes).create({ ...node, status: { ...node.status, addresses, daemonEndpoints } })
    const informers = new Informers({ client, clock, logger })
    this.access.follow(informers.of(nodes), informers.of(services))
    informers.start()
    this.#cleanUp.defer(() => informers.stop())
    await informers.whenSynced()
  }

  #routes(): ControlRoutes {
    const { store, peer } = this.self
    const { api, client, access } = this
    const monitor = monitorOf({
      store,
      peer,
      clock,
      logger,
      objects: new SharedObjects(),
      dataDirectory: join(this.cluster.root, name),
      location: { examine: async () => ({ findings: [] }) },
      network: { examine: async () => [] },
    })
    const routes = {
      ...monitor.routes,
      ...memberRoutes({
        handOverImages: () => Promise.resolve(),
        name,
        store,
        peer,
        access,
        api: api.server,
        client,
        clock,
        manage: { store, clock, commit: peer.commit.bind(peer), voters: () => peer.voters() },
        host: () => '127.0.0.1',
        apiPort: api.server.port,
        archivesDirectory: join(this.cluster.root, 'archives'),
        leave: async () => void (this.hasLeft = true),
      }),
      ...changeRoutes({
        name,
        client,
        clock,
        resources,
        journal: this.#journal,
        store: revealing(store, this.#dataKey, this.#earlierKey),
        say: () => {},
        reveal: (row) => revealed(row, this.#dataKey, this.#earlierKey),
        fresh: () => api.server.storage.fresh(),
        transport: (session) =>
          api.server.transport({
            ...administrator,
            extra: { [commandFact]: ['shoal undo'], [sessionFact]: [session] },
          }),
      }),
    }
    return new Proxy(routes, {
      get: (target, route) => {
        this.called.add(String(route))
        return Reflect.get(target, route)
      },
    })
  }
}
