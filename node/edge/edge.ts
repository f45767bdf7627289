// The life of one edge process: it takes tables from whichever daemon connects, serves on without one, starts its
// successor when it is told to, and drains once that has become the current process.
import type { ChildProcess } from 'node:child_process'
import { rmSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { exceptionMessage, onException } from '../base/exceptions.ts'
import type { Program } from '../platform/detached/program.ts'
import { avoidOomKiller } from '../platform/priority.ts'
import { keepCodeAfterStart } from '../platform/linked/kept-code.ts'
import { Listeners } from '../network/listeners.ts'
import { becomeCurrent, currentPid, edgeTitle, socketOf } from './files.ts'
import { inheritFromParent, startSuccessor } from './handover.ts'
import { checkEveryMs, drainMostMs } from './limits.ts'
import { type EdgeOrder, edgeProtocol, type EdgeReport, type EdgeSettings, receive, send } from './messages.ts'
import { EdgeServers } from './servers.ts'
import { dnsPortOf } from './successor-dns.ts'
import { EdgeTelemetry } from './telemetry.ts'
import { isDismissed, isOlderDaemonRunning } from './wanted.ts'

/** A `candidate` was started by the current process, and does not have all its tables yet. */
type Phase = 'candidate' | 'current' | 'draining'

/** See the head of this file. */
export class Edge {
  readonly #settings: EdgeSettings
  readonly #telemetry = new EdgeTelemetry()
  readonly #listeners = new Listeners(inheritFromParent())
  readonly #servers: EdgeServers
  #identity: string
  #phase: Phase = 'candidate'
  #daemon: Socket | undefined
  #hasReportedServing = false
  #successor: ChildProcess | undefined
  #work = Promise.resolve()
  #checks: NodeJS.Timeout | undefined
  #isProbing = false

  constructor(settings: EdgeSettings, identity: string) {
    this.#settings = settings
    this.#identity = identity
    const report = (message: EdgeReport): void => this.#report(message)
    this.#servers = new EdgeServers({ listeners: this.#listeners, telemetry: this.#telemetry, report }, settings)
  }

  /** Runs until it ends the process. */
  start(): void {
    process.title = edgeTitle
    avoidOomKiller()
    for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => this.#exit())
    process.on('SIGHUP', () => {
      this.#identity = ''
      this.#daemon?.destroy()
    })
    process.once('disconnect', () => {
      if (this.#phase === 'candidate') this.#drain()
    })
    const path = socketOf(this.#settings.directory, process.pid)
    rmSync(path, { force: true })
    createServer((socket) => this.#attach(socket)).listen(path, () => {
      if (process.send === undefined) this.#becomeCurrent()
      // A fault in one connection must not end all others, and without a daemon nobody could start this process again.
      onException(({ error }) => this.#logFault(error))
      process.on('uncaughtException', (error) => this.#logFault(error))
      this.#detach()
      keepCodeAfterStart()
    })
  }

  #attach(socket: Socket): void {
    // An earlier daemon's handover is not continued: this daemon may be of another build.
    if (this.#successor?.connected === true) this.#successor.disconnect()
    if (this.#phase === 'draining') return void socket.destroy()
    clearInterval(this.#checks)
    this.#daemon?.destroy()
    this.#daemon = socket
    this.#hasReportedServing = false
    receive<EdgeOrder>(socket, (order) => this.#obey(order))
    socket.once('close', () => {
      if (this.#daemon !== socket) return
      this.#detach()
      if (this.#phase === 'candidate') this.#drain()
    })
    const { servesDns, servesIngress } = this.#servers
    this.#report({ kind: 'hello', protocol: edgeProtocol, identity: this.#identity, servesDns, servesIngress })
  }

  #detach(): void {
    this.#daemon = undefined
    this.#checks = setInterval(() => {
      this.#check()
      void this.#yieldToOlderDaemon()
    }, checkEveryMs)
  }

  #obey(order: EdgeOrder): void {
    switch (order.kind) {
      case 'ping':
        this.#report(this.#servers.takePong())
        // Its port may have been taken at the last attempt.
        this.#inTurn(() => this.#servers.startDns())
        return this.#check()
      case 'replace':
        this.#inTurn(() => this.#servers.openSuccessorDns(dnsPortOf(order.program)))
        return this.#replaceBy(order.program)
      case 'zone':
        return this.#inTurn(() => this.#servers.useZone(order.news))
      case 'ingress':
        return this.#inTurn(() => this.#servers.useIngress(order.order))
    }
  }

  #inTurn(step: () => Promise<void>): void {
    this.#work = this.#work
      .then(step)
      .then(() => this.#finishStart())
      .catch((error: unknown) => this.#logFault(error))
  }

  #finishStart(): void {
    if (!this.#servers.isComplete || this.#hasReportedServing) return
    if (this.#phase === 'candidate') this.#becomeCurrent()
    this.#hasReportedServing = true
    this.#report({ kind: 'serving' })
  }

  #becomeCurrent(): void {
    becomeCurrent(this.#settings.directory)
    this.#phase = 'current'
    if (process.connected) process.disconnect?.()
  }

  #replaceBy(program: Program): void {
    this.#successor = startSuccessor(program, this.#listeners)
    this.#successor.on('error', (error) => this.#telemetry.logger.warn('the handover of the ports failed', { error }))
    this.#successor.once('disconnect', () => this.#check())
    this.#report(this.#servers.takePong())
    this.#report({ kind: 'successor', pid: this.#successor.pid })
  }

  #check(): void {
    if (this.#phase === 'current' && currentPid(this.#settings.directory) !== process.pid) this.#drain()
    if (isDismissed(this.#settings)) this.#exit()
  }

  async #yieldToOlderDaemon(): Promise<void> {
    if (this.#isProbing || this.#phase === 'draining') return
    this.#isProbing = true
    if (await isOlderDaemonRunning(this.#settings)) this.#drain()
    this.#isProbing = false
  }

  #drain(): void {
    if (this.#phase === 'draining') return
    this.#phase = 'draining'
    this.#daemon?.destroy()
    this.#giveUpCurrent()
    setTimeout(() => this.#exit(), drainMostMs)
    void this.#work.then(() => this.#servers.drain()).then(() => this.#exit())
  }

  #giveUpCurrent(): void {
    const { directory } = this.#settings
    if (currentPid(directory) === process.pid) rmSync(join(directory, 'current'), { force: true })
  }

  #exit(): void {
    this.#giveUpCurrent()
    rmSync(socketOf(this.#settings.directory, process.pid), { force: true })
    process.exit()
  }

  #report(report: EdgeReport): void {
    if (this.#daemon !== undefined) send(this.#daemon, report)
  }

  #logFault(error: unknown): void {
    this.#telemetry.logger.error(exceptionMessage, { error, isException: true })
  }
}
