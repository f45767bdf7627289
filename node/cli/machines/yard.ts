// The yard is the outer namespace of `shoal up`: its networks (wiring.ts), and in them one machine a peer. This is its first
// process: it starts, kills and moves machines on request, and leads API connections from the host to a peer that lives.
// It decides nothing about the cluster; killing it takes every machine with it, which is what `shoal down` does.
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import { setTimeout as delay } from 'node:timers/promises'
import { unreachable } from '../../../protocol/base/assert.ts'
import { Slots } from '../../base/slots.ts'
import { thawCgroups } from '../../platform/cgroups.ts'
import { childrenOf } from '../../platform/process-table.ts'
import { yardFailed } from '../errors.ts'
import { pollUntil } from '../polling.ts'
import { containerdConfig, runcWithoutGroups } from './containerd-config.ts'
import type { Fault } from './faults.ts'
import { type MachineLayout, machineLayout, machinesMost, type YardConfig, yardLayout } from './layout.ts'
import { machineInit } from './machine-init.ts'
import { type Networks, placeOf, routerKinds, withMove, withMoveToNewHome } from './networks.ts'
import { continueProcesses, stopProcesses } from './sleep.ts'
import { serveTunnels } from './tunnel.ts'
import { Uplink } from './uplink.ts'
import { Wiring } from './wiring.ts'

/** While a machine that was killed has not ended. */
const thawEveryMs = 200

/** One that cannot start ends, and is noticed at once; this is for a machine that is too busy. */
const bornTimeoutMs = 60_000
const pollMs = 20

interface Machine {
  readonly number: number
  readonly layout: MachineLayout
  child: ChildProcess | undefined
  /** Process id of the machine's init in the yard's PID namespace, once it has its link. */
  init: number | undefined
  linkUp: boolean
  isAsleep: boolean
  /** Arguments of its daemon, kept for the next start. */
  daemonArguments: readonly string[]
}

/** What the yard answers of its machines. */
export interface MachineStatus {
  readonly name: string
  readonly number: number
  readonly running: boolean
  readonly init: number | undefined
  readonly linkUp: boolean
  readonly isAsleep: boolean
  /** The process that holds the namespace of its home's router, in the yard's PID namespace. */
  readonly router: number | undefined
}

const decoded = (part: string): string => Buffer.from(part, 'base64url').toString()

export class Yard {
  readonly #config: YardConfig
  readonly #machines: Machine[] = []
  readonly #uplink: Uplink
  readonly #wiring: Wiring
  /** Machines start side by side, but the networks change by one step at a time. */
  readonly #changes = new Slots(1)
  #server: Server | undefined

  constructor(config: YardConfig) {
    this.#config = config
    for (let number = 1; number <= config.peers; number++) this.#add(number)
    this.#wiring = new Wiring(config)
    this.#uplink = new Uplink(() => this.#apiAddresses(), 6443)
  }

  /** The yard reaches a home whose line is down, but its peers refuse writes: they are asked only if there are no others. */
  #apiAddresses(): readonly string[] {
    const awake = this.#machines.filter((m) => m.init !== undefined && !m.isAsleep)
    const connected = awake.filter((m) => this.#wiring.line(m.number).isUp)
    return (connected.length > 0 ? connected : awake).map((m) => this.#wiring.addresses(m.number).fromYard)
  }

  #add(number: number): Machine {
    const layout = machineLayout(this.#config.home, this.#config.subnet, number)
    const machine: Machine = { number, layout, child: undefined, init: undefined, linkUp: true, isAsleep: false, daemonArguments: [] }
    this.#machines.push(machine)
    return machine
  }

  /** Makes the networks and the sockets; machines are started by request. */
  async start(): Promise<void> {
    const layout = yardLayout(this.#config.home)
    await this.#wiring.start()
    await this.#uplink.listen(layout.uplink)
    await serveTunnels(layout.tunnel)
    rmSync(layout.control, { force: true })
    this.#server = createServer((request, response) => {
      this.#answer(request.url ?? '/').then(
        (body) => response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body)),
        (error: unknown) =>
          response.writeHead(500, { 'content-type': 'application/json' }).end(JSON.stringify({ error: error instanceof Error ? error.message : 'failed' })),
      )
    })
    await new Promise<void>((resolve) => this.#server?.listen(layout.control, resolve))
  }

  async #answer(url: string): Promise<unknown> {
    const [, verb = '', number = '', argument = ''] = url.split('/')
    if (verb === 'status') return this.status()
    // `up` may ask for more machines than there were when the yard began.
    if (verb === 'start' && Number(number) <= machinesMost) for (let next = this.#machines.length + 1; next <= Number(number); next++) this.#add(next)
    const machine = this.#machines.find((m) => String(m.number) === number) ?? this.#machines.find((m) => m.layout.name === number)
    if (machine === undefined) throw yardFailed.make({ step: verb, reason: `there is no machine ${number}` })
    if (verb === 'start') {
      if (argument !== '') machine.daemonArguments = JSON.parse(decoded(argument))
      await this.#changes.run(() => this.#wiring.growTo(this.#machines.length))
      await this.#startMachine(machine)
    }
    else if (verb === 'kill') await this.#killMachine(machine)
    else if (verb === 'link') await this.#changes.run(() => this.#setLink(machine, argument === 'up'))
    else if (verb === 'fault') await this.#changes.run(() => this.#cause(machine, JSON.parse(decoded(argument))))
    else throw yardFailed.make({ step: verb, reason: 'unknown request' })
    return this.status()
  }

  status(): readonly MachineStatus[] {
    // One that was just asked for has no place yet.
    const placed = this.#machines.slice(0, this.#wiring.networks.places.length)
    return placed.map(({ layout, number, child, init, linkUp, isAsleep }) => {
      const router = this.#wiring.router(number)?.pid
      return { name: layout.name, number, running: child !== undefined, init, linkUp, isAsleep, router }
    })
  }

  #prepare(machine: Machine): void {
    const { layout } = machine
    for (const folder of [layout.lib, layout.log, `${layout.lib}/shoal/cni`, `${layout.lib}/cni`, `${layout.lib}/images`]) mkdirSync(folder, { recursive: true })
    writeFileSync(
      layout.containerdConfig,
      containerdConfig({ cniPlugins: this.#config.cniPlugins, runc: this.#config.rootless ? runcWithoutGroups(this.#config.main) : undefined }),
    )
    // In the flat yard a daemon is told the address that its machine has when it starts. Among homes it finds out by itself.
    const address = this.#config.homes === undefined ? ['--address', this.#wiring.addresses(machine.number).own] : []
    writeFileSync(layout.init, machineInit(this.#config, layout, [...machine.daemonArguments, ...address]), { mode: 0o755 })
    for (const mark of [layout.born, layout.wired]) rmSync(mark, { force: true })
  }

  async #startMachine(machine: Machine): Promise<void> {
    if (machine.child !== undefined) return
    this.#prepare(machine)
    const { layout } = machine
    const log = openSync(`${layout.directory}/init.log`, 'a')
    const child = spawn('unshare', ['--mount', '--pid', '--net', '--uts', '--ipc', '--fork', '--kill-child', 'bash', layout.init], {
      stdio: ['ignore', log, log],
    })
    machine.child = child
    machine.linkUp = true
    child.once('exit', () => {
      machine.child = undefined
      machine.init = undefined
      machine.isAsleep = false
      this.#uplink.drop(this.#wiring.addresses(machine.number).fromYard)
    })
    await pollUntil(() => existsSync(layout.born) || machine.child === undefined, { everyMs: pollMs, timeoutMs: bornTimeoutMs })
    if (!existsSync(layout.born)) {
      throw yardFailed.make({ step: `start ${layout.name}`, reason: readFileSync(`${layout.directory}/init.log`, 'utf8').trim().slice(-500) || 'its init did not start' })
    }
    const [init] = childrenOf(child.pid ?? 0)
    if (init === undefined) throw yardFailed.make({ step: `start ${layout.name}`, reason: 'its init process exited' })
    await this.#changes.run(async () => {
      await this.#wiring.wire(machine.number, init)
      if (machine.child === child) machine.init = init
    })
    writeFileSync(layout.wired, '')
  }

  async #killMachine(machine: Machine): Promise<void> {
    const { child, init } = machine
    if (child === undefined) return
    const gone = new Promise<void>((resolve) => child.once('exit', () => resolve()))
    if (init === undefined) child.kill('SIGKILL')
    else process.kill(init, 'SIGKILL')
    // A Pod may stand still for a copy of its volume, and whoever was to thaw it has just died.
    const isGone = (): Promise<boolean> => Promise.race([gone.then(() => true), delay(thawEveryMs, false)])
    while (!await isGone()) await thawCgroups(`/shoal-${this.#config.id}/m${machine.number}`)
    await this.#changes.run(async () => {
      const isRestarted = machine.child !== undefined
      if (!isRestarted) await this.#wiring.removeOldLink(machine.number)
    })
  }

  async #setLink(machine: Machine, up: boolean): Promise<void> {
    await this.#wiring.setLink(machine.number, up)
    machine.linkUp = up
  }

  async #cause(machine: Machine, fault: Fault): Promise<void> {
    switch (fault.kind) {
      case 'move': return this.#move(machine, fault.to)
      case 'router': return this.#changeRouter(machine, fault.action)
      case 'line': return this.#wiring.changeLine(machine, fault.change)
      case 'sleep': return this.#setAsleep(machine, true)
      case 'wake': return this.#setAsleep(machine, false)
      default: return unreachable(fault, 'fault')
    }
  }

  async #move(machine: Machine, to: string | undefined): Promise<void> {
    const before = this.#wiring.addresses(machine.number).fromYard
    await this.#wiring.move(machine, this.#networksAfterMove(machine, to))
    this.#uplink.drop(before)
  }

  #networksAfterMove({ number, layout }: Machine, to: string | undefined): Networks {
    const { networks } = this.#wiring
    const step = `move ${layout.name}`
    if (to === undefined) return withMove(networks, number, placeOf(networks, number).home)
    if (this.#config.homes === undefined) throw yardFailed.make({ step, reason: 'this cluster was created without --homes, and has one network' })
    if (to === 'public') return withMove(networks, number, undefined)
    const kind = routerKinds.find((known) => known === to)
    if (kind !== undefined) return withMoveToNewHome(networks, number, kind)
    const other = this.#machines.find((m) => m.layout.name === to)
    if (other === undefined) throw yardFailed.make({ step, reason: `${to} is neither a machine nor one of public, ${routerKinds.join(', ')}` })
    return withMove(networks, number, placeOf(networks, other.number).home)
  }

  async #changeRouter({ number, layout }: Machine, action: 'restart' | 'readdress'): Promise<void> {
    const { home } = placeOf(this.#wiring.networks, number)
    if (home === undefined) throw yardFailed.make({ step: `${action} the router of ${layout.name}`, reason: 'it is not in a home' })
    await (action === 'restart' ? this.#wiring.restartRouter(home) : this.#wiring.readdressRouter(home))
  }

  async #setAsleep(machine: Machine, isAsleep: boolean): Promise<void> {
    const { init, layout, number } = machine
    if (init === undefined) throw yardFailed.make({ step: isAsleep ? `put ${layout.name} to sleep` : `wake ${layout.name}`, reason: 'it is not running' })
    // Its processes never run while the link is down.
    if (isAsleep) {
      stopProcesses(init)
      await this.#setLink(machine, false)
      this.#uplink.drop(this.#wiring.addresses(number).fromYard)
    } else {
      await this.#setLink(machine, true)
      continueProcesses(init)
    }
    machine.isAsleep = isAsleep
  }
}
