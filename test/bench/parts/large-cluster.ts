// A cluster of many Nodes and Pods without machines: one API server on a state in memory, the daemon's own controllers
// and scheduler, and kubelets that only say that their Pods run. One application is made in earnest, and every change
// that it took is kept; the others are copies of it, as rows. What it costs is measured by size-works.ts.
import { performance } from 'node:perf_hooks'
import { timestamp } from '../../../node/base/clock.ts'
import { defaultNetwork } from '../../../node/base/cluster-network.ts'
import type { Startable } from '../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import type { MembershipView, TakeoverView, WorksView } from '../../../node/base/views.ts'
import { type Client, createClient } from '../../../node/client/client.ts'
import { createEventRecorder, type EventRecorder, referenceTo } from '../../../node/client/event-recorder.ts'
import { Informers } from '../../../node/client/informers.ts'
import { deployments, endpointSlices, nodes, pods, services } from '../../../node/client/resource-types.ts'
import { SharedObjects } from '../../../node/client/shared-objects.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { afterLongTurn } from '../../../node/platform/turn.ts'
import { createScheduler } from '../../../node/scheduler/scheduler.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { encodeTransaction } from '../../../protocol/message/codec.ts'
import type { Entry } from '../../../protocol/message/entry.ts'
import type { RowEvent } from '../../../protocol/state/rows.ts'
import type { Write } from '../../../protocol/message/transaction.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'
import { ordinaryCluster } from '../../support/ordinary.ts'

/** Pods of one application: a Deployment behind a Service. */
export const podsPerApp = 10
const original = 'app-original'
const namespace = 'default'
const quietMs = 400
const quietShare = 0.2
const clock = systemClock()

const wait = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const nodeName = (number: number): string => `node-${String(number).padStart(4, '0')}`
const zoneOf = (number: number): string => `zone-${number % 3}`
const nodeAddress = (number: number): string => `192.168.${number >> 8}.${number & 255}`
const podAddress = (node: number, host: number): string => `10.${128 + (node >> 8)}.${node & 255}.${host}`

/** A Pod as users write them. */
const template = (labels: { readonly [name: string]: string }) => ({
  metadata: { labels },
  spec: {
    containers: [
      {
        name: 'main',
        image: 'registry.example/web:1.2.3',
        imagePullPolicy: 'IfNotPresent' as const,
        ports: [{ name: 'http', containerPort: 8080 }],
        env: [
          { name: 'LOG_LEVEL', value: 'info' },
          { name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } },
        ],
        resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '128Mi' } },
        readinessProbe: { httpGet: { path: '/ready', port: 'http' }, periodSeconds: 5 },
      },
    ],
  },
})

/** Gives each endpoint in a row the zone of its Node. */
const withTrueZones = (text: string): string =>
  text.replace(
    /("nodeName":"node-(\d+)","targetRef":\{[^}]*\},"zone":")[^"]+/g,
    (_, before: string, number: string) => `${before}${zoneOf(Number(number))}`,
  )

/** Words of the original's rows, each with what it is in a copy. */
type Renaming = (text: string, copy: number) => string

export class LargeCluster {
  readonly api: ApiFixture
  readonly client: Client
  readonly informers: Informers
  readonly nodeNames: string[] = []
  readonly #objects = new SharedObjects()
  readonly #events: EventRecorder
  readonly #started = new Set<string>()
  /** The next address on each Node. */
  readonly #addresses = new Map<string, number>()
  #works: readonly Startable[] = []
  #kept: (readonly RowEvent[])[] = []
  #rename: Renaming = (text) => text
  #copies = 0

  private constructor(api: ApiFixture) {
    this.api = api
    this.client = createClient(api.transport())
    this.informers = new Informers(
      { client: this.client, clock, logger: silentLogger, shared: this.#objects },
      { fromLocalCopy: true },
    )
    this.#events = createEventRecorder(
      { client: this.client, clock, random: seededRandom(2), logger: silentLogger, metrics: noMetrics },
      'kubelet',
      'node',
    )
  }

  /** Begins with Nodes and one application. */
  static async start(nodeCount: number): Promise<LargeCluster> {
    const cluster = new LargeCluster(await ApiFixture.withRanges({ ...defaultNetwork, pods: '10.128.0.0/12' }))
    await cluster.grow(nodeCount)
    // What every peer follows; its kubelet sees its Pods so as well.
    for (const type of [nodes, pods, services, endpointSlices]) cluster.informers.of<never>(type as never)
    cluster.informers.of(pods).onChange(({ kind, object }) => {
      if (cluster.#works.length > 0 && kind !== 'deleted' && object.spec?.nodeName !== undefined && !isPodReady(object))
        void cluster.#run(object)
    })
    cluster.informers.start()
    await cluster.informers.whenSynced()
    await cluster.startWorks()
    await cluster.whenQuiet()
    cluster.api.agreed.recorder = { add: ({ events }) => cluster.#kept.push(events) }
    await cluster.deploy([original])
    cluster.api.agreed.recorder = undefined
    await cluster.stopWorks()
    cluster.#rename = cluster.#renaming()
    return cluster
  }

  get podCount(): number {
    return this.informers.of(pods).cache.size
  }

  /** Adds Nodes until there are so many, while no works run. */
  async grow(nodeCount: number): Promise<void> {
    while (this.nodeNames.length < nodeCount) await this.#addNode(this.nodeNames.length)
  }

  async #addNode(number: number): Promise<void> {
    const name = nodeName(number)
    this.nodeNames.push(name)
    const amounts = { cpu: '64', memory: '256Gi', pods: '500' }
    const now = timestamp(clock.wallMs())
    await this.client.resource(nodes).create({
      metadata: {
        name,
        labels: { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': zoneOf(number) },
      },
    })
    await this.client.resource(nodes).patch(
      name,
      undefined,
      {
        status: {
          addresses: [{ type: 'InternalIP', address: nodeAddress(number) }],
          capacity: amounts,
          allocatable: amounts,
          conditions: [
            { type: 'Ready', status: 'True', reason: 'KubeletReady', lastTransitionTime: now, lastHeartbeatTime: now },
          ],
        },
      },
      { subresource: 'status' },
    )
  }

  /** Controllers and scheduler, as on the peer that holds these works. */
  async startWorks(): Promise<void> {
    const sinceMs = 0
    const members = this.nodeNames.map((name) => ({ name, peerId: name, state: 'alive', sinceMs }) as const)
    const membership: MembershipView = { members: () => members, onChange: () => () => undefined }
    const works: WorksView = { epoch: () => 1, onChange: () => () => undefined, progress: () => undefined }
    const takeover: TakeoverView = {
      nodeIsOver: () => Promise.resolve(false),
      peerIsOver: () => Promise.resolve(false),
    }
    const deps = {
      clock,
      logger: silentLogger,
      metrics: noMetrics,
      random: seededRandom(1),
      membership,
      works,
      takeover,
      objects: this.#objects,
      afterLongTurn,
      transport: () => this.api.controllersTransport(),
    }
    this.#works = [
      createControllers({
        ...ordinaryCluster,
        features: loopFeatures,
        ...deps,
        rootCa: this.api.authority.certificate,
        agreedTimeMs: () => clock.wallMs(),
      }),
      createScheduler({ ...deps, features: loopFeatures }),
    ]
    for (const part of this.#works) await part.start()
  }

  async stopWorks(): Promise<void> {
    for (const part of this.#works) await part.stop()
    this.#works = []
  }

  /** Creates applications through the API, and waits until their Pods run and nothing changes any more. */
  async deploy(names: readonly string[]): Promise<void> {
    for (const name of names) {
      const labels = { app: name }
      await this.client.resource(services).create({
        metadata: { name, namespace },
        spec: { selector: labels, ports: [{ name: 'http', port: 80, targetPort: 'http' }] },
      })
      await this.client.resource(deployments).create({
        metadata: { name, namespace, labels },
        spec: { replicas: podsPerApp, selector: { matchLabels: labels }, template: template(labels) },
      })
    }
    for (const name of names) {
      while ((await this.client.resource(deployments).get(name, namespace)).status?.readyReplicas !== podsPerApp)
        await wait(20)
    }
    await this.whenQuiet()
  }

  /**
   * Resolves when nothing was written for a while, and the thread has rested: controllers may look at much without
   * writing.
   */
  async whenQuiet(): Promise<void> {
    for (;;) {
      const [commits, used] = [this.api.agreed.commits, performance.eventLoopUtilization()]
      await wait(quietMs)
      if (commits === this.api.agreed.commits && performance.eventLoopUtilization(used).utilization < quietShare) return
    }
  }

  /** What a kubelet writes about a Pod that starts: its status, and three events. */
  async #run(pod: Pod): Promise<void> {
    const { uid = '', name = '' } = pod.metadata
    const node = pod.spec?.nodeName ?? ''
    if (this.#started.has(uid)) return
    this.#started.add(uid)
    const [number, host] = [this.nodeNames.indexOf(node), this.#addresses.get(node) ?? 2]
    this.#addresses.set(node, host + 1)
    const [ip, now] = [podAddress(number, host), timestamp(clock.wallMs())]
    const conditions = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map(
      (type) => ({ type, status: 'True', lastTransitionTime: now }),
    )
    const containerStatuses = [
      {
        name: 'main',
        ready: true,
        started: true,
        restartCount: 0,
        image: 'registry.example/web:1.2.3',
        imageID: `sha256:${'ab'.repeat(32)}`,
        containerID: `containerd://${'cd'.repeat(32)}`,
        state: { running: { startedAt: now } },
      },
    ]
    await this.client.resource(pods).patch(
      name,
      namespace,
      {
        status: {
          phase: 'Running',
          hostIP: nodeAddress(number),
          hostIPs: [{ ip: nodeAddress(number) }],
          podIP: ip,
          podIPs: [{ ip }],
          startTime: now,
          conditions,
          containerStatuses,
        },
      },
      { subresource: 'status' },
    )
    for (const [reason, message] of [
      ['Pulled', 'Container image "registry.example/web:1.2.3" already present on machine'],
      ['Created', 'Created container: main'],
      ['Started', 'Started container main'],
    ] as const) {
      this.#events.event(referenceTo(pods, pod, 'spec.containers{main}'), 'Normal', reason, message)
    }
  }

  /** Every copy has names, uids and addresses of its own, and its Pods are on the next Nodes. */
  #renaming(): Renaming {
    const own = this.informers
      .of(pods)
      .cache.list()
      .filter(({ metadata }) => metadata.labels?.['app'] === original)
    const places = [...new Set(own.map(({ spec }) => spec?.nodeName ?? ''))]
    const uids = new Set(
      this.#kept.flat().flatMap((event) =>
        event.kind === 'put'
          ? [
              ...Buffer.from(event.value.value)
                .toString()
                .matchAll(/"uid":"([^"]+)"/g),
            ].map((found) => found[1] ?? '')
          : [],
      ),
    )
    const clusterIp = this.informers.of(services).cache.get(`${namespace}/${original}`)?.spec?.clusterIP ?? ''
    const words = new Map<string, (copy: number) => string>([
      [original, (copy) => `app-${copy}`],
      [clusterIp, (copy) => `10.96.${1 + (copy >> 8)}.${copy & 255}`],
    ])
    // Endpoints are sorted by uid, so its beginning stays.
    for (const uid of uids) words.set(uid, (copy) => `${uid.slice(0, -8)}${copy.toString(16).padStart(8, '0')}`)
    const placeOf = (name: string, copy: number): number =>
      (places.indexOf(name) + copy * places.length) % this.nodeNames.length
    for (const name of places) words.set(name, (copy) => nodeName(placeOf(name, copy)))
    for (const name of places)
      words.set(nodeAddress(this.nodeNames.indexOf(name)), (copy) => nodeAddress(placeOf(name, copy)))
    for (const { status, spec } of own) {
      const host = Number(status?.podIP?.split('.')[3])
      words.set(status?.podIP ?? '', (copy) =>
        podAddress(
          placeOf(spec?.nodeName ?? '', copy),
          host + Math.floor((copy * places.length) / this.nodeNames.length),
        ),
      )
    }
    const pattern = new RegExp(
      [...words.keys()]
        .sort((a, b) => b.length - a.length)
        .map((word) => word.replaceAll('.', '\\.'))
        .join('|'),
      'g',
    )
    return (text, copy) => withTrueZones(text.replace(pattern, (word) => words.get(word)?.(copy) ?? word))
  }

  #copied(events: readonly RowEvent[], copy: number): readonly Write[] {
    return events.map((event): Write => {
      if (event.kind === 'delete') return { kind: 'delete', key: this.#rename(event.previous.key, copy) }
      const { key, value } = event.value
      return {
        kind: 'put',
        key: this.#rename(key, copy),
        value: Buffer.from(this.#rename(Buffer.from(value).toString(), copy)),
        terminating: false,
      }
    })
  }

  /**
   * Adds copies until there are so many Pods: their rows, as if they had been there for an hour. Events are those of
   * the last hour, of `withEvents` of them.
   */
  async fill(podCount: number, withEvents = 1): Promise<void> {
    const last = new Map(
      this.#kept.flat().map((event) => [event.kind === 'put' ? event.value.key : event.previous.key, event] as const),
    )
    const rows = [...last.values()].filter(({ kind }) => kind === 'put')
    const [events, others] = [rows.filter((event) => isEvent(event)), rows.filter((event) => !isEvent(event))]
    while (this.podCount < podCount) {
      for (let more = Math.min(100, Math.ceil((podCount - this.podCount) / podsPerApp)); more > 0; more--) {
        const copy = ++this.#copies
        await this.api.agreed.commit({
          conditions: [],
          writes: this.#copied(copy % Math.round(1 / withEvents) === 0 ? [...others, ...events] : others, copy),
        })
      }
      await wait(10)
    }
  }

  /** An entry of the log that writes this. */
  entryOf(index: number, writes: readonly Write[]): Entry {
    return {
      term: 1,
      index,
      timeMs: clock.wallMs(),
      body: {
        kind: 'command',
        proposal: { peer: 'one', counter: index },
        command: encodeTransaction({ conditions: [], writes }),
      },
    }
  }

  async stop(): Promise<void> {
    await this.stopWorks()
    await this.informers.stop()
    await this.api.stop()
  }
}

const isEvent = (event: RowEvent): boolean =>
  event.kind === 'put' && event.value.key.startsWith('/registry/core/events/')
