// Whole machines for tests (machines.sh), with what is installed on them taken from this checkout. One without KVM is
// seven times slower than the machine that it runs on, so nothing here is in a hurry.
import { type ChildProcessWithoutNullStreams, execFile, spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { makeArchive } from '../../node/cli/adding/archive.ts'
import type { Processor } from '../../node/cli/adding/plan.ts'
import { buildImage, busyboxRecipe, type ImageRecipe } from '../../node/cli/machines/images.ts'
import { crashesIn, failOnCrashes } from '../support/clusters/crashes.ts'
import type { SshMachine } from '../support/clusters/ssh-machines.ts'
import { eventually } from '../support/eventually.ts'
import { kubectlPath } from '../support/kubectl.ts'

const project = join(import.meta.dirname, '../..')
const script = join(import.meta.dirname, 'machines.sh')

function must(file: string, args: readonly string[], input: string | Buffer = '', env = process.env): string {
  const { status, stdout, stderr } = spawnSync(file, args, { encoding: 'utf8', input, env })
  if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}: ${stdout}${stderr}`)
  return stdout
}

/**
 * Undefined if kubectl has not got to ask: it gives a handshake ten seconds, and an emulated machine that starts Pods
 * may need more.
 */
function unlessUnconnected(kubectl: () => string): string | undefined {
  try {
    return kubectl()
  } catch (error) {
    if (!String(error).includes('TLS handshake timeout')) throw error
    return undefined
  }
}

/** What the machines are like; machines.sh has the defaults. */
export interface MachineOptions {
  /** See systems.sh. */
  readonly system?: 'prepared' | 'rented' | 'arm64' | 'outdated' | 'lxc'
  readonly cores?: number
  readonly memoryMiB?: number
}

export class WholeMachines {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-machines-'))
  readonly #names: string[] = []
  readonly #environment: NodeJS.ProcessEnv

  constructor({ system = 'prepared', cores, memoryMiB }: MachineOptions = {}) {
    this.#environment = { ...process.env, SYSTEM: system }
    if (cores !== undefined) this.#environment['CORES'] = String(cores)
    if (memoryMiB !== undefined) this.#environment['MEMORY'] = String(memoryMiB)
  }

  /**
   * Starts machines on which nothing is installed yet; their second disk has what `shoal bundle` makes of this
   * checkout.
   */
  start(...names: readonly string[]): void {
    const archive = join(this.#folder, 'shoal.tar.gz')
    must(join(project, 'shoal'), ['bundle', archive])
    this.#script(['bundle', archive])
    this.#boot(names)
  }

  /** Starts a machine whose second disk has what `shoal add` sends to a machine with this processor. */
  async startWithArchive(name: string, processor: Processor): Promise<void> {
    this.#script(['bundle', await makeArchive({ project, node: process.execPath, processor, work: this.#folder })])
    this.#boot([name])
  }

  /** Starts a machine that has nothing of Shoal, in the network of a laptop that may log in as root. */
  async startBeside(name: string, laptop: SshMachine): Promise<void> {
    this.#script(['attach', laptop.pid])
    this.#boot([name])
    this.run(name, 'cat >> .ssh/authorized_keys', await laptop.sh('ssh-keygen -y -f ~/.ssh/id_ed25519'))
    await laptop.sh(`echo '* ${this.run(name, 'cat /etc/ssh/ssh_host_ed25519_key.pub')}' > ~/.ssh/known_hosts`)
  }

  /**
   * Starts a machine on whose disk Shoal was installed beforehand, as in an image for many machines, with these images.
   */
  async startInstalled(name: string, recipes: readonly ImageRecipe[] = [busyboxRecipe]): Promise<void> {
    this.#script(['image'])
    const archives = new Map(recipes.map((recipe, index) => [recipe, join(this.#folder, `image-${index}.tar`)]))
    for (const [recipe, archive] of archives) await buildImage(recipe, archive, join(project, '.cache/packages'))
    this.startAllInstalled([name], [...archives.values()])
  }

  /** The same for several machines at once, with archives of images. */
  startAllInstalled(names: readonly string[], archives: readonly string[]): void {
    this.#script(['image'])
    for (const name of names) this.#script(['installed', name, ...archives])
    this.#boot(names)
  }

  /**
   * Puts the programs of packages of a later release of Debian on the second disk of machines that start after this, in
   * its folder `bin`.
   */
  offerPackages(release: string, ...packages: readonly string[]): void {
    const folders = packages.map((each) =>
      join(must(join(project, 'test/later-package.sh'), [release, each]).trim(), 'usr'),
    )
    const archive = join(this.#folder, 'packages.tar.gz')
    must('tar', ['-I', 'gzip -1', '-chf', archive, ...folders.flatMap((folder) => ['-C', folder, 'bin'])])
    this.#script(['bundle', archive])
  }

  /** Adds a hook to the current suite that prints the logs after a failed test: `stop` removes them with the disks. */
  printLogsOnFailure(): void {
    const readLogs = (): string => this.#readAll('journalctl -u shoal -o cat --lines=60; dmesg | tail -20').join('\n')
    afterEach(function () {
      if (this.currentTest?.state === 'failed') process.stdout.write(readLogs())
    })
  }

  stop(): void {
    const logs = this.#readAll('journalctl -u shoal -o cat')
    this.#script(['stop'])
    rmSync(this.#folder, { recursive: true })
    failOnCrashes(logs.flatMap(crashesIn))
  }

  /** Runs a command on a machine, as root; answers what it printed. */
  run(name: string, command: string, input?: string | Buffer): string {
    return this.#script(['on', name, command], input)
  }

  /** The same while this process goes on, as for visitors. */
  runAsync(name: string, command: string): Promise<string> {
    return this.#scriptAsync(['on', name, command])
  }

  /** Runs a program of this machine in the network of the others; answers what it printed. */
  runBeside(...command: readonly string[]): Promise<string> {
    return this.#scriptAsync(['beside', ...command])
  }

  /** Starts such a program, which the caller ends. */
  spawnBeside(...command: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn(script, ['beside', ...command], { env: this.#environment })
  }

  /** Reboots a machine of the system `outdated` into the newest kernel that it has installed. */
  async reboot(name: string): Promise<void> {
    await this.#scriptAsync(['reboot', name])
  }

  /** Waits for a container that a machine of the system `lxc` has started, and treats it as a machine from now on. */
  async addContainer(name: string): Promise<void> {
    await eventually(`${name} to answer`, () => this.runAsync(name, 'true').catch(() => undefined), 600_000)
    this.#names.push(name)
  }

  /** Installs Shoal from the second disk. */
  install(name: string): void {
    this.run(name, 'mount -o ro /dev/vda /mnt && /mnt/shoal/shoal install')
  }

  /** Makes a cluster of the machine. */
  init(name: string): void {
    // The command waits two minutes for the daemon; a machine without KVM beside busy programs needs longer, and the
    // cluster begins all the same.
    this.run(name, 'shoal init || until shoal status; do sleep 5; done')
  }

  /** kubectl on this machine against the API of that one: it need not be slow. Throws when the command fails. */
  kubectl(name: string): (args: readonly string[], input?: string) => string {
    const kubeconfig = join(this.#folder, `${name}.kubeconfig`)
    if (!existsSync(kubeconfig)) writeFileSync(kubeconfig, this.run(name, 'shoal kubeconfig'))
    return (args, input) => this.#script(['beside', kubectlPath(), '--kubeconfig', kubeconfig, ...args], input)
  }

  /** The same, but it waits for a machine that is too busy to accept the connection. */
  patientKubectl(name: string, patienceMs: number): (args: readonly string[], input?: string) => Promise<string> {
    return (args, input) =>
      eventually('a connection to the API', () => unlessUnconnected(() => this.kubectl(name)(args, input)), patienceMs)
  }

  /** What a command prints on each machine. One that the test has switched off prints nothing. */
  #readAll(command: string): readonly string[] {
    const options = { encoding: 'utf8', timeout: 60_000, maxBuffer: 1 << 26, env: this.#environment } as const
    return this.#names.map((name) => spawnSync(script, ['on', name, command], options).stdout)
  }

  #boot(names: readonly string[]): void {
    this.#script(['image'])
    this.#script(['start', ...names])
    this.#names.push(...names)
  }

  #script(args: readonly string[], input?: string | Buffer): string {
    return must(script, args, input, this.#environment)
  }

  async #scriptAsync(args: readonly string[]): Promise<string> {
    return (await promisify(execFile)(script, args, { env: this.#environment, maxBuffer: 1 << 26 })).stdout
  }
}
