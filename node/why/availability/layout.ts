// Where the machines stand, the single failures that can befall them, and who has a quorum after each. Pure.
import type { PairStatus } from '../../base/control.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import { isOnInternet, lonePublicMachine, placeOf } from '../../objects/node-address.ts'

/** A machine as the table of peers has it. */
export interface Member {
  readonly name: string
  readonly zone?: string | undefined
  readonly votes: boolean
  readonly isAlive: boolean
}

/** A member with its place. */
export interface Machine extends Member {
  readonly site: string
  /** A witness has none. */
  readonly node: Node | undefined
}

/** One machine that is off, or one site that is cut off. */
export interface Failure {
  readonly kind: 'machine' | 'line'
  /** Of the machine or the site. */
  readonly name: string
  /** The machines that the others lose. */
  readonly lost: ReadonlySet<string>
}

/** The site of machines that name none. */
const unnamedSite = 'this network'

const isTrusted = ({ node }: Machine): boolean => node !== undefined && !isGuestNode(node)
const isPublic = ({ node }: Machine): boolean => node !== undefined && isOnInternet(node)
const pairKey = (names: readonly string[]): string => names.toSorted().join(' ')

/** The machines of a cluster. Dead ones count as lost already, unless the quorum is lost with them. */
export class Layout {
  readonly machines: ReadonlyMap<string, Machine>
  readonly sites: ReadonlyMap<string, readonly Machine[]>
  /** The machines at which visitors arrive: the public ones, or without any all but guests. */
  readonly entrances: readonly Machine[]
  readonly hasPublicMachine: boolean
  /** See `lonePublicMachine`. */
  readonly lonePublicMachine: string | undefined
  readonly deadVoters: readonly string[]
  readonly voterCount: number
  readonly #voters: readonly Machine[]
  /** The relay of each pair of machines that needs one. */
  readonly #relays: ReadonlyMap<string, string | undefined>
  /** By the name of a machine: the failures that take it. */
  readonly #failures = new Map<string, readonly Failure[]>()

  constructor(members: readonly Member[], nodes: readonly Node[], pairs: readonly PairStatus[]) {
    const nodeOf = new Map(nodes.map((node) => [node.metadata.name, node]))
    const all = members.map((member): Machine => {
      const node = nodeOf.get(member.name)
      return { ...member, node, site: (node && placeOf(node).site) || member.zone || unnamedSite }
    })
    this.voterCount = all.filter(({ votes }) => votes).length
    const alive = all.filter(({ isAlive }) => isAlive)
    const counted = this.#isMajority(alive.filter(({ votes }) => votes)) ? alive : all
    this.machines = new Map(counted.map((machine) => [machine.name, machine]))
    this.sites = Map.groupBy(counted, ({ site }) => site)
    this.#voters = counted.filter(({ votes }) => votes)
    this.deadVoters = all.filter(({ name, votes }) => votes && !this.machines.has(name)).map(({ name }) => name)
    this.hasPublicMachine = all.filter(isTrusted).some(isPublic)
    this.entrances = counted.filter(isTrusted).filter((machine) => !this.hasPublicMachine || isPublic(machine))
    this.lonePublicMachine = lonePublicMachine(nodes)
    const relayed = pairs.filter(({ kind }) => kind === 'relay' || kind === 'relay-tcp')
    this.#relays = new Map(relayed.map(({ between, via }) => [pairKey(between), via]))
    for (const [site, machines] of this.sites) this.#addFailures(site, machines)
  }

  /** The failures that take one of these machines, a voter or a relay. No other one matters to these machines. */
  failuresAround(names: readonly string[]): readonly Failure[] {
    const relevant = new Set([...names, ...this.#voters.map(({ name }) => name), ...this.#relays.values()])
    return [...new Set([...relevant].flatMap((name = '') => this.#failures.get(name) ?? []))]
  }

  /** Whether two machines still reach each other. Another public machine takes over from a relay that is lost. */
  connects(from: string, to: string, { kind, lost }: Failure): boolean {
    if (lost.has(from) || lost.has(to)) return kind === 'line' && lost.has(from) && lost.has(to)
    if (this.#relays.size === 0) return true
    const relay = this.#relays.get(pairKey([from, to]))
    if (relay === undefined || !lost.has(relay)) return true
    return this.hasPublicMachine && this.entrances.some(({ name }) => !lost.has(name))
  }

  /** Whether the machine still reaches a majority of the voters. */
  hasQuorum(machine: string, failure: Failure): boolean {
    return this.#isMajority(this.#voters.filter(({ name }) => this.connects(machine, name, failure)))
  }

  /** Whether a majority of the voters is left, though they may not reach each other. */
  leavesMajority({ lost }: Failure): boolean {
    return this.#isMajority(this.#voters.filter(({ name }) => !lost.has(name)))
  }

  #isMajority(voters: readonly Machine[]): boolean {
    return voters.length * 2 > this.voterCount
  }

  #addFailures(site: string, machines: readonly Machine[]): void {
    // A rented server and its line are one thing, and so are a LAN and its visitors.
    const hasLine = machines.some(isPublic) ? machines.length > 1 : this.sites.size > 1
    const lost = new Set(machines.map(({ name }) => name))
    const lines: readonly Failure[] = hasLine ? [{ kind: 'line', name: site, lost }] : []
    for (const name of lost) this.#failures.set(name, [{ kind: 'machine', name, lost: new Set([name]) }, ...lines])
  }
}
