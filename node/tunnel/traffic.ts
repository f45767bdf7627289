// Looks to which addresses this machine and its Pods send, so that a large cluster has paths only where they are used.
// The kernel notes them (rules.ts); nothing waits for this, since a hub carries the packets meanwhile.
import type { Clock, Timer } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { nftRefused } from '../network/nft.ts'
import { runCommand } from '../platform/processes.ts'
import { commandTimeoutMs } from './limits.ts'
import { addressesInUse, listTable } from './rules.ts'

export interface TrafficDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** Until the next look. */
  readonly pauseMs: () => number
  /** Addresses of machines, and the first of each range of Pods. */
  readonly seen: (addresses: readonly string[]) => void
}

export class Traffic {
  readonly #deps: TrafficDeps
  /** Stays while a look is under way. */
  #timer: Timer | undefined
  #failure: string | undefined

  constructor(deps: TrafficDeps) {
    this.#deps = deps
  }

  /** Begins or ends looking. */
  watch(isWanted: boolean): void {
    if (isWanted && this.#timer === undefined) this.#plan()
    if (isWanted) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #plan(): void {
    const timer = this.#deps.clock.after(this.#deps.pauseMs(), () => void this.#look(timer))
    this.#timer = timer
  }

  async #look(timer: Timer): Promise<void> {
    const addresses = await this.#read().catch((error: unknown) => {
      if (messageOf(error) !== this.#failure)
        this.#deps.logger.warn("the tunnel's traffic could not be read; it goes through a hub", { error })
      this.#failure = messageOf(error)
      return []
    })
    if (this.#timer !== timer) return
    this.#plan()
    this.#deps.seen(addresses)
  }

  async #read(): Promise<readonly string[]> {
    const { status, stdout, stderr } = await runCommand('nft', listTable, { timeoutMs: commandTimeoutMs })
    if (status !== 0) throw nftRefused(stderr)
    this.#failure = undefined
    return addressesInUse(stdout)
  }
}
