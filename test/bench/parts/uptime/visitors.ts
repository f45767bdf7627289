// The visitors of `bench uptime`, all by HTTPS: reads on kept connections, writes on new ones, one download after
// another, and a WebSocket. They retry nothing, and note how each request ended.
import { once } from 'node:events'
import { Agent, request } from 'node:https'
import type { Socket } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect, createSecureContext } from 'node:tls'
import { WebSocket } from 'ws'
import { beforePending, type PendingVisit, servesAgainMs, type Visit } from './outcome.ts'
import { host } from './project.ts'

/** How much visitors ask of the machines. */
export interface Pace {
  readonly requestEveryMs: number
  /** A request that takes longer has failed. */
  readonly timeoutMs: number
  /** How long the application takes for a download, which gets that much more. */
  readonly downloadMs: number
}

const usualPace: Pace = { requestEveryMs: 250, timeoutMs: 5_000, downloadMs: 8_000 }

let lastRow = 0

/** Visitors come from the moment of construction until {@link Visitors.stop}. */
export class Visitors {
  readonly visits: Visit[] = []
  readonly #acknowledged: number[] = []
  readonly #kept = new Agent({ keepAlive: true })
  readonly #fresh = new Agent()
  readonly #pending = new Map<Promise<boolean>, PendingVisit>()
  readonly #loops: readonly Promise<void>[]
  readonly #pace: Pace
  #isStopped = false

  /** `dial` opens a connection to port 443 of the machine through which they come. */
  constructor(dial: () => Socket, certificate: string, pace = usualPace) {
    this.#pace = pace
    const { downloadMs } = pace
    const secureContext = createSecureContext({ ca: certificate })
    for (const agent of [this.#kept, this.#fresh]) {
      agent.createConnection = () => connect({ socket: dial(), servername: host, secureContext })
    }
    this.#loops = [
      this.#repeat(() => void this.#visit('read', this.#request('GET', '/read', this.#kept))),
      this.#repeat(() => void this.#visit('write', this.#write())),
      this.#repeat(() => this.#visit('download', this.#request('GET', '/download', this.#fresh, downloadMs))),
      this.#repeat(() => this.#chat()),
    ]
  }

  /** Resolves when all requests have ended. */
  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#loops)
    await Promise.all(this.#pending.keys())
    this.#kept.destroy()
  }

  /** Whether the site has served again since then, however the pending requests end. */
  isServedSince(sinceMs: number): boolean {
    const settled = beforePending(this.visits, [...this.#pending.values()])
    return servesAgainMs(settled, sinceMs) !== undefined
  }

  /** How many rows the database lacks, though their write was acknowledged. */
  async lostRows(): Promise<number> {
    const stored = new Set(JSON.parse(await this.#request('GET', '/rows', this.#fresh)))
    return this.#acknowledged.filter((id) => !stored.has(id)).length
  }

  async #repeat(step: () => unknown): Promise<void> {
    while (!this.#isStopped) {
      await step()
      await sleep(this.#pace.requestEveryMs)
    }
  }

  /** Notes how an attempt ends, and answers whether it succeeded. */
  #visit(kind: Visit['kind'], attempt: Promise<unknown>): Promise<boolean> {
    const fromMs = performance.now()
    const note = (failure?: string): boolean => {
      this.visits.push({ kind, fromMs, toMs: performance.now(), failure })
      this.#pending.delete(ended)
      return failure === undefined
    }
    const ended = attempt.then(
      () => note(),
      (error) => note(String(error.cause ?? error)),
    )
    this.#pending.set(ended, { kind, fromMs })
    return ended
  }

  async #request(method: string, path: string, agent: Agent, takesMs = 0): Promise<string> {
    const withinMs = takesMs + this.#pace.timeoutMs
    const outgoing = request({ host, method, path, agent, signal: AbortSignal.timeout(withinMs) }).end()
    const [response] = await once(outgoing, 'response')
    outgoing.on('error', (error) => response.destroy(error))
    const body = await text(response)
    if (response.statusCode !== 200) throw new Error(`${response.statusCode} ${body.trim().slice(0, 120)}`)
    return body
  }

  async #write(): Promise<void> {
    const id = ++lastRow
    await this.#request('POST', `/write/${id}`, this.#fresh)
    this.#acknowledged.push(id)
  }

  /** One WebSocket, until it ends. It has not failed if the application closes it in order, as when its Pod moves. */
  async #chat(): Promise<void> {
    const { requestEveryMs, timeoutMs } = this.#pace
    const socket = new WebSocket(`wss://${host}/`, { agent: this.#fresh })
    const closed = once(socket, 'close').then(([code]) => {
      if (code !== 1001) throw new Error(`closed with ${code}`)
    })
    const next = (event: string) => once(socket, event, { signal: AbortSignal.timeout(timeoutMs) })
    const echo = async (): Promise<unknown> => {
      await sleep(requestEveryMs)
      socket.send('hello')
      return next('message')
    }
    let isWell = await this.#visit('websocket', Promise.race([closed, next('open')]))
    while (isWell && !this.#isStopped && socket.readyState !== WebSocket.CLOSED) {
      isWell = await this.#visit('websocket', Promise.race([closed, echo()]))
    }
    socket.terminate()
  }
}
