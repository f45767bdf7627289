// Asks this machine's router to forward WireGuard's UDP port, by NAT-PMP (RFC 6886) or UPnP, with Debian's `natpmpc`
// and `upnpc`. A router is asked only once some machine is reached through a relay: a cluster on one LAN, or one whose
// NATs can be punched, opens nothing. A mapping ends by itself an hour after the daemon.
import { isHost, isPublic } from '../../protocol/paths/endpoints.ts'
import type { Endpoint } from '../../protocol/paths/types.ts'
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { runCommand } from '../platform/processes.ts'
import { mappingLifeMs, mappingRenewMs, mappingTimeoutMs } from './limits.ts'

/** Each machine of a home asks for another port, by its address: this one and the last octet. */
const firstOuterPort = 47_000

function endpointOf(host: string | undefined, port: string | undefined): Endpoint | undefined {
  // Behind a carrier's NAT the router's own address leads nowhere.
  return host !== undefined && port !== undefined && isHost(host) && isPublic(host)
    ? { host, port: Number(port) }
    : undefined
}

/** The mapped endpoint in what `natpmpc -a` prints. */
export const readNatPmp = (printed: string): Endpoint | undefined =>
  endpointOf(
    /^Public IP address : ([\d.]+)/m.exec(printed)?.[1],
    /^Mapped public port (\d{1,5}) protocol UDP/m.exec(printed)?.[1],
  )

/** The mapped endpoint in what `upnpc -a` prints. */
export function readUpnp(printed: string): Endpoint | undefined {
  const [, host, port] = /^external ([\d.]+):(\d{1,5}) UDP is redirected/m.exec(printed) ?? []
  return endpointOf(host, port)
}

export class PortMapping {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #port: number
  readonly #isAllowed: boolean
  readonly #stopping = new AbortController()
  /** The last question to a router, from this address of the machine. */
  #asked: { readonly address: string; readonly atMs: number; readonly endpoint: Endpoint | undefined } | undefined

  constructor(deps: { readonly clock: Clock; readonly logger: Logger }, port: number, isAllowed: boolean) {
    this.#deps = deps
    this.#port = port
    this.#isAllowed = isAllowed
  }

  /** What leads to the machine at this address; none or one. */
  endpoints(address: string): readonly Endpoint[] {
    return this.#asked?.address === address && this.#asked.endpoint !== undefined ? [this.#asked.endpoint] : []
  }

  /** To be called now and then. `isNeeded`: some machine is reached through a relay. */
  tick(address: string, isNeeded: boolean): void {
    const nowMs = this.#deps.clock.bootMs()
    const [endpoint] = this.endpoints(address)
    const isDue = this.#asked?.address !== address || nowMs - this.#asked.atMs >= mappingRenewMs
    if (!this.#isAllowed || !isDue || (!isNeeded && endpoint === undefined)) return
    this.#asked = { address, atMs: nowMs, endpoint }
    void this.#ask(address, nowMs)
  }

  stop(): void {
    this.#stopping.abort()
  }

  async #ask(address: string, atMs: number): Promise<void> {
    const outer = String(firstOuterPort + Number(address.split('.').at(-1)))
    const [inner, seconds] = [String(this.#port), String(mappingLifeMs / 1_000)]
    const printed = async (program: string, ...args: readonly string[]): Promise<string> =>
      this.#stopping.signal.aborted
        ? ''
        : (await runCommand(program, args, { timeoutMs: mappingTimeoutMs, signal: this.#stopping.signal })).stdout
    const endpoint =
      readNatPmp(await printed('natpmpc', '-a', outer, inner, 'udp', seconds)) ??
      readUpnp(await printed('upnpc', '-m', address, '-e', 'shoal', '-a', address, inner, outer, 'UDP', seconds))
    if (this.#asked?.atMs !== atMs) return
    if (endpoint !== undefined && this.#asked.endpoint === undefined)
      this.#deps.logger.info("the router forwards WireGuard's port", { ...endpoint })
    this.#asked = { address, atMs, endpoint }
  }
}
