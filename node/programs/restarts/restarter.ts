// Takes this node through the restart of an outdated program: it checks the new files, waits for its turn, ends the
// process, and keeps the turn until the new one has proved that it works.
import { planRestart, type Restart, type Step, textMostChars } from '../model/restarts.ts'
import { longRunning, type Outdated, type Programs, type RestartDeps } from './types.ts'

/** A program that does not work this long after its restart has failed. It is still checked afterwards. */
export const proofMostMs = 120_000
/** A package manager that runs longer, as in an upgrade of the distribution, no longer delays an urgent restart. */
export const packageManagerMostMs = 60_000

type Deps = Pick<RestartDeps, 'clock' | 'logger' | 'nodeName' | 'cluster' | 'hindrance' | 'changed'>

/** An old containerd starts the new shim, whose answers it may not understand. */
const isUrgent = ({ program, isItself }: Outdated): boolean => program === 'containerd' && isItself

/** See the head of this file. */
export class Restarter {
  readonly #deps: Deps
  readonly #programs: Programs
  #said: Restart | undefined
  /** When the process was ended, while the new one has not proved itself. */
  #endedMs: number | undefined
  #outdatedSinceMs: number | undefined
  #askingSinceMs: number | undefined
  #isSettling = false
  #isStopped = false

  /** `said`: what the Node says from an earlier daemon, whose restart this one sees to its end. */
  constructor(deps: Deps, programs: Programs, said: Restart | undefined) {
    this.#deps = deps
    this.#programs = programs
    this.#said = said
    if (said?.stage === 'restarting' || said?.stage === 'failed') this.#endedMs = deps.clock.bootMs()
  }

  /** What the Node is to say. */
  get said(): Restart | undefined {
    return this.#said
  }

  /** Whether the next look should come soon. */
  get isBusy(): boolean {
    return this.#isSettling || this.#said?.stage === 'waiting' || this.#said?.stage === 'restarting'
  }

  /** No process is ended from now on. */
  stop(): void {
    this.#isStopped = true
  }

  /** Does what is due. */
  async look(outdated: readonly Outdated[]): Promise<void> {
    this.#isSettling = false
    const unproven = this.#endedMs === undefined ? undefined : this.#said
    // While one program does not work, only a further replacement of that one is started.
    const next = outdated.find(({ program }) => unproven === undefined || program === unproven.program)
    if (next !== undefined) return this.#approach(next)
    this.#outdatedSinceMs = undefined
    this.#askingSinceMs = undefined
    if (unproven === undefined) this.#say(undefined)
    else await this.#prove(unproven)
  }

  async #approach(outdated: Outdated): Promise<void> {
    const { clock, nodeName, cluster, hindrance } = this.#deps
    const { program } = outdated
    this.#outdatedSinceMs ??= clock.bootMs()
    const mayWait = !isUrgent(outdated) || clock.bootMs() - this.#outdatedSinceMs < packageManagerMostMs
    if (mayWait && this.#programs.isPackageManagerRunning()) return this.#standBack()
    const successor = await this.#programs.successorOf(outdated)
    if (successor === undefined) {
      this.#isSettling = true
      return this.#standBack()
    }

    const { version, objection } = successor
    const reason = objection ?? (isUrgent(outdated) ? undefined : hindrance())
    // The others must go on hearing of a failure.
    if (reason !== undefined && this.#said?.stage === 'failed') return
    this.#endedMs = undefined
    this.#askingSinceMs ??= clock.bootMs()
    const waitedMs = clock.bootMs() - this.#askingSinceMs
    const own = { name: nodeName, said: this.#said, program, version, isUrgent: isUrgent(outdated), waitedMs }
    const step: Step = reason === undefined ? this.#plan(own, cluster()) : { stage: 'held', reason }
    if (step === 'restart') return this.#restart(outdated, version)
    if (step.stage === 'held') this.#askingSinceMs = undefined
    this.#say({ program, version, ...step })
  }

  /** A program that has failed serves nobody, so its replacement needs no turn. */
  #plan(...asked: Parameters<typeof planRestart>): Step {
    return this.#said?.stage === 'failed' ? 'restart' : planRestart(...asked)
  }

  /** Leaves the queue. */
  #standBack(): void {
    this.#askingSinceMs = undefined
    if (this.#endedMs === undefined && this.#said?.stage !== 'held') this.#say(undefined)
  }

  async #restart(outdated: Outdated, version: string): Promise<void> {
    if (this.#isStopped) return
    const { program, isItself } = outdated
    this.#say({ program, version, stage: 'restarting', reason: '' })
    this.#deps.logger.warn('a program is restarted, because it or a library was replaced on disk', {
      program,
      version,
      replaced: isItself ? 'program' : 'library',
    })
    await this.#programs.end(outdated)
    this.#endedMs = this.#deps.clock.bootMs()
  }

  async #prove({ program, version, stage }: Restart): Promise<void> {
    const { clock, logger } = this.#deps
    const known = longRunning.find((one) => one === program)
    const reason = known === undefined ? undefined : await this.#programs.problemOf(known)
    if (reason === undefined) {
      logger.info('a program works after its restart', { program })
      this.#endedMs = undefined
      return this.#say(undefined)
    }
    // The reason may name another container each time, which is not worth a write.
    if (stage === 'failed' || clock.bootMs() - (this.#endedMs ?? 0) < proofMostMs) return
    logger.error('a program does not work after its restart', { program, version, reason })
    this.#say({ program, version, stage: 'failed', reason })
  }

  #say(next: Omit<Restart, 'sinceMs'> | undefined): void {
    const { clock, changed } = this.#deps
    const restart = next && { ...next, reason: next.reason.slice(0, textMostChars), sinceMs: clock.wallMs() }
    const fields = ['program', 'version', 'stage', 'reason'] as const
    if (fields.every((field) => restart?.[field] === this.#said?.[field])) return
    this.#said = restart
    changed()
  }
}
