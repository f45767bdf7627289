// The rows of `bench size` about serving machines: what one change of a Pod, and one machine's list of its Pods, cost
// an API server at which all machines watch their Nodes and Pods. Each machine has 30 Pods. The sizes take turns in one
// process.
import { setMaxListeners } from 'node:events'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { nodes, pods } from '../../../../node/client/resource-types.ts'
import { endOfTurn } from '../../../../node/platform/turn.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { count, type Figure, median, ratio, shown } from '../../figures.ts'
import { podOf } from '../api-pod.ts'
import { machineCounts, runPart } from './part.ts'

const podsPerMachine = 30
const rounds = 15
const timesInRound = 40
const mostGrowth = 2
const namespace = 'default'

/** An API server with the watches of its machines. */
class Served {
  readonly machines: number
  /** Changes that were made, and events that watches got. */
  readonly seen = { changes: 0, events: 0 }
  readonly #api: ApiFixture
  #lists = 0

  constructor(api: ApiFixture, machines: number) {
    this.#api = api
    this.machines = machines
  }

  /** One Pod is made through the API, and copied within the store. */
  async fill(): Promise<void> {
    const { agreed } = this.#api
    const model = podOf(namespace, 'number')
    await createClient(this.#api.transport())
      .resource(pods)
      .create({ ...model, spec: { ...model.spec, nodeName: 'machine-model' } })
    const stored = required(agreed.store.get(`/registry/core/pods/${namespace}/pod-number`), 'the first Pod')
    const text = Buffer.from(stored.value).toString()
    for (let machine = 0; machine < this.machines; machine++) {
      const writes = Array.from({ length: podsPerMachine }, (_, at) => {
        const named = (one: string): string =>
          one.replace('pod-number', `pod-${machine}-${at}`).replace('machine-model', `machine-${machine}`)
        return { kind: 'put', key: named(stored.key), value: Buffer.from(named(text)), terminating: false } as const
      })
      await agreed.commit({ conditions: [], writes })
    }
  }

  /** As a kubelet does. */
  watch(signal: AbortSignal): void {
    const resourceVersion = String(this.#api.agreed.store.revision())
    const follow = async (events: AsyncIterable<{ readonly type: string }>): Promise<void> => {
      for await (const { type } of events) if (type !== 'BOOKMARK') this.seen.events++
    }
    for (let machine = 0; machine < this.machines; machine++) {
      const client = this.#clientOf(machine)
      void follow(
        client.resource(pods).watch({ resourceVersion, fieldSelector: `spec.nodeName=machine-${machine}` }, signal),
      )
      void follow(
        client.resource(nodes).watch({ resourceVersion, fieldSelector: `metadata.name=machine-${machine}` }, signal),
      )
    }
  }

  async change(): Promise<void> {
    const turn = this.seen.changes++
    const machine = turn % this.machines
    await this.#clientOf(machine)
      .resource(pods)
      .patch(`pod-${machine}-0`, namespace, { status: { message: String(turn) } }, { subresource: 'status' })
    await endOfTurn()
  }

  /** Each Pod is decoded with its first list, so the same ten machines ask at every size. */
  async list(): Promise<void> {
    const machine = this.#lists++ % 10
    const { items } = await this.#clientOf(machine)
      .resource(pods)
      .list({ fieldSelector: `spec.nodeName=machine-${machine}`, limit: 500 })
    if (items.length !== podsPerMachine) throw new Error(`a machine listed ${items.length} Pods`)
  }

  #clientOf(machine: number): Client {
    const name = `machine-${machine}`
    this.#api.guests.add(name)
    return createClient(
      this.#api.server.transport({ name: `system:node:${name}`, groups: ['system:nodes', 'system:authenticated'] }),
    )
  }
}

async function processorMsOf(act: () => Promise<void>): Promise<number> {
  const before = process.threadCpuUsage()
  for (let time = 0; time < timesInRound; time++) await act()
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / 1_000 / timesInRound
}

async function growth(
  what: string,
  all: readonly Served[],
  act: (served: Served) => Promise<void>,
): Promise<readonly Figure[]> {
  const samples = all.map((served) => ({ served, takenMs: new Array<number>() }))
  for (let round = 0; round < rounds; round++)
    for (const { served, takenMs } of samples) takenMs.push(await processorMsOf(() => act(served)))
  const [least, most] = [required(samples[0], 'a size'), required(samples.at(-1), 'a size')]
  return [
    ...samples.map(({ served, takenMs }) =>
      shown(`${served.machines} machines: processor time for ${what}`, median(takenMs), 'ms'),
    ),
    ratio(
      `the same at ${most.served.machines} machines, relative to ${least.served.machines}`,
      median(most.takenMs) / median(least.takenMs),
      { atMost: mostGrowth },
    ),
  ]
}

await runPart(async (options) => {
  const ending = new AbortController()
  setMaxListeners(0, ending.signal)
  const apis: ApiFixture[] = []
  const all: Served[] = []
  for (const machines of machineCounts(options)) {
    const api = await ApiFixture.start()
    const served = new Served(api, machines)
    await served.fill()
    served.watch(ending.signal)
    apis.push(api)
    all.push(served)
  }
  const figures = [
    ...(await growth('a change of a Pod, with their watches', all, (served) => served.change())),
    ...(await growth("a machine's list of its Pods", all, (served) => served.list())),
    count(
      'events that watches got too many or too few',
      all.reduce((sum, { seen }) => sum + Math.abs(seen.events - seen.changes), 0),
      '',
      { atMost: 0 },
    ),
  ]
  ending.abort()
  for (const api of apis) await api.stop()
  return figures
})
