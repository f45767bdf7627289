// Whether this machine shuts down. The daemon never speaks to systemd about that: watch.sh does, and tells it through
// the control socket. So a daemon in a container or on a machine of `shoal up` has nothing to do with the shutdown of
// its host.
import { existsSync } from 'node:fs'
import type { Startable } from '../base/lifecycle.ts'
import type { ControlRoutes } from '../control/control-server.ts'
import { handling } from '../control/handlers.ts'
import { publishedTtlMs } from '../public-dns/model/status.ts'
import type { SequenceDeps } from './sequence.ts'

/**
 * watch.sh keeps it while the machine shuts down, for a daemon that starts in that time. It does not outlive the boot.
 */
export const shutdownMark = '/run/shoal/shutting-down'

export interface ShutdownDeps extends SequenceDeps {
  /** `isUnderWay` has changed. Resolves once this peer has given up or taken back what it does for the cluster. */
  readonly changed: () => Promise<void>
}

export class Shutdown implements Startable {
  readonly #deps: ShutdownDeps
  #isUnderWay: boolean
  #running: { readonly done: Promise<void>; readonly cancel: AbortController } | undefined

  constructor(deps: ShutdownDeps, mark = shutdownMark) {
    this.#deps = deps
    this.#isUnderWay = existsSync(mark)
  }

  get isUnderWay(): boolean {
    return this.#isUnderWay
  }

  start(): Promise<void> {
    return Promise.resolve()
  }

  /** The next daemon goes on with it. */
  stop(): Promise<void> {
    this.#running?.cancel.abort()
    return Promise.resolve()
  }

  /** Resolves when the machine may go down. Whoever asks again waits for the same. */
  begin(): Promise<void> {
    if (this.#running !== undefined) return this.#running.done
    this.#isUnderWay = true
    const cancel = new AbortController()
    this.#running = { done: this.#run(cancel.signal), cancel }
    return this.#running.done
  }

  /** The machine stays up after all. */
  async cancel(): Promise<void> {
    if (!this.#isUnderWay) return
    this.#deps.logger.warn('the shutdown was cancelled: Pods start again')
    this.#isUnderWay = false
    this.#running?.cancel.abort()
    this.#running = undefined
    for (const each of this.#deps.pods() ?? []) each.resume()
    await this.#deps.changed()
  }

  /** For watch.sh. */
  routes(): ControlRoutes {
    return handling({ shutDown: () => this.begin(), cancelShutdown: () => this.cancel() })
  }

  async #run(cancelled: AbortSignal): Promise<void> {
    const { logger, changed, hasQuorum, nodes, name } = this.#deps
    // Read first: the annotation goes as soon as the cluster knows of the shutdown.
    const dnsTtlMs = hasQuorum() ? publishedTtlMs(nodes(), name) : 0
    logger.warn('the machine shuts down: its Pods are stopped')
    const [{ shutDownInOrder }] = await Promise.all([import('./sequence.ts'), changed()])
    await shutDownInOrder({ ...this.#deps, dnsTtlMs }, cancelled)
    if (!cancelled.aborted) logger.info('the machine may go down')
  }
}
