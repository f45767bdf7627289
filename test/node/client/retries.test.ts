// What the users of the client send to a server that refuses them: ever less, and nothing before its Retry-After.
import { deepEqual, equal } from 'node:assert/strict'
import { failure, serviceUnavailable, tooManyRequests } from '../../../node/apiserver/status.ts'
import { delay } from '../../../node/base/clock.ts'
import { CoalescedRun } from '../../../node/base/coalesced-run.ts'
import { silentLogger as logger } from '../../../node/base/logger.ts'
import { noMetrics as metrics } from '../../../node/base/metrics.ts'
import { WorkQueue } from '../../../node/base/work-queue.ts'
import { createClient } from '../../../node/client/client.ts'
import { createEventRecorder } from '../../../node/client/event-recorder.ts'
import { Informer } from '../../../node/client/informer.ts'
import { steadyWatchMs } from '../../../node/client/limits.ts'
import { pods } from '../../../node/client/resource-types.ts'
import type { ApiWatchEvent, Transport } from '../../../node/client/types.ts'
import { patientTransport } from '../../../node/deploy/rollout/patient-transport.ts'
import { endOfTurn } from '../../../node/platform/turn.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const stepMs = 100
const busy = tooManyRequests('busy', 4)
const asAsked = [0, 4_000, 8_000]
const doubling = [0, 100, 300, 700, 1_500, 3_100, 6_300]
const ignore = (): void => undefined

/** Notes when it is asked, and refuses with `error`. */
class RefusingServer implements Transport {
  readonly clock = new ManualClock()
  readonly askedMs: number[] = []
  error: Error = busy
  readonly #startMs = this.clock.bootMs()

  readonly send = (): Promise<never> => {
    this.askedMs.push(this.clock.bootMs() - this.#startMs)
    return Promise.reject(this.error)
  }

  async *watch(): AsyncGenerator<ApiWatchEvent> {
    yield await this.send()
  }

  /** Lets ten seconds pass, and returns when it was asked. */
  async run(eachStep = ignore): Promise<readonly number[]> {
    for (let passedMs = 0; passedMs < 10_000; passedMs += stepMs) {
      eachStep()
      await endOfTurn()
      this.clock.advance(stepMs)
    }
    return this.askedMs
  }
}

/** Runs an informer whose lists work. */
async function watchesOf(server: RefusingServer, watch = () => server.watch()): Promise<readonly number[]> {
  const send = (): Promise<unknown> => Promise.resolve({ metadata: { resourceVersion: '7' }, items: [] })
  const informer = new Informer({ client: createClient({ send, watch }), clock: server.clock, logger }, pods)
  informer.start()
  return server.run().finally(() => informer.stop())
}

describe('client / retries', () => {
  let server: RefusingServer
  beforeEach(() => {
    server = new RefusingServer()
  })

  for (const error of [serviceUnavailable('no quorum', 0), failure(410, 'Expired', 'too old')]) {
    it(`an informer waits twice as long after each watch that is refused with ${error.code}`, async () => {
      server.error = error
      deepEqual(await watchesOf(server), doubling)
    })
  }

  it('an informer waits for Retry-After', async () => {
    deepEqual(await watchesOf(server), asAsked)
  })

  it('an informer backs off from watches that end at once', async () => {
    async function* empty(): AsyncGenerator<ApiWatchEvent> {
      yield* await server.send().catch(() => [])
    }
    deepEqual(await watchesOf(server, empty), [0, 0, 200, 600, 1_400, 3_000, 6_200])
  })

  it('an informer forgets its failures after a watch that lasted', async () => {
    server.error = new Error('connection lost')
    async function* fifthLasts(): AsyncGenerator<ApiWatchEvent> {
      if (server.askedMs.length === 4) await delay(server.clock, steadyWatchMs)
      yield* server.watch()
    }
    const [lostMs = 0, nextMs] = (await watchesOf(server, fifthLasts)).slice(4)
    equal(nextMs, lostMs + 100)
  })

  it('a work queue waits for Retry-After, however often the key is added', async () => {
    const limits = { capacity: 1, concurrency: 1, backoffBaseMs: 100, backoffMostMs: 1_000 }
    const queue = new WorkQueue({ clock: server.clock, run: server.send, failed: ignore }, limits)
    deepEqual(await server.run(() => queue.add('key')), asAsked)
  })

  it('a coalesced run backs off', async () => {
    server.error = serviceUnavailable('no quorum', 0)
    new CoalescedRun({ clock: server.clock, run: server.send, failed: ignore }, 100).changed()
    deepEqual(await server.run(), doubling)
  })

  it('an event recorder sends nothing until Retry-After is over', async () => {
    const deps = { client: createClient(server), clock: server.clock, random: seededRandom(1), logger, metrics }
    const recorder = createEventRecorder(deps, 'tester', 'host')
    const record = (): void => {
      const name = `pod-${server.clock.bootMs()}`
      recorder.event({ kind: 'Pod', apiVersion: 'v1', namespace: 'default', name, uid: name }, 'Normal', 'Step', 'Done')
    }
    deepEqual(await server.run(record), asAsked)
  })

  it('a deployment waits for Retry-After', async () => {
    void patientTransport(server, server.clock, ignore).send({ method: 'GET', path: '/version' })
    deepEqual(await server.run(), asAsked)
  })
})
