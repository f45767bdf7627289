// What is known of the link with one other machine: whether probes get through, where its packets come from, how large
// they may be, and whether anything at all still arrives.
import { endpointText, isLoopback } from './endpoints.ts'
import { quietMs } from './limits.ts'
import { PathMtu } from './path-mtu.ts'
import { Probes } from './probes.ts'
import type { Endpoint, LinkSample } from './types.ts'

export class Link {
  readonly probes: Probes
  #sizes: PathMtu
  #deviceMtu: number
  #endpoint: Endpoint | undefined
  #receivedBytes: number | undefined = 0
  #receivedMs = Number.NEGATIVE_INFINITY
  #sampledMs = Number.NEGATIVE_INFINITY

  constructor(deviceMtu: number, nowMs: number) {
    this.probes = new Probes(nowMs)
    this.#deviceMtu = deviceMtu
    this.#sizes = new PathMtu(deviceMtu)
  }

  get sizes(): PathMtu {
    return this.#sizes
  }

  /** Where the device sends to; undefined until it has been asked after a reset. */
  get endpoint(): Endpoint | undefined {
    return this.#endpoint
  }

  get isOverTcp(): boolean {
    return this.#endpoint !== undefined && isLoopback(this.#endpoint)
  }

  /** Notes what the device says; answers whether the endpoint is another one. */
  sampled({ endpoint, receivedBytes }: LinkSample, nowMs: number): boolean {
    if (receivedBytes > (this.#receivedBytes ?? receivedBytes)) this.#receivedMs = nowMs
    this.#receivedBytes = receivedBytes
    this.#sampledMs = nowMs
    const [before, after] = [this.#endpoint, endpoint].map((one) => (one === undefined ? '' : endpointText(one)))
    this.#endpoint = endpoint
    if (before !== after && before !== '') this.#sizes = new PathMtu(this.#deviceMtu)
    return before !== after
  }

  /**
   * Whether the device has just said that nothing arrives. A link may carry Pods' traffic while the other machine's
   * daemon is away.
   */
  isQuiet(nowMs: number): boolean {
    return nowMs - this.#sampledMs < quietMs / 2 && this.#sampledMs - this.#receivedMs >= quietMs
  }

  /** This machine is somewhere else: what arrived before does not count, and packets may have to be smaller. */
  moved(deviceMtu: number): void {
    this.#receivedBytes = undefined
    this.#receivedMs = Number.NEGATIVE_INFINITY
    this.#deviceMtu = deviceMtu
    this.#sizes = new PathMtu(deviceMtu)
  }

  /** The driver ends the session. */
  reset(nowMs: number): void {
    this.probes.reset(nowMs)
    this.#endpoint = undefined
    this.#receivedBytes = 0
    this.#receivedMs = Number.NEGATIVE_INFINITY
    this.#sizes = new PathMtu(this.#deviceMtu)
  }
}
