// Which interfaces this machine has, for those who ask again and again. The kernel answers only while it holds the lock
// of all network configuration, which it keeps for seconds while the networks of many Pods are removed, and the thread
// that asks stands still. The files that are read here need no lock: they tell whether an address has come or gone, and
// only then does this thread wait for the kernel. Whether a cable is in they do not tell, so now and then another
// process asks. Where the kernel's notifications are followed, the files are read only after one, and slowly besides.
import os, { networkInterfaces } from 'node:os'
import type { NetlinkSocket } from './netlink-socket.ts'
import { kernelTable } from './table.ts'
import { runCommand } from '../processes.ts'

/** What is asked for of an address; Node's own answer has more. */
export interface InterfaceAddress {
  readonly address: string
  readonly family: string
  /** With the length of the prefix. */
  readonly cidr: string | null
  /** Of the loopback interface. */
  readonly internal: boolean
  /** Of an IPv6 address that holds on one link only: the number of that interface; else 0. */
  readonly scopeid?: number
}

/** Interfaces that run, by their names. */
export type Interfaces = { readonly [name: string]: readonly InterfaceAddress[] | undefined }

/** Shorter: more processes; longer: a cable that was put in is noticed later. */
const keptMs = 60_000
const commandTimeoutMs = 30_000

const ownIpv4 = /\|-- (\S+)\n(?:\s+\/\d+ \S+ (?!LOCAL)\S+\n)*\s+\/32 host LOCAL/g
/**
 * Interface, network and gateway, of the default route and of networks that are reached without one: they tell where an
 * IPv4 address is.
 */
const ownRoute = /^(\S+\t(?:\w+\t0{8}|0{8}\t\w+))\t/gm
/**
 * Address, number of the device, length of the prefix and name. Those of one link (scope 20) do not count: each Pod
 * brings such a one.
 */
const ownIpv6 = /^([\da-f]{32} \S+ \S+) (?!20)\S+ \S+ +(\S+)$/gm

/** Those of rtnetlink(7) for links, IPv4 addresses and routes, IPv6 addresses, and next hops. */
const notifiedGroups = [1, 5, 7, 9, 32]
/** The kernel announces some changes before its tables show them, so they are read for this long after that. */
const settleMs = 2_000

/** The tables seldom change. */
let lastParsed = { ipv4: '', routes: '', ipv6: '', seen: '' }
let parsedMs = Number.NEGATIVE_INFINITY
let notifications: NetlinkSocket | undefined
let settledMs = 0

/**
 * From now on this thread reads the tables only when `socket`, a new one of the routing protocol, tells of a change. If
 * the kernel refuses that, they are read at each question. Returns the function that ends it and closes the socket.
 */
export function followInterfaces(socket: NetlinkSocket): () => void {
  notifications = socket.join(notifiedGroups) ? socket : undefined
  settledMs = performance.now() + settleMs
  return () => {
    if (notifications === socket) notifications = undefined
    socket.close()
  }
}

function mayHaveChanged(nowMs: number): boolean {
  if (notifications === undefined) return true
  if (notifications.drain()) settledMs = nowMs + settleMs
  return parsedMs < settledMs || nowMs - parsedMs >= keptMs
}

/**
 * All addresses of this machine as one text, to be compared with an earlier one; undefined when only the kernel could
 * say.
 */
function addressesSeen(): string | undefined {
  const nowMs = performance.now()
  if (!mayHaveChanged(nowMs)) return lastParsed.seen
  const ipv4 = kernelTable('/proc/net/fib_trie')
  const routes = kernelTable('/proc/net/route')
  if (ipv4 === undefined || routes === undefined) return undefined
  const ipv6 = kernelTable('/proc/net/if_inet6') ?? ''
  parsedMs = nowMs
  if (ipv4 === lastParsed.ipv4 && routes === lastParsed.routes && ipv6 === lastParsed.ipv6) return lastParsed.seen
  const found = [...ipv4.matchAll(ownIpv4), ...routes.matchAll(ownRoute), ...ipv6.matchAll(ownIpv6)]
  lastParsed = { ipv4, routes, ipv6, seen: found.map(([, ...parts]) => parts.join(' ')).join('\n') }
  return lastParsed.seen
}

/** What `ip -json addr` prints, as far as it is needed. */
interface PrintedInterface {
  readonly ifindex: number
  readonly ifname: string
  readonly flags: readonly string[]
  readonly addr_info: readonly {
    readonly family: string
    readonly local: string
    readonly prefixlen: number
    readonly scope: string
  }[]
}

/** As Node answers it, by a process that may wait for the kernel; undefined when it could not. */
async function askBeside(): Promise<Interfaces | undefined> {
  const { status, stdout } = await runCommand('ip', ['-json', 'addr'], { timeoutMs: commandTimeoutMs })
  if (status !== 0) return undefined
  const printed: readonly PrintedInterface[] = JSON.parse(stdout)
  const running = printed.filter(
    ({ flags, addr_info: addresses }) => addresses.length > 0 && flags.includes('UP') && !flags.includes('NO-CARRIER'),
  )
  return Object.fromEntries(
    running.map(({ ifindex, ifname, flags, addr_info: addresses }) => [
      ifname,
      addresses.map(({ family, local, prefixlen, scope }) => ({
        address: local,
        cidr: `${local}/${prefixlen}`,
        internal: flags.includes('LOOPBACK'),
        ...(family === 'inet' ? { family: 'IPv4' } : { family: 'IPv6', scopeid: scope === 'link' ? ifindex : 0 }),
      })),
    ]),
  )
}

/**
 * Answers what `ask` says, which is asked again only after an address has come or gone. What else has changed is known
 * some time after `forMs`.
 */
export function keptInterfaces(ask: () => Interfaces = networkInterfaces, forMs = keptMs): () => Interfaces {
  let known: { readonly seen: string; readonly atMs: number; readonly interfaces: Interfaces } | undefined
  return () => {
    // Before the question: what changes meanwhile is asked for again.
    const seen = addressesSeen()
    if (seen === undefined) return ask()
    const atMs = performance.now()
    if (known?.seen !== seen) known = { seen, atMs, interfaces: ask() }
    else if (atMs - known.atMs >= forMs) {
      const before = { ...known, atMs }
      known = before
      void askBeside().then((interfaces) => {
        if (known === before && interfaces !== undefined) known = { ...before, interfaces }
      })
    }
    return known.interfaces
  }
}

/** The interfaces of this machine. */
export const interfacesNow = keptInterfaces()

/** Libraries of this thread ask Node, some at each message: from now on they get the same answer as we. */
export function keepInterfaces(): void {
  Object.assign(os, { networkInterfaces: interfacesNow })
}
