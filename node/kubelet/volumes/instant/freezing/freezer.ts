// Has Pods stand still while something short is done, one freeze at a time on a machine, and keeps the rest of the
// kubelet from stumbling over that: no container starts meanwhile, and no probe fails for it. The Pods thaw whatever
// becomes of this process.
import { setTimeout as pause } from 'node:timers/promises'
import type { Clock } from '../../../../base/clock.ts'
import { Slots } from '../../../../base/slots.ts'
import { unlessAborted } from '../../../../base/unless-aborted.ts'
import { noInstant } from '../errors.ts'
import { disturbedRepeats, freezeLeastMs, freezeMostMs, startsPatienceMs } from '../limits.ts'
import { type FreezeStep, groupFreezer } from './cgroup-freezer.ts'
import { FreezeNote } from './freeze-note.ts'
import { signalFreezer } from './signal-freezer.ts'

/** A Pod with containers that run. */
export interface RunningPod {
  readonly uid: string
  /** Its control group, if it has one. */
  readonly group: string | undefined
  readonly containers: readonly { readonly id: string; readonly pid: number }[]
}

/** What is to be done while Pods stand still. */
export interface FrozenWork {
  readonly volume: string
  /** Asked when no container can start any more. */
  readonly pods: () => Promise<readonly RunningPod[]>
  /** It ends soon after its signal. */
  readonly run: (signal: AbortSignal, pods: readonly RunningPod[]) => Promise<void>
  readonly signal: AbortSignal
}

/** When Pods stood still, and how long. */
export interface Standstill {
  readonly atMs: number
  readonly frozenMs: number
}

interface Freeze {
  /** Empty until they are known. */
  pods: readonly RunningPod[]
  readonly interruption: AbortController
  readonly over: Promise<void>
}

const has = (pods: readonly RunningPod[], containerId: string): boolean =>
  pods.some(({ containers }) => containers.some(({ id }) => id === containerId))

export class Freezer {
  readonly #clock: Pick<Clock, 'wallMs' | 'bootMs'>
  readonly #note: FreezeNote
  readonly #mostMs: number
  readonly #turns = new Slots(1)
  readonly #starts = new Set<Promise<unknown>>()
  /** Probes and hooks that are under way. */
  readonly #attempts = new Set<{ readonly containerId: string; isDisturbed: boolean }>()
  #freeze: Freeze | undefined

  constructor(clock: Pick<Clock, 'wallMs' | 'bootMs'>, wardenDirectory: string, mostMs = freezeMostMs) {
    this.#clock = clock
    this.#note = new FreezeNote(wardenDirectory)
    this.#mostMs = mostMs
  }

  /** Thaws what an earlier daemon left frozen. */
  thawLeftovers(): Promise<void> {
    return this.#turns.run(() => this.#note.thaw())
  }

  /**
   * Does the work while its Pods stand still. Rejects with noInstant if they did not for all of it, and with what the
   * work rejects with.
   */
  whileFrozen(work: FrozenWork): Promise<Standstill> {
    return this.#turns.run(async () => {
      const over = Promise.withResolvers<void>()
      const freeze: Freeze = { pods: [], interruption: new AbortController(), over: over.promise }
      this.#freeze = freeze
      try {
        await this.#awaitStarts(work)
        freeze.pods = await work.pods()
        for (const attempt of this.#attempts) attempt.isDisturbed ||= has(freeze.pods, attempt.containerId)
        return await this.#hold(freeze, work)
      } finally {
        this.#freeze = undefined
        over.resolve()
      }
    })
  }

  /**
   * Starts a container when nothing is frozen: it could write to the volume, and runc refuses to start one in a frozen
   * group.
   */
  async starting<T>(start: () => Promise<T>): Promise<T> {
    while (this.#freeze !== undefined) await this.#freeze.over
    const started = start()
    this.#starts.add(started)
    return started.finally(() => this.#starts.delete(started))
  }

  /**
   * Makes an attempt of a probe or a hook when its container is not frozen, and again if it failed and a freeze came
   * between.
   */
  async undisturbed<T extends { readonly ok: boolean }>(containerId: string, make: () => Promise<T>): Promise<T> {
    for (let repeats = 0; ; repeats++) {
      while (this.#freeze !== undefined && has(this.#freeze.pods, containerId)) await this.#freeze.over
      const attempt = { containerId, isDisturbed: false }
      this.#attempts.add(attempt)
      const result = await make().finally(() => this.#attempts.delete(attempt))
      if (result.ok || !attempt.isDisturbed || repeats === disturbedRepeats) return result
    }
  }

  /**
   * Gives up the freeze if it holds this Pod, which has to stop now: under cgroup v1 not even SIGKILL ends a frozen
   * process.
   */
  release(podUid: string): void {
    if (this.#freeze?.pods.some(({ uid }) => uid === podUid) === true) this.#freeze.interruption.abort()
  }

  async #awaitStarts({ volume, signal }: FrozenWork): Promise<void> {
    const patience = AbortSignal.any([signal, AbortSignal.timeout(startsPatienceMs)])
    await unlessAborted(Promise.allSettled(this.#starts), patience)
    signal.throwIfAborted()
    if (patience.aborted)
      throw noInstant.make({ volume, obstacle: 'other', reason: 'a container on its node is still starting' })
  }

  async #hold({ pods, interruption }: Freeze, { volume, run, signal: given }: FrozenWork): Promise<Standstill> {
    const late = AbortSignal.timeout(this.#mostMs)
    const signal = AbortSignal.any([given, interruption.signal, late])
    const thawedEarly = (cause?: unknown): Error => {
      const reason = late.aborted
        ? `its Pods were thawed after ${this.#mostMs / 1000} s, before the copy finished: use btrfs for a volume of this size`
        : 'its Pods had to be thawed before the copy finished'
      return noInstant.make({ volume, obstacle: late.aborted ? 'time' : 'other', reason }, cause)
    }
    let [startMs, atMs] = [0, 0]
    let running: Promise<unknown> | undefined
    try {
      await this.#note.open(this.#mostMs)
      startMs = this.#clock.bootMs()
      atMs = this.#clock.wallMs()
      const steps = pods.map((pod) => this.#stepOf(pod))
      while (!steps.map((step) => step()).every(Boolean)) await pause(1, undefined, { signal })
      running = Promise.all([run(signal, pods), pause(freezeLeastMs)])
      await unlessAborted(running, signal)
    } catch (error) {
      await this.#note.thaw()
      throw signal.aborted ? thawedEarly(error) : error
    }
    const isWhole = !signal.aborted && this.#note.holds
    await this.#note.thaw()
    const frozenMs = pods.length === 0 ? 0 : this.#clock.bootMs() - startMs
    if (isWhole) return { atMs, frozenMs }
    // The Pods do not wait for work that was given up, but whoever clears it away does.
    await Promise.allSettled([running])
    throw thawedEarly()
  }

  #stepOf({ group, containers }: RunningPod): FreezeStep {
    const byGroup = group === undefined ? undefined : groupFreezer(group, this.#note)
    return (
      byGroup ??
      signalFreezer(
        containers.map(({ pid }) => pid),
        this.#note,
      )
    )
  }
}
