// Puts the load balancer addresses that this peer answers for on its outside interface, takes the others away, and makes the
// kernel tell the network (announcing.ts). The ranking decides; wanted.ts follows what it goes by.
import { type Clock, every, type Timer } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import { isOutOfDescriptors } from '../../base/exceptions.ts'
import type { Logger } from '../../base/logger.ts'
import type { Gauge, Metrics } from '../../base/metrics.ts'
import type { HealthView, MembershipView } from '../../base/views.ts'
import type { Informers } from '../../client/informers.ts'
import { addressPools } from '../../client/resource-types.ts'
import { addressNumber, addressRange, contains } from '../../objects/address-ranges.ts'
import { type Family, familyOf } from '../../objects/services/ip-families.ts'
import { type InterfaceAddress, interfacesNow } from '../../platform/kernel/interfaces.ts'
import { runCommand } from '../../platform/processes.ts'
import { ip } from '../iproute.ts'
import { onNetworkChange } from '../kernel/monitor.ts'
import { announceEveryMs, retryDelayMs } from '../limits.ts'
import { balancerAddresses } from '../metrics.ts'
import { announce } from './announcing.ts'
import { Reminders } from './reminders.ts'
import { WantedAddresses } from './wanted.ts'

export interface HolderDeps {
  readonly informers: Informers
  readonly membership: MembershipView
  readonly health?: HealthView | undefined
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

export interface HolderOptions {
  /** Name of this node. */
  readonly self: string
  /** Interface towards the other machines. */
  readonly outside: string
  /** What this machine has: an address of another family is not put anywhere. */
  readonly families: readonly Family[]
}

/**
 * The address as one that stands alone. Whether somebody else has it is not asked: for a moment somebody may, and both serve.
 * This machine's own connections over IPv6 begin elsewhere: an address that is not preferred is for those of others.
 */
const single = (address: string): readonly string[] => (familyOf(address) === 'IPv4' ? [`${address}/32`] : [`${address}/128`, 'nodad', 'preferred_lft', '0'])

export class AddressHolder {
  readonly #deps: HolderDeps
  readonly #options: HolderOptions
  readonly #gauge: Gauge<never>
  readonly #wanted: WantedAddresses
  readonly #endings: (() => void)[] = []
  readonly #syncing: CoalescedRun
  /** What is on the interface, as it was last looked at; undefined before. */
  #held: Set<string> | undefined
  #announce = false
  readonly #reminders = new Reminders()
  /** Why the interface did not announce by itself the last time, if it did not. */
  #refusal: string | undefined
  #timer: Timer | undefined
  #stopped = false

  constructor(deps: HolderDeps, options: HolderOptions) {
    this.#deps = deps
    this.#options = options
    this.#wanted = new WantedAddresses(deps, options.self)
    this.#gauge = deps.metrics.gauge(balancerAddresses)
    this.#syncing = new CoalescedRun({
      clock: deps.clock,
      run: () => this.#sync(),
      failed: (error) => {
        deps.logger.error('the load balancer addresses could not be set', { error })
        // What is there now is not known any more.
        this.#held = undefined
        this.#announce = true
      },
    }, retryDelayMs)
  }

  /** Starts to follow changes. */
  async start(): Promise<void> {
    const { informers, membership } = this.#deps
    const pools = informers.of(addressPools)
    // Without the pools it could not tell which addresses its former life has left on the interface.
    await informers.whenSynced()
    if (this.#stopped) return
    const changed = (): void => {
      this.#reminders.changed()
      this.#syncing.changed()
    }
    const announceNow = (): void => {
      this.#announce = true
      this.#syncing.changed()
    }
    this.#endings.push(
      onNetworkChange(this.#deps, () => this.#isAllThere() || announceNow()),
      pools.onChange(changed),
      this.#wanted.follow(changed),
      membership.onChange(() => {
        // Somebody who comes back may have told the network that it is the one.
        this.#announce = true
      }),
    )
    this.#syncing.changed()
    this.#timer = every(this.#deps.clock, announceEveryMs, () => {
      if (this.#reminders.isDue()) announceNow()
    })
  }

  /**
   * Gives every address up: the peers that stay see this one leave and take over. `willReturn`: the next daemon will
   * serve by this interface, so an address that nobody could take over stays.
   */
  async stop(willReturn = false): Promise<void> {
    this.#stopped = true
    this.#timer?.cancel()
    for (const end of this.#endings.splice(0)) end()
    await this.#syncing.stop()
    const givenUp = [...this.#held ?? []].filter((address) => !willReturn || this.#wanted.hasSubstitute(address))
    for (const address of givenUp) await runCommand('ip', ['addr', 'del', single(address)[0] ?? '', 'dev', this.#options.outside])
    this.#held = undefined
  }

  /** Without descriptors only the standing shells can look, and the addresses must be given up just then. */
  #known(): readonly InterfaceAddress[] | undefined {
    try {
      return interfacesNow()[this.#options.outside]
    } catch (error) {
      if (!isOutOfDescriptors(error)) throw error
      return undefined
    }
  }

  /** Whether the interface is known to have all that was put there. */
  #isAllThere(): boolean {
    if (this.#held === undefined) return false
    if (this.#held.size === 0) return true
    const known = this.#known() ?? []
    return [...this.#held].every((held) => known.some(({ address }) => address === held))
  }

  async #sync(): Promise<void> {
    const { outside } = this.#options
    const wanted = new Set(this.#wanted.now().filter((address) => this.#options.families.includes(familyOf(address))))
    // Others may take addresses away: systemd-networkd does, whenever it starts.
    const held = this.#held === undefined || (this.#announce && this.#held.size > 0) ? new Set(await this.#present()) : this.#held
    this.#held = held
    for (const address of held) {
      if (wanted.has(address)) continue
      await ip('addr', 'del', single(address)[0] ?? '', 'dev', outside)
      held.delete(address)
      this.#deps.logger.info('this peer no longer answers for a load balancer address', { address })
    }
    for (const address of wanted) {
      if (held.has(address)) continue
      await ip('addr', 'replace', ...single(address), 'dev', outside)
      held.add(address)
      this.#reminders.changed()
      this.#announce = true
      this.#deps.logger.info('this peer answers for a load balancer address', { address })
    }
    this.#gauge.set({}, held.size)
    if (!this.#announce) return
    this.#announce = false
    if (held.size > 0) await this.#tellNetwork([...held])
  }

  async #tellNetwork(addresses: readonly string[]): Promise<void> {
    const { outside, families } = this.#options
    const refusal = await announce(outside, families, addresses)
    if (refusal !== undefined && refusal !== this.#refusal) this.#deps.logger.info('the interface does not announce load balancer addresses by itself; those of IPv4 are announced by questions', { outside, reason: refusal })
    this.#refusal = refusal
  }

  /** Addresses of the interface that stand alone. Of one that is up Node knows them; a program every few seconds is dear. */
  async #alone(): Promise<readonly string[]> {
    const known = this.#known()
    if (known !== undefined) return known.flatMap(({ address, cidr }) => (cidr === `${address}/32` || cidr === `${address}/128` ? [address] : []))
    return [...(await ip('-o', 'addr', 'show', 'dev', this.#options.outside)).matchAll(/inet6? ([\d.]+(?=\/32 )|[\da-f:]+(?=\/128 ))/g)].map((found) => found[1] ?? '')
  }

  /** What is on the interface of what was put there; at first that is what a former life of the daemon left: single addresses that lie in a pool. */
  async #present(): Promise<readonly string[]> {
    const alone = await this.#alone()
    const held = this.#held
    if (held !== undefined) return alone.filter((address) => held.has(address))
    const ranges = this.#deps.informers.of(addressPools).cache.list().flatMap((pool) => (pool.spec?.addresses ?? []).flatMap((text) => addressRange(text) ?? []))
    return alone.filter((address) => contains(ranges, addressNumber(address) ?? -1n))
  }
}
