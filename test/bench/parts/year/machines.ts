// The machines of `bench year`, and the owner's terminal: runs commands, cuts the power and fills disks.
import { type ChildProcess, execFile } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, rmSync, statfsSync } from 'node:fs'
import { join } from 'node:path'
import { LocalCluster } from '../../../../node/cli/local-cluster.ts'
import type { Client } from '../../../../node/client/client.ts'
import { freshHome, run, TestCluster } from '../../../support/clusters/cluster.ts'
import { crashesOf } from '../../../support/clusters/crashes.ts'
import { Disks } from '../../../support/clusters/disks.ts'
import { Violation } from './model.ts'

const diskMiB = 10_240
const commandTimeoutMs = 420_000

/** How a command has ended. */
export interface Ending {
  readonly succeeded: boolean
  readonly stdout: string
  /** The command line and all output. */
  readonly text: string
}

/** A command that runs. */
export interface Command {
  readonly child: ChildProcess
  readonly ended: Promise<Ending>
}

/** A cluster of `shoal up` that begins with one machine. */
export class Machines {
  readonly cluster: TestCluster
  readonly client: Client
  readonly disks: Disks
  /** Unlike that of `cluster`, it knows the machines that were added later. */
  local: LocalCluster
  readonly #sources: string
  readonly #logs: string

  private constructor(cluster: TestCluster, disks: Disks, sources: string, logs: string) {
    this.cluster = cluster
    this.client = cluster.local.client()
    this.disks = disks
    this.local = cluster.local
    this.#sources = sources
    this.#logs = logs
  }

  /** Runs the Shoal in `sources`. The folder `logs` gets a transcript of the commands, and the nodes' logs. */
  static async open(sources: string, logs: string): Promise<Machines> {
    rmSync(logs, { recursive: true, force: true })
    mkdirSync(logs, { recursive: true })
    // The test runner turns site checks off.
    delete process.env['SHOAL_SITE_CHECK_SECONDS']
    const home = freshHome()
    const disks = new Disks(home)
    try {
      await disks.add('peer-1', diskMiB)
      return new Machines(await TestCluster.upFrom(sources, home, '--peers', '1'), disks, sources, logs)
    } catch (error) {
      await disks.purge()
      throw error
    }
  }

  /** A path on the owner's laptop, which all nodes see too. */
  path(name: string): string {
    return join(this.cluster.home, name)
  }

  /** Adds to the transcript. */
  note(text: string): void {
    appendFileSync(join(this.#logs, 'transcript.log'), `${new Date().toISOString()} ${text}\n`)
  }

  /** Starts `shoal`. A command that hangs is a violation. */
  start(args: readonly string[], input?: Buffer): Command {
    const env = { ...process.env, SHOAL_HOME: this.cluster.home, KUBECONFIG: this.cluster.kubeconfig }
    const options = { env, signal: AbortSignal.timeout(commandTimeoutMs) }
    const { promise: ended, resolve, reject } = Promise.withResolvers<Ending>()
    const child = execFile(join(this.#sources, 'shoal'), args, options, (error, stdout, stderr) => {
      const text = `shoal ${args.join(' ')} ended with ${error?.code ?? error?.signal ?? 0}\n${stderr}${stdout}`
      this.note(text)
      if (options.signal.aborted) reject(new Violation(`a command hangs: ${text}`))
      else resolve({ succeeded: error === null, stdout, text })
    })
    child.stdin?.on('error', (error) => this.note(`standard input: ${error.message}`)).end(input)
    return { child, ended }
  }

  /** Runs a command that must succeed, and returns its standard output. */
  async shoal(...args: readonly string[]): Promise<string> {
    const { succeeded, stdout, text } = await this.start(args).ended
    if (!succeeded) throw new Violation(`a command failed: ${text}`)
    return stdout
  }

  /** Starts a machine that is not one of these nodes: one that has left, or else a new one. */
  async startSpare(nodes: readonly string[]): Promise<string> {
    const former = this.local.machines.find(({ name }) => !nodes.includes(name))
    if (former !== undefined) {
      await this.local.startMachine(former.name)
      return former.name
    }
    const name = `peer-${nodes.length + 1}`
    await this.disks.add(name, diskMiB)
    await this.shoal('up', '--apart', '--peers', String(nodes.length + 1))
    this.local = new LocalCluster(this.cluster.home)
    return name
  }

  /** The flag that sends a command to this node's daemon. */
  on(node: string): readonly string[] {
    return ['--data-dir', join(this.disks.path(node), 'shoal')]
  }

  /** Cuts the power of these machines, and starts them again after `whileOff`. */
  async cutPower(names: readonly string[], whileOff?: () => Promise<unknown>): Promise<void> {
    this.note(`the power of ${names.join(', ')} is cut`)
    await this.disks.cutPower(this.cluster, ...names)
    await whileOff?.()
    await Promise.all(names.map((name) => this.local.startMachine(name)))
  }

  /** Leaves so much free space on a node's disk while `work` runs. */
  async withFreeSpace(node: string, freeMiB: number, work: () => Promise<void>): Promise<void> {
    const file = join(this.disks.path(node), 'photos')
    const { bavail, bsize } = statfsSync(this.disks.path(node))
    this.note(`${node} has ${freeMiB} MiB left`)
    // For a full disk, fallocate takes what it can get and then fails.
    if (freeMiB === 0) await run('fallocate', ['--length', `${diskMiB}M`, file])
    else await this.cluster.must('fallocate', '--length', String(bavail * bsize - freeMiB * 2 ** 20), file)
    await work()
    rmSync(file)
  }

  /** Throws if a daemon has crashed or met an unexpected exception. */
  checkDaemons(): void {
    const [crash] = crashesOf(this.local)
    if (crash !== undefined) throw new Violation(`a daemon crashed: ${crash}`)
  }

  /** Keeps the logs, and removes all else. */
  async close(): Promise<void> {
    for (const { name, log } of this.local.machines) {
      for (const file of ['daemon.log', 'containerd.log']) cpSync(join(log, file), join(this.#logs, `${name}-${file}`))
    }
    await this.disks.purge(this.cluster)
  }
}
