// The networks of `shoal up --homes` for tests: where the machines stand, faults, and programs on the routers. The
// faults and addresses work in the flat yard too. It needs root.
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import type { LineQuality } from '../../../node/cli/machines/line-quality.ts'
import {
  type Placement,
  publicPrefix,
  type RouterKind,
  routersPrefix,
  yardHost,
} from '../../../node/cli/machines/networks.ts'
import { askYard, yardPid } from '../../../node/cli/machines/yard-process.ts'
import type { MachineStatus } from '../../../node/cli/machines/yard.ts'
import { childrenOf } from '../../../node/platform/process-table.ts'
import { required } from '../../../protocol/base/assert.ts'
import { type CommandResult, run, TestCluster } from './cluster.ts'

/** A network namespace: that of the router in the middle, of the router of a machine's home, or of a machine. */
export type Where = 'internet' | { readonly routerOf: string } | { readonly machine: string }

/** The router in the middle, as public machines and as homes see a client on it. Everybody reaches both addresses. */
export const internet = {
  seenByPublic: `${publicPrefix}.${yardHost}`,
  seenByHomes: `${routersPrefix}.${yardHost}`,
} as const

/** A cluster with its networks. */
export class Homes {
  readonly cluster: TestCluster
  readonly #started: ChildProcessWithoutNullStreams[] = []

  constructor(cluster: TestCluster) {
    this.cluster = cluster
  }

  /** `shoal up --homes` with a machine at each place, and further arguments such as `--apart`. */
  static async up(places: readonly Placement[], ...args: readonly string[]): Promise<Homes> {
    return new Homes(await TestCluster.up('--homes', places.join(','), ...args))
  }

  /** What machines elsewhere see now: its router's address, or its own. */
  publicAddress(name: string): string {
    return this.cluster.local.addresses(name).public
  }

  /** What its network card has now. */
  lanAddress(name: string): string {
    return this.cluster.local.addresses(name).own
  }

  /** Another address in its network. It may run, sleep or be killed, as for the other moves. */
  move(name: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'move' })
  }

  /** Into the network of another machine. */
  moveBeside(name: string, other: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'move', to: other })
  }

  /** Into a new home, where it is 192.168.1.2, or to a public address. */
  moveTo(name: string, place: RouterKind | 'public'): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'move', to: place })
  }

  /** The router of its home forgets its flows. */
  restartRouter(name: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'router', action: 'restart' })
  }

  /** The same, with a new public address. */
  readdressRouter(name: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'router', action: 'readdress' })
  }

  /** The line of its home, or its own if it stands in none. */
  setLine(name: string, isUp: boolean): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'line', change: { isUp } })
  }

  /** Changes what is named, and leaves the rest. `goodLine` ends all of it. */
  shapeLine(name: string, change: Partial<LineQuality>): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'line', change })
  }

  sleep(name: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'sleep' })
  }

  wake(name: string): Promise<void> {
    return this.cluster.local.cause(name, { kind: 'wake' })
  }

  /** The file of the namespace, through the yard's /proc, since the yard tells its own process ids. */
  async #namespaceFile(where: Where): Promise<string> {
    const { home } = this.cluster
    const yard = required(childrenOf(required(yardPid(home), 'the yard'))[0], 'the first process of the yard')
    if (where === 'internet') return `/proc/${yard}/ns/net`
    const machines = await askYard<readonly MachineStatus[]>(home, '/status')
    const named = (name: string): MachineStatus =>
      required(
        machines.find((machine) => machine.name === name),
        name,
      )
    const pid = 'machine' in where ? named(where.machine).init : named(where.routerOf).router
    return `/proc/${yard}/root/proc/${required(pid, JSON.stringify(where))}/ns/net`
  }

  /** Runs a program of the host in that network namespace, with the host's files; never throws for a failing one. */
  async run(where: Where, ...command: readonly string[]): Promise<CommandResult> {
    return run('nsenter', [`--net=${await this.#namespaceFile(where)}`, ...command])
  }

  /** The same for one that stays, such as tcpdump. It does not sleep or die with a machine; {@link purge} ends it. */
  async start(where: Where, ...command: readonly string[]): Promise<ChildProcessWithoutNullStreams> {
    const child = spawn('nsenter', [`--net=${await this.#namespaceFile(where)}`, ...command])
    this.#started.push(child)
    return child
  }

  /** Ends the programs that were started and the cluster, and removes its data. */
  async purge(): Promise<void> {
    for (const child of this.#started.splice(0)) child.kill('SIGKILL')
    await this.cluster.purge()
  }
}
