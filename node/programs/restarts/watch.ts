// Looks now and then whether a long-running program or one of its libraries was replaced on disk. What restarts it is
// loaded only then.
import { afterAbout, type Timer } from '../../base/clock.ts'
import type { Startable } from '../../base/lifecycle.ts'
import { restartAnnotation, restartOf } from '../model/restarts.ts'
import { Processes } from './processes.ts'
import type { Restarter } from './restarter.ts'
import type { RestartDeps } from './types.ts'

/** A look reads a few files in /proc. */
const lookEveryMs = 20_000
/** While a restart is near. */
const busyLookEveryMs = 2_000

/** See the head of this file. */
export class RestartWatch implements Startable {
  readonly #deps: RestartDeps
  readonly #processes: Processes
  #restarter: Restarter | undefined
  #timer: Timer | undefined
  #isStopped = false

  constructor(deps: RestartDeps) {
    this.#deps = deps
    this.#processes = new Processes(deps.criEndpoint)
  }

  /** For the Node. Null removes one. What an earlier daemon has said stays until the first look. */
  get annotations(): { readonly [name: string]: string | null } {
    if (this.#restarter === undefined) return {}
    const { said } = this.#restarter
    return { [restartAnnotation]: said === undefined ? null : JSON.stringify(said) }
  }

  async start(): Promise<void> {
    this.#lookAfter(lookEveryMs)
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    this.#timer?.cancel()
    this.#restarter?.stop()
  }

  #lookAfter(delayMs: number): void {
    if (this.#isStopped) return
    this.#timer = afterAbout(this.#deps.clock, delayMs, () => {
      void this.#look()
        .catch((error: unknown) => this.#deps.logger.error('outdated programs could not be looked after', { error }))
        .then(() => this.#lookAfter(this.#restarter?.isBusy === true ? busyLookEveryMs : lookEveryMs))
    })
  }

  async #look(): Promise<void> {
    const outdated = this.#processes.outdated()
    if (this.#restarter === undefined) {
      const said = restartOf(this.#deps.ownNode())
      if (outdated.length === 0 && said === undefined) return
      const [{ Restarter }, { MachinePrograms }] = await Promise.all([import('./restarter.ts'), import('./machine.ts')])
      this.#restarter = new Restarter(this.#deps, new MachinePrograms(this.#deps), said)
    }
    if (!this.#isStopped) await this.#restarter.look(outdated)
  }
}
