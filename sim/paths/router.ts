// The router of a simulated home: its NAT as Linux' connection tracking does it, in the kinds that people have.
import type { Random } from '../../protocol/base/random.ts'
import { endpointText } from '../../protocol/paths/endpoints.ts'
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
  readonly remote: string
  readonly port: number
  untilMs: number
}

export class Router {
  readonly kind: RouterKind
  readonly #random: Random
  #flows: Flow[] = []

  constructor(kind: RouterKind, random: Random) {
    this.kind = kind
    this.#random = random
  }

  /** The port under which a datagram leaves; undefined if it is dropped. */
  outward(inside: Endpoint, to: Endpoint, nowMs: number): number | undefined {
    if (this.kind === 'no-udp') return undefined
    const remote = endpointText(to)
    const toThere = this.#live(nowMs).filter((flow) => flow.remote === remote)
    const known = toThere.find((flow) => flow.inside?.host === inside.host)
    if (known !== undefined) {
      known.untilMs = nowMs + flowMs
      return known.port
    }
    // Linux prefers the port that another flow of the same socket has.
    const wanted = this.#flows.findLast((flow) => flow.inside?.host === inside.host)?.port ?? inside.port
    const isFree = this.kind !== 'symmetric' && !toThere.some(({ port }) => port === wanted)
    const port = isFree ? wanted : 10_000 + this.#random.integer(50_000)
    this.#flows.push({ inside, remote, port, untilMs: nowMs + flowMs })
    return port
  }

  /** To whom a datagram for this port goes; undefined if it is dropped. */
  inward(port: number, from: Endpoint, nowMs: number): Endpoint | undefined {
    const remote = endpointText(from)
    const atPort = this.#live(nowMs).filter((flow) => flow.port === port)
    const known = atPort.find((flow) => flow.remote === remote)
    if (known !== undefined) {
      known.untilMs = nowMs + flowMs
      return known.inside
    }
    const inside = this.kind === 'cone' ? atPort[0]?.inside : undefined
    if (inside !== undefined || this.kind === 'careless')
      this.#flows.push({ inside, remote, port, untilMs: nowMs + flowMs })
    return inside
  }

  /** As after a restart. */
  forget(): void {
    this.#flows = []
  }

  #live(nowMs: number): readonly Flow[] {
    this.#flows = this.#flows.filter(({ untilMs }) => untilMs > nowMs)
    return this.#flows
  }
}
