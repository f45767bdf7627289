// The rules for the settings of a cluster's network: what `shoal init` accepts, what counts as sound when it is read
// back, and which networks of a machine stand in the way of a range. Pure: the caller asks the machine for its
// networks.
import { privateRanges, unroutedIPv4 } from '../../protocol/base/address-ranges.ts'
import { required } from '../../protocol/base/assert.ts'
import {
  type ClusterNetwork,
  defaultNetwork,
  defaultTunnelRange,
  type OverlayKind,
  overlays,
  type PortRange,
} from '../base/cluster-network.ts'
import type { ShoalError } from '../base/errors.ts'
import { about, broken, type Observation, reported } from '../base/findings/finding.ts'
import { type AddressRange, addressRange, addressText, overlaps, plainNetwork } from './address-ranges.ts'
import { networkSettingInvalid, rangeOverlaps, rangesCollide } from './errors.ts'

/** The texts of the options of `init`; an empty one means the default. */
export interface NetworkOptions {
  readonly overlay: string
  readonly podRange: string
  readonly serviceRange: string
  readonly nodePorts: string
  readonly tunnelRange: string
}

/** The ranges of addresses, by their fields in `ClusterNetwork`. */
const rangeNames = ['pods', 'services', 'tunnel'] as const
export type RangeName = (typeof rangeNames)[number]

interface RangeRule {
  readonly option: string
  /** Whose addresses these are. */
  readonly of: string
  /** Lengths of the prefix. */
  readonly widestBits: number
  readonly narrowestBits: number
  readonly example: string
}

const rules: { readonly [name in RangeName]: RangeRule } = {
  // The IPv6 network of Pods has one subnet for each /24 of a /8, and no more.
  pods: { option: '--pod-range', of: 'Pods', widestBits: 8, narrowestBits: 22, example: defaultNetwork.pods },
  services: {
    option: '--service-range',
    of: 'Services',
    widestBits: 12,
    narrowestBits: 24,
    example: defaultNetwork.services,
  },
  tunnel: {
    option: '--tunnel-range',
    of: 'the tunnel',
    widestBits: 16,
    narrowestBits: 24,
    example: defaultTunnelRange,
  },
}

/** Addresses that are not routed between machines (RFC 6890). */
const specialRanges = Object.entries(unroutedIPv4).map(([purpose, range]) => [range, purpose] as const)

/** A Service with one of these as its node port would take it away from every machine. */
const portsOfMachines: ReadonlyMap<number, string> = new Map([
  [22, 'SSH'],
  [53, 'DNS'],
  [80, 'Ingress'],
  [443, 'Ingress'],
  [6443, 'the API'],
  [7447, 'peers'],
  [7448, 'peers'],
  [7449, 'peers'],
  [8472, 'VXLAN'],
  [10_250, 'the kubelet'],
])
const highestPort = 65_535

const rangeOf = (cidr: string): AddressRange => required(addressRange(cidr), 'a range that was checked')
const bitsOf = (cidr: string): number => Number(cidr.split('/')[1] ?? 32)
const sizeOf = ({ first, last }: AddressRange): bigint => last - first + 1n

/** The ranges that the cluster has. */
function rangesIn(network: ClusterNetwork): readonly { readonly name: RangeName; readonly cidr: string }[] {
  return rangeNames.flatMap((name) => {
    const cidr = network[name]
    return cidr === undefined ? [] : [{ name, cidr }]
  })
}

/** Why a text cannot be that range; undefined if it can. */
function rangeFault(cidr: string, { widestBits, narrowestBits, example }: RangeRule): string | undefined {
  const plain = /^[\d.]+\/[1-9]?\d$/.test(cidr) ? plainNetwork(cidr) : undefined
  if (plain === undefined) return `it must be an IPv4 network such as ${example}`
  const bits = bitsOf(cidr)
  if (bits < widestBits || bits > narrowestBits) return `its size must be between /${widestBits} and /${narrowestBits}`
  if (plain !== cidr) return `it has host bits set; the network of that address is ${plain}`
  const special = specialRanges.find(([one]) => overlaps(rangeOf(one), rangeOf(cidr)))
  return special === undefined ? undefined : `it overlaps the ${special[1]} addresses, ${special[0]}`
}

function portsFault({ first, last }: PortRange): string | undefined {
  const isPort = (port: number): boolean => Number.isInteger(port) && port >= 1 && port <= highestPort
  if (!isPort(first) || !isPort(last)) return `ports go from 1 to ${highestPort}`
  if (first > last) return 'the lower port must come first'
  const covered = [...portsOfMachines].find(([port]) => first <= port && port <= last)
  return covered === undefined ? undefined : `it covers port ${covered[0]}, which nodes need for ${covered[1]}`
}

/** The first rule that the settings break. */
function networkFault(network: ClusterNetwork): ShoalError | undefined {
  const ranges = rangesIn(network)
  for (const { name, cidr } of ranges) {
    const why = rangeFault(cidr, rules[name])
    if (why !== undefined) return networkSettingInvalid.make({ option: rules[name].option, value: cidr, why })
  }
  for (const [at, { name, cidr }] of ranges.entries()) {
    const other = ranges.slice(at + 1).find((one) => overlaps(rangeOf(one.cidr), rangeOf(cidr)))
    if (other !== undefined)
      return rangesCollide.make({
        option: rules[name].option,
        range: cidr,
        otherOption: rules[other.name].option,
        otherRange: other.cidr,
      })
  }
  const { first, last } = network.nodePorts
  const why = portsFault(network.nodePorts)
  return why === undefined
    ? undefined
    : networkSettingInvalid.make({ option: '--node-ports', value: `${first}-${last}`, why })
}

/**
 * Without white space at its ends and around a slash or a dash. Elsewhere it might part two numbers, and stays to be
 * refused.
 */
const tidy = (text: string): string =>
  text
    .trim()
    .toLowerCase()
    .replace(/\s*([/-])\s*/g, '$1')

function chooseOverlay(text: string): OverlayKind {
  if (text === '') return defaultNetwork.overlay
  const overlay = overlays.find((one) => one === text)
  if (overlay === undefined)
    throw networkSettingInvalid.make({ option: '--overlay', value: text, why: `it must be ${overlays.join(' or ')}` })
  return overlay
}

function choosePorts(text: string): PortRange {
  if (text === '') return defaultNetwork.nodePorts
  const ends = /^(\d+)-(\d+)$/.exec(text)
  if (ends === null)
    throw networkSettingInvalid.make({
      option: '--node-ports',
      value: text,
      why: 'it must be a port range, such as 30000-32767',
    })
  return { first: Number(ends[1]), last: Number(ends[2]) }
}

/** The network of a new cluster. Throws `networkSettingInvalid` and `rangesCollide`. */
export function chooseNetwork(given: NetworkOptions): ClusterNetwork {
  const overlay = chooseOverlay(tidy(given.overlay))
  const tunnel = tidy(given.tunnelRange)
  if (overlay === 'vxlan' && tunnel !== '') {
    throw networkSettingInvalid.make({
      option: rules.tunnel.option,
      value: tunnel,
      why: 'with --overlay vxlan there is no tunnel',
    })
  }
  const network: ClusterNetwork = {
    overlay,
    pods: tidy(given.podRange) || defaultNetwork.pods,
    services: tidy(given.serviceRange) || defaultNetwork.services,
    nodePorts: choosePorts(tidy(given.nodePorts)),
    ...(overlay === 'vxlan' ? {} : { tunnel: tunnel || defaultTunnelRange }),
  }
  const fault = networkFault(network)
  if (fault !== undefined) throw fault
  return network
}

const fieldOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined

/**
 * Settings that were stored or received, without fields that this version does not know; undefined if they are broken.
 * A cluster that has gone back to VXLAN keeps the range of its tunnel.
 */
export function readNetwork(value: unknown): ClusterNetwork | undefined {
  const overlay = overlays.find((one) => one === fieldOf(value, 'overlay'))
  const [pods, services, tunnel] = rangeNames.map((name) => fieldOf(value, name))
  const [first, last] = ['first', 'last'].map((end) => fieldOf(fieldOf(value, 'nodePorts'), end))
  if (overlay === undefined || typeof pods !== 'string' || typeof services !== 'string') return undefined
  if (typeof first !== 'number' || typeof last !== 'number') return undefined
  const hasTunnel = typeof tunnel === 'string'
  const needsNone = overlay === 'vxlan' && tunnel === undefined
  if (!hasTunnel && !needsNone) return undefined
  const network: ClusterNetwork = {
    overlay,
    pods,
    services,
    nodePorts: { first, last },
    ...(hasTunnel ? { tunnel } : {}),
  }
  return networkFault(network) === undefined ? network : undefined
}

/** An address of a machine with its prefix, or where one of its routes leads. */
export interface MachineNetwork {
  readonly device: string
  readonly cidr: string
  /** The machine is in this network, and not only has a way there: any of its addresses may be a neighbour's. */
  readonly isOnLink?: boolean
}

/** A network of a machine that shares addresses with a range of the cluster. */
export interface Overlap {
  readonly device: string
  readonly cidr: string
  readonly name: RangeName
  /** The cluster's. */
  readonly range: string
  /** The option of `init` that sets it: `--pod-range`. */
  readonly option: string
  /** A private range of the same size that is free; undefined if there is none. */
  readonly suggestion: string | undefined
}

/**
 * A wider route only says where everything else goes: the cluster's narrower one wins, and most likely hides nobody.
 */
function isInTheWay({ cidr, isOnLink = false }: MachineNetwork, range: AddressRange): boolean {
  const own = addressRange(cidr)
  if (own === undefined || !overlaps(own, range)) return false
  return isOnLink || sizeOf(own) <= sizeOf(range)
}

/** The highest private range of that size that overlaps none of these: LANs and clouds begin at the low end. */
function highestFree(bits: number, taken: readonly AddressRange[]): string | undefined {
  const size = 1n << BigInt(32 - bits)
  for (const block of privateRanges.map(rangeOf)) {
    let first = block.last + 1n - size
    while (first >= block.first) {
      const candidate = { first, last: first + size - 1n }
      const blocker = taken.find((one) => overlaps(one, candidate))
      if (blocker === undefined) return `${addressText(first)}/${bits}`
      first = blocker.first - (blocker.first % size) - size
    }
  }
  return undefined
}

/**
 * A free private range. If it can, it also keeps clear of wide routes, such as a VPN's, though these would not count
 * against it.
 */
function freeRange(bits: number, ranges: readonly string[], machine: readonly MachineNetwork[]): string | undefined {
  const clearOf = (networks: readonly MachineNetwork[]): string | undefined => {
    const taken = [...ranges, ...networks.map(({ cidr }) => cidr)]
    return highestFree(
      bits,
      taken.flatMap((cidr) => addressRange(cidr) ?? []),
    )
  }
  const withoutRoutesWiderThan = (widestBits: number): readonly MachineNetwork[] =>
    machine.filter(({ cidr, isOnLink = false }) => isOnLink || bitsOf(cidr) >= widestBits)
  return clearOf(withoutRoutesWiderThan(bitsOf(privateRanges[0]))) ?? clearOf(withoutRoutesWiderThan(bits))
}

/** Which networks of a machine overlap which range. All suggestions of one answer can be followed together. */
export function overlapsOf(network: ClusterNetwork, machine: readonly MachineNetwork[]): readonly Overlap[] {
  const ranges = rangesIn(network)
  const suggested: string[] = []
  const found: Overlap[] = []
  for (const { name, cidr: range } of ranges) {
    const addresses = rangeOf(range)
    const inTheWay = machine.filter((one) => isInTheWay(one, addresses))
    if (inTheWay.length === 0) continue
    const suggestion = freeRange(bitsOf(range), [...ranges.map(({ cidr }) => cidr), ...suggested], machine)
    if (suggestion !== undefined) suggested.push(suggestion)
    for (const { device, cidr } of inTheWay)
      found.push({ device, cidr, name, range, option: rules[name].option, suggestion })
  }
  return found
}

/**
 * When an overlap is found: before the cluster is made, before a machine joins it, or while the machine is a member.
 */
export type OverlapTime = 'init' | 'join' | 'later'

/** An overlap with the remedy that fits the moment. */
export function overlapFinding(
  { device, cidr, name, range, option, suggestion }: Overlap,
  when: OverlapTime,
): Observation {
  const cause = `The network ${cidr} on ${device} overlaps ${range}, the cluster's range for ${rules[name].of}`
  const choice =
    suggestion === undefined ? `a ${option} that is free, which may have to be smaller` : `${option} ${suggestion}`
  const anew = `or create a new cluster with ${choice}: a cluster's ranges never change`
  const remedies = {
    init: `Run shoal init with ${choice}.`,
    join: `Give that network other addresses and join again, ${anew}.`,
    later: `Give that network other addresses, ${anew}.`,
  }
  const effect = `packets for one ${when === 'later' ? 'may' : 'would'} go to the other`
  return about(`${device} ${range}`, broken('range-overlap', `${cause}, so ${effect}`, remedies[when]))
}

/**
 * `rangeOverlaps` for a machine that is refused. It tells of the first overlap of each range, so that one more try can
 * mend all.
 */
export function overlapError(found: readonly Overlap[], when: OverlapTime): ShoalError {
  const firsts = rangeNames.flatMap((name) => found.find((one) => one.name === name) ?? [])
  return rangeOverlaps.make({ words: firsts.map((one) => reported([], overlapFinding(one, when)).text).join(' ') })
}

/**
 * The range for a cluster that gets a tunnel later, given the networks of all its machines: the one that it had before,
 * else the default, else another private one of that size. Undefined if none is free.
 */
export function freeTunnelRange(network: ClusterNetwork, machines: readonly MachineNetwork[]): string | undefined {
  if (network.tunnel !== undefined) return network.tunnel
  const ranges = rangesIn(network).map(({ cidr }) => cidr)
  const usual = rangeOf(defaultTunnelRange)
  const isTaken =
    ranges.some((cidr) => overlaps(rangeOf(cidr), usual)) || machines.some((one) => isInTheWay(one, usual))
  return isTaken ? freeRange(bitsOf(defaultTunnelRange), ranges, machines) : defaultTunnelRange
}
