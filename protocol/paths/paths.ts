// The choice of paths from one machine to all others, behind one door: ticks, messages and samples of the device go in,
// a `PathsReady` comes out. It has no I/O, clock or chance of its own; the daemon (node/tunnel) and the simulator
// (sim/paths) drive the same code. It also passes on the messages of other pairs, if this machine may relay. In a large
// cluster it is *sparse*: it has paths only to the machines that are needed, and an input costs only the pair that it
// concerns. docs/internals/tunnel.md tells how it all works.
import type { Random } from '../base/random.ts'
import { distinct, endpointText, hostOf, isIpv4, isPublic } from './endpoints.ts'
import { Hubs, isOpen, rankHubs } from './hubs.ts'
import {
  busyTickMs,
  endpointsMost,
  fullMeshMost,
  hubsKept,
  probeEveryMs,
  probeShareMs,
  reflexiveMost,
  safeMtu,
  sleptMs,
  stalledMs,
  standbyProbeMs,
} from './limits.ts'
import type { PathMessage } from './messages.ts'
import { olderNeighbours } from './neighbours.ts'
import { Pair, type PairDeps } from './pair.ts'
import {
  type Advert,
  type Dial,
  type Endpoint,
  type KeptPath,
  type LinkSample,
  type MachineId,
  type NatKind,
  noRelay,
  type Path,
  type PathMember,
  type Place,
} from './types.ts'

export interface PathsOptions {
  readonly self: MachineId
  /** The cluster's own ranges, which are never dialled. */
  readonly inside: readonly string[]
  readonly place: Place
  /** From the last run, by the keys of the members. */
  readonly kept: ReadonlyMap<string, KeptPath>
  /** The hub of the last run. */
  readonly hub?: MachineId | undefined
}

/** What the driver is to do. */
export interface PathsReady {
  /** The machine may be somewhere else: before all else, the device has to forget from which address it sent. */
  readonly hasMoved: boolean
  /** A full peer says that another machine lives with this one's key: this one has to leave the tunnel to it. */
  readonly isCopy: boolean
  readonly dials: readonly Dial[]
  /** Each over the link with `link`. */
  readonly send: readonly { readonly link: MachineId; readonly message: PathMessage }[]
  /** The paths that may have changed, and the machines to which there is none any more. */
  readonly paths: readonly Path[]
  readonly ended: readonly MachineId[]
  /** The device should be asked about its links, for `sampled`. Otherwise once in a few seconds is enough. */
  readonly needsSample: boolean
  /** When to tick next. */
  readonly tickMs: number
}

/** Numbers of runs and adverts stay small on the wire. */
const serialsBelow = 2 ** 31

export class Paths {
  readonly #self: MachineId
  /** Until the first pair with that machine has taken it. */
  readonly #kept: Map<string, KeptPath>
  #others: ReadonlyMap<MachineId, PathMember> = new Map()
  readonly #pairs = new Map<MachineId, Pair>()
  /**
   * Pairs that have had an input since the last `ready`, those that wait for something, and those that wait for the
   * device.
   */
  readonly #touched = new Set<Pair>()
  readonly #busy = new Set<Pair>()
  readonly #sampling = new Set<Pair>()
  /** When the daemon of each machine was last heard, by any path. */
  readonly #heardMs = new Map<MachineId, number>()
  readonly #hubs: Hubs
  readonly #shared: PairDeps
  #place: Place
  #advert: { readonly serial: number; readonly advert: Advert }
  #mayRelay = false
  #isSparse = false
  /** Of a machine that holds the state: the others that do. */
  #fellows: ReadonlySet<MachineId> = new Set()
  #mayBeHub = false
  /** The hubs that share the pairs which need a relay for good. */
  #sharers: readonly MachineId[] = []
  #neighbours: { readonly older: ReadonlyMap<MachineId, MachineId>; readonly atMs: number } = {
    older: new Map(),
    atMs: Number.NEGATIVE_INFINITY,
  }
  #ended: MachineId[] = []
  #hasMoved = false
  #isCopy = false
  #dials: Dial[] = []
  #send: { link: MachineId; message: PathMessage }[] = []
  #regularMs = Number.NEGATIVE_INFINITY
  #tickMs: number | undefined
  #nowMs = 0

  constructor({ self, inside, place, kept, hub }: PathsOptions, random: Random) {
    this.#self = self
    this.#kept = new Map(kept)
    this.#hubs = new Hubs(hub)
    this.#place = place
    // It begins anywhere, so that nobody takes the advert of the last run for this one's.
    this.#advert = { serial: 1 + random.integer(serialsBelow / 2), advert: this.#newAdvert() }
    this.#shared = {
      self,
      inside,
      random,
      run: random.integer(serialsBelow),
      place: () => this.#place,
      advert: () => this.#advert,
      isSparse: () => this.#isSparse,
      neighbourOf: (id) => this.#neighbours.older.get(id) ?? 0,
      relays: (to) => this.#relays(to),
      ownRelay: (id) => this.#ownRelay(id),
      mayRelay: (id) => this.#pairs.get(id)?.member.mayRelay === true,
      send: (link, message) => void this.#send.push({ link, message }),
      dial: (dial) => void this.#dials.push(dial),
    }
  }

  /** In a large cluster: the machine that takes the traffic for all to which there is no path. */
  get hub(): MachineId | undefined {
    return this.#hubs.inUse
  }

  /** Whether only those machines have paths that need them. Then the driver has to tell of traffic, by `used`. */
  get isSparse(): boolean {
    return this.#isSparse
  }

  /** Whether traffic for machines without a path is known to get through. */
  get isHubLinked(): boolean {
    return this.hub !== undefined && this.#isLinked(this.hub)
  }

  /**
   * Who belongs to the cluster, this machine included. `maySpare`: if they are many, paths that nobody needs may be
   * spared.
   */
  members(members: readonly PathMember[], nowMs: number, maySpare = true): void {
    const own = members.find(({ id }) => id === this.#self)
    const wasSparse = this.#isSparse
    this.#nowMs = nowMs
    this.#others = new Map(members.filter((member) => member !== own).map((member) => [member.id, member]))
    this.#mayRelay = own?.mayRelay === true
    for (const [id, pair] of this.#pairs) {
      const member = this.#others.get(id)
      if (member?.key === pair.member.key) pair.member = member
      else this.#drop(pair)
    }
    // Traffic on the paths of a cluster that has just become large has not been looked at yet.
    if (!wasSparse) for (const { need } of this.#pairs.values()) need.kept(nowMs)
    this.#isSparse = maySpare && members.length > fullMeshMost
    for (const member of this.#others.values())
      if (!this.#isSparse || this.#kept.has(member.key)) this.#pairWith(member.id)
    const ranked = this.#isSparse ? rankHubs(members) : []
    const fellows =
      this.#isSparse && own?.holdsState === true
        ? members.filter((member) => member !== own && member.holdsState === true)
        : []
    this.#hubs.rank(ranked.filter((id) => id !== this.#self))
    this.#mayBeHub = ranked.includes(this.#self)
    this.#sharers = this.#hubs.kept
      .slice(0, hubsKept)
      .flatMap((id) => this.#others.get(id) ?? [])
      .filter(isOpen)
      .map(({ id }) => id)
    this.#fellows = new Set(fellows.map(({ id }) => id))
    if (!this.#isSparse) return
    this.#keepNeeded()
    if (!wasSparse) this.#regularMs = Math.min(this.#regularMs, nowMs + probeEveryMs)
  }

  /** This machine has sent traffic to these. */
  used(ids: Iterable<MachineId>, nowMs: number): void {
    this.#nowMs = nowMs
    for (const id of ids) this.#pairWith(id)?.need.used(nowMs)
  }

  /** Where this machine is now. */
  placed(place: Place, nowMs: number): void {
    const before = this.#place
    this.#nowMs = nowMs
    // An advert costs a pass over all pairs, and the regular tick makes one anyway.
    if (isSamePlace(before, place)) return
    this.#place = place
    if (before.networks.join() !== place.networks.join() || before.mtu !== place.mtu) this.#moved()
    this.#advertise()
  }

  tick(nowMs: number): void {
    const lateMs = nowMs - (this.#tickMs ?? nowMs)
    this.#nowMs = nowMs
    this.#tickMs = undefined
    if (lateMs > stalledMs) for (const pair of this.#pairs.values()) pair.excuse(lateMs, nowMs)
    if (lateMs > sleptMs) this.#moved()
    const isRegular = nowMs >= this.#regularMs
    if (this.#isSparse) return isRegular ? this.#tickAllNeeded() : this.#tickBusy()
    if (isRegular) this.#regularMs = nowMs + Math.max(probeEveryMs, this.#pairs.size * probeShareMs)
    for (const pair of this.#pairs.values()) pair.tick(nowMs, isRegular)
    this.#advertise()
  }

  /** A message came over the link with `link`. */
  receive(link: MachineId, message: PathMessage, nowMs: number): void {
    this.#nowMs = nowMs
    // The last words of a path that has ended begin no new one.
    const isNeeded = message.sparse?.isIdle !== true
    const over = this.#touch(isNeeded ? this.#pairWith(link, noRelay) : this.#pairs.get(link))
    if (over === undefined) return
    if (message.to !== this.#self) return this.#passOn(over, message, isNeeded)
    if (message.kind === 'copy') {
      this.#isCopy ||= message.from === link && over.member.mayRelay && message.echoMs === this.#shared.run
      return
    }
    const relay = message.from === link ? noRelay : link
    if (relay !== noRelay && !over.member.mayRelay) return
    const pair = this.#touch(isNeeded ? this.#pairWith(message.from, relay) : this.#pairs.get(message.from))
    if (pair !== undefined) this.#heardMs.set(message.from, nowMs)
    pair?.receive(message, relay, nowMs)
    if (!isNeeded && pair !== undefined) this.#endIfOver(pair)
  }

  /** The driver has carried out all dials of this link. */
  dialled(id: MachineId, nowMs: number): void {
    this.#nowMs = nowMs
    this.#touch(this.#pairs.get(id))?.dialled(nowMs)
  }

  /** What the device says of links that no dial is waiting for. */
  sampled(samples: readonly LinkSample[], nowMs: number): void {
    this.#nowMs = nowMs
    for (const sample of samples) this.#touch(this.#pairs.get(sample.id))?.sampled(sample, nowMs)
  }

  /** To be called after each input. */
  ready(): PathsReady {
    const nowMs = this.#nowMs
    const touched = [...(this.#isSparse ? this.#touched : this.#pairs.values())]
    for (const pair of touched) {
      include(this.#busy, pair, pair.isBusy(nowMs))
      include(this.#sampling, pair, pair.needsSample(nowMs))
    }
    const soonMs = this.#busy.size > 0 ? nowMs + busyTickMs : Number.POSITIVE_INFINITY
    this.#tickMs = Math.min(this.#tickMs ?? soonMs, soonMs, Math.max(nowMs, this.#regularMs))
    const ready = {
      hasMoved: this.#hasMoved,
      isCopy: this.#isCopy,
      dials: this.#dials,
      send: this.#send,
      paths: touched.map((pair) => this.#pathOf(pair)),
      ended: this.#ended,
      needsSample: this.#sampling.size > 0,
      tickMs: this.#tickMs,
    }
    this.#hasMoved = this.#isCopy = false
    this.#dials = []
    this.#send = []
    this.#ended = []
    this.#touched.clear()
    return ready
  }

  /** Whether there is a path to this machine. */
  has(id: MachineId): boolean {
    return this.#pairs.has(id)
  }

  /** When the daemon of this machine was last heard; undefined if never, or if there is no path to it. */
  heardMs(id: MachineId): number | undefined {
    return this.#heardMs.get(id)
  }

  /** The path to each other machine; in a large cluster, to those that have one. */
  all(): readonly Path[] {
    return [...this.#pairs.values()].map((pair) => this.#pathOf(pair))
  }

  /** What stands between this machine and other networks, as far as it can tell. */
  nat(): NatKind {
    const { local, reflexive } = this.#advert.advert
    const [first, second] = reflexive
    const dialsTcp = [...this.#pairs.values()].some(
      ({ link, kept }) => link.probes.isUp && kept.target?.transport === 'tcp',
    )
    if (first === undefined && local.some(({ host }) => isPublic(host))) return 'none'
    if (first === undefined) return dialsTcp ? 'udp-blocked' : 'unknown'
    if (first.host === second?.host) return 'symmetric'
    return first.port === this.#place.port ? 'port-keeping' : 'port-changing'
  }

  get #hubPair(): Pair | undefined {
    return this.hub === undefined ? undefined : this.#pairs.get(this.hub)
  }

  #pathOf(pair: Pair): Path {
    const {
      member: { id },
      kept,
      kind,
      probes,
      link,
    } = pair
    const first = this.#pairs.get(kept.relay)?.link
    const mtu = first === undefined ? link.sizes.mtu : Math.min(safeMtu, first.sizes.mtu)
    const roundTripMs = probes.isUp ? probes.leastRoundTripMs : undefined
    return {
      id,
      relay: kept.relay,
      target: kept.target,
      kind,
      mtu,
      roundTripMs,
      isTentative: pair.isTentative(this.#nowMs),
    }
  }

  #touch(pair: Pair | undefined): Pair | undefined {
    if (pair !== undefined) this.#touched.add(pair)
    return pair
  }

  #isLinked(id: MachineId): boolean {
    const pair = this.#pairs.get(id)
    return pair !== undefined && pair.link.probes.isUp && pair.kept.relay === noRelay
  }

  /** The pair with a member, begun if there is none: at `relay`, or else where its traffic has gone so far. */
  #pairWith(id: MachineId, relay?: MachineId): Pair | undefined {
    const member = this.#others.get(id)
    if (member === undefined || this.#pairs.has(id)) return this.#pairs.get(id)
    const hub = this.#hubPair?.kept.relay === noRelay ? this.#hubPair : undefined
    const begin = this.#kept.get(member.key) ?? { relay: relay ?? hub?.member.id ?? noRelay, target: undefined }
    const pair = new Pair(this.#shared, member, begin, this.#nowMs)
    this.#kept.delete(member.key)
    this.#pairs.set(id, pair)
    this.#touched.add(pair)
    if (relay === undefined) this.#touch(hub)?.check(this.#nowMs)
    return pair
  }

  #drop(pair: Pair): void {
    this.#pairs.delete(pair.member.id)
    this.#heardMs.delete(pair.member.id)
    for (const pairs of [this.#touched, this.#busy, this.#sampling]) pairs.delete(pair)
    this.#ended.push(pair.member.id)
  }

  #endIfOver(pair: Pair): void {
    if (!this.#isSparse || !pair.need.isOver(this.#nowMs) || pair.member.id === this.hub) return
    pair.end(this.hub, this.#nowMs)
    this.#drop(pair)
  }

  /**
   * Paths that are needed without traffic: to hubs and other relays, among those that hold the state, and to one
   * neighbour.
   */
  #keepNeeded(): void {
    const neighbour = this.#hubPair?.neighbour ?? 0
    for (const id of [...this.#hubs.kept, ...this.#fellows, neighbour]) this.#pairWith(id)?.need.kept(this.#nowMs)
    for (const { kept } of this.#pairs.values()) this.#pairs.get(kept.relay)?.need.kept(this.#nowMs)
  }

  /**
   * Once a second in a large cluster. Each pair has its own pace, so that a hub hardly probes the many that probe it.
   */
  #tickAllNeeded(): void {
    const nowMs = this.#nowMs
    this.#regularMs = nowMs + probeEveryMs
    this.#keepNeeded()
    for (const pair of this.#pairs.values()) this.#endIfOver(pair)
    const pairs = [...this.#pairs.values()]
    const inUsePaceMs = Math.max(probeEveryMs, pairs.filter(({ need }) => !need.isPassive(nowMs)).length * probeShareMs)
    for (const pair of pairs) {
      const paceMs = this.#fellows.has(pair.member.id) ? probeEveryMs : pair.need.paceMs(inUsePaceMs, nowMs)
      this.#touch(pair)?.tick(nowMs, pair.isRegular(paceMs, nowMs))
    }
    this.#hubs.tick((id) => this.#isLinked(id), nowMs)
    if (this.#mayBeHub && nowMs - this.#neighbours.atMs >= standbyProbeMs) {
      this.#neighbours = { older: olderNeighbours(pairs.flatMap(({ sighting }) => sighting ?? [])), atMs: nowMs }
    }
    this.#advertise()
  }

  #tickBusy(): void {
    for (const pair of this.#busy) this.#touch(pair)?.tick(this.#nowMs, false)
    this.#hubs.tick((id) => this.#isLinked(id), this.#nowMs)
  }

  /** In a large cluster most relays have no link with that machine, and would have to make one. */
  #relays(to: PathMember): readonly MachineId[] {
    const likely = new Set([...this.#hubs.kept, ...(this.#fellows.has(to.id) ? this.#fellows : [])])
    const ids = [...(this.isHubLinked ? likely : this.#pairs.keys())]
    return ids.filter((id) => this.#others.get(id)?.mayRelay === true && this.#isLinked(id))
  }

  #ownRelay(to: MachineId): MachineId | undefined {
    const relay = this.#sharers[(this.#self + to) % this.#sharers.length]
    return relay !== undefined && relay !== to && this.#isLinked(relay) ? relay : undefined
  }

  #moved(): void {
    this.#hasMoved = true
    this.#regularMs = Number.NEGATIVE_INFINITY
    for (const pair of this.#pairs.values()) this.#touch(pair)?.moved(this.#nowMs)
  }

  /**
   * The kernel forwards the pair's packets by this machine's own paths, so a relay works only if both of these are
   * links.
   */
  #passOn(over: Pair, message: PathMessage, isNeeded: boolean): void {
    if (!this.#mayRelay || message.from !== over.member.id || message.size !== 0) return
    const next = isNeeded ? this.#pairWith(message.to) : this.#pairs.get(message.to)
    if (next === undefined || next === over) return
    if (isNeeded) for (const { need } of [over, next]) need.kept(this.#nowMs)
    if (over.kept.relay !== noRelay || next.kept.relay !== noRelay) return
    this.#send.push({
      link: message.to,
      message: { ...message, isOverTcp: over.link.isOverTcp || next.link.isOverTcp },
    })
  }

  #advertise(): void {
    const advert = this.#newAdvert()
    if (JSON.stringify(advert) === JSON.stringify(this.#advert.advert)) return
    this.#advert = { serial: this.#advert.serial + 1, advert }
    for (const pair of this.#pairs.values()) this.#touch(pair)?.advertChanged(this.#nowMs)
  }

  #newAdvert(): Advert {
    const { networks, port, declared } = this.#place
    const local = networks.map((network) => ({ host: hostOf(network), port }))
    // What relays see comes first: a guest may say anything.
    const pairs = [...this.#pairs.values()].toSorted((a, b) => Number(b.member.mayRelay) - Number(a.member.mayRelay))
    const isOthers = (endpoint: Endpoint): boolean =>
      isIpv4(endpoint.host) && !local.map(endpointText).includes(endpointText(endpoint))
    const reflexive = pairs
      .slice(0, this.#isSparse ? fullMeshMost : undefined)
      .flatMap((pair) => pair.reflexive ?? [])
      .filter(isOthers)
    return {
      local: local.slice(0, endpointsMost),
      declared: declared.slice(0, endpointsMost),
      reflexive: distinct(reflexive, endpointText).slice(0, reflexiveMost),
    }
  }
}

const isSamePlace = (one: Place, other: Place): boolean => JSON.stringify(one) === JSON.stringify(other)

function include(pairs: Set<Pair>, pair: Pair, isIn: boolean): void {
  if (isIn) pairs.add(pair)
  else pairs.delete(pair)
}
