// Where a machine in the tunnel is, seen from outside: its networks, and the addresses under which other machines and
// people reach it. All of it may change while the daemon runs, so it is asked for again and again.
import { distinct, hostOf, isIpv4, isPublic } from '../../../protocol/paths/endpoints.ts'
import type { Endpoint } from '../../../protocol/paths/types.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { NodeAddress } from '../../objects/generated/core-v1.ts'
import { multiaddrOf } from '../../peer/addresses.ts'
import { type Interfaces, interfacesNow } from '../../platform/kernel/interfaces.ts'
import { resolveHost } from '../dials.ts'
import { addressBeside, outerNetworks } from '../../network/address/own-address.ts'

export class Outside {
  readonly #deps: { readonly clock: Clock; readonly logger: Logger }
  readonly #named: string
  readonly #port: number
  #resolved: string | undefined
  #address: string
  #last: { readonly interfaces: Interfaces; readonly networks: readonly string[] } | undefined

  /** `named`: what --address says. `address`: one that the machine has at the start. */
  constructor(deps: { readonly clock: Clock; readonly logger: Logger }, named: string, address: string, port: number) {
    this.#deps = deps
    this.#named = named
    this.#address = address
    this.#port = port
    this.#resolved = isIpv4(named) ? named : undefined
  }

  /** Looks the name up again: a home's may lead somewhere else every day. */
  async resolve(): Promise<void> {
    if (this.#named !== '') this.#resolved = (await resolveHost(this.#named, this.#deps)) ?? this.#resolved
  }

  /**
   * The machine's addresses with their prefixes, the preferred one first. If people have named one that it has, only
   * that.
   */
  networks(): readonly string[] {
    // This is the same object until an address or the default route changes.
    const interfaces = interfacesNow()
    if (this.#last?.interfaces === interfaces) return this.#last.networks
    const all = outerNetworks(interfaces)
    const named = all.filter((network) => hostOf(network) === this.#named)
    const networks = named.length > 0 ? named : all
    // A machine that is in no network for a while keeps the address that it had.
    this.#address = hostOf(networks[0] ?? this.#address)
    this.#last = { interfaces, networks }
    return networks
  }

  /** The preferred address, as `networks` found it last. */
  get address(): string {
    return this.#address
  }

  /** The name or address that people are given. */
  get host(): string {
    return this.#named === '' ? this.#address : this.#named
  }

  /** What people have said leads here. */
  declared(): readonly Endpoint[] {
    const hosts = [this.#named, this.#resolved ?? ''].filter((host) => host !== '' && host !== this.#address)
    return [...new Set(hosts)].map((host) => ({ host, port: this.#port }))
  }

  /** Multiaddrs for the machine's record. */
  endpoints(): readonly string[] {
    return [...new Set([this.host, this.#address])].map((host) => multiaddrOf({ host, port: this.#port }))
  }

  /** For the Node's status. A name that leads to loopback, as a host's own name does on Debian, says nothing. */
  nodeAddresses(): readonly NodeAddress[] {
    const isUseful = this.#resolved !== undefined && (this.#resolved === this.#named || isPublic(this.#resolved))
    const addresses = [isUseful ? this.#resolved : undefined, this.#address, addressBeside(this.#address)].filter(
      (address) => address !== undefined,
    )
    const names = this.#named === '' || isIpv4(this.#named) ? [] : [{ type: 'ExternalDNS', address: this.#named }]
    return [...distinct(addresses, String).map((address) => ({ type: 'ExternalIP', address })), ...names]
  }
}
