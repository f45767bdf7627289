// Makes the link with one other machine: tries one endpoint after the other in rounds, with growing pauses between
// them. WireGuard knows one endpoint of a peer at a time, so the two machines take turns if they hear each other
// through a relay: the one with the lower id begins. Whether the link is needed, and whether it may be reset, is
// decided by pair.ts.
import type { Random } from '../base/random.ts'
import type { Attempt } from './attempts.ts'
import {
  farAttemptMs,
  holdMs,
  lanAttemptMs,
  leastPauseMs,
  patienceMost,
  relayedPausesMs,
  silentPausesMs,
} from './limits.ts'
import type { Dial, MachineId, Target } from './types.ts'

/** `relayed`: the other machine is heard, and takes part. */
export type RoundKind = 'silent' | 'relayed'

interface Round {
  readonly kind: RoundKind
  /** The first is under way. */
  readonly attempts: readonly Attempt[]
  /** Of the relay, which a direct answer should not exceed by much. */
  readonly roundTripMs: number
  /** Where the link is left if all attempts fail. */
  readonly fallback: Target | undefined
}

type State =
  | { readonly kind: 'resting' }
  /** The other machine was asked to punch. */
  | { readonly kind: 'asking'; readonly round: Round; readonly untilMs: number }
  /** The driver sets the link. */
  | { readonly kind: 'calling'; readonly round: Round }
  | { readonly kind: 'waiting'; readonly round: Round; readonly untilMs: number }
  /** The time is over; the device will say whether there was a handshake all the same. */
  | { readonly kind: 'checking'; readonly round: Round }
  /** The other machine has asked this one to punch, and then dials. */
  | { readonly kind: 'punching' }
  | { readonly kind: 'holding'; readonly untilMs: number }

export interface DiallerDeps {
  readonly random: Random
  readonly dial: (dial: Dial) => void
  /** Through the relay. */
  readonly tell: (kind: 'punch' | 'punched' | 'turn') => void
}

export class Dialler {
  readonly #deps: DiallerDeps
  readonly #id: MachineId
  /** Whether this machine has the first turn. */
  readonly #begins: boolean
  #state: State = { kind: 'resting' }
  readonly #failures = { silent: 0, relayed: 0 }
  readonly #nextMs = { silent: 0, relayed: 0 }
  #endedMs = Number.NEGATIVE_INFINITY
  #isOwnTurn = false
  #hasEndpoint = true
  #target: Target | undefined

  constructor(deps: DiallerDeps, id: MachineId, begins: boolean) {
    this.#deps = deps
    this.#id = id
    this.#begins = begins
  }

  get isResting(): boolean {
    return this.#state.kind === 'resting'
  }

  /** Whether the device has to be asked before anything goes on. */
  get isChecking(): boolean {
    return this.#state.kind === 'checking'
  }

  /**
   * Whether probes over the link lead anywhere, and do no harm: one that reaches a router before its machine has
   * punched spoils the port.
   */
  get mayProbe(): boolean {
    return this.#state.kind === 'waiting' || this.#state.kind === 'checking' || (this.isResting && this.#hasEndpoint)
  }

  /** What was called last. */
  get target(): Target | undefined {
    return this.#target
  }

  /** Whether a round of this kind may begin. */
  isDue(kind: RoundKind, nowMs: number): boolean {
    if (!this.isResting || nowMs - this.#endedMs < leastPauseMs) return false
    return kind === 'relayed' && !this.#begins ? this.#isOwnTurn : nowMs >= this.#nextMs[kind]
  }

  /** resting -> asking, calling. */
  begin(round: Round, nowMs: number): void {
    this.#isOwnTurn = false
    this.#attempt(round, nowMs)
  }

  /** One of the two machines is somewhere else: what failed before says nothing. */
  forgetFailures(): void {
    for (const kind of ['silent', 'relayed'] as const) {
      this.#failures[kind] = 0
      this.#nextMs[kind] = 0
    }
  }

  /** any -> resting: a probe over the link was answered. */
  linked(): void {
    this.#state = { kind: 'resting' }
    this.#hasEndpoint = true
    this.#isOwnTurn = false
    this.forgetFailures()
  }

  /** A relay carries the traffic from now on: a round for a silent machine ends, and so do probes to where it was. */
  relayed(): void {
    if ('round' in this.#state && this.#state.round.kind === 'silent') this.#state = { kind: 'resting' }
    if (this.isResting && this.#hasEndpoint) this.#leave(undefined)
  }

  /** any -> punching: the other machine is about to call from there. */
  punch(target: Target): void {
    this.#state = { kind: 'punching' }
    this.#hasEndpoint = true
    this.#deps.dial({ kind: 'punch', id: this.#id, target })
  }

  /** asking -> calling. */
  punched(): void {
    if (this.#state.kind === 'asking') this.#call(this.#state.round)
  }

  /** holding -> resting: the other machine has tried all it knows. */
  turn(): void {
    this.#isOwnTurn = !this.#begins
    if (this.#state.kind !== 'holding') return
    this.#state = { kind: 'resting' }
    this.#leave(undefined)
  }

  /** calling -> waiting, punching -> holding. Answers whether a probe is to begin the handshake. */
  dialled(nowMs: number): boolean {
    const state = this.#state
    if (state.kind === 'calling')
      this.#state = { kind: 'waiting', round: state.round, untilMs: nowMs + this.#patienceMs(state.round) }
    if (state.kind === 'punching') this.#state = { kind: 'holding', untilMs: nowMs + holdMs }
    return state.kind === 'calling' || state.kind === 'punching'
  }

  /**
   * checking -> resting if the other machine has answered the handshake, and only its daemon has not; else on to the
   * next attempt.
   */
  checked(hasHandshake: boolean, nowMs: number): void {
    if (this.#state.kind !== 'checking') return
    const { round } = this.#state
    if (hasHandshake) this.#rest(round.kind, nowMs)
    else this.#next(round, nowMs)
  }

  tick(nowMs: number): void {
    const state = this.#state
    if (!('untilMs' in state) || nowMs < state.untilMs) return
    if (state.kind === 'holding') this.turn()
    // Nothing was called, so a handshake that the device has is that of an older link.
    else if (state.kind === 'asking') this.#next(state.round, nowMs)
    else this.#state = { kind: 'checking', round: state.round }
  }

  #next(round: Round, nowMs: number): void {
    this.#attempt({ ...round, attempts: round.attempts.slice(1) }, nowMs)
  }

  #attempt(round: Round, nowMs: number): void {
    const [attempt] = round.attempts
    if (attempt === undefined) return this.#failed(round, nowMs)
    if (!attempt.needsPunch) return this.#call(round)
    this.#state = { kind: 'asking', round, untilMs: nowMs + this.#patienceMs(round) }
    this.#deps.tell('punch')
  }

  #call(round: Round): void {
    const target = round.attempts[0]?.target
    if (target === undefined) return
    this.#state = { kind: 'calling', round }
    this.#target = target
    this.#hasEndpoint = true
    this.#deps.dial({ kind: 'call', id: this.#id, target })
  }

  #failed(round: Round, nowMs: number): void {
    this.#leave(round.fallback)
    this.#rest(round.kind, nowMs)
    if (round.kind === 'relayed') this.#deps.tell('turn')
  }

  #leave(target: Target | undefined): void {
    if (target === undefined && !this.#hasEndpoint) return
    this.#target = target
    this.#hasEndpoint = target !== undefined
    this.#deps.dial(target === undefined ? { kind: 'hangUp', id: this.#id } : { kind: 'call', id: this.#id, target })
  }

  #rest(kind: RoundKind, nowMs: number): void {
    const pauses: readonly number[] = kind === 'silent' ? silentPausesMs : relayedPausesMs
    const pauseMs = pauses[Math.min(this.#failures[kind]++, pauses.length - 1)] ?? leastPauseMs
    // Two handshakes that cross spoil each other, so two machines must not keep step.
    this.#nextMs[kind] = nowMs + pauseMs * (1 + this.#deps.random.float() / 2)
    this.#endedMs = nowMs
    this.#state = { kind: 'resting' }
  }

  #patienceMs({ kind, attempts, roundTripMs }: Round): number {
    const baseMs = attempts[0]?.isNear === true ? lanAttemptMs : farAttemptMs + 2 * roundTripMs
    const times = kind === 'silent' ? Math.min(1 + this.#failures.silent, patienceMost) : 1
    return baseMs * times * (1 + this.#deps.random.float() / 4)
  }
}
