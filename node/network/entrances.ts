// What leads from outside to Services at this machine beside node ports: load balancer addresses, Ingresses and
// Gateways. Guests have none of it, so it is loaded apart from the rest of the network. It decides nothing itself.
import type { Startable } from '../base/lifecycle.ts'
import type { Family } from '../objects/services/ip-families.ts'
import { isIpv6On } from '../platform/ipv6.ts'
import { AddressHolder, type HolderDeps } from './loadbalancer/holder.ts'

export class Entrances implements Startable {
  readonly #holder: AddressHolder
  readonly #routing: Startable

  /** `outside`: the interface towards other machines. */
  constructor(deps: HolderDeps, routing: Startable, self: string, outside: string, families: readonly Family[]) {
    this.#holder = new AddressHolder(deps, {
      self,
      outside,
      families: families.filter((family) => family === 'IPv4' || isIpv6On(outside)),
    })
    this.#routing = routing
  }

  async start(): Promise<void> {
    await this.#holder.start()
    await this.#routing.start()
  }

  async stop(willReturn = false): Promise<void> {
    await this.#routing.stop()
    await this.#holder.stop(willReturn)
  }
}
