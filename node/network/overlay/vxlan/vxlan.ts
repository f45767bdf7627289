// Carries Pods' packets by the kernel's VXLAN: one device, and for each other machine what plan.ts says. It works
// wherever UDP gets from machine to machine, and hides nothing from the network between them.
import { interfacesNow } from '../../../platform/kernel/interfaces.ts'
import { runCommand } from '../../../platform/processes.ts'
import { batch, ip } from '../../iproute.ts'
import { countRoutes } from '../../kernel/routes.ts'
import { vxlanOverheadBytes } from '../../limits.ts'
import type { OverlayBackend, OverlayNode, OwnEnd } from '../backend.ts'
import { networkAddress } from '../ranges.ts'
import {
  deviceAddressIpv6,
  deviceName,
  macOf,
  overlayChange,
  type OverlayPeer,
  overlayPeers,
  speaksFrom,
  vxlanId,
  vxlanPort,
} from './plan.ts'

export class VxlanBackend implements OverlayBackend {
  readonly carrier = `UDP port ${vxlanPort} (VXLAN)`
  #own: OwnEnd | undefined
  #inForce: readonly OverlayPeer[] = []

  /** The kernel removes the device together with the interface below it: a bond, a VLAN, somebody's tunnel. */
  isIntact(): boolean {
    return interfacesNow()[deviceName] !== undefined && countRoutes(deviceName) >= this.#inForce.length
  }

  async setUp(own: OwnEnd): Promise<{ readonly mtu: number }> {
    this.#own = own
    // Whatever led over a device that is gone went with it.
    this.#inForce = []
    const { outside, address, podCidr } = own
    const mtu = outside.mtu - vxlanOverheadBytes
    const existing = await runCommand('ip', ['-d', '-o', 'link', 'show', 'dev', deviceName])
    const isThere = existing.status === 0
    const isKept = isThere && speaksFrom(existing.stdout, address, outside.name)
    if (isThere && !isKept) await ip('link', 'del', deviceName)
    if (!isKept)
      await ip(
        'link',
        'add',
        deviceName,
        'type',
        'vxlan',
        'id',
        String(vxlanId),
        'dstport',
        String(vxlanPort),
        'local',
        address,
        'nolearning',
        'dev',
        outside.name,
      )
    await ip('link', 'set', deviceName, 'address', macOf(podCidr), 'mtu', String(mtu), 'up')
    await ip('addr', 'replace', `${networkAddress(podCidr)}/32`, 'dev', deviceName)
    const second = own.families.includes('IPv6') ? deviceAddressIpv6(podCidr) : undefined
    if (second !== undefined) await ip('addr', 'replace', `${second}/128`, 'dev', deviceName, 'nodad')
    return { mtu }
  }

  async connect(nodes: readonly OverlayNode[]): Promise<void> {
    const wanted = overlayPeers(nodes, this.#own?.name ?? '')
    const change = overlayChange(this.#inForce, wanted, this.#own?.families.includes('IPv6'))
    // What is there after a refusal is not known: the next call makes everything again.
    this.#inForce = []
    await batch('ip', change.ip)
    await batch('bridge', change.bridge)
    this.#inForce = wanted
  }
}
