// A cluster on loop disks with the project of `bench power-cuts`, and the commands of its owner.
import { equal, ok } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, writeFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { machineName, yardLayout } from '../../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../../node/cli/machines/tunnel.ts'
import { killProcess } from '../../../../node/platform/process-table.ts'
import { freshHome, TestCluster } from '../../../support/clusters/cluster.ts'
import { Disks } from '../../../support/clusters/disks.ts'
import { buildahIn } from '../../../support/images/builds.ts'
import { postgresImage } from '../../../support/images/postgres-image.ts'
import { type Release, webHost, writeProject } from './project.ts'
import { retrying, Visitor } from './visitor.ts'

const root = join(import.meta.dirname, '../../../..')
const diskMiB = 16_384
const commandTimeoutMs = 300_000

/** The machine through which the visitor comes. */
export const server = 'peer-1'

/** The machines of a cluster. */
export interface Machines {
  readonly count: number
  /** Creates the cluster in a folder that already has the disks. */
  readonly up: (home: string) => Promise<TestCluster>
}

/** Machines that run this checkout. */
export const peers = (count: number): Machines => ({
  count,
  up: (home) => TestCluster.upIn(home, '--peers', String(count)),
})

/** The deployed project and its cluster. */
export class Shop {
  readonly cluster: TestCluster
  readonly disks: Disks
  readonly visitor = new Visitor(() => this.connect(80))
  /** Of the owner's commands. */
  readonly environment: NodeJS.ProcessEnv
  /** Runs when machines have been started after a cut. */
  onBoot: (() => Promise<void>) | undefined
  readonly #commands = new Set<ChildProcess>()
  /** The last acknowledged version, and those attempted since. */
  #versions: number[] = []

  private constructor(cluster: TestCluster, disks: Disks) {
    this.cluster = cluster
    this.disks = disks
    const own = { SHOAL_HOME: cluster.home, KUBECONFIG: cluster.kubeconfig }
    this.environment = { ...buildahIn(this.path('builder')), ...own }
  }

  /** Creates the cluster, which `cleanUp` removes, and deploys the project. */
  static async open({ count, up }: Machines, cleanUp: AsyncDisposableStack): Promise<Shop> {
    const home = freshHome()
    const disks = new Disks(home)
    let cluster: TestCluster | undefined = undefined
    cleanUp.defer(() => disks.purge(cluster))
    for (let number = 1; number <= count; number++) await disks.add(machineName(number), diskMiB)
    cluster = await up(home)
    const shop = new Shop(cluster, disks)
    cleanUp.defer(() => shop.killCommands())
    await shop.shoal('image', 'load', await postgresImage())
    await shop.deploy({ version: 0 })
    await cluster.favourPods()
    await shop.check()
    return shop
  }

  /** A path that no power cut affects. */
  path(name: string): string {
    return join(this.cluster.home, name)
  }

  /** A connection to a port of the server. */
  connect(port: number): Socket {
    return openTunnel(yardLayout(this.cluster.home).tunnel, this.cluster.address(server), port)
  }

  /** Runs a program that must succeed, and returns its output. */
  async run(file: string, ...args: readonly string[]): Promise<string> {
    const child = spawn(file, args, { env: this.environment, detached: true, timeout: commandTimeoutMs })
    this.#commands.add(child)
    child.stdin.end()
    const ended = once(child, 'exit').finally(() => this.#commands.delete(child))
    const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), ended])
    equal(child.exitCode, 0, `${args.join(' ')} ended with ${child.exitCode ?? child.signalCode}\n${stdout}${stderr}`)
    return stdout
  }

  /** The same for a command of Shoal. */
  shoal(...args: readonly string[]): Promise<string> {
    return this.run(join(root, 'shoal'), ...args)
  }

  /** Kills the running commands with their process groups. */
  killCommands(): void {
    for (const { pid } of this.#commands) if (pid !== undefined) killProcess(-pid)
  }

  /** Runs `shoal deploy`. */
  async deploy(release: Release, ...flags: readonly string[]): Promise<void> {
    await writeProject(this.path('shop'), release)
    this.#versions.push(release.version)
    await this.shoal('deploy', this.path('shop'), ...flags)
    this.#versions = [release.version]
  }

  /** Commits a disk's journal, as ext4 does every five seconds. New files then exist on disk, but without their data. */
  commitJournal(name: string): Promise<void> {
    return writeFile(join(this.disks.path(name), 'commit'), 'now', { flush: true })
  }

  /** Waits until the cluster accepts changes. */
  async acceptsChanges(): Promise<void> {
    for (const name of this.cluster.names) {
      await retrying(name, async () => equal((await this.cluster.local.daemonState(name)).state, 'member'))
    }
    const change = ['annotate', '--overwrite', 'namespace/default', `checked=${Date.now()}`]
    await retrying('the API', () => this.cluster.kubectl.ok(change))
  }

  /** Throws unless the site serves with every acknowledged row and deployment. */
  async check(): Promise<void> {
    await this.visitor.check()
    await retrying('the deployed version', async () => {
      const version = await this.visitor.get(webHost, '/cgi-bin/shop/version')
      ok(this.#versions.map(String).includes(version), `version ${version} serves, not ${this.#versions.join(' or ')}`)
    })
  }

  /** Copies the machines' logs to `.cache/test-logs`, and describes the cluster. */
  async diagnose(label: string): Promise<string> {
    const logs = join(root, '.cache/test-logs', `power-cuts-${label}`)
    for (const { name, log } of this.cluster.local.machines) await cp(log, join(logs, name), { recursive: true })
    const why = await this.cluster.shoal('why')
    const objects = await this.cluster.kubectl.run(['get', 'pods,pvc,pv', '-A', '-o', 'wide', '--request-timeout=5s'])
    return `${why.stdout}${why.stderr}${objects.stdout}The logs are in ${logs}`
  }
}
