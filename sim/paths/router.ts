// The router of a simulated home: its NAT as Linux' connection tracking does it, in the kinds that people have.
import type { Random } from '../../protocol/base/random.ts'
import type { Endpoint } from '../../protocol/paths/types.ts'

/**
 * `cone` lets anybody in at a port that is in use; `restricted` only whom the machine has written to. `careless` is
 * restricted, but notes an unasked packet as a flow of its own, so that the port is taken for that sender. `symmetric`
 * has another port for each receiver.
 */
export const routerKinds = ['cone', 'restricted', 'careless', 'symmetric', 'no-udp'] as const
export type RouterKind = (typeof routerKinds)[number]

/** Linux' nf_conntrack_udp_timeout. */
const flowMs = 30_000

interface Flow {
  /** Undefined for one that ends at the router. */
  readonly inside: Endpoint | undefined
  readonly remote: Endpoint
  readonly port: number
  untilMs: number
}

export class Router {
  readonly kind: RouterKind
  readonly #random: Random
  #flows: Flow[] = []
  /** The same flows by their remote host, so that a packet costs no more if the machine has many partners. */
  #byHost = new Map<string, Flow[]>()

  constructor(kind: RouterKind, random: Random) {
    this.kind = kind
    this.#random = random
  }

  /** The port under which a datagram leaves; undefined if it is dropped. */
  outward(inside: Endpoint, to: Endpoint, nowMs: number): number | undefined {
    if (this.kind === 'no-udp') return undefined
    const toThere = this.#flowsWith(to, nowMs)
    const known = toThere.find((flow) => flow.inside?.host === inside.host)
    if (known !== undefined) {
      known.untilMs = nowMs + flowMs
      return known.port
    }
    // Linux prefers the port that another flow of the same socket has.
    const wanted = this.#live(nowMs).findLast((flow) => flow.inside?.host === inside.host)?.port ?? inside.port
    const isFree = this.kind !== 'symmetric' && !toThere.some(({ port }) => port === wanted)
    const port = isFree ? wanted : 10_000 + this.#random.integer(50_000)
    this.#add({ inside, remote: to, port, untilMs: nowMs + flowMs }, nowMs)
    return port
  }

  /** To whom a datagram for this port goes; undefined if it is dropped. */
  inward(port: number, from: Endpoint, nowMs: number): Endpoint | undefined {
    const known = this.#flowsWith(from, nowMs).find((flow) => flow.port === port)
    if (known !== undefined) {
      known.untilMs = nowMs + flowMs
      return known.inside
    }
    const inside = this.kind === 'cone' ? this.#live(nowMs).find((flow) => flow.port === port)?.inside : undefined
    if (inside !== undefined || this.kind === 'careless')
      this.#add({ inside, remote: from, port, untilMs: nowMs + flowMs }, nowMs)
    return inside
  }

  /** As after a restart. */
  forget(): void {
    this.#flows = []
    this.#byHost.clear()
  }

  #add(flow: Flow, nowMs: number): void {
    this.#flows = [...this.#live(nowMs), flow]
    this.#byHost = Map.groupBy(this.#flows, ({ remote }) => remote.host)
  }

  #flowsWith({ host, port }: Endpoint, nowMs: number): readonly Flow[] {
    return this.#byHost.get(host)?.filter(({ remote, untilMs }) => remote.port === port && untilMs > nowMs) ?? []
  }

  #live(nowMs: number): readonly Flow[] {
    return this.#flows.filter(({ untilMs }) => untilMs > nowMs)
  }
}
