// Keeps the device, its routes and its rules as the tunnel wants them, one program at a time. After a failure, and if
// the device is gone, it reads what is there and sets all that differs. It decides nothing: plan.ts and rules.ts say
// what is wanted.
import { linkRangeOf, machineNetworkIpv6 } from '../../protocol/paths/addresses.ts'
import { endpointText, isLoopback } from '../../protocol/paths/endpoints.ts'
import type { Endpoint } from '../../protocol/paths/types.ts'
import { batch } from '../network/iproute.ts'
import { missingOf, unrouted } from '../network/kernel/devices.ts'
import { transact } from '../network/nft.ts'
import { foreignEdits } from '../network/tables/monitor.ts'
import { replaceTables } from '../network/tables/replace.ts'
import { runCommand } from '../platform/processes.ts'
import { askDevice, type DevicePeer, ensureDevice, portError, removeDevice, setDevice } from './device.ts'
import { commandTimeoutMs, punchSeconds, refusalMetric, routeMetric } from './limits.ts'
import {
  type AllowedIps,
  allowedIps,
  type Destination,
  deviceChange,
  guardedRanges,
  guardLines,
  ownAddresses,
  type OwnEnd,
  ownEndLines,
  routeChange,
  routesOf,
} from './plan.ts'
import { noRules, punchChange, tunnelRules } from './rules.ts'
import { deviceName, type TunnelSettings } from './types.ts'

/** A peer's entry is made anew. */
export interface Reset {
  readonly endpoint: Endpoint | undefined
  readonly isPunch: boolean
}

/** Networks that routes of this metric lead to, as `ip` prints them. */
async function routed(...selector: readonly string[]): Promise<readonly string[]> {
  const lists = await Promise.all(
    ['-4', '-6'].map((family) =>
      runCommand('ip', [family, 'route', 'show', ...selector], { timeoutMs: commandTimeoutMs }),
    ),
  )
  const networks = lists.flatMap(({ stdout }) =>
    [...stdout.matchAll(/^(?:unreachable )?([\da-f.:/]+) /gm)].map(([, network = '']) => network),
  )
  return networks.map((network) => (network.includes('/') ? network : `${network}/${network.includes(':') ? 128 : 32}`))
}

export class Kernel {
  readonly #settings: TunnelSettings
  readonly #own: OwnEnd
  /** What is set; undefined if that is not known. */
  #inForce: { readonly allowed: AllowedIps; readonly routes: ReadonlyMap<string, number> } | undefined
  /** As counted before the rules were last loaded. */
  #foreignEdits = 0
  /** Until when handshakes to these endpoints die on the way. */
  readonly #punching = new Map<string, number>()

  constructor(settings: TunnelSettings, own: OwnEnd) {
    this.#settings = settings
    this.#own = own
  }

  get isSetUp(): boolean {
    return this.#inForce !== undefined
  }

  /** Sets the table of nftables, and leaves the device and the routes alone. */
  async loadRules(notesTraffic: boolean): Promise<void> {
    this.#foreignEdits = foreignEdits()
    await replaceTables(tunnelRules(this.#settings, notesTraffic))
  }

  /** Makes the device or takes the one that runs, whose links go on. */
  async setUp(mtu: number, notesTraffic: boolean): Promise<void> {
    this.#inForce = undefined
    try {
      await this.loadRules(notesTraffic)
      // Also if the device cannot be made.
      await batch('ip', guardLines(this.#own))
      const { peers } = await ensureDevice(this.#settings)
      await batch('ip', ownEndLines(this.#own, mtu))
      const routes = await routed('dev', deviceName, 'metric', String(routeMetric))
      this.#inForce = {
        allowed: new Map(peers.map(({ key, allowed }) => [key, allowed.toSorted()])),
        routes: new Map(routes.map((network) => [network, 0])),
      }
    } catch (error) {
      throw portError(error, this.#settings.port)
    }
  }

  /** Leads traffic to these machines. `resting`: entries beside theirs. `resets`: by key. */
  async apply(
    destinations: readonly Destination[],
    resting: AllowedIps,
    resets: ReadonlyMap<string, Reset>,
    nowMs: number,
  ): Promise<void> {
    const before = this.#inForce
    if (before === undefined) return
    const after = {
      allowed: new Map([...resting, ...allowedIps(this.#own, destinations)]),
      routes: routesOf(this.#own, destinations),
    }
    const endpoints = new Map(
      [...resets].map(([key, { endpoint }]) => [key, endpoint === undefined ? undefined : endpointText(endpoint)]),
    )
    this.#inForce = undefined
    await this.#punch([...resets.values()], nowMs)
    await setDevice(deviceChange(before.allowed, after.allowed, endpoints))
    await batch('ip', routeChange(this.#own, before.routes, after.routes))
    this.#inForce = after
  }

  /** Sets endpoints and keeps the sessions. An endpoint that is set makes the device choose its own address anew. */
  async point(endpoints: ReadonlyMap<string, Endpoint>): Promise<void> {
    const known = [...endpoints].filter(
      ([key, endpoint]) => this.#inForce?.allowed.has(key) === true && !isLoopback(endpoint),
    )
    await setDevice(known.flatMap(([key, endpoint]) => ['peer', key, 'endpoint', endpointText(endpoint)]))
  }

  /** What the device says of its peers; undefined if it is gone, or was made anew by somebody else. */
  async sample(): Promise<readonly DevicePeer[] | undefined> {
    // If this times out, `setUp` asks again with more patience before it replaces the device.
    const state = await askDevice(commandTimeoutMs)
    if (state?.publicKey === this.#settings.publicKey && state.peers.length === this.#inForce?.allowed.size)
      return state.peers
    this.#inForce = undefined
    return undefined
  }

  /** What other programs have removed or changed of what was set, for the log. `mtu` is that of `setUp`. */
  async missing(mtu: number): Promise<readonly string[]> {
    const routes = [linkRangeOf(this.#own.range), ...(this.#inForce?.routes.keys() ?? [])]
    return [
      ...(await missingOf({ name: deviceName, mtu, addresses: ownAddresses(this.#own), routes })),
      ...(await unrouted(guardedRanges(this.#own), 'type', 'unreachable')),
    ]
  }

  /** Whether another program may have changed the rules since they were set. */
  get areRulesEdited(): boolean {
    return this.#foreignEdits !== foreignEdits()
  }

  /** Somebody may have flushed rules or routes: the next run sets all of them. */
  doubt(): void {
    this.#inForce = undefined
  }

  async #punch(resets: readonly Reset[], nowMs: number): Promise<void> {
    for (const [text, untilMs] of this.#punching) if (untilMs < nowMs) this.#punching.delete(text)
    const changes: string[] = []
    for (const { endpoint, isPunch } of resets) {
      if (endpoint === undefined || !(isPunch || this.#punching.delete(endpointText(endpoint)))) continue
      if (isPunch) this.#punching.set(endpointText(endpoint), nowMs + 2_000 * punchSeconds)
      changes.push(punchChange(endpoint, isPunch))
    }
    if (changes.length > 0) await transact(changes.join(''))
  }
}

/** Takes away all that a tunnel has left on this machine. */
export async function removeTunnel(): Promise<void> {
  await removeDevice()
  await transact(noRules)
  const refusals = await routed('type', 'unreachable', 'metric', String(refusalMetric))
  const isOurs = (network: string): boolean =>
    !network.includes(':') || network.startsWith(machineNetworkIpv6.slice(0, 8))
  await batch(
    'ip',
    refusals.filter(isOurs).map((network) => `route del unreachable ${network} metric ${refusalMetric}`),
  )
}
