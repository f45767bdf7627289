// Faults that leave a node of `shoal up` alive but useless, or set its disk back. Each is caused in the kernel or
// on the disk, and lasts until it is healed. The tests, the chaos test and `bench heal` share them. Needs root.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readdirSync, readFileSync, renameSync, rmSync, truncateSync } from 'node:fs'
import { basename, join } from 'node:path'
import { goodLine, type LineQuality } from '../../../node/cli/machines/line-quality.ts'
import { hasEnded } from '../../../node/platform/process-table.ts'
import { required } from '../../../protocol/base/assert.ts'
import { eventually } from '../eventually.ts'
import { firstOutput, freeze, type Heal, makeReadOnly, slowDiskSeconds, useUpInodes } from './disk-faults.ts'
import { type FaultyCluster, patienceMs } from './faulty-cluster.ts'

/** A fault, and what the cluster is expected to make of it. */
export interface LastingFault {
  /** For `--only` and `--lasting`. */
  readonly name: string
  /** Which nodes it hits. The leader is the worst case. */
  readonly hits: 'leader' | 'follower' | 'both followers'
  /** What the diagnosis must say of the node. */
  readonly cause: RegExp
  /** The node must give up the lead, the scheduler and the controllers. */
  readonly disables?: true
  /** The machine is switched off in between, so its Pods start again. */
  readonly reboots?: true
  /** A new daemon does not have the fault. If the node restarts its daemon, there is nothing to report. */
  readonly endsWithDaemon?: true
  readonly inflict: (on: FaultyCluster, nodes: readonly [string, ...string[]]) => Promise<Heal>
}

const nothingToHeal: Heal = () => Promise.resolve()

/** Stops the processes of a program on a node. */
async function stopProgram(on: FaultyCluster, node: string, program: string): Promise<Heal> {
  const pids = await on.processes(node, ([file = '']) => basename(file) === program)
  for (const pid of pids) process.kill(pid, 'SIGSTOP')
  return () => {
    for (const pid of pids) if (!hasEnded(pid)) process.kill(pid, 'SIGCONT')
    return Promise.resolve()
  }
}

async function limitDescriptors({ cluster, daemonPid }: FaultyCluster, node: string): Promise<Heal> {
  const pid = await daemonPid(node)
  const prlimit = (...words: readonly string[]) => cluster.must('prlimit', '--pid', String(pid), ...words)
  const before = (await prlimit('--nofile', '--noheadings', '--output', 'SOFT')).trim()
  // Descriptors that are open stay open.
  await prlimit('--nofile=16:')
  return async () => {
    if (!hasEnded(pid)) await prlimit(`--nofile=${before}:`)
  }
}

/** Drops the daemons' traffic between the node and the leader. Both still reach all others. */
async function cutFromLeader({ cluster, status }: FaultyCluster, node: string): Promise<Heal> {
  const { leader, peers } = await status()
  for (const [here, there] of [
    [node, leader],
    [leader, node],
  ] as const) {
    const { address, tunnelAddress = address } = required(
      peers.find(({ name }) => name === there),
      there,
    )
    const from = `ip saddr { ${[...new Set([address, tunnelAddress])].join(', ')} }`
    const rules = `${from} tcp dport 7447 drop; ${from} tcp sport 7447 drop;`
    await cluster.inside(here, 'nft', `table inet cut { chain in { type filter hook input priority -300; ${rules} }; }`)
  }
  return async () => {
    for (const name of [node, leader]) await cluster.inside(name, 'nft', 'delete table inet cut')
  }
}

/** Each `nft` of the node hangs: the one that runs, and every new one. */
async function hangNft(on: FaultyCluster, node: string): Promise<Heal> {
  const { cluster } = on
  const program = (await cluster.inside(node, 'sh', '-c', 'command -v nft')).trim()
  const hanging = cluster.file('hanging-nft', '#!/bin/sh\nexec sleep infinity\n', 0o755)
  await cluster.inside(node, 'mount', '--bind', hanging, program)
  const resume = await stopProgram(on, node, 'nft')
  return async () => {
    await cluster.inside(node, 'umount', '--lazy', program)
    await resume()
  }
}

async function stopPeerThread({ daemonPid }: FaultyCluster, node: string): Promise<Heal> {
  const tasks = `/proc/${await daemonPid(node)}/task`
  const thread = readdirSync(tasks).find((id) => readFileSync(join(tasks, id, 'comm'), 'utf8').trim() === 'peer')
  const words = [join(import.meta.dirname, 'stop-thread.ts'), required(thread, `the peer thread of ${node}`)]
  const tracer = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'inherit'] })
  const closed = once(tracer, 'close')
  await firstOutput(tracer)
  return async () => {
    tracer.kill('SIGKILL')
    await closed
  }
}

async function degradeLine({ cluster }: FaultyCluster, node: string, change: Partial<LineQuality>): Promise<Heal> {
  await cluster.local.cause(node, { kind: 'line', change })
  return () => cluster.local.cause(node, { kind: 'line', change: goodLine })
}

/** Takes a snapshot of the node's data, lets the node take writes, and restores the snapshot. */
async function setBack(on: FaultyCluster, node: string): Promise<Heal> {
  const { cluster } = on
  const data = cluster.dataDirectory(node)
  await on.whileOff([node], () => cluster.must('cp', '-a', data, `${data}.snapshot`))
  for (let i = 0; i < 50; i++) await eventually(`a write through ${node}`, () => on.write(node), patienceMs)
  await on.whileOff([node], () => {
    rmSync(data, { recursive: true })
    renameSync(`${data}.snapshot`, data)
  })
  return nothingToHeal
}

/** A power cut for all nodes, which empties the logs of these. Healing runs the command that `shoal doctor` gives. */
async function loseLogs(on: FaultyCluster, nodes: readonly string[]): Promise<Heal> {
  const { cluster } = on
  await on.whileOff(cluster.names, () => {
    for (const node of nodes) {
      const segments = globSync(join(cluster.dataDirectory(node), 'log/*.segment'))
      if (segments.length === 0) throw new Error(`${node} has no log`)
      for (const segment of segments) truncateSync(segment)
    }
  })
  return async () => {
    const { stdout } = await cluster.shoal('doctor')
    const [, command] = /`shoal (recover[^`]*)`/.exec(stdout) ?? []
    if (command === undefined) throw new Error(`doctor gives no command that ends the outage:\n${stdout}`)
    const { status, stderr } = await cluster.shoal(...command.split(' '), '--yes')
    if (status !== 0) throw new Error(`shoal ${command} failed: ${stderr}`)
  }
}

/** The leader's disk never completes a write. */
export const frozenDisk: LastingFault = {
  name: 'frozen-disk',
  hits: 'leader',
  cause: /disk/,
  disables: true,
  inflict: ({ disks }, [node]) => freeze(disks.path(node)),
}

/** The leader's disk completes writes every few seconds. */
export const slowDisk: LastingFault = {
  ...frozenDisk,
  name: 'slow-disk',
  inflict: ({ disks }, [node]) => freeze(disks.path(node), slowDiskSeconds),
}

/** All of them. */
export const lastingFaults: readonly LastingFault[] = [
  frozenDisk,
  slowDisk,
  {
    name: 'stopped-containerd',
    hits: 'leader',
    cause: /container runtime|containerd/,
    inflict: (on, [node]) => stopProgram(on, node, 'containerd'),
  },
  {
    name: 'no-descriptors',
    hits: 'leader',
    cause: /file descriptors/,
    disables: true,
    endsWithDaemon: true,
    inflict: (on, [node]) => limitDescriptors(on, node),
  },
  { name: 'cut-from-leader', hits: 'follower', cause: /leader/, inflict: (on, [node]) => cutFromLeader(on, node) },
  {
    name: 'read-only-disk',
    hits: 'leader',
    cause: /disk/,
    disables: true,
    inflict: async (on, [node]) => {
      await makeReadOnly(on.disks.path(node))
      return () => on.whileOff([node], () => on.disks.mountAgain(node))
    },
  },
  {
    name: 'no-inodes',
    hits: 'leader',
    cause: /inodes|disk/i,
    inflict: ({ disks }, [node]) => useUpInodes(disks.path(node)),
  },
  { name: 'hung-nft', hits: 'leader', cause: /nft|firewall/, inflict: (on, [node]) => hangNft(on, node) },
  {
    name: 'dead-thread',
    hits: 'leader',
    cause: /thread/,
    disables: true,
    endsWithDaemon: true,
    inflict: (on, [node]) => stopPeerThread(on, node),
  },
  {
    name: 'packet-loss',
    hits: 'leader',
    cause: /network|packets|connection|contact/,
    disables: true,
    inflict: (on, [node]) => degradeLine(on, node, { lossPercent: 30 }),
  },
  {
    name: 'small-mtu',
    hits: 'leader',
    cause: /network|packets/,
    inflict: (on, [node]) => degradeLine(on, node, { mtuBytes: 1200 }),
  },
  {
    name: 'set-back',
    hits: 'leader',
    cause: /snapshot|went back|set back/,
    reboots: true,
    inflict: (on, [node]) => setBack(on, node),
  },
  { name: 'two-lost-logs', hits: 'both followers', cause: /\blogs?\b/, reboots: true, inflict: loseLogs },
]

/** The faults in a list such as `frozen-disk,hung-nft`, or `all`. Throws for an unknown name. */
export function faultsNamed(list: string): readonly LastingFault[] {
  if (list === 'all') return lastingFaults
  return list.split(',').map((name) => {
    const fault = lastingFaults.find((one) => one.name === name)
    if (fault !== undefined) return fault
    throw new Error(`there is no fault ${name}; there are ${lastingFaults.map((one) => one.name).join(', ')}`)
  })
}
