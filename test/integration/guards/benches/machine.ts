// A machine on which Shoal is installed, at the real paths. It works only in the sandbox's empty machine, where those
// are in memory. Its daemon only tells the status, and its package managers only note their arguments.
import { ok } from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { dirname } from 'node:path'
import { runCli } from '../../../../node/cli/program.ts'
import { emptyMachineMark } from '../../../mutants/guards/sandbox.ts'
import { type Ran, TestCommand } from '../../../support/cli/command.ts'
import type { Terminal } from '../guard.ts'

/** Some files of an installation. */
export const files = {
  program: '/opt/shoal/node/main.ts',
  link: '/usr/local/bin/shoal',
  unit: '/etc/systemd/system/shoal.service',
  logind: '/etc/systemd/logind.conf.d/zz-shoal.conf',
  needrestart: '/etc/needrestart/conf.d/shoal.conf',
  networkd: '/etc/systemd/network/00-shoal.network',
  networkManager: '/etc/NetworkManager/conf.d/shoal.conf',
  options: '/etc/default/shoal',
  runtime: '/etc/shoal/containerd.toml',
  membership: '/var/lib/shoal/cluster.json',
  volume: '/var/lib/shoal/volumes/pvc-1/rows',
  /** Only while the node runs. */
  edge: '/run/shoal/edge/tables',
  /** Only after `shoal up`. */
  localCluster: '/var/opt/shoal/yard.json',
} as const

const ownFolders = [
  '/etc',
  '/opt/shoal',
  '/run/shoal',
  '/run/systemd',
  '/run/test',
  '/usr/local/lib/shoal',
  '/var/lib/dpkg',
  '/var/lib/shoal',
  '/var/opt/shoal',
]
const programs = '/run/test/bin'
const callLog = '/run/test/calls'

/** Call `stop` in the end. */
export class MachineBench implements Terminal {
  /** The script that runs the command. */
  main: string = files.program
  /** What the daemon answers. */
  status = { removed: false, peers: [{ role: 'leader' }] }
  /** The path for which it answers with an error. */
  refusedPath = ''
  hasLeft = false
  readonly #command = new TestCommand()
  readonly #daemon = createServer(({ url }, response) => {
    response.setHeader('content-type', 'application/json').setHeader('connection', 'close')
    if (url === this.refusedPath) return void response.writeHead(409).end('{"error":"the daemon refuses"}')
    this.hasLeft ||= url === '/leave'
    response.end(JSON.stringify(url === '/status' ? this.status : { moving: [] }))
  })

  private constructor() {}

  /** The only node of its cluster, with one volume. */
  static async start(): Promise<MachineBench> {
    ok(existsSync(emptyMachineMark), 'this deletes system files, and runs only in the sandbox')
    const machine = new MachineBench()
    for (const path of [...ownFolders, files.link]) rmSync(path, { recursive: true, force: true })
    const { program, unit, logind, options, runtime, membership, volume, edge } = files
    for (const path of [program, unit, logind, options, runtime, membership, volume, edge, callLog]) machine.write(path)
    machine.write(files.needrestart)
    for (const path of [files.networkd, files.networkManager]) machine.write(path)
    machine.link(files.link, program)
    for (const name of ['dpkg', 'npm', 'systemctl']) machine.setProgram(name, `echo ${name} "$@" >> ${callLog}`)
    // The sandbox has no network to remove; remove-network.test.ts has one.
    for (const name of ['ip', 'nft', 'awk']) machine.setProgram(name, '[ "$1" != delete ]')
    process.env['PATH'] = `${programs}:/usr/bin:/bin`
    await once(machine.#daemon.listen('/var/lib/shoal/shoal.sock'), 'listening')
    return machine
  }

  /** The calls of dpkg, npm and systemctl. */
  get calls(): string {
    return readFileSync(callLog, 'utf8')
  }

  write(path: string, text = ''): void {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text, { mode: 0o755 })
  }

  link(path: string, target: string): void {
    mkdirSync(dirname(path), { recursive: true })
    rmSync(path, { force: true })
    symlinkSync(target, path)
  }

  setProgram(name: string, script: string): void {
    this.write(`${programs}/${name}`, `#!/bin/sh\n${script}\n`)
  }

  async run(command: string, args: readonly string[]): Promise<Ran> {
    const [out, err]: [string[], string[]] = [[], []]
    const status = await runCli([command, ...args], {
      ...this.#command.context,
      main: this.main,
      home: dirname(files.localCluster),
      out: (line) => void out.push(line),
      err: (line) => void err.push(line),
    })
    return { status, out, err }
  }

  async stopDaemon(): Promise<void> {
    if (this.#daemon.listening) await once(this.#daemon.close(), 'close')
  }

  async stop(): Promise<void> {
    await this.stopDaemon()
    await this.#command.end()
  }
}
