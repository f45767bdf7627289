// The path to one other machine. WireGuard takes a machine's packets from one peer only, so both ends must use the same
// path: the machine with the lower id chooses, and the other follows. Traffic moves only onto a path over which the
// other machine has just answered. If nothing answers, it stays where it is: that machine's daemon may be away while
// its Pods run.
import type { Random } from '../base/random.ts'
import { nearerAttempts, relayedAttempts, silentAttempts, type Whereabouts } from './attempts.ts'
import { Copies } from './copies.ts'
import { Dialler } from './dialler.ts'
import { endpointText, hostOf, isIn, isSpecial } from './endpoints.ts'
import {
  betterSearchMs,
  hubFirstMs,
  lateMarginMs,
  quietMs,
  relaysAtOnce,
  retryMs,
  searchPaces,
  settleMs,
  slowSearchMs,
} from './limits.ts'
import { Link } from './link.ts'
import type { PathMessage } from './messages.ts'
import { Need } from './need.ts'
import type { Sighting } from './neighbours.ts'
import { Probes } from './probes.ts'
import {
  type Advert,
  type Dial,
  type Endpoint,
  type KeptPath,
  type LinkSample,
  type MachineId,
  noRelay,
  type PathKind,
  type PathMember,
  type Place,
  type Target,
} from './types.ts'

/** What all pairs of a machine share. */
export interface PairDeps {
  readonly self: MachineId
  readonly run: number
  readonly random: Random
  /** The cluster's own ranges. */
  readonly inside: readonly string[]
  readonly place: () => Place
  readonly advert: () => { readonly serial: number; readonly advert: Advert }
  /** Whether only those machines have paths that need them. */
  readonly isSparse: () => boolean
  /** What this machine, as a hub, tells that one: see neighbours.ts. */
  readonly neighbourOf: (id: MachineId) => MachineId
  /** Members that may relay to this one, and with which this machine has a link that is up and in use. */
  readonly relays: (to: PathMember) => readonly MachineId[]
  /**
   * In a large cluster: the hub whose share this pair is if it stays relayed, so that the first one does not carry all.
   */
  readonly ownRelay: (to: MachineId) => MachineId | undefined
  readonly mayRelay: (id: MachineId) => boolean
  /** Over the link with `link`. */
  readonly send: (link: MachineId, message: PathMessage) => void
  readonly dial: (dial: Dial) => void
}

/** Lower is better: any path by UDP before any by TCP, where one lost packet holds up all others. */
const rankOf = (relay: MachineId, isOverTcp: boolean): number => Number(relay !== noRelay) + 2 * Number(isOverTcp)

export class Pair {
  member: PathMember
  readonly link: Link
  readonly need: Need
  readonly #deps: PairDeps
  readonly #dialler: Dialler
  readonly #copies = new Copies()
  readonly #chooses: boolean
  #relay: MachineId
  /** Of the path through `#relay`. */
  readonly #relayed: Probes
  #isRelayOverTcp = false
  /** Until then a relay that was chosen has time to answer as the path in use. */
  #chosenUntilMs = Number.NEGATIVE_INFINITY
  #last: Target | undefined
  /** What the other machine has said last. */
  #heard: Pick<PathMessage, 'run' | 'sentMs' | 'relay' | 'knownSerial'> | undefined
  #heardMs = Number.NEGATIVE_INFINITY
  /** Since when it has been heard without a pause. */
  #heardSinceMs = 0
  #advert: { readonly serial: number; readonly advert: Advert } | undefined
  #reflexive: Endpoint | undefined
  #wellMs: number
  #searchedMs = Number.NEGATIVE_INFINITY
  #searches = 0
  #sharedMs: number
  #remindedMs = Number.NEGATIVE_INFINITY
  /** The adverts with which the own network was last tried in the place of a link that is up. */
  #triedNearer = ''
  #regularMs = Number.NEGATIVE_INFINITY
  #neighbour: MachineId = 0
  #nowMs: number

  constructor(deps: PairDeps, member: PathMember, kept: KeptPath | undefined, nowMs: number) {
    this.#deps = deps
    this.member = member
    this.#chooses = deps.self < member.id
    this.link = new Link(deps.place().mtu, nowMs)
    this.need = new Need(nowMs)
    this.#relayed = new Probes(nowMs)
    this.#relay = kept?.relay ?? noRelay
    this.#last = kept?.target
    this.#wellMs = this.#sharedMs = this.#nowMs = nowMs
    this.#dialler = new Dialler(
      {
        random: deps.random,
        tell: (kind) => this.#send(kind, this.#relay),
        dial: (dial) => {
          this.link.reset(this.#nowMs)
          deps.dial(dial)
        },
      },
      member.id,
      this.#chooses,
    )
  }

  get kept(): KeptPath {
    return { relay: this.#relay, target: this.#last }
  }

  /** The probes of the path in use. */
  get probes(): Probes {
    return this.#relay === noRelay ? this.link.probes : this.#relayed
  }

  /** From where the other machine sees this one's packets come, if it is in another network. */
  get reflexive(): Endpoint | undefined {
    return this.link.probes.isUp && !this.#isNear() ? this.#reflexive : undefined
  }

  get kind(): PathKind {
    if (!this.probes.isUp) return 'none'
    if (this.#relay !== noRelay) return this.#isRelayOverTcp ? 'relay-tcp' : 'relay'
    if (this.link.isOverTcp) return 'tcp'
    if (this.#isNear()) return 'lan'
    const isOpen =
      isAdvertised(this.link.endpoint, this.#advert?.advert) ||
      isAdvertised(this.#reflexive, this.#deps.advert().advert)
    return isOpen || this.link.endpoint === undefined ? 'direct' : 'punched'
  }

  /** See `Path`. */
  isTentative(nowMs: number): boolean {
    if (!this.#deps.isSparse()) return false
    const isSettling = nowMs - this.need.sinceMs < settleMs
    return this.probes.isUp ? isSettling && this.#relay !== noRelay : isSettling || this.#isPassive(nowMs)
  }

  /** Whom the other machine has named as a possible neighbour of this one; 0 for nobody. */
  get neighbour(): MachineId {
    return this.#neighbour
  }

  /** From where the other machine's packets come, if that is another network. */
  get sighting(): Sighting | undefined {
    const { endpoint, probes, isOverTcp } = this.link
    if (endpoint === undefined || !probes.isUp || isOverTcp || this.#advert === undefined || this.#isNear())
      return undefined
    const isBehindNat = !this.#advert.advert.local.some(({ host }) => host === endpoint.host)
    return { id: this.member.id, host: endpoint.host, isBehindNat }
  }

  /** Whether the regular probes are due, if they come at this pace. */
  isRegular(paceMs: number, nowMs: number): boolean {
    // Ticks come about once a second, and never exactly.
    return nowMs - this.#regularMs >= paceMs - retryMs
  }

  /** Probes out of turn: the path is about to be relied on. */
  check(nowMs: number): void {
    this.#nowMs = nowMs
    if (this.probes.isUp && !this.probes.isWaiting) this.#remind(this.#relay)
  }

  /**
   * The path ends. The other machine hears that this one is idle, also through `hub`, which neither is about to hang up
   * on.
   */
  end(hub: MachineId | undefined, nowMs: number): void {
    this.#nowMs = nowMs
    if (this.probes.isUp) this.#send('probe', this.#relay)
    if (this.probes.isUp && hub !== undefined && hub !== this.#relay) this.#send('probe', hub)
    this.#deps.dial({ kind: 'hangUp', id: this.member.id })
  }

  /** Whether anything is waited for, so that ticks must come often. */
  isBusy(nowMs: number): boolean {
    const isNewlyLost = !this.probes.isUp && !this.#isPassive(nowMs) && nowMs - this.#wellMs < searchPaces[0].untilMs
    return isNewlyLost || this.probes.isWaiting || !this.#dialler.isResting || this.needsSample(nowMs)
  }

  /** Whether the device should be asked now. */
  needsSample(nowMs: number): boolean {
    if (this.link.probes.isUp) return this.link.endpoint === undefined
    return this.#dialler.isChecking || (!this.probes.isUp && this.#maySeek(nowMs))
  }

  /** `isRegular`: the regular probes are due. */
  tick(nowMs: number, isRegular: boolean): void {
    this.#nowMs = nowMs
    if (isRegular) this.#regularMs = nowMs
    if (this.#relay !== noRelay && !this.#deps.mayRelay(this.#relay)) this.#use(noRelay)
    this.link.probes.tick(nowMs)
    this.#relayed.tick(nowMs)
    this.#dialler.tick(nowMs)
    if (this.probes.isWell(nowMs)) this.#wellMs = nowMs
    if (this.#dialler.mayProbe && this.link.probes.isDue(nowMs, isRegular)) this.#probe(noRelay)
    if (this.#relay !== noRelay && this.#relayed.isDue(nowMs, isRegular)) this.#probe(this.#relay)
    this.#search()
    this.#tryOwnRelay()
    this.#beginRound()
  }

  /** This machine stood still for so long. */
  excuse(stoodMs: number, nowMs: number): void {
    this.link.probes.excuse(stoodMs, nowMs)
    this.#relayed.excuse(stoodMs, nowMs)
  }

  /** This machine may be somewhere else. */
  moved(nowMs: number): void {
    this.link.moved(this.#deps.place().mtu)
    this.#dialler.forgetFailures()
    this.#wellMs = nowMs
    this.#regularMs = Number.NEGATIVE_INFINITY
  }

  /** This machine's advert is another one: the other hears of it at once. */
  advertChanged(nowMs: number): void {
    this.#nowMs = nowMs
    this.#dialler.forgetFailures()
    if (this.probes.isUp) this.#probe(this.#relay)
  }

  /** The driver has done what it was told. */
  dialled(nowMs: number): void {
    this.#nowMs = nowMs
    if (!this.#dialler.dialled(nowMs)) return
    this.#probe(noRelay)
    if (!this.#dialler.mayProbe) this.#send('punched', this.#relay)
  }

  /** What the device says of the link. */
  sampled(sample: LinkSample, nowMs: number): void {
    this.#nowMs = nowMs
    const hasMoved = this.link.sampled(sample, nowMs)
    const { endpoint, probes, isOverTcp } = this.link
    if (probes.isUp && endpoint !== undefined) {
      const called = this.#dialler.target?.transport === 'tcp' ? this.#dialler.target : undefined
      this.#last = isOverTcp ? called : { ...endpoint, transport: 'udp' }
      // The other machine learns from where its packets come now.
      if (hasMoved) this.#probe(noRelay)
    }
    this.#dialler.checked(sample.hasHandshake, nowMs)
    this.#beginRound()
  }

  /** A message of the other machine came through `relay`. */
  receive(message: PathMessage, relay: MachineId, nowMs: number): void {
    this.#nowMs = nowMs
    if (this.#copies.heard(message.run, nowMs)) return this.#send('copy', relay, { echoMs: message.run })
    this.#note(message, relay)
    if (message.kind === 'probe') this.#answer(message, relay)
    else if (message.kind === 'answer') this.#answered(message, relay)
    else if (message.kind !== 'copy' && relay !== noRelay) this.#coordinate(message.kind)
  }

  #note(message: PathMessage, relay: MachineId): void {
    const { run, sentMs, advert, advertSerial } = message
    if (this.#nowMs - this.#heardMs > quietMs) this.#heardSinceMs = this.#nowMs
    this.#heardMs = this.#nowMs
    // Messages overtake each other on different paths.
    if (this.#heard?.run === run && sentMs < this.#heard.sentMs) return
    this.#heard = { run, sentMs, relay: message.relay, knownSerial: message.knownSerial }
    this.need.heard(message.sparse?.isIdle === true, this.#nowMs)
    if (relay === noRelay) {
      this.#reflexive = message.reflexive
      this.#neighbour = message.sparse?.neighbour ?? 0
    }
    if (advert !== undefined && advertSerial !== this.#advert?.serial) {
      this.#advert = { serial: advertSerial, advert }
      this.#dialler.forgetFailures()
    }
    const isAllowed =
      message.relay === noRelay || (message.relay !== this.member.id && this.#deps.mayRelay(message.relay))
    if (!this.#chooses && isAllowed) this.#use(message.relay)
  }

  #answer({ sentMs, size }: PathMessage, relay: MachineId): void {
    this.#send('answer', relay, { echoMs: sentMs, size })
    // What carries the other's probe most likely carries ours.
    const isUnproven = relay === noRelay ? !this.link.probes.isUp : !this.probes.isUp
    if (isUnproven) this.#remind(relay)
    // The other machine looks for another path. Here the next regular probe may be far off.
    else if (relay !== noRelay && relay !== this.#relay && this.#deps.isSparse()) this.check(this.#nowMs)
  }

  #answered({ echoMs, size, isOverTcp }: PathMessage, relay: MachineId): void {
    if (relay === noRelay) {
      if (!this.link.probes.answered(echoMs, this.#nowMs)) return
      this.link.sizes.answered(size, this.#nowMs)
      if (!this.link.isOverTcp || this.#relay === noRelay) this.#dialler.linked()
    } else if (relay === this.#relay) {
      if (!this.#relayed.answered(echoMs, this.#nowMs)) return
      this.#isRelayOverTcp = isOverTcp
      if (!this.link.probes.isUp) this.#dialler.relayed()
    }
    if (!this.#chooses) return
    if (relay !== this.#relay && this.#isBetter(relay, isOverTcp)) this.#choose(relay, isOverTcp, this.#nowMs - echoMs)
    else if (this.#heard?.relay !== this.#relay) this.#remind(this.#relay)
  }

  #isBetter(relay: MachineId, isOverTcp: boolean): boolean {
    // Several relays answer one search. To take each in turn would never let one of them prove itself.
    const isJustChosen = relay !== noRelay && this.#relay !== noRelay && this.#nowMs < this.#chosenUntilMs
    if (!this.probes.isUp && !isJustChosen) return true
    // Before the device has been asked, a new link may be one over TCP.
    if (relay === noRelay && this.link.endpoint === undefined) return false
    const inUse = rankOf(this.#relay, this.#relay === noRelay ? this.link.isOverTcp : this.#isRelayOverTcp)
    const rank = rankOf(relay, relay === noRelay ? this.link.isOverTcp : isOverTcp)
    return rank < inUse || (rank === inUse && this.probes.isUp && relay === this.#deps.ownRelay(this.member.id))
  }

  #choose(relay: MachineId, isOverTcp: boolean, roundTripMs: number): void {
    this.#chosenUntilMs = this.#nowMs + Math.min(roundTripMs + lateMarginMs, quietMs)
    this.#isRelayOverTcp = isOverTcp
    this.#use(relay)
  }

  #use(relay: MachineId): void {
    if (relay === this.#relay) return
    this.#relay = relay
    this.#relayed.reset(this.#nowMs)
    this.#wellMs = this.#nowMs
    // It tells the other machine of the choice, too.
    this.#probe(relay)
  }

  #coordinate(kind: 'punch' | 'punched' | 'turn'): void {
    if (kind === 'punched') return this.#dialler.punched()
    if (kind === 'turn') return this.#dialler.turn()
    const [from] = this.#advert?.advert.reflexive ?? []
    const isUseful = from !== undefined && !isSpecial(from.host) && !isIn(from.host, this.#deps.inside)
    if (isUseful && this.#relay !== noRelay) this.#dialler.punch({ ...from, transport: 'udp' })
  }

  /** Tries other relays while the path in use does not answer, or runs over TCP. */
  #search(): void {
    const nowMs = this.#nowMs
    const isWell = this.probes.isWell(nowMs)
    const isOverTcp = this.#relay === noRelay ? this.link.isOverTcp : this.#isRelayOverTcp
    if (isWell ? !(isOverTcp && this.#chooses) : this.#isPassive(nowMs)) return
    // A link of which nothing is known yet has its chance first.
    if (!this.probes.isUp && nowMs - this.#wellMs < retryMs) return
    const silentPaceMs = searchPaces.find(({ untilMs }) => nowMs - this.#wellMs < untilMs)?.everyMs ?? slowSearchMs
    if (nowMs - this.#searchedMs < (isWell ? betterSearchMs : silentPaceMs)) return
    const relays = this.#deps.relays(this.member).filter((id) => id !== this.member.id && id !== this.#relay)
    if (relays.length === 0) return
    this.#searchedMs = nowMs
    const first = (this.#searches++ * relaysAtOnce) % relays.length
    for (const relay of [...relays.slice(first), ...relays.slice(0, first)].slice(0, relaysAtOnce)) this.#probe(relay)
  }

  #tryOwnRelay(): void {
    if (!this.#chooses || this.#relay === noRelay || this.#nowMs - this.#sharedMs < betterSearchMs) return
    this.#sharedMs = this.#nowMs
    const relay = this.#deps.ownRelay(this.member.id)
    if (relay !== undefined && relay !== this.#relay && this.#relayed.isUp) this.#probe(relay)
  }

  #beginRound(): void {
    const nowMs = this.#nowMs
    const { probes, isOverTcp } = this.link
    if (this.#relay !== noRelay && this.#relayed.isUp) {
      const isWorthIt = !probes.isUp || (isOverTcp && !this.#isRelayOverTcp)
      if (!isWorthIt || !this.#dialler.isDue('relayed', nowMs)) return
      const attempts = relayedAttempts(this.#whereabouts(), this.#isRelayOverTcp)
      this.#dialler.begin(
        { kind: 'relayed', attempts, roundTripMs: this.#relayed.roundTripMs ?? 0, fallback: undefined },
        nowMs,
      )
    } else if (probes.isUp) this.#tryNearer()
    else if (this.#maySeek(nowMs) && this.#mayReset()) {
      const fallback = this.#relay === noRelay ? this.#last : undefined
      this.#dialler.begin(
        { kind: 'silent', attempts: silentAttempts(this.#whereabouts()), roundTripMs: 0, fallback },
        nowMs,
      )
    }
  }

  #isPassive(nowMs: number): boolean {
    return this.#deps.isSparse() && this.need.isPassive(nowMs)
  }

  /** Whether it is time to dial a machine of which nothing is heard. */
  #maySeek(nowMs: number): boolean {
    const awaitsHub = this.#deps.isSparse() && this.#relay !== noRelay && nowMs - this.need.sinceMs < hubFirstMs
    return !awaitsHub && !this.#isPassive(nowMs) && this.#dialler.isDue('silent', nowMs)
  }

  /** Whether a link that is down carries nothing that its reset would end. */
  #mayReset(): boolean {
    const { probes, endpoint } = this.link
    if (endpoint !== undefined && !probes.hasFailed(this.#nowMs)) return false
    const unansweredMs = this.#heardMs - Math.max(this.#heardSinceMs, this.#wellMs)
    const hearsOneWay = this.#nowMs - this.#heardMs < quietMs && unansweredMs > quietMs
    return hearsOneWay || this.link.isQuiet(this.#nowMs)
  }

  /** Once for each place of the two machines. */
  #tryNearer(): void {
    if (
      !this.#chooses ||
      !this.#dialler.isResting ||
      this.link.endpoint === undefined ||
      this.link.isOverTcp ||
      this.#isNear()
    )
      return
    const places = [...this.#deps.place().networks, ...(this.#advert?.advert.local ?? []).map(endpointText)].join()
    if (places === this.#triedNearer) return
    this.#triedNearer = places
    const attempts = nearerAttempts(this.#whereabouts(), this.#deps.advert().advert)
    if (attempts.length > 0)
      this.#dialler.begin({ kind: 'silent', attempts, roundTripMs: 0, fallback: this.#last }, this.#nowMs)
  }

  #whereabouts(): Whereabouts {
    const { place, inside } = this.#deps
    return { place: place(), inside, recorded: this.member.endpoints, advert: this.#advert?.advert, last: this.#last }
  }

  /**
   * Whether the link stays in a network of this machine. A router that leads packets back into its own network is not
   * the other machine.
   */
  #isNear(): boolean {
    const host = this.link.endpoint?.host ?? ''
    const isTheirs = this.#advert?.advert.local.some((one) => one.host === host) ?? true
    const { networks } = this.#deps.place()
    return isTheirs && isIn(host, networks) && !networks.map(hostOf).includes(host)
  }

  /** A probe out of turn, at a bounded rate: the other machine's messages cause it. */
  #remind(relay: MachineId): void {
    if (this.#nowMs - this.#remindedMs < retryMs / 3) return
    this.#remindedMs = this.#nowMs
    this.#probe(relay)
  }

  #probe(relay: MachineId): void {
    if (relay === noRelay) {
      const size = this.link.probes.isUp ? this.link.sizes.due(this.#nowMs) : undefined
      if (size !== undefined) this.#send('probe', relay, { size })
      this.link.probes.sent(this.#nowMs)
    } else if (relay === this.#relay) this.#relayed.sent(this.#nowMs)
    this.#send('probe', relay)
  }

  #send(kind: PathMessage['kind'], relay: MachineId, { echoMs = 0, size = 0 } = {}): void {
    const { self, run, send, isSparse, neighbourOf } = this.#deps
    const { serial, advert } = this.#deps.advert()
    const lacksAdvert = this.#heard?.knownSerial !== serial && size === 0
    send(relay === noRelay ? this.member.id : relay, {
      kind,
      from: self,
      to: this.member.id,
      isOverTcp: false,
      run,
      sentMs: Math.floor(this.#nowMs),
      echoMs,
      size,
      relay: this.#relay,
      advertSerial: serial,
      knownSerial: this.#advert?.serial ?? 0,
      advert: lacksAdvert ? advert : undefined,
      reflexive: relay === noRelay && !this.link.isOverTcp ? this.link.endpoint : undefined,
      ...(isSparse()
        ? { sparse: { isIdle: this.need.isIdle(this.#nowMs), neighbour: neighbourOf(this.member.id) } }
        : {}),
    })
  }
}

/** Whether the endpoint is one that a machine has itself or has declared, and none that only its NAT made. */
function isAdvertised(endpoint: Endpoint | undefined, advert: Advert | undefined): boolean {
  if (endpoint === undefined || advert === undefined) return false
  return [...advert.local, ...advert.declared].map(endpointText).includes(endpointText(endpoint))
}
