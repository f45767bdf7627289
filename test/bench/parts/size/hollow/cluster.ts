// Three whole peers of `shoal up`, and hollow machines in a few processes beside them. These run in the network of the
// yard, which is the peers' router and takes the machines' addresses as its own. A fourth whole machine follows, and is
// off until its memory is measured.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { availableParallelism, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { required } from '../../../../../protocol/base/assert.ts'
import { controlRequest } from '../../../../../node/cli/control-client.ts'
import { yardPid } from '../../../../../node/cli/machines/yard-process.ts'
import type { Client } from '../../../../../node/client/client.ts'
import { rootless } from '../../../../support/clusters/cluster.ts'
import { BenchCluster } from '../../../cluster.ts'
import { timeUsed } from '../../processor-time.ts'
import { FollowerMemory } from '../follower-memory.ts'
import type { HostAnswer, HostOrder } from './host.ts'
import { hollowNetwork } from './objects.ts'

/**
 * A long turn of a process makes the heartbeats of all its machines late. More processes than `hostsMost` would starve
 * the peers instead.
 */
const machinesPerHost = 50
const hostsMost = 2 * availableParallelism()
const tickMs = 10
const shownLogBytes = 8_000
/** As in the machines of `shoal up`. */
export const daemonNice = -10
/** No hollow machine could have a device of WireGuard. The range has a /24 for 4,096 Nodes. */
const upOptions = ['--peers', '4', '--overlay', 'vxlan', '--pod-range', '10.128.0.0/12']

/** Runs its arguments with the priority that the peers' daemons have, which only root may ask for. */
const asDaemon = `{ echo ${daemonNice} > /proc/self/autogroup; renice -n ${daemonNice} $$; } > /dev/null 2>&1; exec "$@"`

/**
 * The clients would have machines of their own, so they wait no longer for a processor than the daemons do. Answers how
 * to undo it.
 */
function rankClients(): () => void {
  const file = '/proc/self/autogroup'
  if (rootless || !existsSync(file)) return () => undefined
  const before = readFileSync(file, 'utf8').trim().split(' ').at(-1) ?? '0'
  writeFileSync(file, String(daemonNice))
  return () => writeFileSync(file, before)
}

/** What some processes have used. */
export interface Use {
  readonly processorMs: number
  readonly memoryMiB: number
}

function useOf(pid: number): Use {
  const residentKiB = Number(/VmRSS:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1])
  return {
    processorMs: timeUsed(readFileSync(`/proc/${pid}/stat`, 'utf8')).ownTicks * tickMs,
    memoryMiB: residentKiB / 1024,
  }
}

/** See the head of this file. */
export class HollowCluster {
  readonly peers: BenchCluster
  readonly follower: FollowerMemory
  /** One for each of the three peers. */
  readonly clients: readonly Client[]
  /** In memory: a thousand machines have a thousand disks. */
  /** Named after the run's TMPDIR, by which supervisor.ts finds it. */
  readonly #root = mkdtempSync(`/dev/shm/${basename(tmpdir())}-hollow-`)
  readonly #hosts: ChildProcess[] = []
  readonly #unrank = rankClients()

  private constructor(peers: BenchCluster, follower: FollowerMemory, clients: readonly Client[]) {
    this.peers = peers
    this.follower = follower
    this.clients = clients
  }

  /** Without hollow machines yet. */
  static async open(quick: boolean): Promise<HollowCluster> {
    // The daemons find it in their environment: whoever joins after the three holds no state.
    process.env['SHOAL_HOLDERS'] = '3'
    const peers = await BenchCluster.open(undefined, ...upOptions)
    try {
      const follower = await FollowerMemory.begin(peers, quick)
      return new HollowCluster(peers, follower, await Promise.all(follower.holders.map((name) => peers.client(name))))
    } catch (error) {
      await peers.close()
      throw error
    }
  }

  /** The control socket of one of the three. */
  get socket(): string {
    return this.peers.local.machine(required(this.follower.holders[0], 'a peer')).socket
  }

  /** Where the hollow machines write their warnings. */
  get logFile(): string {
    return join(this.#root, 'machines.log')
  }

  /** The end of that file, which goes with the cluster. */
  lastWarnings(): string {
    return existsSync(this.logFile) ? readFileSync(this.logFile, 'utf8').slice(-shownLogBytes) : ''
  }

  /** Starts the processes that so many machines need. */
  async #makeRoom(machines: number): Promise<void> {
    const yard = required(yardPid(this.peers.home), 'the yard')
    required(
      await this.peers.inNetworkAt(yard, 'ip', 'route', 'replace', 'local', hollowNetwork, 'dev', 'lo'),
      'the route to the hollow machines',
    )
    const log = openSync(this.logFile, 'a')
    const program = [process.execPath, ...process.execArgv, join(import.meta.dirname, 'host.ts')]
    const command = [
      'nsenter',
      '-t',
      String(yard),
      ...(rootless ? ['-U', '--preserve-credentials'] : []),
      '-n',
      ...program,
    ]
    // A session for each, as the peers have: Linux shares the processors between sessions first. They end when this
    // process does.
    while (this.#hosts.length < Math.min(hostsMost, machines / machinesPerHost)) {
      this.#hosts.push(
        spawn('sh', ['-c', asDaemon, 'sh', ...command], { stdio: ['ignore', log, log, 'ipc'], detached: true }),
      )
    }
  }

  /** So many machines join by an invitation and start. Resolves when each has seen its Node Ready. */
  async add(machines: number): Promise<void> {
    await this.#makeRoom(machines)
    const numbers = Array.from({ length: machines }, (_, number) => number)
    const body = { ttlSeconds: 3_600, uses: machines, role: 'peer' }
    const { invitation } = await controlRequest<{ readonly invitation: string }>(this.socket, {
      method: 'POST',
      path: '/tokens',
      body,
    })
    const common = { kind: 'add', invitation, root: this.#root, machines } as const
    await this.#order((host) => ({
      ...common,
      numbers: numbers.filter((number) => number % this.#hosts.length === host),
    }))
  }

  /** Has all hollow machines do it; answers for all together. */
  async order(order: HostOrder): Promise<HostAnswer> {
    const answers = await this.#order(() => order)
    const sum = (of: (answer: HostAnswer) => number): number => answers.reduce((total, answer) => total + of(answer), 0)
    return {
      bytes: sum(({ bytes }) => bytes),
      renewed: sum(({ renewed }) => renewed),
      watching: sum(({ watching }) => watching),
      failures: answers.flatMap(({ failures }) => failures),
    }
  }

  #order(orderOf: (host: number) => HostOrder): Promise<readonly HostAnswer[]> {
    return Promise.all(
      this.#hosts.map(
        (host, number) =>
          new Promise<HostAnswer>((resolve, reject) => {
            const ended = (): void => reject(new Error('a process of hollow machines has ended'))
            if (!host.connected) return ended()
            host.once('exit', ended)
            host.once('message', (answer: HostAnswer) => {
              host.off('exit', ended)
              resolve(answer)
            })
            host.send(orderOf(number))
          }),
      ),
    )
  }

  /** Of each peer's daemon, and of each process of hollow machines. */
  async use(): Promise<{ readonly daemons: readonly Use[]; readonly hosts: readonly Use[] }> {
    const daemons = [...(await this.peers.local.pids()).values()].flatMap(({ pid }) => pid ?? [])
    return { daemons: daemons.map(useOf), hosts: this.#hosts.flatMap(({ pid }) => pid ?? []).map(useOf) }
  }

  async close(): Promise<void> {
    this.#unrank()
    await Promise.all(this.#hosts.filter((host) => host.kill('SIGKILL')).map((host) => once(host, 'exit')))
    rmSync(this.#root, { recursive: true, force: true })
    await this.peers.close()
  }
}
