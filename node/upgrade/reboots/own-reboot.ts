// This machine's part in turns to reboot: it asks for one while its system wants a reboot, and reboots once it has
// leave for this very boot. It is asked only where Shoal is installed and systemd runs it (station.ts), never in a
// container or on a machine of `shoal up`.
import { existsSync, readFileSync } from 'node:fs'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { runCommand } from '../../platform/processes.ts'
import type { RebootRequest, Turn } from './records.ts'
import { isInWindow } from './window.ts'

/** What is asked of the operating system. */
export interface System {
  readonly bootId: string
  readonly wantsReboot: () => boolean
  /** Answers why not, if it is refused. */
  readonly reboot: () => Promise<string | undefined>
}

/** That of this machine. */
export const realSystem = (): System => ({
  bootId: readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(),
  wantsReboot: () => existsSync('/run/reboot-required'),
  reboot: async () => {
    const { status, stderr } = await runCommand('systemctl', ['reboot'])
    return status === 0 ? undefined : `systemctl reboot ended with ${status}: ${stderr.trim()}`
  },
})

export class OwnReboot {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger; readonly system: System }
  readonly #windows: readonly string[]
  /** The turn that was acted on last, and how that went. */
  #attempt: { readonly sinceMs: number; readonly failure: string | undefined } | undefined

  constructor(
    deps: { readonly clock: Clock; readonly logger: Logger; readonly system: System },
    windows: readonly string[],
  ) {
    this.#deps = deps
    this.#windows = windows
  }

  /**
   * Reboots if `turn`, which is this machine's, says so. Answers what the machine has to say; undefined while it needs
   * no reboot.
   */
  async attend(turn: Turn | undefined): Promise<RebootRequest | undefined> {
    const { clock, logger, system } = this.#deps
    if (!system.wantsReboot()) return undefined
    const { bootId } = system
    if (turn?.stage === 'rebooting' && turn.bootId === bootId) {
      if (this.#attempt?.sinceMs !== turn.sinceMs) {
        logger.warn('it is the turn of this machine to reboot')
        this.#attempt = { sinceMs: turn.sinceMs, failure: await system.reboot() }
      }
      const { failure } = this.#attempt
      return failure === undefined ? { bootId } : { bootId, failure }
    }
    const now = new Date(clock.wallMs())
    const isOpen = isInWindow(this.#windows, { day: now.getDay(), minute: now.getHours() * 60 + now.getMinutes() })
    return isOpen ? { bootId } : { bootId, waitsFor: this.#windows.join(', ') }
  }
}
