// Keeps the annotations up to date by which a Node reports the versions of its programs, and what it lacks under LXC.
import type { Clock, Timer } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import { surveyLxc } from './lxc.ts'
import { lxcAnnotation, type LxcContainer, lxcText } from './model/lxc.ts'
import { programsAnnotation, versionsText } from './model/versions.ts'
import { surveyPrograms } from './survey.ts'

const surveyEveryMs = 60_000

export interface ReporterDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** `annotations` has changed. */
  readonly changed: () => void
}

export class ProgramReporter implements Startable {
  readonly #deps: ReporterDeps
  #text: string | undefined
  #lxc: LxcContainer | 'none' | undefined
  #timer: Timer | undefined
  #isStopped = false

  constructor(deps: ReporterDeps) {
    this.#deps = deps
  }

  /** None before the first survey has ended. */
  get annotations(): { readonly [name: string]: string | null } {
    return {
      ...(this.#text === undefined ? {} : { [programsAnnotation]: this.#text }),
      ...(this.#lxc === undefined ? {} : { [lxcAnnotation]: this.#lxc === 'none' ? null : lxcText(this.#lxc) }),
    }
  }

  async start(): Promise<void> {
    void this.#survey()
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
  }

  async #survey(): Promise<void> {
    const { clock, logger, changed } = this.#deps
    const before = JSON.stringify(this.annotations)
    try {
      this.#text = versionsText(await surveyPrograms())
    } catch (error) {
      logger.warn('the versions of programs could not be read', { error })
    }
    await this.#surveyLxc()
    if (this.#isStopped) return
    if (JSON.stringify(this.annotations) !== before) changed()
    this.#timer = clock.after(surveyEveryMs, () => void this.#survey())
  }

  /** A container loses nothing without a restart, but the host may load a module meanwhile. */
  async #surveyLxc(): Promise<void> {
    if (this.#lxc === 'none' || this.#lxc?.lacks.length === 0) return
    try {
      this.#lxc = (await surveyLxc()) ?? 'none'
    } catch (error) {
      this.#deps.logger.warn('the settings of the LXC container could not be checked', { error })
    }
  }
}
