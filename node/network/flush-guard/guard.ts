// Holds the tables of rules.ts in the kernel. `flush ruleset` skips them, because they belong to a socket of this
// process. They end with it, so they never stop Pods' packets while no daemon is there to restore the proxy's.
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { NetlinkSocket } from '../../platform/kernel/netlink-socket.ts'
import { listTable } from '../nft.ts'
import { bridgeTable } from '../overlay/bridged.ts'
import { netfilterProtocol } from '../tables/monitor.ts'
import { creation, type OwnedTable } from './messages.ts'
import { bridgeGuard, type GuardedPods, routerGuard } from './rules.ts'

/** Turns a flush of the ruleset into a short delay for Pods' connections. It needs Linux 5.13. */
export class FlushGuard {
  readonly #pods: readonly GuardedPods[]
  readonly #logger: Logger
  readonly #tried = new Set<OwnedTable['family']>()
  #socket: NetlinkSocket | undefined
  /** Settles when the socket is no longer in use. */
  #idle: Promise<void> = Promise.resolve()

  constructor(pods: readonly GuardedPods[], logger: Logger) {
    this.#pods = pods
    this.#logger = logger
  }

  /** Creates the tables that it does not hold yet. Call it when the proxy's tables have been loaded. */
  hold(): Promise<void> {
    this.#idle = this.#idle.then(() => this.#createMissing()).catch((error) => this.#refused(messageOf(error)))
    return this.#idle
  }

  /** Has the kernel delete the tables. */
  release(): void {
    this.#idle = this.#idle.then(() => {
      this.#socket?.close()
      this.#socket = undefined
      this.#tried.clear()
    })
  }

  async #createMissing(): Promise<void> {
    for (const pods of this.#pods) await this.#create(routerGuard(pods))
    // Where the bridge has no table, it rightly carries the packets between Pods itself.
    const needsBridgeGuard = !this.#tried.has('bridge') && (await listTable(bridgeTable)) !== ''
    if (needsBridgeGuard) await this.#create(bridgeGuard(this.#pods))
  }

  async #create(table: OwnedTable): Promise<void> {
    if (this.#tried.has(table.family)) return
    this.#tried.add(table.family)
    this.#socket ??= new NetlinkSocket(netfilterProtocol)
    const refusal = await this.#socket.send(creation(table))
    if (refusal !== undefined) this.#refused(`table ${table.family}: ${refusal}`)
  }

  #refused(reason: string): void {
    this.#logger.info('connections of Pods may fail when another program flushes the ruleset', { reason })
  }
}
