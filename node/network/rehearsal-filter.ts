// While the cluster rehearses a restore, refuses the connections that this node's Pods open to anything outside the
// cluster. The rules have a table of their own, so no network policy can allow more.
import { isIPv4 } from 'node:net'
import { type Clock, every } from '../base/clock.ts'
import { CoalescedRun } from '../base/coalesced-run.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import { together } from '../client/informer.ts'
import type { Informers } from '../client/informers.ts'
import { namespaces, nodes } from '../client/resource-types.ts'
import { internalAddress } from '../objects/node-address.ts'
import { rehearsalNamespace, rehearsalOf } from '../objects/returning/rehearsal.ts'
import { withoutGuests } from '../objects/guest-nodes.ts'
import { retryDelayMs, rulesCheckEveryMs } from './limits.ts'
import { transact } from './nft.ts'
import { replaceTables } from './tables/replace.ts'

const table = 'inet shoal_rehearsal'
const noRules = `add table ${table}\ndelete table ${table}\n`

/** Without a tunnel, Pods reach the API of other nodes through the outside interface. */
const rulesFor = (apiAddresses: readonly string[]): string => `${noRules}table ${table} {
  chain forward {
    type filter hook forward priority filter; policy accept;
    iifname != "shoal0" accept
    oifname "shoal0" accept
    oifname "shoal.*" accept
    ct direction reply accept
    ${apiAddresses.map((address) => `ip daddr ${address} accept`).join('\n')}
    meta l4proto tcp reject with tcp reset
    reject
  }
}`

/** Whether the cluster rehearses a restore, as far as the informers know. */
export const isRehearsing = (informers: Informers): boolean =>
  rehearsalOf(informers.of(namespaces).cache.get(rehearsalNamespace)) !== undefined

/** Calls `changed` when that may have changed. Returns a function that unsubscribes. */
export const followRehearsal = (informers: Informers, changed: () => void): (() => void) =>
  informers.of(namespaces).onChange(({ object }) => {
    if (object.metadata.name === rehearsalNamespace) changed()
  })

interface FilterDeps {
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
}

/** Keeps the rules in force during a rehearsal, and removes them after it. */
export class RehearsalFilter {
  readonly #deps: FilterDeps
  readonly #loading: CoalescedRun

  constructor(deps: FilterDeps) {
    this.#deps = deps
    const failed = (error: unknown): void => deps.logger.error('the rules of a rehearsal could not be set', { error })
    this.#loading = new CoalescedRun({ clock: deps.clock, run: () => this.#load(), failed }, retryDelayMs)
  }

  /** Follows the informers, which must have synced. Returns a function that unsubscribes. */
  follow(): () => void {
    const { informers, clock } = this.#deps
    // Nodes come and go, and another program may flush the ruleset.
    const renewal = every(clock, rulesCheckEveryMs, () => this.renew())
    const unsubscribe = followRehearsal(informers, () => this.#loading.changed())
    return together(unsubscribe, () => renewal.cancel())
  }

  /** Sets the rules again, if there are any. */
  renew(): void {
    if (isRehearsing(this.#deps.informers)) this.#loading.changed()
  }

  /** The rules stay, as the Pods do. */
  stop(): Promise<void> {
    return this.#loading.stop()
  }

  /** Whether the cluster rehearses a restore. */
  async isActive(): Promise<boolean> {
    await this.#deps.informers.whenSynced()
    return isRehearsing(this.#deps.informers)
  }

  /** Resolves to undefined when a container may start, and otherwise to why the rules are not in force. */
  async admit(): Promise<string | undefined> {
    if (!(await this.isActive())) return undefined
    this.#loading.changed()
    return this.#loading.whenDone().then(() => undefined, messageOf)
  }

  #load(): Promise<void> {
    const { informers } = this.#deps
    if (!isRehearsing(informers)) return transact(noRules)
    const addresses = withoutGuests(informers.of(nodes).cache.list()).flatMap((node) => internalAddress(node) ?? [])
    return replaceTables(rulesFor(addresses.filter(isIPv4)))
  }
}
