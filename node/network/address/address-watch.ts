// Notices that this machine has got another address while the daemon runs: another network, another lease. Certificates, the Node,
// the overlay and what others dial all say the old one, so the daemon ends and its supervisor starts it with the new one; Pods run
// on meanwhile. A machine that is in no network waits for one.
import { afterAbout, type Clock, type Timer } from '../../base/clock.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import { addressCheckMs } from './limits.ts'
import type { addressesNow } from './own-address.ts'

export interface AddressWatchDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly addresses: () => ReturnType<typeof addressesNow>
  readonly moved: () => void
}

export class AddressWatch implements Startable {
  readonly #deps: AddressWatchDeps
  readonly #address: string
  #timer: Timer | undefined
  #wasMissing = false

  /** `address`: what the daemon began with. */
  constructor(deps: AddressWatchDeps, address: string) {
    this.#deps = deps
    this.#address = address
  }

  start(): Promise<void> {
    this.#timer = afterAbout(this.#deps.clock, addressCheckMs, () => this.#look())
    return Promise.resolve()
  }

  stop(): Promise<void> {
    this.#timer?.cancel()
    return Promise.resolve()
  }

  #look(): void {
    const { all, preferred } = this.#deps.addresses()
    const isMissing = !all.includes(this.#address)
    // Twice in a row: a lease that is renewed may take the address away for a moment.
    if (isMissing && this.#wasMissing && preferred !== undefined) {
      this.#deps.logger.warn('this machine has another address; the daemon ends to be started with it', { before: this.#address, now: preferred })
      this.#deps.moved()
      return
    }
    this.#wasMissing = isMissing
    void this.start()
  }
}
