// The daemon's side of the edge process. It adopts the one that runs, has one of another build replaced, and starts one
// if there is none or it hangs. It passes tables on and makes none. When the daemon stops, the process serves on.
import { hash } from 'node:crypto'
import { EventEmitter, once } from 'node:events'
import { mkdir, readFile, truncate } from 'node:fs/promises'
import { connect, type Socket } from 'node:net'
import { retryWaitMs } from '../base/back-off.ts'
import { type Clock, delay, every, type Timer } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { reportException } from '../base/exceptions.ts'
import type { Logger } from '../base/logger.ts'
import type { Counter, Metrics } from '../base/metrics.ts'
import { type Program, programAt, startDetached } from '../platform/detached/program.ts'
import { expecting, ifMissing } from '../platform/failures.ts'
import { replacedLibraries } from '../platform/kernel/replaced-files.ts'
import { commandLine, hasEnded, killProcess, processorWaitMs } from '../platform/process-table.ts'
import { edgeFailed } from '../network/errors.ts'
import type { IngressProxy, IngressReport } from '../ingress/proxy/host.ts'
import { dnsAnswers, edgeFailures } from '../network/metrics.ts'
import { currentPid, edgeTitle, errorFileIn, socketOf } from './files.ts'
import {
  failuresMost,
  lastWordsChars,
  pingEveryMs,
  restartBackOff,
  silentMostMs,
  startMostMs,
  startPollMs,
  steadyMs,
} from './limits.ts'
import { type EdgeOrder, type EdgeReport, type EdgeSettings, type Hello, type Pong, receive, send } from './messages.ts'

/** What the supervisor needs of the daemon. */
export interface SupervisorDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  /** Told of the requests that the proxy has served since the last ping. */
  readonly onTraffic?: (traffic: NonNullable<Pong['traffic']>) => void
}

/** The connection to one edge process. */
interface Connection {
  readonly pid: number
  readonly socket: Socket
  /** It is of this daemon's build, and so can read its tables. */
  takesTables: boolean
  silentMs: number
  successor?: number | undefined
}

/** The edge process of this build. */
export function edgeProgram(settings: EdgeSettings): Promise<Program> {
  return programAt(new URL(import.meta.resolve('./entry.ts')), [JSON.stringify(settings)])
}

/** See the head of this file. `EdgeProcess` describes its getters. */
export class EdgeSupervisor {
  readonly #deps: SupervisorDeps
  readonly #directory: string
  readonly #identity: string
  readonly #program: Program
  readonly #answers: Counter<'source'>
  readonly #events = new EventEmitter<{ connected: []; proxy: [IngressReport] }>()
  #connection: Connection | undefined
  #retry: Timer | undefined
  #failures = 0
  #failuresSinceServing = 0
  #hasGreeted = false
  #hasOwnBuildStarted = false
  #isTakeoverDue = false
  #isStopped = false
  #hasServedDns = false
  #hasEarlierTable = false
  #problem: string | undefined

  /** The Ingress proxy in the edge process. */
  readonly ingress: IngressProxy = {
    hasEarlierTable: () => this.#hasEarlierTable,
    tell: (order) => this.tell({ kind: 'ingress', order }),
    follow: (reported, connected) => {
      this.#events.on('proxy', reported).on('connected', connected)
      return () => void this.#events.off('proxy', reported).off('connected', connected)
    },
  }

  constructor(deps: SupervisorDeps, directory: string, program: Program) {
    this.#deps = deps
    this.#directory = directory
    this.#identity = hash('sha256', JSON.stringify(program))
    this.#program = { ...program, args: [...program.args, this.#identity] }
    this.#answers = deps.metrics.counter(dnsAnswers)
  }

  get hasServedDns(): boolean {
    return this.#hasServedDns
  }

  get problem(): string | undefined {
    return this.#problem
  }

  get isUp(): boolean {
    return this.#hasOwnBuildStarted && !this.#isTakeoverDue && this.#problem === undefined
  }

  get keepsFailing(): boolean {
    return this.#failuresSinceServing >= failuresMost
  }

  start(): void {
    const startMs = this.#deps.clock.bootMs()
    void this.#supervise()
      .catch((error: unknown) => this.#failed(error))
      .then(() => this.#startAgain(startMs))
  }

  stop(): void {
    this.#isStopped = true
    this.#retry?.cancel()
    this.#connection?.socket.destroy()
  }

  /** Passes a change on. Without a process it is dropped: the next one is told everything. */
  tell(order: EdgeOrder): void {
    if (this.#connection?.takesTables === true) send(this.#connection.socket, order)
  }

  /** Tells the present process and each later one what `whole` makes, until the result is called. */
  tellEach(whole: () => EdgeOrder): () => void {
    const tell = (): void => this.tell(whole())
    tell()
    this.#events.on('connected', tell)
    return () => void this.#events.off('connected', tell)
  }

  #startAgain(lastStartMs: number): void {
    if (this.#isStopped) return
    const { clock } = this.#deps
    if (clock.bootMs() - lastStartMs > steadyMs) this.#failures = 0
    const waitMs = retryWaitMs(clock, restartBackOff, this.#failures++)
    this.#retry = clock.after(waitMs, () => this.start())
  }

  #failed(error: unknown): void {
    if (this.#isStopped) return
    this.#problem = messageOf(error)
    this.#failuresSinceServing++
    this.#deps.metrics.counter(edgeFailures).add({})
    this.#deps.logger.error('the edge process failed and is started again', { error })
  }

  /** Follows the current process and its successor until the connection ends. Throws SHOAL_EDGE_FAILED. */
  async #supervise(): Promise<void> {
    const running = currentPid(this.#directory)
    const adopted = running === undefined ? undefined : await this.#connect(running)
    let connection = adopted ?? (await this.#connectToNew(await this.#launch()))
    await this.#converse(connection)
    while (connection.successor !== undefined) {
      connection = await this.#connectToNew(connection.successor)
      await this.#converse(connection)
    }
    if (connection.silentMs >= silentMostMs) throw await this.#failure('it did not respond')
    if (!connection.takesTables) throw await this.#failure('it did not start its replacement')
    // One that is still there has asked to be replaced.
    if (!isEdge(connection.pid)) throw await this.#failure('it exited')
  }

  async #launch(): Promise<number> {
    this.#hasEarlierTable = false
    await mkdir(this.#directory, { recursive: true, mode: 0o700 })
    const { status, stdout, stderr } = await startDetached(this.#program, errorFileIn(this.#directory))
    if (status !== 0) throw edgeFailed.make({ reason: stderr.trim() })
    return Number(stdout)
  }

  /** Undefined if the process does not listen. */
  async #connect(pid: number): Promise<Connection | undefined> {
    const socket = connect(socketOf(this.#directory, pid))
    const connected = (): Connection => ({ pid, socket, takesTables: false, silentMs: 0 })
    return once(socket, 'connect').then(connected, expecting(['ENOENT', 'ECONNREFUSED', 'ECONNRESET'], undefined))
  }

  async #connectToNew(pid: number): Promise<Connection> {
    for (let waitedMs = 0; !hasEnded(pid) && !this.#isStopped; waitedMs += startPollMs) {
      const connection = await this.#connect(pid)
      if (connection !== undefined) return connection
      if (waitedMs > startMostMs) killProcess(pid)
      await delay(this.#deps.clock, startPollMs)
    }
    throw await this.#failure('it did not start')
  }

  async #failure(what: string): Promise<Error> {
    const file = errorFileIn(this.#directory)
    const lastWords = (await readFile(file, 'utf8').catch(ifMissing(''))).trim().slice(-lastWordsChars)
    await truncate(file).catch(ifMissing(undefined))
    return edgeFailed.make({ reason: what }, lastWords === '' ? undefined : new Error(lastWords))
  }

  /** Resolves when the connection has closed. */
  async #converse(connection: Connection): Promise<void> {
    const { socket } = connection
    if (this.#isStopped) return void socket.destroy()
    this.#connection = connection
    const pings = this.#ping(connection)
    receive<EdgeReport>(socket, (report) => this.#hear(connection, report))
    await new Promise((resolve) => socket.once('close', resolve))
    pings.cancel()
    this.#connection = undefined
  }

  /** Silence is counted by pings, not by the clock: a daemon that was paused must not blame the process. */
  #ping(connection: Connection): Timer {
    const { pid, socket } = connection
    let waitedMs = processorWaitMs(pid)
    return every(this.#deps.clock, pingEveryMs, () => {
      if (connection.silentMs >= silentMostMs && isEdge(pid)) return killProcess(pid)
      const beforeMs = waitedMs
      waitedMs = processorWaitMs(pid)
      connection.silentMs += Math.max(0, pingEveryMs - (waitedMs - beforeMs))
      send(socket, { kind: 'ping' })
    })
  }

  #hear(connection: Connection, report: EdgeReport): void {
    connection.silentMs = 0
    switch (report.kind) {
      case 'hello':
        return this.#greet(connection, report)
      case 'pong':
        return this.#record(report)
      case 'successor':
        connection.successor = report.pid
        return void connection.socket.destroy()
      case 'dns-listening':
        this.#hasServedDns = true
        return
      case 'serving':
        if (!connection.takesTables) return
        this.#problem = undefined
        this.#failuresSinceServing = 0
        this.#isTakeoverDue = false
        return this.#deps.logger.info('the edge process serves', { pid: connection.pid })
      case 'proxy':
        if (connection.takesTables) this.#events.emit('proxy', report.report)
    }
  }

  #greet(connection: Connection, { identity, servesDns, servesIngress }: Hello): void {
    this.#hasServedDns ||= servesDns
    this.#hasEarlierTable ||= servesIngress
    // It outlives the daemon's restart, by which the fix of a library is to reach both.
    const isOutdated = !this.#hasGreeted && replacedLibraries(connection.pid).length > 0
    this.#hasGreeted = true
    connection.takesTables = identity === this.#identity && !isOutdated
    this.#hasOwnBuildStarted ||= connection.takesTables
    this.#isTakeoverDue ||= servesDns && !connection.takesTables
    if (connection.takesTables) this.#events.emit('connected')
    else send(connection.socket, { kind: 'replace', program: this.#program })
  }

  #record({ dnsAnswers: answers, log, traffic }: Pong): void {
    if (traffic !== undefined) this.#deps.onTraffic?.(traffic)
    for (const [source, count] of answers) this.#answers.add({ source }, count)
    for (const { severity, message, fields } of log) {
      if (fields['isException'] === true) reportException({ loop: 'edge process' }, fields['error'])
      else this.#deps.logger[severity](message, fields)
    }
  }
}

const isEdge = (pid: number): boolean => commandLine(pid)[0] === edgeTitle
