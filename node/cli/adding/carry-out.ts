// Does what the plan says, on several machines at once. A machine that fails does not stop the others, unless it was to
// make the cluster.
import { createReadStream, statSync } from 'node:fs'
import { required } from '../../../protocol/base/assert.ts'
import { ShoalError } from '../../base/errors.ts'
import { type Progress, seldom } from '../progress.ts'
import { sizeText } from '../sizes.ts'
import { invitationTtlSeconds, maxMachinesAtOnce, transferReportEveryMs } from './limits.ts'
import type { Machine } from './machine.ts'
import type { Newcomer, Plan, Processor } from './plan.ts'
import { type Input, printable } from './shell.ts'

/** What the steps need. */
export interface Means {
  /** By host. */
  readonly machines: ReadonlyMap<string, Machine>
  /** Paths, for each processor that a newcomer needs one for. */
  readonly archives: ReadonlyMap<Processor, string>
  /** Makes an invitation, where the plan's inviter is not among the machines. */
  readonly invite?: (() => Promise<string>) | undefined
  readonly build: string
  readonly asGuests: boolean
  readonly initFlags: readonly string[]
  readonly progress: Progress
  /** Tells why a machine has failed, while the others go on. */
  readonly report: (error: ShoalError) => void
}

/**
 * The tags of lines that explain a long wait: machine.sh gives the launcher one, and `shoal join` has its own.
 * `shoal install` warns of what an LXC container lacks.
 */
const worthTelling = /^(?:shoal-progress: |(?=waiting: |warning: the LXC ))(.*)/

/** Does the work for all items, for some at a time; answers in their order. */
export async function severalAtOnce<Item, Result>(
  items: readonly Item[],
  work: (item: Item) => Promise<Result>,
): Promise<readonly Result[]> {
  const results: Result[] = []
  const queue = items.entries()
  const takeTurns = async (): Promise<void> => {
    for (const [index, item] of queue) results[index] = await work(item)
  }
  // All end before a failure is thrown, so that nothing is at work while the caller cleans up.
  const ends = await Promise.allSettled(Array.from({ length: maxMachinesAtOnce }, takeTurns))
  for (const end of ends) if (end.status === 'rejected') throw end.reason
  return results
}

async function* counted(archive: string, progress: Progress): Input {
  const { size } = statSync(archive)
  progress.step(`copying Shoal, ${sizeText(size)}`)
  const nowAndThen = seldom(progress, transferReportEveryMs, () => performance.now())
  const chunks: AsyncIterable<Buffer> = createReadStream(archive)
  let sentBytes = 0
  for await (const chunk of chunks) {
    yield chunk
    sentBytes += chunk.length
    nowAndThen.step(`copying Shoal, ${Math.floor((100 * sentBytes) / size)} %`)
  }
}

/** The steps for one machine. */
class Arrival {
  readonly #newcomer: Newcomer
  readonly #means: Means
  readonly #machine: Machine

  constructor(newcomer: Newcomer, means: Means) {
    this.#newcomer = newcomer
    this.#means = means
    this.#machine = required(means.machines.get(newcomer.host), 'a machine for each newcomer')
  }

  /** Afterwards a daemon of this build runs there under its name, and waits for a cluster. */
  async prepare(): Promise<void> {
    const { needsArchive, needsInstall, processor, options } = this.#newcomer
    const { archives, build } = this.#means
    if (needsArchive) {
      const archive = required(archives.get(processor), 'an archive for each processor')
      await this.#machine.run({ name: 'receive', args: [build], input: counted(archive, { step: this.#say }) })
    }
    if (needsInstall) {
      this.#say('installing')
      await this.#machine.run({ name: 'install', args: [build], onLine: this.#passOn })
    }
    for (const option of options) this.#say(`setting ${option} in /etc/default/shoal`)
    await this.#machine.run({ name: 'configure', args: options })
  }

  async makeCluster(): Promise<void> {
    await this.#machine.run({ name: 'init', args: this.#means.initFlags })
    this.#say(`has made a new cluster, as ${this.#newcomer.name}`)
  }

  /** Each machine gets an invitation for one use, so a guest is left with nothing that would let another one in. */
  async join(inviter: string): Promise<void> {
    const { asGuests } = this.#means
    const invitation = await this.#invitationOf(inviter)
    this.#say('joining')
    await this.#machine.run({ name: 'join', input: [invitation], onLine: this.#passOn })
    this.#say(`has joined as ${asGuests ? 'the guest ' : ''}${this.#newcomer.name}`)
  }

  #invitationOf(inviter: string): Promise<string> {
    const { invite, machines, asGuests } = this.#means
    if (invite !== undefined) return invite()
    const flags = ['--ttl', String(invitationTtlSeconds), ...(asGuests ? ['--guest'] : [])]
    return required(machines.get(inviter), 'the machine that invites').run({ name: 'invite', args: flags })
  }

  readonly #say = (text: string): void => this.#means.progress.step(`${this.#newcomer.host}: ${text}`)

  readonly #passOn = (line: string): void => {
    const text = worthTelling.exec(printable(line))?.[1]
    if (text !== undefined) this.#say(text)
  }
}

/** Answers the hosts of the newcomers that are not in the cluster afterwards. */
export async function carryOut(plan: Plan, means: Means): Promise<readonly string[]> {
  const clusterExists = Promise.withResolvers<boolean>()
  if (!plan.newcomers.some(({ host }) => host === plan.inviter)) clusterExists.resolve(true)

  const bringIn = async (newcomer: Newcomer): Promise<boolean> => {
    const arrival = new Arrival(newcomer, means)
    const isFounder = newcomer.host === plan.inviter
    try {
      await arrival.prepare()
      if (isFounder) {
        await arrival.makeCluster()
        clusterExists.resolve(true)
      } else if (await clusterExists.promise) await arrival.join(plan.inviter)
      return await clusterExists.promise
    } catch (error) {
      if (isFounder) clusterExists.resolve(false)
      if (!(error instanceof ShoalError)) throw error
      means.report(error)
      return false
    }
  }
  // The founder is the first of them, so it never waits for a turn behind those that wait for it.
  const arrived = await severalAtOnce(plan.newcomers, bringIn)
  return plan.newcomers.filter((_newcomer, index) => arrived[index] !== true).map(({ host }) => host)
}
