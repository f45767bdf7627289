// The rounds of `bench api` and `bench kubernetes`, on two sides in turns: requests by so many clients, spread over all
// servers; lists, watches and a deletion with 10,000 Pods; memory. It answers what each side gave, and judges nothing.
import { readFileSync } from 'node:fs'
import { residentMiB } from '../idle.ts'
import { inTurns, medians, pick, type Turn } from '../turns.ts'
import {
  deletionSeconds,
  listBesideOthers,
  load,
  type Loop,
  type NumberOf,
  requests,
  type Throughput,
  wait,
  watchP99Ms,
} from './api-loads.ts'
import type { Side } from './api-sides.ts'
import { type Stage, stages } from './api-stages.ts'

/** How much is measured, and for how long. */
export interface ApiSize {
  readonly pods: number
  readonly rounds: number
  /** For the watches and the quota, whose ratios differ between rounds by more than the margin of their bounds. */
  readonly noisyRounds: number
  readonly spanMs: number
  /** Until memory is read: after the Pods were created, and after they were changed. */
  readonly settleMs: number
  readonly restMs: number
}

/** Without `--quick`, and with it. */
export const apiSizes: { readonly full: ApiSize; readonly quick: ApiSize } = {
  full: { pods: 10_000, rounds: 3, noisyRounds: 11, spanMs: 4_000, settleMs: 10_000, restMs: 60_000 },
  quick: { pods: 1_000, rounds: 1, noisyRounds: 1, spanMs: 1_000, settleMs: 1_000, restMs: 1_000 },
}

/** `share` is the part of all Pods that so many clients create; the last create what is left. */
const creates = [
  { key: 'create1', clients: 1, share: 0.1 },
  { key: 'create16', clients: 16, share: 0.3 },
  { key: 'create64', clients: 64, share: undefined },
] as const
const watches = [
  { key: 'watch1000', watchers: 1_000, perSecond: 10 },
  { key: 'watch100', watchers: 100, perSecond: 100 },
] as const
const getClients = 32
const patchClients = 64
const fillClients = 64
/** The stages that work on all Pods. */
const needingPods: readonly Stage[] = ['memory', 'patch', 'list', 'watch1000', 'watch100', 'deletion']
/** Before each turn: the other side's controllers and garbage collector are still busy with its last one. */
const pauseMs = 500

/** The rows whose ratio has a bound. */
export type RatioKey =
  | 'get'
  | 'create1'
  | 'create16'
  | 'create64'
  | 'createP99'
  | 'patch'
  | 'list'
  | 'othersGet'
  | 'othersPatch'
  | 'watch1000'
  | 'watch100'
  | 'deletion'

/** One thing that was measured on both sides. */
export interface Row {
  /** Which bound holds for it, if any. */
  readonly key: RatioKey | 'memory' | undefined
  readonly name: string
  readonly unit: string
  readonly turns: readonly Turn<number>[]
}

class Rounds {
  readonly rows: Row[] = []
  readonly #sides: Turn<Side>
  readonly #size: ApiSize
  readonly #say: (line: string) => void
  readonly #only: readonly Stage[]
  /** The first Pod is there from the beginning. */
  #made = 1
  readonly #anyPod: NumberOf = (client, turn) => (client * 7_919 + turn) % this.#size.pods

  constructor(sides: Turn<Side>, size: ApiSize, say: (line: string) => void, only: readonly Stage[]) {
    this.#only = only
    this.#sides = sides
    this.#size = size
    this.#say = say
  }

  #inTurns<Sample>(
    rounds: number,
    measure: (side: Side, round: number) => Promise<Sample>,
  ): Promise<readonly Turn<Sample>[]> {
    const turnOf =
      (side: Side) =>
      async (round: number): Promise<Sample> => {
        await wait(pauseMs)
        return measure(side, round)
      }
    return inTurns(rounds, { ours: turnOf(this.#sides.ours), baseline: turnOf(this.#sides.baseline) })
  }

  #add(key: Row['key'], name: string, unit: string, turns: readonly Turn<number>[]): void {
    this.rows.push({ key, name, unit, turns })
    const describe = (side: keyof Turn<Side>): string =>
      `${this.#sides[side].name} ${turns.map((turn) => turn[side].toFixed(2)).join(', ')} ${unit}`
    this.#say(`${name}: ${describe('ours')}; ${describe('baseline')}`)
  }

  async #loads(key: RatioKey, name: string, loopOf: (round: number) => Loop): Promise<readonly Turn<Throughput>[]> {
    const { rounds, spanMs } = this.#size
    // The plain server keeps nothing, and would be through a given number of requests before it is warm.
    const forPlain = { turns: Infinity, durationMs: Math.max(1_000, spanMs / 2) }
    const turns = await this.#inTurns(rounds, (side, round) =>
      load(side, { ...loopOf(round), ...(side.access === undefined ? forPlain : {}) }),
    )
    this.#add(
      key,
      name,
      '/s',
      pick(turns, ({ perSecond }) => perSecond),
    )
    const spent = medians(pick(turns, ({ processorMs }) => processorMs))
    this.#say(
      `${name}: processor time of the API servers for each, ${spent.ours.toFixed(2)} ms and ${spent.baseline.toFixed(2)} ms`,
    )
    return turns
  }

  async gets(): Promise<void> {
    const name = `GET of a Pod, ${getClients} clients`
    const turns = await this.#loads('get', name, () => ({
      template: requests.get,
      clients: getClients,
      numberOf: () => 0,
      durationMs: this.#size.spanMs,
    }))
    this.#add(
      undefined,
      `${name}, p99`,
      'ms',
      pick(turns, ({ p99Ms }) => p99Ms),
    )
  }

  async creates(): Promise<void> {
    const { pods, rounds } = this.#size
    for (const { key, clients, share } of creates.filter((one) => this.#only.includes(one.key))) {
      const first = this.#made
      const wanted = share === undefined ? pods - first : pods * share
      const each = Math.ceil(wanted / clients / rounds)
      const name = `create, ${clients} clients`
      const turns = await this.#loads(key, name, (round) => ({
        template: requests.create,
        clients,
        turns: each,
        numberOf: (client, turn) => first + (round * each + turn) * clients + client,
      }))
      this.#made += rounds * each * clients
      if (share === undefined)
        this.#add(
          'createP99',
          `${name}, p99`,
          'ms',
          pick(turns, ({ p99Ms }) => p99Ms),
        )
    }
  }

  /** Makes the Pods that no row has made, unmeasured. */
  async fill(): Promise<void> {
    const first = this.#made
    const turns = Math.ceil((this.#size.pods - first) / fillClients)
    const loop: Loop = {
      template: requests.create,
      clients: fillClients,
      turns,
      durationMs: Infinity,
      numberOf: (client, turn) => first + turn * fillClients + client,
    }
    if (turns > 0) await this.#inTurns(1, (side) => load(side, loop))
  }

  async patches(): Promise<void> {
    const loop = {
      template: requests.patch,
      clients: patchClients,
      numberOf: this.#anyPod,
      durationMs: this.#size.spanMs,
    }
    await this.#loads('patch', `patch, ${patchClients} clients`, () => loop)
  }

  async lists(): Promise<void> {
    const { pods, rounds, spanMs } = this.#size
    const turns = await this.#inTurns(rounds, (side) => listBesideOthers(side, spanMs, this.#anyPod))
    this.#add(
      'list',
      `LIST of ${pods} Pods`,
      's',
      pick(turns, ({ seconds }) => seconds),
    )
    this.#add(
      'othersGet',
      "LIST: others' GET meanwhile, p99",
      'ms',
      pick(turns, ({ getP99Ms }) => getP99Ms),
    )
    this.#add(
      'othersPatch',
      "LIST: others' PATCH meanwhile, p99",
      'ms',
      pick(turns, ({ patchP99Ms }) => patchP99Ms),
    )
  }

  async watches(): Promise<void> {
    const { noisyRounds, spanMs } = this.#size
    for (const { key, watchers, perSecond } of watches.filter((one) => this.#only.includes(one.key))) {
      const turns = await this.#inTurns(noisyRounds, (side) =>
        watchP99Ms(side, { watchers, perSecond, durationMs: spanMs, numberOf: this.#anyPod }),
      )
      this.#add(key, `${watchers} watchers, ${perSecond} changes/s: until each has it, p99`, 'ms', turns)
    }
  }

  async memory(what: string, afterMs: number): Promise<void> {
    const largestMiB = ({ servers }: Side): number =>
      Math.max(...servers.map(({ pid }) => residentMiB(readFileSync(`/proc/${pid}/status`, 'utf8'))))
    const read = (): readonly Turn<number>[] => pick([this.#sides], largestMiB)
    this.#add(undefined, `resident with ${what}, at once`, 'MiB', read())
    await wait(afterMs)
    this.#add('memory', `resident with ${what}, the largest`, 'MiB', read())
  }

  async deletion(): Promise<void> {
    this.#add(
      'deletion',
      `deletion of ${this.#size.pods} Pods that never ran`,
      's',
      await this.#inTurns(1, deletionSeconds),
    )
  }
}

/** Runs the rounds of these stages. Throws if a request fails on either side. */
export async function measureRounds(
  sides: Turn<Side>,
  size: ApiSize,
  say: (line: string) => void,
  only: readonly Stage[] = stages,
): Promise<readonly Row[]> {
  const rounds = new Rounds(sides, size, say, only)
  if (only.includes('get')) await rounds.gets()
  await rounds.creates()
  if (needingPods.some((stage) => only.includes(stage))) await rounds.fill()
  if (only.includes('memory')) await rounds.memory(`${size.pods} Pods`, size.settleMs)
  if (only.includes('patch')) await rounds.patches()
  if (only.includes('list')) await rounds.lists()
  await rounds.watches()
  if (only.includes('memory')) await rounds.memory(`${size.pods} changed Pods`, size.restMs)
  if (only.includes('deletion')) await rounds.deletion()
  return rounds.rows
}
