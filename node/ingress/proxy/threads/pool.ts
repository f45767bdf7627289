// Spreads the proxy's connections over threads. Only the main thread listens, so no connection waits at a thread that
// starts or ends, and a thread ends only after its last connection.
import { randomBytes, randomFillSync } from 'node:crypto'
import type { Socket } from 'node:net'
import type { Logger } from '../../../base/logger.ts'
import { ingressConnections } from '../../../network/limits.ts'
import { ClientCounts } from '../annotated/counting.ts'
import { Passwords } from '../annotated/passwords.ts'
import type { DoorName } from '../doors.ts'
import type { EndpointNews } from '../endpoints.ts'
import { ticketRotationMs } from '../limits.ts'
import type { TableNews } from '../routing.ts'
import type { IngressServer, ServerParts } from '../server.ts'
import type { TrafficRecorder } from '../traffic/recorder.ts'
import type { WorkerOrder } from './messages.ts'
import { ProxyThread, type SharedParts, type ThreadState } from './thread.ts'

/** For a new thread, each other one has at most this many clients reconnect, as each costs a handshake. */
const maxShedConnections = 256
/** A thread that leaves so many pings unanswered gets no new connections, and then is ended. */
const unanswered = { avoided: 3, terminated: 60 }
/** After a thread has failed, no other is started for this long. */
const retryAfterMs = 60_000

/** The main thread's server, and the workers that help it. */
export class ThreadPool {
  readonly server: IngressServer
  readonly #shared: SharedParts
  readonly #logger: Logger
  #workers: readonly ProxyThread[] = []
  /** For new workers: the table, and the endpoints that have changed since. */
  #table: TableNews = { routes: [] }
  readonly #news = new Map<string, NonNullable<ReturnType<EndpointNews['get']>>>()
  readonly #rotation = setInterval(() => this.rotateTickets(), ticketRotationMs).unref()
  #turn = 0
  #retryAtMs = 0

  constructor(
    createServer: (parts: ServerParts) => IngressServer,
    traffic: TrafficRecorder,
    logger: Logger,
    directory?: string,
  ) {
    this.#logger = logger
    this.#shared = {
      traffic,
      directory,
      limiter: new ClientCounts(),
      passwords: new Passwords(),
      ticketSecret: randomBytes(32),
    }
    this.server = createServer({ ...this.#shared, divert: (socket, door) => this.#divert(socket, door) })
  }

  /** The threads besides the main one. */
  get workers(): readonly ProxyThread[] {
    return this.#workers
  }

  /** The threads that take connections or are about to, including the main one. */
  get size(): number {
    return 1 + this.#inState('starting', 'active').length
  }

  /** The open connections of all threads. */
  get connections(): number {
    return [...this.#workers, ...this.server.allDoors].reduce((sum, { connections }) => sum + connections, 0)
  }

  use(table: TableNews): void {
    this.#table = { certificates: this.#table.certificates ?? [], ...table }
    this.#news.clear()
    this.tellAll({ kind: 'table', table })
    this.server.use(table)
  }

  useEndpoints(news: EndpointNews): void {
    for (const [service, ports] of news) this.#news.set(service, ports)
    this.tellAll({ kind: 'endpoints', news })
    this.server.useEndpoints(news)
  }

  /** Replaces the TLS ticket keys of all threads, so that a stolen key does not decrypt older traffic. */
  rotateTickets(): void {
    const secret = randomFillSync(this.#shared.ticketSecret)
    this.tellAll({ kind: 'tickets', secret })
    for (const doors of this.server.allDoors) doors.rotateTickets(secret)
  }

  tellAll(order: WorkerOrder): void {
    for (const worker of this.#workers) worker.tell(order)
  }

  /** Adds one thread if there are fewer than wanted, and retires all beyond that number. */
  resize(wanted: number): void {
    if (wanted > this.size) return this.#grow()
    for (const worker of this.#inState('active').slice(wanted - 1)) {
      worker.state = 'retired'
      worker.tell({ kind: 'shed', count: Number.POSITIVE_INFINITY })
    }
  }

  /** Fetches the workers' counters, and ends those that are done or hang. Call it once a second. */
  check(): void {
    for (const worker of this.#workers) {
      if (worker.unansweredPings === unanswered.terminated) {
        this.#failed('it did not answer')
        worker.terminate()
      }
      if (worker.state === 'retired' && worker.connections === 0) worker.drain()
      worker.tell({ kind: 'ping' })
    }
  }

  /** Gives up the ports, and resolves when the connections of all threads have ended. */
  async drain(): Promise<void> {
    for (const worker of this.#workers) worker.drain()
    await Promise.all([this.server.drain(), ...this.#workers.map(({ ended }) => ended)])
  }

  async stop(): Promise<void> {
    clearInterval(this.#rotation)
    for (const worker of this.#workers) worker.terminate()
    await Promise.all([this.server.stop(), ...this.#workers.map(({ ended }) => ended)])
  }

  #inState(...states: readonly ThreadState[]): readonly ProxyThread[] {
    return this.#workers.filter(({ state }) => states.includes(state))
  }

  #divert(socket: Socket, door: DoorName): boolean {
    if (this.#workers.length === 0) return false
    if (this.connections >= ingressConnections) {
      socket.destroy()
      return true
    }
    const takers = this.#inState('active').filter(({ unansweredPings }) => unansweredPings < unanswered.avoided)
    // The turn after the last worker's is the main thread's.
    const worker = takers[this.#turn++ % (takers.length + 1)]
    worker?.take(socket, door)
    return worker !== undefined
  }

  #grow(): void {
    const [retired] = this.#inState('retired')
    if (retired !== undefined) return this.#activate(retired)
    if (this.#inState('starting').length > 0 || performance.now() < this.#retryAtMs) return
    try {
      this.#add(new ProxyThread(this.#shared, this.server.ports()))
    } catch (error) {
      this.#failed(error)
    }
  }

  #add(worker: ProxyThread): void {
    this.#workers = [...this.#workers, worker]
    worker.tell({ kind: 'table', table: this.#table })
    worker.tell({ kind: 'endpoints', news: this.#news })
    worker.tell({ kind: 'ping' })
    void worker.ready.then(() => (worker.state === 'starting' ? this.#activate(worker) : undefined))
    void worker.ended.then((failure) => this.#remove(worker, failure))
  }

  #remove(worker: ProxyThread, failure: unknown): void {
    this.#workers = this.#workers.filter((other) => other !== worker)
    if (failure !== undefined) this.#failed(failure)
  }

  /** Clients that keep their connections would never reach the new thread, so some are asked to reconnect. */
  #activate(worker: ProxyThread): void {
    for (const doors of this.server.allDoors) doors.shed(Math.min(doors.connections, maxShedConnections))
    for (const other of this.#inState('active')) {
      other.tell({ kind: 'shed', count: Math.min(other.connections, maxShedConnections) })
    }
    worker.tell({ kind: 'shed', count: 0 })
    worker.state = 'active'
  }

  #failed(error: unknown): void {
    this.#retryAtMs = performance.now() + retryAfterMs
    this.#logger.error('a thread of the Ingress proxy failed', { error })
  }
}
