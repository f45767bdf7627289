// A cluster of real peers for tests, made by the command that people use: `shoal up` in a fresh folder, kubectl against it,
// requests into its network, faults, and a clean-up that leaves nothing. As root and as an ordinary user alike.
// Images are made once a checkout and given to every cluster, since making them is no part of what is tested.
import { execFile, type ExecFileException, spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import { closeSync, copyFileSync, cpSync, existsSync, mkdirSync, mkdtempSync, openSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { yardLayout } from '../../../node/cli/machines/layout.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { LocalCluster } from '../../../node/cli/local-cluster.ts'
import { yardPid } from '../../../node/cli/machines/yard-process.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { setCpuShares } from '../../../node/platform/cgroups.ts'
import { childrenOf, hasEnded } from '../../../node/platform/process-table.ts'
import { crashesOf, failOnCrashes } from './crashes.ts'
import { eventually } from '../eventually.ts'
import { Kubectl, kubectlPath } from '../kubectl.ts'

const root = join(import.meta.dirname, '../../..')

/** Runs a command in its own session with the priority that a machine gives its daemon. Only root gets it. */
const withDaemonPriority = ['setsid', 'sh', '-c', '{ echo -10 > /proc/self/autogroup; renice -n -10 $$; } > /dev/null 2>&1; exec "$@"', 'sh']

/** Made images, by what makes them. */
const imageCache = join(root, '.cache/e2e-images', createHash('sha256').update(readFileSync(join(root, 'node/cli/machines/images.ts'))).digest('hex').slice(0, 12))

export interface CommandResult {
  readonly status: number
  readonly stdout: string
  readonly stderr: string
}

/** Whether a `kubectl create` that is repeated has made its object: an earlier try may have, after its time was over. */
export const isCreated = ({ status, stderr }: CommandResult): boolean => status === 0 || stderr.includes('already exists')

/** Whether these tests run as an ordinary user, where no cgroups are. */
export const rootless = process.getuid?.() !== 0

const commandTimeoutMs = 150_000
/** A machine behind a router needs over 10 s of two slow cores to start, and all machines share them. */
const upTimeoutPerHomeMs = 25_000

/** When `shoal up` with these arguments counts as hung. */
function upTimeoutMs(args: readonly string[]): number {
  const places = args.includes('--homes') ? args[args.indexOf('--homes') + 1] : undefined
  const machines = places?.split(',').length ?? 0
  return Math.max(commandTimeoutMs, machines * upTimeoutPerHomeMs)
}

/** Runs the launcher to its end; never throws for a failing command. */
export function shoal(home: string, ...args: readonly string[]): Promise<CommandResult> {
  return launch(root, home, args)
}

/** The same of the checkout in `folder`. */
function launch(folder: string, home: string, args: readonly string[], timeoutMs?: number): Promise<CommandResult> {
  // While the test's cluster is stopped, a command must not find the developer's own.
  return run(join(folder, 'shoal'), [...args], { ...process.env, SHOAL_HOME: home, KUBECONFIG: yardLayout(home).kubeconfig }, undefined, timeoutMs)
}

export function run(file: string, args: readonly string[], environment = process.env, input?: string, timeoutMs = commandTimeoutMs): Promise<CommandResult> {
  return new Promise((resolve) => {
    const child = execFile(file, [...args], { env: environment, timeout: timeoutMs, maxBuffer: 1 << 26 }, (error: ExecFileException | null, stdout, stderr) => {
      const timedOut = error?.killed === true ? `${file} did not end within ${timeoutMs} ms\n` : ''
      resolve({ status: error === null ? 0 : typeof error.code === 'number' ? error.code : 1, stdout, stderr: stderr + timedOut })
    })
    child.stdin?.end(input)
  })
}

/** Whether an earlier cluster has made the images that every later one is given. */
export const hasImages = (): boolean => existsSync(imageCache)

/** A fresh folder with a short path, with the made images in it when there are any. */
export function freshHome(): string {
  const home = mkdtempSync(join(tmpdir(), 'shoal-e2e-'))
  if (!existsSync(imageCache)) return home
  cpSync(imageCache, join(home, 'images'), { recursive: true })
  return home
}

function keepImages(home: string): void {
  if (existsSync(imageCache)) return
  const partial = `${imageCache}.${process.pid}`
  mkdirSync(partial, { recursive: true })
  for (const name of readdirSync(join(home, 'images'))) if (/\.(tar|recipe)$/.test(name)) copyFileSync(join(home, 'images', name), join(partial, name))
  // Another version of Shoal makes the images anew, and a test's network reaches no package archive.
  cpSync(join(home, 'images/debian'), join(partial, 'debian'), { recursive: true, filter: (path) => !path.endsWith('/apt') })
  if (!existsSync(imageCache)) renameSync(partial, imageCache)
}

/** Prints a measured time under the test that measured it, and gives it in milliseconds. */
export function report(what: string, sinceMs: number): number {
  const tookMs = performance.now() - sinceMs
  process.stdout.write(`        ${what}: ${(tookMs / 1000).toFixed(2)} s\n`)
  return tookMs
}

export class TestCluster {
  readonly home: string
  readonly local: LocalCluster
  readonly kubectl: Kubectl
  readonly kubeconfig: string
  readonly #provoked: RegExp[] = []
  #closed = false

  private constructor(home: string) {
    this.home = home
    this.local = new LocalCluster(home)
    this.kubeconfig = this.local.kubeconfig
    this.kubectl = new Kubectl(this.kubeconfig, home)
  }

  /** Makes a cluster and waits until it is ready, as `shoal up` does. */
  static async up(...args: readonly string[]): Promise<TestCluster> {
    return TestCluster.upIn(freshHome(), ...args)
  }

  static upIn(home: string, ...args: readonly string[]): Promise<TestCluster> {
    return TestCluster.upFrom(root, home, ...args)
  }

  /** The daemons run what is in the checkout in `folder`, also after each of their restarts. */
  static async upFrom(folder: string, home: string, ...args: readonly string[]): Promise<TestCluster> {
    const startMs = performance.now()
    const { status, stdout, stderr } = await launch(folder, home, ['up', ...args], upTimeoutMs(args))
    if (status !== 0) {
      await shoal(home, 'down')
      throw new Error(`shoal up ended with ${status}; its folder ${home} is kept\n${stdout}${stderr}`)
    }
    keepImages(home)
    report('shoal up', startMs)
    return new TestCluster(home)
  }

  get names(): readonly string[] {
    return this.local.machines.map((machine) => machine.name)
  }

  others(name: string): readonly string[] {
    return this.names.filter((other) => other !== name)
  }

  shoal(...args: readonly string[]): Promise<CommandResult> {
    return shoal(this.home, ...args)
  }

  /** Gives the running Pods together the CPU weight of a daemon, so that the daemons of other clusters do not starve them. */
  async favourPods(): Promise<void> {
    if (!rootless) await setCpuShares(`/shoal-${this.local.config.id}`, 10_240)
  }

  /** Objects from kubectl, as JSON. */
  async get<T>(...args: readonly string[]): Promise<T> {
    return JSON.parse(await this.kubectl.ok(['get', ...args, '-o', 'json']))
  }

  async pods(selector: string): Promise<readonly Pod[]> {
    return (await this.get<{ readonly items: readonly Pod[] }>('pods', '-l', selector)).items
  }

  async readyPods(selector: string): Promise<readonly Pod[]> {
    return (await this.pods(selector)).filter((pod) => isPodReady(pod) && pod.metadata.deletionTimestamp === undefined)
  }

  apply(text: string): Promise<string> {
    return this.kubectl.ok(['apply', '-f', '-'], text)
  }

  /** A file for kubectl to read, in the cluster's folder. */
  file(name: string, text: string, mode = 0o644): string {
    const path = join(this.home, name)
    writeFileSync(path, text, { mode })
    return path
  }

  /** Resolves when `count` requests in a row succeed through each of the peers; a failure tells the last one and what everybody believes. */
  async serves(names: readonly string[], port: number, withinMs: number, count = 20): Promise<void> {
    const untilMs = performance.now() + withinMs
    for (;;) {
      const failure = await this.#firstFailure(names, port, count)
      if (failure === undefined) return
      if (performance.now() > untilMs) throw new Error(`no ${count} requests in a row through ${names.join(', ')} within ${withinMs} ms: ${failure}\n${await this.picture()}`)
    }
  }

  async #firstFailure(names: readonly string[], port: number, count: number): Promise<string | undefined> {
    for (const name of names) {
      for (let i = 0; i < count; i++) {
        const answer = await this.local.fetch(this.address(name), port, '/', 1_000)
        if (!answer.ok) return `request ${i + 1} through ${name}: ${answer.body}`
      }
    }
    return undefined
  }

  /** What the API says of Pods, Nodes and endpoints, and each machine's rules, routes and neighbours. */
  async picture(): Promise<string> {
    const parts: string[] = []
    for (const kind of ['pods', 'nodes', 'endpointslices']) parts.push((await this.kubectl.run(['get', kind, '-o', 'wide', '--request-timeout=5s'])).stdout)
    for (const name of this.names) {
      for (const command of ['nft list table ip shoal', 'nft list table ip6 shoal', 'ip route', 'ip -6 route', 'ip neigh', 'ip -brief addr', 'bridge fdb show dev shoal.vx', 'wg']) {
        const { stdout, stderr } = await this.#enter(name, command.split(' '))
        parts.push(`${name}: ${command}\n${stdout}${stderr}`)
      }
      parts.push(`${name}: the end of its log\n${this.log(name).slice(-8_000)}`)
    }
    return parts.join('\n')
  }

  readonly kubectlPath = kubectlPath()

  /** Standard output of a program on this host that must succeed. */
  async must(file: string, ...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await run(file, args)
    if (status !== 0) throw new Error(`${file} ${args.join(' ')} ended with ${status}: ${stderr}`)
    return stdout
  }

  /** kubectl on a terminal of its own, with what is typed; answers what the terminal shows. */
  async terminal(args: readonly string[], typed: string): Promise<string> {
    const command = [this.kubectlPath, '--kubeconfig', this.kubeconfig, ...args].join(' ')
    const { stdout } = await run('script', ['-qec', command, '/dev/null'], process.env, typed)
    return stdout
  }

  /** Sends requests one after another, each on a connection of its own, until it is stopped. */
  requests(name: string, port: number): { readonly stop: () => Promise<{ readonly good: number; readonly failures: readonly string[] }> } {
    const failures: string[] = []
    let good = 0
    let on = true
    const startMs = performance.now()
    const work = (async () => {
      while (on && !this.#closed) {
        const atMs = performance.now()
        const answer = await this.local.fetch(this.address(name), port, '/', 2_000)
        if (answer.ok) good++
        else failures.push(`through ${name} after ${Math.round(atMs - startMs)} ms: ${answer.body}`)
        await new Promise((resolve) => setTimeout(resolve, 5))
      }
    })()
    return {
      stop: async () => {
        on = false
        await work
        return { good, failures }
      },
    }
  }

  address(name: string): string {
    return this.local.machine(name).address
  }

  /** A peer's data directory as this host sees it, for the command's --data-dir. */
  dataDirectory(name: string): string {
    return join(this.local.machine(name).lib, 'shoal')
  }

  /** kubectl on a peer's machine, against that peer and no other; never throws for a failing one. */
  async kubectlOn(name: string, args: readonly string[], input?: string): Promise<CommandResult> {
    const path = join(this.home, `kubeconfig-${name}`)
    if (!existsSync(path)) {
      // A machine in a home does not have the address at which the host reaches it.
      const host = this.address(name) === this.local.addresses(name).own ? this.address(name) : '127.0.0.1'
      const { stdout } = await this.shoal('kubeconfig', '--server', `https://${host}:6443`, '--data-dir', this.dataDirectory(name))
      this.file(`kubeconfig-${name}`, stdout)
    }
    return this.#enter(name, ['env', `HOME=${this.home}`, this.kubectlPath, '--kubeconfig', path, ...args], input)
  }

  /** Waits until a peer's daemon, which its supervisor starts, serves as a member. */
  async member(name: string): Promise<void> {
    await eventually(`the daemon of ${name} to serve`, async () => (await this.local.daemonState(name).catch(() => undefined))?.state === 'member', 40_000)
  }

  /** kubectl as a client on the machines' network, against the address that all live peers share; never throws for a failing one. */
  async kubectlBeside(args: readonly string[]): Promise<CommandResult> {
    const path = join(this.home, 'kubeconfig-shared')
    if (!existsSync(path)) {
      const { status, stdout, stderr } = await this.shoal('kubeconfig', '--data-dir', this.dataDirectory(this.names[0] ?? ''))
      if (status !== 0) throw new Error(`shoal kubeconfig ended with ${status}: ${stderr}`)
      this.file('kubeconfig-shared', stdout)
    }
    const user = rootless ? ['-U', '--preserve-credentials'] : []
    return run('nsenter', ['-t', String(yardPid(this.home)), ...user, '-n', this.kubectlPath, '--kubeconfig', path, ...args])
  }

  async #enter(name: string, command: readonly string[], input?: string): Promise<CommandResult> {
    const pid = (await this.local.pids()).get(name)?.machinePid
    if (pid === undefined) throw new Error(`${name} does not run`)
    const user = rootless ? ['-U', '--preserve-credentials'] : []
    return run('nsenter', ['-t', String(pid), ...user, '-m', '-p', '-n', '-u', '-i', ...command], process.env, input)
  }

  /** Runs a program in a machine's namespaces; answers its standard output. */
  async inside(name: string, ...command: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await this.#enter(name, command)
    if (status !== 0) throw new Error(`${command.join(' ')} on ${name} ended with ${status}: ${stderr}`)
    return stdout
  }

  /** Kills a peer's daemon, keeps its supervisor from starting another while `work` runs, and lets it then. Its Pods live on. */
  async whileDown(name: string, work: () => void | Promise<void>): Promise<void> {
    const { pid, supervisor } = await eventually(`the daemon of ${name}`, () => this.#stopSupervisor(name))
    try {
      process.kill(pid, 'SIGKILL')
      await eventually('its end', () => hasEnded(pid))
      await work()
    } finally {
      process.kill(supervisor, 'SIGCONT')
    }
  }

  /** Stops the supervisor of a peer's daemon. Undefined, with nothing stopped, if there is no daemon at that moment. */
  async #stopSupervisor(name: string): Promise<{ readonly pid: number; readonly supervisor: number } | undefined> {
    const { pid, machinePid } = (await this.local.pids()).get(name) ?? {}
    if (pid === undefined || machinePid === undefined) return undefined
    const hasDaemon = (parent: number): boolean => childrenOf(parent).includes(pid)
    const supervisor = childrenOf(machinePid).find(hasDaemon)
    if (supervisor === undefined) return undefined
    process.kill(supervisor, 'SIGSTOP')
    await eventually('its supervisor to stop', () => /^State:\s+T/m.test(readFileSync(`/proc/${supervisor}/status`, 'utf8')))
    // A daemon that refuses to start ends by itself, and the supervisor may have reaped it before it stopped.
    if (hasDaemon(supervisor)) return { pid, supervisor }
    process.kill(supervisor, 'SIGCONT')
    return undefined
  }

  /** Puts what a peer's daemon writes on a small disk of its own, for as long as its machine runs. What it wrote since is lost with the machine. */
  async onSmallDisk(name: string): Promise<void> {
    await this.whileDown(name, async () => {
      await this.inside(name, 'sh', '-c', 'mkdir /run/small && mount -t tmpfs -o size=140m,nr_inodes=2000 tmpfs /run/small && cd /var/lib/shoal && rm -f shoal.sock && for d in log state kubelet; do cp -a $d /run/small/ && mount --bind /run/small/$d $d; done')
    })
    await this.member(name)
  }

  /** Fills a small disk to the last byte; answers how there is room again. */
  async fillDisk(name: string): Promise<() => Promise<void>> {
    await this.inside(name, 'sh', '-c', 'dd if=/dev/zero of=/run/small/ballast bs=64k 2> /dev/null || true')
    return async () => { await this.inside(name, 'rm', '/run/small/ballast') }
  }

  /** Runs `work` while the peer's daemon is another one whose wall clock is off by so much; then its supervisor starts a right one. */
  async whileClockIsOff(name: string, offMs: number, work: () => Promise<void>): Promise<void> {
    const pid = await eventually(`the daemon of ${name}`, async () => (await this.local.pids()).get(name)?.pid)
    const read = (file: string): string[] => readFileSync(`/proc/${pid}/${file}`, 'utf8').split('\0').filter((part) => part !== '')
    const [command, variables] = [read('cmdline'), read('environ')]
    const options = variables.find((one) => one.startsWith('NODE_OPTIONS=')) ?? 'NODE_OPTIONS='
    await this.whileDown(name, async () => {
      const machinePid = (await this.local.pids()).get(name)?.machinePid
      const user = rootless ? ['-U', '--preserve-credentials'] : []
      const wrong = [...variables, `${options} --import=${join(import.meta.dirname, 'wrong-clock.mjs')}`, `CLOCK_OFF_MS=${offMs}`]
      const log = openSync(join(this.local.machine(name).log, 'daemon.log'), 'a')
      // Without the priority of the daemon that it replaces, it would hardly get a processor beside the other daemons.
      const daemon = [...withDaemonPriority, 'env', '-i', ...wrong, ...command]
      const child = spawn('nsenter', ['-t', String(machinePid), ...user, '-m', '-p', '-n', '-u', '-i', ...daemon], { stdio: ['ignore', log, log] })
      try {
        await work()
      } finally {
        const ended = once(child, 'exit')
        // nsenter's only child, and like it no child of the machine's supervisor.
        for (const daemon of readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim().split(' ')) process.kill(Number(daemon), 'SIGKILL')
        await ended
        closeSync(log)
      }
    })
  }

  /** The lines of a peer's daemon log as this host sees it. */
  log(name: string): string {
    return readFileSync(join(this.local.machine(name).log, 'daemon.log'), 'utf8')
  }

  /** Each crash and each unexpected exception of a daemon, but those that the test expects. */
  crashes(): readonly string[] {
    return crashesOf(this.local).filter((text) => !this.#provoked.some((pattern) => pattern.test(text)))
  }

  /** For a test that provokes crashes or exceptions: those that match do not fail it. */
  expectCrashes(pattern: RegExp): void {
    this.#provoked.push(pattern)
  }

  /** Ends everything and removes the data. Then throws if a daemon had crashed or met an unexpected exception. */
  async purge(): Promise<void> {
    this.#closed = true
    const crashes = this.crashes()
    await this.local.close()
    const { status, stderr } = await this.shoal('down', '--purge')
    if (status !== 0) throw new Error(`shoal down ended with ${status}: ${stderr}`)
    failOnCrashes(crashes)
  }
}
