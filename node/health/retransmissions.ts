// Reads from the kernel how many TCP segments this node has sent again: in all, and on each connection to another node.
import { readFile } from 'node:fs/promises'
import type { PeerId } from '../../protocol/base/ids.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import { commandFailed } from '../network/errors.ts'
import { commandTimeoutMs } from '../network/limits.ts'
import { hostsOf, portOf } from '../peer/addresses.ts'
import { runCommand } from '../platform/processes.ts'

/** The segments with data that one connection has sent in its life. */
export interface Segments {
  readonly peer: PeerId
  /** Including those that were sent again. */
  readonly sent: number
  readonly retransmitted: number
  /** The shortest round trip that the connection has seen. */
  readonly leastRoundTripMs: number
}

/** The kernel's counters. */
export interface RetransmissionCounters {
  /** Of all connections of the machine. It is cheap to read. */
  readonly total: () => Promise<number>
  /** By the two ends of each connection. It starts a program. */
  readonly connections: () => Promise<ReadonlyMap<string, Segments>>
}

const addressesOf = ({ addresses, endpoints = [] }: PeerRecord): readonly string[] => [...addresses, ...endpoints]

/** The queues, both ends with the remote host, and the details. */
const connectionLine = /^\d+ +\d+ +(\S+ +\[?(?:::ffff:)?([^\s\]]+)\]?:\d+)\s(.*)$/gm

/** Reads the output of `ss`. Nodes behind one NAT count as one, and strangers not at all. */
export function parseConnections(listed: string, peers: readonly PeerRecord[]): ReadonlyMap<string, Segments> {
  const peerAt = new Map(peers.flatMap((one) => hostsOf(addressesOf(one)).map((host) => [host, one.peer] as const)))
  const connections = new Map<string, Segments>()
  for (const [, ends = '', host = '', details = ''] of listed.matchAll(connectionLine)) {
    const peer = peerAt.get(host)
    if (peer === undefined) continue
    // Counters that are 0 are left out.
    const sent = Number(/\bdata_segs_out:(\d+)/.exec(details)?.[1] ?? 0)
    const retransmitted = Number(/\bretrans:\d+\/(\d+)/.exec(details)?.[1] ?? 0)
    const leastRoundTripMs = Number(/\bminrtt:([\d.]+)/.exec(details)?.[1] ?? Infinity)
    // The width of the columns changes.
    connections.set(ends.replace(/ +/, ' '), { peer, sent, retransmitted, leastRoundTripMs })
  }
  return connections
}

async function total(): Promise<number> {
  const lines = (await readFile('/proc/net/snmp', 'utf8')).split('\n')
  const [names = [], values = []] = lines.filter((line) => line.startsWith('Tcp:')).map((line) => line.split(' '))
  return Number(values[names.indexOf('RetransSegs')] ?? 0)
}

/** The counters of this machine. `peers` are the members of the cluster. */
export function retransmissionCounters(peers: () => readonly PeerRecord[]): RetransmissionCounters {
  const connections = async (): Promise<ReadonlyMap<string, Segments>> => {
    const ports = new Set(peers().flatMap(addressesOf).map(portOf))
    if (ports.size === 0) return new Map()
    const filter = [...ports].map((port) => `sport = :${port} or dport = :${port}`).join(' or ')
    const words = ['--tcp', '--info', '--numeric', '--no-header', '--oneline', 'state', 'established', filter]
    const { status, stdout, stderr } = await runCommand('ss', words, { timeoutMs: commandTimeoutMs })
    if (status !== 0) throw commandFailed.make({ command: 'ss', reason: stderr.trim() })
    return parseConnections(stdout, peers())
  }
  return { total, connections }
}
