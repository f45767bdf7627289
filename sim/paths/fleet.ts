// A simulated cluster of any size, for counting what its paths cost. A few machines are rented servers, and the rest
// stand in shops behind routers of all kinds. Each speaks with three machines that hold the state, as its daemon does,
// and its Pods with two others.
import { required } from '../../protocol/base/assert.ts'
import { Lab, type Where } from './lab.ts'
import type { Machine } from './machine.ts'

const serversMost = 3
const holdersMost = 32
const holdersEach = 3
/** In turn. Each tenth machine shares the shop of the one before. */
const shops: readonly Where[] = [
  'restricted',
  'cone',
  'restricted',
  'same',
  'careless',
  'restricted',
  'public',
  'restricted',
  'symmetric',
  'restricted',
]
const partnerSteps = [7, 23]
const talkEveryUs = 2_000_000

export class Fleet {
  readonly lab: Lab
  readonly holders: readonly Machine[]
  /** Those that hold no state; in a cluster where all do, all but the servers. */
  readonly others: readonly Machine[]

  constructor(seed: number, size: number, holders = holdersMost) {
    const lab = new Lab(seed)
    for (let at = 0; at < size; at++) {
      const where = at < serversMost ? 'public' : shops[(at - serversMost) % shops.length]
      lab.enrol(required(where, 'a kind of shop'), at < holders ? 'peer' : 'follower')
    }
    lab.startAll()
    this.lab = lab
    this.holders = lab.machines.slice(0, holders)
    this.others = lab.machines.slice(size > holders ? holders : serversMost)
  }

  /** From now on each of the others keeps speaking with its holders and partners. */
  talk(): void {
    const { world } = this.lab
    for (const [at, machine] of this.others.entries()) {
      const holders = Array.from({ length: holdersEach }, (_, step) => this.holders[(at + step) % this.holders.length])
      const partners = partnerSteps.map((step) => this.others[(at + step) % this.others.length])
      const speak = (): void => {
        for (const to of [...holders, ...partners])
          if (to !== undefined && to !== machine) machine.ping(to.id, () => undefined)
        world.after(talkEveryUs, speak)
      }
      world.after(world.random.integer(talkEveryUs), speak)
    }
  }

  /** Runs for so long; answers how many messages about paths each machine has sent in a second. */
  messageRates(forMs: number): ReadonlyMap<Machine, number> {
    const before = this.lab.machines.map(({ sentMessages }) => sentMessages)
    this.lab.run(forMs)
    return new Map(
      this.lab.machines.map((machine, at) => [machine, (machine.sentMessages - (before[at] ?? 0)) / (forMs / 1_000)]),
    )
  }
}

/** To how many machines this one has a path. */
export const pathCount = ({ paths }: Machine): number => paths?.all().length ?? 0
