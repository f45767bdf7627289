// Keeps the device and the rules that preserve client addresses equal to the Nodes. A single node needs neither. If the
// kernel refuses them, the node goes without, and stand-in.ts applies.
import type { Clock } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import type { Logger } from '../../base/logger.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { nodes } from '../../client/resource-types.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { onNetworkChange } from '../kernel/monitor.ts'
import { retryDelayMs } from '../limits.ts'
import { listChains, transact } from '../nft.ts'
import { foreignEdits, onRulesetChange } from '../tables/monitor.ts'
import { replaceTables } from '../tables/replace.ts'
import { hasDevice, isDeviceIntact, removeDevice, setUpDevice } from './device.ts'
import { clientNodeOf, clientRules, clientsTable, noClientRules } from './rules.ts'
import type { PodRanges } from './stand-in.ts'

/** After so many failures in a row the device is removed, so that other nodes stop sending to it. */
const maxFailures = 3
const pauseAfterFailuresMs = 600_000

const hasTable = async (): Promise<boolean> => (await listChains()).stdout.includes(`table ${clientsTable} {`)

interface KeeperDeps {
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
}

interface KeeperOptions {
  readonly nodeName: string
  readonly ranges: readonly PodRanges[]
  readonly podMtu: number
}

/** Preserves client addresses on one node. The rules stay in force when it stops. */
export class ClientAddresses {
  readonly #deps: KeeperDeps
  readonly #options: KeeperOptions
  readonly #syncing: CoalescedRun
  #unsubscribe: (() => void) | undefined
  #inForce: string | undefined
  #foreignEdits = 0
  #isDeviceSetUp = false
  /** A change of the ruleset or of the Nodes cannot have damaged it. */
  #isDeviceCheckDue = false
  #failures = 0
  #pausedUntilMs = 0

  constructor(deps: KeeperDeps, options: KeeperOptions) {
    this.#deps = deps
    this.#options = options
    const failed = (error: unknown): void => deps.logger.warn('client addresses cannot be preserved', { error })
    this.#syncing = new CoalescedRun({ clock: deps.clock, run: () => this.#attempt(), failed }, retryDelayMs)
  }

  /** Call it once the Nodes are listed. */
  start(): void {
    const changed = (): void => this.#syncing.changed()
    this.#unsubscribe = together(
      onNetworkChange(this.#deps, () => {
        this.#isDeviceCheckDue = true
        changed()
      }),
      onRulesetChange(this.#deps, changed),
      this.#deps.informers.of(nodes).onChange(({ kind, object, previous }) => {
        if (kind === 'deleted' || !sameJson(clientNodeOf(previous), clientNodeOf(object))) changed()
      }),
    )
    changed()
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    await this.#syncing.stop()
  }

  async #attempt(): Promise<void> {
    const { clock } = this.#deps
    if (clock.bootMs() < this.#pausedUntilMs) return
    try {
      await this.#sync()
      this.#failures = 0
    } catch (error) {
      this.#isDeviceSetUp = false
      this.#failures++
      if (this.#failures >= maxFailures) {
        await removeDevice()
        await transact(noClientRules)
        this.#pausedUntilMs = clock.bootMs() + pauseAfterFailuresMs
      }
      throw error
    }
  }

  async #sync(): Promise<void> {
    const { nodeName, ranges, podMtu } = this.#options
    const { cache } = this.#deps.informers.of(nodes)
    const own = clientNodeOf(cache.get(nodeName))
    const all = cache.list().flatMap((node) => clientNodeOf(node) ?? [])
    const others = all.filter(({ podCidr }) => podCidr !== own?.podCidr)
    if (own === undefined || (others.length === 0 && !hasDevice())) return
    const load = (): Promise<void> => this.#load(clientRules(ranges, { ...own, hasDevice: hasDevice() }, others))
    // The rules guard the device's port, so they come first. They lead into the device only once it is there.
    await load()
    if (this.#isDeviceSetUp && !this.#isDeviceCheckDue) return
    this.#isDeviceCheckDue = false
    if (this.#isDeviceSetUp && (await isDeviceIntact(ranges, podMtu))) return
    await setUpDevice(own.podCidr, ranges, podMtu)
    this.#isDeviceSetUp = true
    await load()
  }

  async #load(rules: string): Promise<void> {
    const edits = foreignEdits()
    if (rules === this.#inForce && edits === this.#foreignEdits && (await hasTable())) return
    await replaceTables(rules)
    this.#inForce = rules
    this.#foreignEdits = edits
  }
}
