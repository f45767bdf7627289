// A hollow machine: a follower in a real cluster, without containers and without a network of Pods. Its peer, its
// client of the API and the reports of its Node are the daemon's own, over real connections. Many run in one process,
// so its peer has no thread of its own, and its copy of the member table is in memory and has only the holders and
// itself.
import { join } from 'node:path'
import type { Logger } from '../../../../../node/base/logger.ts'
import { noMetrics } from '../../../../../node/base/metrics.ts'
import { gitVersionOf } from '../../../../../node/base/releases.ts'
import { createClient } from '../../../../../node/client/client.ts'
import { Informer } from '../../../../../node/client/informer.ts'
import { remoteTransport } from '../../../../../node/client/remote-transport.ts'
import type { ServersDeps } from '../../../../../node/client/remote/servers.ts'
import { nodes } from '../../../../../node/client/resource-types.ts'
import { attachedHosts, fullPeerHosts } from '../../../../../node/guests/full-peers.ts'
import { version } from '../../../../../node/daemon/settings.ts'
import { dialMachine } from '../../../../../node/identity/machine-dial.ts'
import type { Machine } from '../../../../../node/kubelet/machine.ts'
import { type AgentDeps, NodeAgent } from '../../../../../node/kubelet/node/agent.ts'
import type { NodeOptions } from '../../../../../node/kubelet/node/node-status.ts'
import { followerLabel } from '../../../../../node/objects/guest-nodes.ts'
import { isNodeReady } from '../../../../../node/objects/pods/shutdown.ts'
import { multiaddrOf, usualPort } from '../../../../../node/peer/addresses.ts'
import { DataDirectory } from '../../../../../node/peer/data-directory.ts'
import { joinUnreachable } from '../../../../../node/peer/errors.ts'
import { joinCluster } from '../../../../../node/peer/joining/join.ts'
import { Peer } from '../../../../../node/peer/peer.ts'
import { startInline } from '../../../../support/peer/inline-thread.ts'
import { agreedRelease } from '../../../../../node/peer/writes/feature-levels.ts'
import { systemClock } from '../../../../../node/platform/clock.ts'
import { ownThreadWait } from '../../../../../node/platform/processor-wait.ts'
import { atEndOfTurn } from '../../../../../node/platform/turn.ts'
import { memoryStore } from '../../../../support/peer/memory-store.ts'
import type { StateStore } from '../../../../../node/store/types.ts'
import { seededRandom } from '../../../../../protocol/base/random.ts'
import { createEngine } from '../../../../../protocol/engine/engine.ts'
import { createGuestEngine } from '../../../../../protocol/engine/guest.ts'
import { hollowAddress, hollowLabel, hollowName, image } from './objects.ts'
import { reportPods } from './pods.ts'

const apiAt = (host: string): string => `https://${host}:6443`
const kubeletPort = 10250
const joinAttempts = 3
const clock = systemClock()
const waitedMs = ownThreadWait()

const hardware: Machine = {
  processors: 16,
  memoryBytes: 64 * 2 ** 30,
  processes: 4_194_304,
  swapBytes: 0,
  architecture: 'amd64',
  kernel: '6.12.0',
  osImage: 'hollow',
  machineId: '',
  bootId: '',
  systemUuid: '',
  cgroups: { isUnified: true, controllers: new Set(['cpu', 'memory', 'pids']) },
}

/** What a kubelet finds on a machine on which all is well. */
const well: Omit<AgentDeps, 'client' | 'clock' | 'logger'> = {
  runtime: {
    status: () =>
      Promise.resolve({ runtimeReady: true, networkReady: true, message: '', handlers: [], hasGroupsPolicy: true }),
    version: () => Promise.resolve({ name: 'hollow', version: '1' }),
  },
  images: {
    list: () =>
      Promise.resolve([{ id: 'web', tags: [image], digests: [], sizeBytes: 50_000_000, uid: undefined, username: '' }]),
  },
  networkReady: () => true,
  runtimeHealthy: () => true,
  devices: () => ({ capacity: {}, allocatable: {} }),
  pressure: { readings: [], pressures: new Map() },
}

/** See the head of this file. It ends with its process. */
export class HollowMachine {
  readonly name: string
  readonly #number: number
  readonly #address: string
  readonly #multiaddrs: readonly string[]
  readonly #directory: DataDirectory
  readonly #logger: Logger

  /** Its data lie in a folder of its name below `root`. */
  constructor(number: number, root: string, logger: Logger) {
    this.name = hollowName(number)
    this.#number = number
    this.#address = hollowAddress(number)
    this.#multiaddrs = [multiaddrOf({ host: this.#address, port: usualPort })]
    this.#directory = new DataDirectory(join(root, this.name))
    this.#logger = logger.child('daemon', { name: this.name })
  }

  /** Tries again as a person would if no peer answers: saturated peers take no connections. */
  async join(invitation: string, attempts = joinAttempts): Promise<void> {
    try {
      await joinCluster(
        this.#directory,
        invitation,
        { name: this.name, addresses: this.#multiaddrs, hosts: [this.#address], zone: '' },
        clock,
      )
    } catch (error) {
      if (!joinUnreachable.is(error) || attempts === 1) throw error
      this.#logger.warn('no peer answered, and the machine tries to join again')
      await this.join(invitation, attempts - 1)
    }
  }

  /**
   * Resolves when its Node is Ready, with how it reaches the API. `machines`: how many the cluster has. `failed` hears
   * why it cannot go on.
   */
  async start(machines: number, failed: (why: string) => void): Promise<ServersDeps> {
    const store = memoryStore({ clock, metrics: noMetrics })
    const peer = this.#peerOn(store, failed)
    await peer.start()
    const random = seededRandom(this.#number)
    const way: ServersDeps = {
      clock,
      servers: () => fullPeerHosts(peer, (bound) => random.integer(bound)).map(apiAt),
      attached: () => attachedHosts(peer).map(apiAt),
      credentials: () => ({
        ca: peer.identity.authority,
        certificate: peer.identity.node.certificate,
        key: peer.identity.node.privateKey,
        dial: (target, refuse) => dialMachine(target, clock, refuse),
      }),
    }
    const logger = this.#logger
    const client = createClient(remoteTransport({ ...way, logger, cacheDirectory: this.#directory.answers }))
    const own = new Informer({ client, clock, logger }, nodes, {
      narrow: { fieldSelector: `metadata.name=${this.name}` },
      fromLocalCopy: true,
    })
    const node = () => own.cache.get(this.name)
    const agent = new NodeAgent(
      { ...well, client, clock, logger, node, machines: () => machines },
      this.#nodeOptions(store),
    )
    agent.start(hardware, kubeletPort)
    const ready = Promise.withResolvers<void>()
    own.onChange(({ object }) => (isNodeReady(object) ? ready.resolve() : agent.hurry()))
    own.start()
    await ready.promise
    reportPods({ client, clock, logger, random, node }, this.name, this.#address)
    return way
  }

  #peerOn(store: StateStore, failed: (why: string) => void): Peer {
    const common = { clock, logger: this.#logger.child('peer'), metrics: noMetrics }
    const thread = startInline({
      ...common,
      createEngine,
      createGuestEngine,
      soon: atEndOfTurn,
      mainWaitedMs: waitedMs,
      waitedMs,
      abort: failed,
      openLog: () => Promise.reject(new Error('a hollow machine has no log')),
    })
    return new Peer(
      {
        ...common,
        store,
        thread,
        directory: this.#directory,
        failed: (error) => failed(error.message),
        recover: () => failed('it is to recover the cluster'),
        roleChanged: () => failed('it is to hold the state'),
      },
      {
        listen: this.#multiaddrs,
        advertise: this.#multiaddrs,
        maxVoters: 5,
        works: ['controllers', 'scheduler'],
        seed: this.#number,
        version,
      },
    )
  }

  #nodeOptions(store: StateStore): NodeOptions {
    const release = agreedRelease(store)
    return {
      nodeName: this.name,
      addresses: [this.#address],
      labels: { [hollowLabel]: 'true', [followerLabel]: 'true' },
      capacity: {},
      rootless: false,
      volumesDirectory: '/var/lib/shoal/volumes',
      systemReserved: [],
      evictionHard: [],
      podMaxPids: 0,
      get version() {
        return gitVersionOf(release())
      },
    }
  }
}
