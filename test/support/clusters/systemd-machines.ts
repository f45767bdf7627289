// Machines with real systemd that run at full speed, because they share this kernel; systemd-machine.sh boots each.
// They are on one bridge, and reach nothing else. Needs root, and `test/machines/machines.sh image`.
import { equal } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { openTunnel } from '../../../node/cli/machines/tunnel.ts'
import { removeCgroup, setCpuShares, thawCgroups } from '../../../node/platform/cgroups.ts'
import { childrenOf } from '../../../node/platform/process-table.ts'
import { eventually } from '../eventually.ts'
import { type Sink, startSinkAt } from '../notify/sink.ts'
import { type CommandResult, run } from './cluster.ts'
import { crashesIn, failOnCrashes } from './crashes.ts'

const root = join(import.meta.dirname, '../../..')
const system = join(process.env['MACHINES'] ?? join(root, '.cache/machines'), 'prepared/root')
/** As in test/machines/systems.sh. */
const network = '192.168.77'
const environment = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root' }
const commandTimeoutMs = 900_000
const bootTimeoutMs = 120_000
/** The weight of a daemon. Its unit's CPUWeight counts only inside the machine, not against other tests. */
const cpuShares = 10_240

/** One container. */
export class SystemdMachine {
  readonly name: string
  readonly address: string
  readonly #pid: number

  constructor(number: number, pid: number) {
    this.name = `m${number}`
    this.address = `${network}.1${number}`
    this.#pid = pid
  }

  /** Runs a script as root in the shared folder, up to its first failing command. */
  attempt(script: string): Promise<CommandResult> {
    const args = ['--target', String(this.#pid), '--all', 'sh', '-ec', `cd /srv/shared\n${script}`]
    return run('nsenter', args, environment, undefined, commandTimeoutMs)
  }

  /** The same for one that has to succeed; answers what it prints. */
  async sh(script: string): Promise<string> {
    const { status, stdout, stderr } = await this.attempt(script)
    equal(status, 0, `${this.name}: ${script}: ${stdout}${stderr}`)
    return stdout.trim()
  }
}

/** The network and its machines. */
export class SystemdMachines {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-systemd-'))
  readonly #tunnel = join(this.#folder, 'tunnel')
  readonly #processes: ChildProcess[] = []
  #lanPid = ''
  /** Every machine has this folder at /srv/shared. */
  readonly shared = join(this.#folder, 'shared')
  readonly all: SystemdMachine[] = []

  /** Makes the network, without machines. */
  async start(): Promise<void> {
    mkdirSync(this.shared)
    const bridge = `ip link add lan up type bridge; ip address add ${network}.1/24 dev lan; exec "$@"`
    const serve = `require(process.argv[1]).serveTunnels(process.argv[2])`
    const server = [process.execPath, '--eval', serve, join(root, 'node/cli/machines/tunnel.ts'), this.#tunnel]
    this.#lanPid = String(this.#inOwnNetwork('sh', '-ec', bridge, 'sh', ...server).pid)
    await eventually('the network', () => existsSync(this.#tunnel), bootTimeoutMs)
  }

  /** Boots the next machine. */
  async boot(): Promise<SystemdMachine> {
    const number = this.all.length + 1
    const script = join(import.meta.dirname, 'systemd-machine.sh')
    const child = this.#inOwnNetwork(script, 'start', String(number), system, this.#folder, this.#lanPid)
    const findSystemd = (): number | undefined => {
      equal(child.exitCode, null, `machine ${number} has ended`)
      const hasOwnRoot = (pid: number): boolean => existsSync(`/proc/${pid}/root/run/systemd/container`)
      return childrenOf(Number(child.pid)).find((pid) => hasOwnRoot(pid) && existsSync(`/proc/${pid}/root/srv/shared`))
    }
    const machine = new SystemdMachine(number, await eventually('systemd', findSystemd, bootTimeoutMs))
    this.all.push(machine)
    await setCpuShares(this.#cgroupOf(number), cpuShares)
    const goOnline = 'systemctl start multi-user.target network-online.target'
    await eventually('its boot', async () => (await machine.attempt(goOnline)).status === 0, bootTimeoutMs)
    return machine
  }

  /** A connection from the network's router. */
  dial({ address }: SystemdMachine, port: number): Socket {
    return openTunnel(this.#tunnel, address, port)
  }

  /** A webhook on that router. */
  startSink(): Promise<Sink> {
    return startSinkAt(this.#lanPid, `${network}.1`)
  }

  /** Removes everything. The journals stay in `.cache/test-logs`. */
  async end(): Promise<void> {
    const logs = join(root, '.cache/test-logs')
    mkdirSync(logs, { recursive: true })
    const crashes: string[] = []
    for (const machine of this.all) {
      const { stdout } = await machine.attempt('journalctl --output cat')
      writeFileSync(join(logs, `systemd-${machine.name}.log`), stdout)
      crashes.push(...crashesIn(stdout))
    }
    for (const child of this.#processes) child.kill('SIGKILL')
    for (let number = 1; number < this.#processes.length; number++) {
      const group = this.#cgroupOf(number)
      await thawCgroups(group)
      await eventually('the end of its processes', () => removeCgroup(group), bootTimeoutMs)
    }
    rmSync(this.#folder, { recursive: true })
    failOnCrashes(crashes)
  }

  #cgroupOf(number: number): string {
    return `/${basename(this.#folder)}-m${number}`
  }

  /** The command ends with this process. */
  #inOwnNetwork(...command: readonly string[]): ChildProcess {
    const args = ['--pdeathsig', 'KILL', 'unshare', '--net', ...command]
    const child = spawn('setpriv', args, { env: environment, stdio: ['ignore', 'ignore', 'inherit'] })
    this.#processes.push(child)
    return child
  }
}
