// One worker thread as the proxy's main thread sees it: sends it connections, and answers its questions.
import type { Socket } from 'node:net'
import { Worker } from 'node:worker_threads'
import { reportException } from '../../../base/exceptions.ts'
import type { Limiter } from '../annotated/counting.ts'
import type { Passwords } from '../annotated/passwords.ts'
import type { DoorName, IngressPorts } from '../doors.ts'
import type { TrafficRecorder } from '../traffic/recorder.ts'
import type { WorkerOrder, WorkerReport, WorkerSettings } from './messages.ts'

/** What exists once for all threads. */
export interface SharedParts {
  readonly traffic: TrafficRecorder
  readonly limiter: Limiter
  readonly passwords: Passwords
  readonly directory: string | undefined
  readonly ticketSecret: Uint8Array
}

/** Only an `active` thread gets new connections. A `retired` one serves those it has, and may become active again. */
export type ThreadState = 'starting' | 'active' | 'retired' | 'ending'

/** Starts the worker when it is created. */
export class ProxyThread {
  state: ThreadState = 'starting'
  unansweredPings = 0
  /** Resolves when it has the tables that were sent before its first ping. */
  readonly ready: Promise<void>
  /** Resolves when it has ended, with the error if it failed. */
  readonly ended: Promise<unknown>
  readonly #shared: SharedParts
  readonly #worker: Worker
  readonly #firstPong = Promise.withResolvers<void>()
  readonly #connections = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT))
  /** Frees the places that its requests hold under a limit of concurrency, by the id of their question. */
  readonly #releases = new Map<number, () => void>()
  #busyMs = 0

  constructor(shared: SharedParts, ports: IngressPorts) {
    this.#shared = shared
    const { directory, ticketSecret } = shared
    const workerData: WorkerSettings = { ports, directory, ticketSecret, connections: this.#connections }
    this.#worker = new Worker(new URL(import.meta.resolve('./worker.ts')), { name: 'proxy', workerData })
    this.#worker.on('message', (report: WorkerReport) => this.#hear(report))
    this.ready = this.#firstPong.promise
    this.ended = this.#whenEnded()
  }

  /** Its open connections, including those on their way to it. */
  get connections(): number {
    return Atomics.load(this.#connections, 0)
  }

  /** For how long it was busy since the last call. */
  takeBusyMs(): number {
    const before = this.#busyMs
    this.#busyMs = this.#worker.performance.eventLoopUtilization().active
    return Math.max(0, this.#busyMs - before)
  }

  tell(order: WorkerOrder): void {
    if (order.kind === 'ping') this.unansweredPings++
    this.#worker.postMessage(order)
  }

  /** Moves a connection from which nothing was read yet. */
  take(socket: Socket, door: DoorName): void {
    // Node's types do not list sockets as transferable yet.
    const port: { postMessage(order: WorkerOrder, transferred?: readonly object[]): void } = this.#worker
    const handle: { readonly fd: number; close(): void } = Reflect.get(socket, '_handle')
    port.postMessage({ kind: 'connection', socket, door }, [socket])
    // Without a spare descriptor Node drops the message silently, and would leave the connection open for ever.
    if (handle.fd >= 0) handle.close()
    else Atomics.add(this.#connections, 0, 1)
  }

  /** Ends it once its connections have ended. */
  drain(): void {
    this.state = 'ending'
    this.tell({ kind: 'drain' })
  }

  /** Ends it now, with all its connections. */
  terminate(): void {
    this.state = 'ending'
    void this.#worker.terminate()
  }

  async #whenEnded(): Promise<unknown> {
    let failure: unknown
    this.#worker.on('error', (error) => (failure = error))
    await new Promise((resolve) => this.#worker.once('exit', resolve))
    for (const release of this.#releases.values()) release()
    return failure
  }

  #hear(report: WorkerReport): void {
    const { traffic, limiter, passwords } = this.#shared
    switch (report.kind) {
      case 'pong':
        this.unansweredPings = 0
        this.#firstPong.resolve()
        return traffic.add(report.traffic)
      case 'drained':
        this.terminate()
        return traffic.add(report.traffic)
      case 'admit': {
        const { id, client, limits } = report
        const request = { onOver: (release: () => void) => void this.#releases.set(id, release) }
        const answer = (isAdmitted: boolean): void =>
          this.tell({ kind: 'verdict', id, verdict: isAdmitted ? 'admitted' : 'refused' })
        return limiter.admit(client, limits, request, answer)
      }
      case 'release':
        this.#releases.get(report.id)?.()
        return void this.#releases.delete(report.id)
      case 'password': {
        const { id, question, address } = report
        return void passwords.verify(question, address).then((verdict) => this.tell({ kind: 'verdict', id, verdict }))
      }
      case 'log':
        return traffic.log(report.entry)
      case 'exception':
        reportException({ loop: 'proxy thread' }, report.error)
    }
  }
}
