// Turns what the choice of paths wants dialled into endpoints for the device: resolves DNS names, and opens and closes
// the TCP connections of links that have no UDP. A newer dial of a link takes the place of one that is still under way.
import { lookup } from 'node:dns/promises'
import { isIn, isIpv4, isLoopback, isSpecial } from '../../protocol/paths/endpoints.ts'
import type { Dial, Endpoint, MachineId, Target } from '../../protocol/paths/types.ts'
import { backOffMs } from '../base/back-off.ts'
import { type Clock, delay } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { Carrier } from './carrier.ts'
import type { Reset } from './kernel.ts'
import { lookupMs, udpTrialFirstMs, udpTrialMostMs } from './limits.ts'

export interface DialsDeps {
  readonly clock: Clock
  readonly logger: Logger
  /** `take` has something. */
  readonly changed: () => void
}

/** The IPv4 address of a host; undefined if it has none, or the resolver is silent. */
export async function resolveHost(
  host: string,
  { clock, logger }: Pick<DialsDeps, 'clock' | 'logger'>,
): Promise<string | undefined> {
  if (isIpv4(host)) return host
  const found = lookup(host, { family: 4 }).then(
    ({ address }) => address,
    (error: unknown) => {
      logger.debug('the name of a machine was not resolved', { host, reason: messageOf(error) })
      return undefined
    },
  )
  return Promise.race([found, delay(clock, lookupMs).then(() => undefined)])
}

export class Dials {
  readonly #deps: DialsDeps
  readonly #port: number
  readonly #inside: readonly string[]
  readonly #newest = new Map<MachineId, Dial>()
  #resets = new Map<MachineId, Reset>()
  #points = new Map<MachineId, Endpoint>()
  readonly #carriers = new Map<MachineId, Carrier>()
  /** It outlives a carrier: UDP that works for a trial and not for the device must not end a link every second. */
  readonly #trialPauses = new Map<MachineId, number>()

  /** `port`: of the local WireGuard. `inside`: ranges that are never dialled. */
  constructor(deps: DialsDeps, port: number, inside: readonly string[]) {
    this.#deps = deps
    this.#port = port
    this.#inside = inside
  }

  async dial(dial: Dial): Promise<void> {
    const { id } = dial
    this.#close(id)
    this.#newest.set(id, dial)
    const endpoint = dial.kind === 'hangUp' ? undefined : await this.#endpoint(dial, dial.target)
    if (this.#newest.get(id) !== dial) return
    this.#newest.delete(id)
    this.#resets.set(id, { endpoint, isPunch: dial.kind === 'punch' })
    this.#deps.changed()
  }

  /** Whether what the device says of this link is about to be out of date. */
  isPending(id: MachineId): boolean {
    return this.#newest.has(id) || this.#resets.has(id)
  }

  /** What is to be set: entries that are made anew, and endpoints of those that keep their session. */
  take(): { readonly resets: ReadonlyMap<MachineId, Reset>; readonly points: ReadonlyMap<MachineId, Endpoint> } {
    const taken = { resets: this.#resets, points: this.#points }
    this.#resets = new Map()
    this.#points = new Map()
    return taken
  }

  /** This machine may be somewhere else. */
  moved(): void {
    this.#trialPauses.clear()
    for (const carrier of this.#carriers.values()) carrier.moved()
  }

  /** The device sends there now. If that is no carrier, the other machine has found a way by UDP. */
  sampled(id: MachineId, endpoint: Endpoint | undefined): void {
    if (endpoint !== undefined && !isLoopback(endpoint) && this.#carriers.has(id)) this.#close(id)
  }

  /** Ends all that is for other machines than these. */
  keep(ids: ReadonlySet<MachineId>): void {
    for (const id of [...this.#carriers.keys(), ...this.#newest.keys()]) if (!ids.has(id)) this.#close(id)
  }

  #close(id: MachineId): void {
    this.#carriers.get(id)?.close()
    for (const map of [this.#carriers, this.#newest, this.#resets, this.#points]) map.delete(id)
  }

  async #endpoint(dial: Dial, { host: name, port, transport }: Target): Promise<Endpoint | undefined> {
    const { id } = dial
    const host = await resolveHost(name, this.#deps)
    if (host === undefined || isSpecial(host) || isIn(host, this.#inside) || this.#newest.get(id) !== dial)
      return undefined
    if (transport === 'udp') return { host, port }
    const carrier = new Carrier(
      {
        clock: this.#deps.clock,
        trialPauseMs: () => {
          const pauses = (this.#trialPauses.get(id) ?? 0) + 1
          this.#trialPauses.set(id, pauses)
          return backOffMs(pauses, udpTrialFirstMs, udpTrialMostMs)
        },
        broke: () => void this.#trialPauses.delete(id),
        udpWorks: () => {
          this.#close(id)
          this.#points.set(id, { host, port })
          this.#deps.changed()
        },
      },
      { host, port },
      this.#port,
    )
    const local = await carrier.open()
    if (this.#newest.get(id) === dial) this.#carriers.set(id, carrier)
    else carrier.close()
    return local
  }
}
