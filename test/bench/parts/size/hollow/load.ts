// What is asked of the hollow cluster: it is filled with Pods, and then new ones start and objects are written at
// steady rates, whether or not the earlier ones are done. Source: Kubernetes' scalability objectives (API call latency,
// Pod startup latency) and its load test.
import { setTimeout as sleep } from 'node:timers/promises'
import { required } from '../../../../../protocol/base/assert.ts'
import { silentLogger } from '../../../../../node/base/logger.ts'
import { Slots } from '../../../../../node/base/slots.ts'
import type { Client } from '../../../../../node/client/client.ts'
import { ApiError, ifAlreadyExists } from '../../../../../node/client/errors.ts'
import { Informer } from '../../../../../node/client/informer.ts'
import {
  configMaps,
  deployments,
  leases,
  namespaces,
  nodes,
  pods,
  services,
} from '../../../../../node/client/resource-types.ts'
import { isPodReady } from '../../../../../node/objects/pods/lifecycle.ts'
import { systemClock } from '../../../../../node/platform/clock.ts'
import { secondsUntil } from '../../../cluster.ts'
import { deploymentOf, hollowName, podSpec, serviceOf } from './objects.ts'

const podsPerNamespace = 3_000
/** Of those that fill the cluster; each has a Service. */
const podsPerApp = 30
const createsAtOnce = 24
/**
 * No further Pod is made while so many wait: a thread of hollow machines that falls behind sends no heartbeats, and
 * they all die.
 */
const pendingMost = 50
const pendingLookMs = 20
const createAttempts = 30
/** A Deployment of so many Pods is made each second, with its Service. */
const podsPerSecond = 5
const writesPerSecond = 10
/** What is not done so long after the last was begun counts as never. */
const patienceSeconds = 30

const range = (length: number): readonly number[] => Array.from({ length }, (_, number) => number)
const turnOf = (clients: readonly Client[], number: number): Client =>
  required(clients[number % clients.length], 'a client')
const namespaceOf = (pod: number): string => `filled-${Math.floor(pod / podsPerNamespace)}`
const appOf = (pod: number): string => `app-${Math.floor(pod / podsPerApp)}`

/**
 * The cluster is filled as fast as it can, so it may say that it has too much to do. A new namespace gets its service
 * account in a moment.
 */
async function insist(create: () => Promise<unknown>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await create().catch(ifAlreadyExists(undefined))
      return
    } catch (error) {
      if (attempt === createAttempts) throw error
      if (!(error instanceof ApiError)) process.stderr.write(`a create is sent again: ${String(error)}\n`)
      await sleep(1_000)
    }
  }
}

/** Makes Pods that name their Nodes, which takes a fifth of the writes of a Deployment's. Resolves before they run. */
export async function createPods(clients: readonly Client[], count: number, machines: number): Promise<void> {
  for (const name of new Set(range(count).map(namespaceOf)))
    await insist(() => turnOf(clients, 0).resource(namespaces).create({ metadata: { name } }))
  const slots = new Slots(createsAtOnce)
  const startMs = performance.now()
  const pending = new Informer({ client: turnOf(clients, 0), clock: systemClock(), logger: silentLogger }, pods, {
    narrow: { fieldSelector: 'status.phase=Pending' },
  })
  const create = async (number: number): Promise<void> => {
    const hasRoom = (): Promise<boolean> => Promise.resolve(pending.cache.size < pendingMost)
    if (Number.isNaN(await secondsUntil(performance.now(), 4 * patienceSeconds, hasRoom, pendingLookMs)))
      throw new Error('the hollow machines report no Pods any more')
    const metadata = {
      name: `${appOf(number)}-${number}`,
      namespace: namespaceOf(number),
      labels: { app: appOf(number) },
    }
    await insist(() =>
      turnOf(clients, number)
        .resource(pods)
        .create({ metadata, spec: { ...podSpec, nodeName: hollowName(number % machines) } }),
    )
    if ((number + 1) % podsPerNamespace === 0)
      process.stderr.write(`${number + 1} Pods after ${Math.round((performance.now() - startMs) / 1_000)} s\n`)
  }
  pending.start()
  await pending.whenSynced()
  await Promise.all(range(count).map((number) => slots.run(() => create(number)))).finally(() => pending.stop())
}

/** Makes the Services of those Pods, and answers how many they are. */
export async function createServices(client: Client, podCount: number): Promise<number> {
  const slots = new Slots(4)
  const firsts = range(Math.ceil(podCount / podsPerApp)).map((app) => app * podsPerApp)
  await Promise.all(
    firsts.map((pod) =>
      slots.run(() => insist(() => client.resource(services).create(serviceOf(appOf(pod), namespaceOf(pod))))),
    ),
  )
  return firsts.length
}

/** Counts the changes of Nodes and of their Leases, until the answer is called. */
export async function countHeartbeats(client: Client): Promise<() => Promise<number>> {
  const deps = { client, clock: systemClock(), logger: silentLogger }
  const informers = [
    new Informer(deps, nodes),
    new Informer(deps, leases, { narrow: { namespace: 'kube-node-lease' } }),
  ]
  let changes = 0
  for (const informer of informers) {
    informer.onChange(({ kind }) => {
      changes += Number(kind === 'updated')
    })
    informer.start()
    await informer.whenSynced()
  }
  return async () => {
    await Promise.all(informers.map((informer) => informer.stop()))
    return changes
  }
}

/** What failed or was never done took infinitely long. */
export interface Latencies {
  readonly writesMs: readonly number[]
  /** From the request that creates its Deployment until a watch shows the Pod as Ready. */
  readonly startsMs: readonly number[]
}

/** Starts Pods and writes for so many seconds, at each peer in turn, in a namespace that has no Pods yet. */
export async function measureLoad(clients: readonly Client[], seconds: number, namespace: string): Promise<Latencies> {
  const [writesMs, writes]: [number[], Promise<unknown>[]] = [[], []]
  const timed = (write: Promise<unknown>): void => {
    const number = writesMs.push(Number.POSITIVE_INFINITY) - 1
    const startMs = performance.now()
    writes.push(
      write.then(
        () => {
          writesMs[number] = performance.now() - startMs
        },
        (error: unknown) => process.stderr.write(`a write failed: ${String(error)}\n`),
      ),
    )
  }
  const askedMs = new Map<string | undefined, number>()
  const startsMs = new Map<string | undefined, number>()
  const informer = new Informer({ client: turnOf(clients, 0), clock: systemClock(), logger: silentLogger }, pods, {
    narrow: { namespace },
  })
  informer.onChange(({ object }) => {
    const { uid, labels } = object.metadata
    if (isPodReady(object) && !startsMs.has(uid))
      startsMs.set(uid, performance.now() - required(askedMs.get(labels?.['app']), 'the Deployment of a Pod'))
  })
  informer.start()
  await informer.whenSynced()
  const beginMs = performance.now()
  for (const number of range(seconds * writesPerSecond)) {
    await sleep(Math.max(0, beginMs + (number * 1_000) / writesPerSecond - performance.now()))
    const client = turnOf(clients, number)
    timed(
      client
        .resource(configMaps)
        .create({ metadata: { name: `written-${number}`, namespace }, data: { text: 'x'.repeat(1_024) } }),
    )
    if (number % writesPerSecond !== 0) continue
    const app = `new-${number / writesPerSecond}`
    askedMs.set(app, performance.now())
    timed(client.resource(services).create(serviceOf(app, namespace)))
    timed(client.resource(deployments).create(deploymentOf(app, namespace, podsPerSecond)))
  }
  const wanted = seconds * podsPerSecond
  await secondsUntil(performance.now(), patienceSeconds, () => Promise.resolve(startsMs.size >= wanted))
  await Promise.all([...writes, informer.stop()])
  return {
    writesMs,
    startsMs: [...startsMs.values(), ...range(Math.max(0, wanted - startsMs.size)).map(() => Number.POSITIVE_INFINITY)],
  }
}
