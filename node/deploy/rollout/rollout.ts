// Rolls workloads out in the order of `depends_on`, tells how each stands whenever that changes, and ends when all are
// done or one has failed. It takes nothing back.
import type { Dependency } from '../compose/types.ts'
import { podSpecOf } from '../convert/live.ts'
import { membersOf } from '../convert/sidecars/views.ts'
import type { Workload } from '../convert/types.ts'
import { healthOf, type Running } from './health.ts'
import { keyOf } from './kinds.ts'
import { readRunning } from './reading.ts'
import { pause, type Session } from './session.ts'
import { isStarting, judge, meets, type Verdict, wordsOf } from './verdict.ts'

/** A service's part in a rollout. */
export interface Step {
  readonly workload: Workload
  /** Writes its object; undefined if that is as it should be. */
  readonly write: (() => Promise<void>) | undefined
  /** Whether the others go on if it fails. */
  readonly isTolerated: boolean
  /** Whether a Job must end although no other step waits for it. */
  readonly isAwaited?: boolean
  /** The services that it is about, if not all of its workload. */
  readonly title?: string | undefined
}

/** A service that did not make it. */
export interface Failure {
  readonly workload: Workload
  /** Such as `does not stay up`. */
  readonly reason: string
}

/** `fatal` has ended the rollout. */
export interface RolloutResult {
  readonly fatal: Failure | undefined
  readonly tolerated: readonly Failure[]
}

/** See the head of this file. `timeoutMs`: see `Look`. */
export function rollOut(
  session: Session,
  steps: readonly Step[],
  timeoutMs: number | undefined,
): Promise<RolloutResult> {
  return new Rollout(session, steps, timeoutMs).run()
}

function hasVolume({ workload }: Step): boolean {
  const volumes = podSpecOf(workload.object)?.volumes ?? []
  return volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined)
}

class Rollout {
  readonly #session: Session
  readonly #steps: readonly Step[]
  readonly #timeoutMs: number | undefined
  /** These three go by the names of services. */
  readonly #begun = new Set<string>()
  readonly #verdicts = new Map<string, Verdict>()
  readonly #said = new Map<string, string>()

  constructor(session: Session, steps: readonly Step[], timeoutMs: number | undefined) {
    this.#session = session
    this.#steps = steps
    this.#timeoutMs = timeoutMs
  }

  async run(): Promise<RolloutResult> {
    const { clock } = this.#session
    for (;;) {
      const hasBegunMore = await this.#beginWhatMay()
      const askedMs = clock.bootMs()
      const running = await readRunning(this.#session)
      for (const step of this.#steps) this.#look(step, running)
      const failures = this.#steps.flatMap((step) => this.#failureOf(step) ?? [])
      const fatal = failures.find(({ workload }) => this.#isFatal(workload))
      const isOver = this.#steps.every(
        (step) => this.#verdictOf(step)?.isDone === true || this.#failureOf(step) !== undefined,
      )
      if (fatal !== undefined || isOver)
        return { fatal, tolerated: failures.filter(({ workload }) => !this.#isFatal(workload)) }
      if (!hasBegunMore) await pause(this.#session, clock.bootMs() - askedMs)
    }
  }

  #verdictOf({ workload }: Step): Verdict | undefined {
    return this.#verdicts.get(workload.service)
  }

  #failureOf(step: Step): Failure | undefined {
    const reason = this.#verdictOf(step)?.failure
    return reason === undefined ? undefined : { workload: step.workload, reason }
  }

  /** A failure that is tolerated by itself still ends the rollout if a change cannot be made without that service. */
  #isFatal({ service }: Workload): boolean {
    const isRequiredBy = ({ workload }: Step): boolean =>
      workload.dependsOn.some((one) => one.service === service && one.required)
    const waiting = this.#steps.filter(
      ({ workload, write }) => write !== undefined && !this.#begun.has(workload.service),
    )
    return (
      waiting.some(isRequiredBy) || this.#steps.some((step) => step.workload.service === service && !step.isTolerated)
    )
  }

  #isSettled({ service, condition }: Dependency): boolean {
    if (!this.#steps.some(({ workload }) => workload.service === service)) return true
    const verdict = this.#verdicts.get(service)
    return verdict !== undefined && (meets(verdict, condition) || verdict.failure !== undefined)
  }

  async #beginWhatMay(): Promise<boolean> {
    const due = this.#steps.filter(
      ({ workload }) => !this.#begun.has(workload.service) && workload.dependsOn.every((one) => this.#isSettled(one)),
    )
    // The scheduler places the other services by the volumes, so those come first.
    for (const { workload, write } of [...due.filter(hasVolume), ...due.filter((step) => !hasVolume(step))]) {
      await write?.()
      this.#begun.add(workload.service)
    }
    return due.length > 0
  }

  #look(step: Step, running: Running): void {
    const { workload } = step
    const { service } = workload
    if (!this.#begun.has(service)) return
    const last = this.#verdicts.get(service)
    const live = running.workloads.find((object) => keyOf(object) === keyOf(workload.object))
    const needs = (other: Step): readonly Dependency[] =>
      other.workload.dependsOn.filter((one) => one.service === service)
    const others = this.#steps.filter((other) => other !== step && needs(other).length === 0)
    // What was failing before, and is not touched, is not waited for.
    const isExcusable = step.write !== undefined || !step.isTolerated
    const verdict = judge(last, {
      workload,
      health: healthOf(live ?? workload.object, running),
      isAwaited:
        step.isAwaited ??
        this.#steps.flatMap(needs).some(({ condition }) => condition === 'service_completed_successfully'),
      areOthersStarting: isExcusable && others.flatMap((other) => this.#verdictOf(other) ?? []).some(isStarting),
      timeoutMs: this.#timeoutMs,
      nowMs: this.#session.clock.bootMs(),
    })
    this.#verdicts.set(service, verdict)
    const words = wordsOf(workload.object, verdict)
    const isUntouched = step.write === undefined && last === undefined && verdict.isDone
    if (words === undefined || words === this.#said.get(service)) return
    const title = step.title ?? [service, ...membersOf(workload.object)].join(', ')
    this.#session.say(`${title}: ${isUntouched ? 'unchanged' : words}`)
    this.#said.set(service, words)
  }
}
