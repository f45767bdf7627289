// What the CNI plug-ins are told: on which bridge Pods sit, which addresses they get, and which one comes next.
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { addressBefore, freeAddressAfter } from './ranges.ts'

/** Name of the bridge on which a machine's Pods sit. */
export const bridgeName = 'shoal0'
/** Name of the Pod network in CNI's configuration, and of the folder in which its addresses are kept. */
export const networkName = 'shoal'

/** The CNI configuration of this machine's bridge: an address of each range a Pod. */
export function cniConfiguration(podCidrs: readonly string[], mtu: number, dataDirectory: string): string {
  const everywhere = podCidrs.map((podCidr) => ({ dst: podCidr.includes(':') ? '::/0' : '0.0.0.0/0' }))
  const bridge = {
    type: 'bridge',
    bridge: bridgeName,
    isGateway: true,
    ipMasq: false,
    hairpinMode: true,
    mtu,
    ipam: {
      type: 'host-local',
      dataDir: dataDirectory,
      ranges: podCidrs.map((subnet) => [{ subnet }]),
      routes: everywhere,
    },
  }
  return `${JSON.stringify({ cniVersion: '0.4.0', name: networkName, plugins: [bridge] }, null, 2)}\n`
}

export interface CniDirectories {
  readonly cniDirectory: string
  /** Where the address manager keeps which Pod has which address. */
  readonly ipamDirectory: string
}

const fileIn = (cniDirectory: string): string => join(cniDirectory, '10-shoal.conflist')

/** The bridge and the Pods' range that the plug-ins have been told so far. */
export function toldBefore(cniDirectory: string): { readonly name: string; readonly podCidr: string } | undefined {
  const file = fileIn(cniDirectory)
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  const [name, podCidr] = [/"bridge": "([^"]+)"/, /"subnet": "([\d./]+)"/].map((pattern) => pattern.exec(text)?.[1])
  return name === undefined || podCidr === undefined ? undefined : { name, podCidr }
}

/** Hands the plug-ins their configuration; the container runtime sees it by itself. */
export function configureCni(
  { cniDirectory, ipamDirectory }: CniDirectories,
  podCidrs: readonly string[],
  mtu: number,
): void {
  mkdirSync(cniDirectory, { recursive: true })
  mkdirSync(ipamDirectory, { recursive: true })
  const file = fileIn(cniDirectory)
  writeFileAtomicSync(file, cniConfiguration(podCidrs, mtu, ipamDirectory))
}

const lastGivenFile = (folder: string, range: number): string => join(folder, `last_reserved_ip.${range}`)

/** The address manager itself takes a file that it cannot read for an empty one. */
function lastGiven(folder: string, range: number): string {
  try {
    return readFileSync(lastGivenFile(folder, range), 'utf8').trim()
  } catch {
    return ''
  }
}

/** The addresses that were chosen for a Pod. */
export interface NextAddresses {
  /** One of each range that has a suitable one. */
  readonly addresses: readonly string[]
  /** Whether the address manager has given them out, and can be told the next ones. */
  readonly areGiven: () => boolean
}

/** Chooses a free address of each range: a `wanted` one, or else the next that is not `avoided`. */
export function nextAddresses(
  ipamDirectory: string,
  podCidrs: readonly string[],
  wanted: readonly string[],
  avoided: readonly string[],
): NextAddresses {
  const folder = join(ipamDirectory, networkName)
  const reserved = existsSync(folder) ? readdirSync(folder) : []
  const taken = new Set([...reserved, ...avoided])
  const chosen = podCidrs.map(
    (podCidr, at) =>
      wanted.find((address) => addressBefore(address, podCidr) !== undefined && !reserved.includes(address)) ??
      freeAddressAfter(lastGiven(folder, at), podCidr, taken),
  )
  return {
    addresses: chosen.filter((address) => address !== undefined),
    // It writes this file after the reservation, and would overwrite what it is told in between.
    areGiven: () => chosen.every((address, at) => lastGiven(folder, at) === address),
  }
}

/** Makes the address manager give this address next, if it is free and one of these ranges. */
export function preferAddress(ipamDirectory: string, podCidrs: readonly string[], address: string): void {
  for (const [at, podCidr] of podCidrs.entries()) {
    const before = addressBefore(address, podCidr)
    if (before === undefined) continue
    const folder = join(ipamDirectory, networkName)
    mkdirSync(folder, { recursive: true })
    writeFileSync(lastGivenFile(folder, at), before)
  }
}
