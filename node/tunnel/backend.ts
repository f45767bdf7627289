// The tunnel as a back end of the overlay: it is told which Pod range is whose, and plain routes lead Pods' packets
// into its device. While a cluster moves, machines that have not moved yet still reach each other by VXLAN, whose
// routes come before the tunnel's.
import { machineNetworkIpv6 } from '../../protocol/paths/addresses.ts'
import { isIn } from '../../protocol/paths/endpoints.ts'
import type { OverlayBackend, OverlayNode, OwnEnd } from '../network/overlay/backend.ts'
import { deviceName as vxlanDevice } from '../network/overlay/vxlan/plan.ts'
import { VxlanBackend } from '../network/overlay/vxlan/vxlan.ts'
import { runCommand } from '../platform/processes.ts'
import type { Tunnel } from './tunnel.ts'

/** What is not there is no failure. */
export async function removeVxlan(): Promise<void> {
  await runCommand('ip', ['link', 'del', vxlanDevice])
}

export class TunnelBackend implements OverlayBackend {
  readonly carrier = 'what comes through the device shoal.wg'
  readonly networks: readonly string[]
  readonly #tunnel: Tunnel
  readonly #range: string
  readonly #vxlan: VxlanBackend | undefined

  /** `hasMoved`: this machine sends nothing by VXLAN. */
  constructor(tunnel: Tunnel, range: string, hasMoved: boolean) {
    this.#tunnel = tunnel
    this.#range = range
    this.networks = [range, machineNetworkIpv6]
    this.#vxlan = hasMoved ? undefined : new VxlanBackend()
  }

  /** The tunnel looks after its own device. */
  async missing(): Promise<readonly string[]> {
    return (await this.#vxlan?.missing()) ?? []
  }

  async setUp(own: OwnEnd): Promise<{ readonly mtu: number }> {
    if (this.#vxlan !== undefined) return this.#vxlan.setUp(own)
    const mtu = await this.#tunnel.whenSetUp()
    // The device stays until all machines have moved: they send to it until they hear of this one's new address.
    for (const family of ['-4', '-6']) await runCommand('ip', [family, 'route', 'flush', 'dev', vxlanDevice])
    return { mtu }
  }

  async connect(nodes: readonly OverlayNode[]): Promise<void> {
    await this.#vxlan?.connect(nodes.filter(({ address }) => !isIn(address, [this.#range])))
    await this.#tunnel.carry(new Map(nodes.map(({ name, podCidr }) => [name, podCidr])))
  }
}
