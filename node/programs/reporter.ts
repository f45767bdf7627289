// Keeps the annotation up to date by which a Node reports the versions of its programs.
import type { Clock, Timer } from '../base/clock.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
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
  #timer: Timer | undefined
  #isStopped = false

  constructor(deps: ReporterDeps) {
    this.#deps = deps
  }

  /** None before the first survey has ended. */
  get annotations(): { readonly [name: string]: string } {
    return this.#text === undefined ? {} : { [programsAnnotation]: this.#text }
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
    const before = this.#text
    try {
      this.#text = versionsText(await surveyPrograms())
    } catch (error) {
      logger.warn('the versions of programs could not be read', { error })
    }
    if (this.#isStopped) return
    if (this.#text !== before) changed()
    this.#timer = clock.after(surveyEveryMs, () => void this.#survey())
  }
}
