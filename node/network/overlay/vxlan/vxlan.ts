// Carries Pods' packets by the kernel's VXLAN: one device, and for each other machine what plan.ts says. It works
// wherever UDP gets from machine to machine, and hides nothing from the network between them.
import { existsSync } from 'node:fs'
import { batch, ip, linkDetails, listed } from '../../iproute.ts'
import { absent, missingOf, type WantedDevice } from '../../kernel/devices.ts'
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
  waysTo,
} from './plan.ts'

async function destinations(program: 'ip' | 'bridge', ...args: readonly string[]): Promise<readonly string[]> {
  const entries = await listed<{ readonly dst?: string }>(program, ...args)
  return entries.flatMap(({ dst }) => dst ?? [])
}

export class VxlanBackend implements OverlayBackend {
  readonly carrier = `UDP port ${vxlanPort} (VXLAN)`
  #own: OwnEnd | undefined
  #device: Omit<WantedDevice, 'routes'> | undefined
  #inForce: readonly OverlayPeer[] = []

  /** The kernel removes the device together with the interface below it: a bond, a VLAN, somebody's tunnel. */
  async missing(): Promise<readonly string[]> {
    if (this.#device === undefined) return []
    const peers = this.#inForce
    const ways = peers.flatMap((peer) => waysTo(peer, this.#own?.families.includes('IPv6') === true))
    const ofDevice = await missingOf({ ...this.#device, routes: ways.map(({ podCidr }) => podCidr) })
    if (ofDevice.length > 0 || peers.length === 0) return ofDevice
    const neighbours = await destinations('ip', 'neigh', 'show', 'dev', deviceName, 'nud', 'permanent')
    const ends = await destinations('bridge', 'fdb', 'show', 'dev', deviceName)
    const gateways = ways.map(({ gateway }) => gateway)
    const addresses = peers.map(({ address }) => address)
    return [...absent(gateways, neighbours), ...absent(addresses, ends)].map((address) => `neighbour ${address}`)
  }

  async setUp(own: OwnEnd): Promise<{ readonly mtu: number }> {
    this.#own = own
    // Whatever led over a device that is gone went with it.
    this.#inForce = []
    const { outside, address, podCidr } = own
    const mtu = outside.mtu - vxlanOverheadBytes
    const isThere = existsSync(`/proc/sys/net/ipv4/conf/${deviceName}`)
    const isKept = isThere && speaksFrom(await linkDetails(deviceName), address, outside.name)
    if (isThere && !isKept) await ip('link', 'del', deviceName)
    if (!isKept)
      await ip(
        'link',
        'add',
        deviceName,
        // udev gives a device without a hardware address one of its own, at any later moment.
        'address',
        macOf(podCidr),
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
    const addresses = [networkAddress(podCidr), ...(second === undefined ? [] : [second])]
    this.#device = { name: deviceName, mtu, hardwareAddress: macOf(podCidr), addresses }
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
