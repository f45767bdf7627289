// Which ports of this machine lead to the Services that ask to be served on the peers. The proxy's rules would take the
// traffic of any program, so a Service gets a port only while nothing else has it: not a program of the machine such as
// sshd, not Ingress, not a node port or a host port, and not an older Service. So it can do no more than a Gateway,
// which any namespace may have listen on a free port.
import type { Clock } from '../../base/clock.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { ingressClasses, ingresses, nodes, services } from '../../client/resource-types.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { isOwnIngress } from '../../objects/services/ingress-class.ts'
import { isOnPeers } from '../../objects/services/on-peers.ts'
import { type HostPortRule, peerPortKey, protocolOf } from './model.ts'

/** A port that a Service does not get, and who has it. */
export interface TakenPort {
  readonly service: Service
  readonly port: string
  readonly by: string
}

export interface PeerPortsPlan {
  /** The key of the Service for each port, such as `8080/tcp`. */
  readonly owners: ReadonlyMap<string, string>
  readonly taken: readonly TakenPort[]
}

const ageOf = (service: Service): string => `${service.metadata.creationTimestamp ?? ''} ${keyOf(service)}`

/** Gives each port that is not among `others` to the oldest Service that asks for it. Pure. */
export function planPeerPorts(asking: readonly Service[], others: ReadonlyMap<string, string>): PeerPortsPlan {
  const owners = new Map<string, string>()
  const taken: TakenPort[] = []
  for (const service of asking.toSorted((a, b) => (ageOf(a) < ageOf(b) ? -1 : 1))) {
    for (const { port: number, protocol } of service.spec?.ports ?? []) {
      const port = peerPortKey(number, protocolOf(protocol))
      const by = owners.has(port) ? `the Service ${owners.get(port)}` : others.get(port)
      if (by === undefined) owners.set(port, keyOf(service))
      else taken.push({ service, port, by })
    }
  }
  return { owners, taken }
}

/** Events expire, so what still holds is told again after so long. */
const tellAgainMs = 300_000

/** A port stays a program's for so long after it was last seen there: sshd must not lose its port by a restart. */
const keptForProgramMs = 60_000

export interface PeerPortsDeps {
  readonly clock: Clock
  readonly informers: Informers
  readonly events: EventRecorder
  readonly listeningPorts: () => Promise<ReadonlySet<string>>
}

export class PeerPorts {
  readonly #deps: PeerPortsDeps
  readonly #self: string
  readonly #asking = new Map<string, Service>()
  /** Ports of Services of the type NodePort, by the Service's key. */
  readonly #nodePorts = new Map<string, readonly string[]>()
  /** When a program was last seen to listen on each port. */
  readonly #listenedMs = new Map<string, number>()
  #mustLook = true
  /** When each taken port was told. */
  #toldMs: ReadonlyMap<string, number> = new Map()

  /** `self`: name of this node. */
  constructor(deps: PeerPortsDeps, self: string) {
    this.#deps = deps
    this.#self = self
    // Asked for now, so that the proxy's first rules wait for their first lists.
    deps.informers.of(ingresses)
    deps.informers.of(ingressClasses)
  }

  /** Whether any Service asks. While none does, nothing is looked at. */
  get isAsked(): boolean {
    return this.#asking.size > 0
  }

  /** Hears of a Service that changed; undefined if it is gone. */
  note(key: string, service: Service | undefined): void {
    if (service !== undefined && isOnPeers(service)) this.#asking.set(key, service)
    else this.#asking.delete(key)
    const nodePorts = (service?.spec?.ports ?? []).flatMap(({ nodePort = 0, protocol }) =>
      nodePort === 0 ? [] : peerPortKey(nodePort, protocolOf(protocol)),
    )
    if (nodePorts.length > 0) this.#nodePorts.set(key, nodePorts)
    else this.#nodePorts.delete(key)
  }

  /** Programs come and go without a word, so the next `owners` looks at them again. */
  forgetListeners(): void {
    this.#mustLook = true
  }

  /** The key of the Service for each port that is to be opened now. Tells those that get none. */
  async owners(hostPorts: readonly HostPortRule[]): Promise<ReadonlyMap<string, string>> {
    if (this.#mustLook) await this.#lookAtListeners()
    const others = new Map([
      ...[...this.#listenedMs.keys(), ...this.#kubeletPorts()].map(
        (port) => [port, 'a program of the machine'] as const,
      ),
      ...hostPorts.map(
        ({ hostPort, protocol }) => [peerPortKey(hostPort, protocol), 'the host port of a Pod'] as const,
      ),
      ...[...this.#nodePorts].flatMap(([key, ports]) =>
        ports.map((port) => [port, `a node port of the Service ${key}`] as const),
      ),
      // A daemon that starts has its rules before its Ingress listens.
      ...(this.#servesIngress()
        ? ([
            ['80/tcp', 'Ingress'],
            ['443/tcp', 'Ingress'],
          ] as const)
        : []),
    ])
    const { owners, taken } = planPeerPorts([...this.#asking.values()], others)
    this.#tell(taken)
    return owners
  }

  async #lookAtListeners(): Promise<void> {
    const listening = await this.#deps.listeningPorts()
    const nowMs = this.#deps.clock.bootMs()
    for (const port of listening) this.#listenedMs.set(port, nowMs)
    for (const [port, seenMs] of this.#listenedMs) if (nowMs - seenMs >= keptForProgramMs) this.#listenedMs.delete(port)
    this.#mustLook = false
  }

  /** A daemon that starts has its rules before its kubelet listens. */
  #kubeletPorts(): readonly string[] {
    const port = this.#deps.informers.of(nodes).cache.get(this.#self)?.status?.daemonEndpoints?.kubeletEndpoint?.Port
    return port === undefined ? [] : [peerPortKey(port, 'tcp')]
  }

  #servesIngress(): boolean {
    const { informers } = this.#deps
    const classes = informers.of(ingressClasses).cache.list()
    return informers
      .of(ingresses)
      .cache.list()
      .some((ingress) => isOwnIngress(ingress, classes))
  }

  #tell(taken: readonly TakenPort[]): void {
    const nowMs = this.#deps.clock.bootMs()
    const toldMs = new Map<string, number>()
    for (const { service, port, by } of taken) {
      const id = `${service.metadata.uid} ${port} ${by}`
      const lastMs = this.#toldMs.get(id) ?? Number.NEGATIVE_INFINITY
      const isDue = nowMs - lastMs >= tellAgainMs
      const message = `Port ${port} is not opened on ${this.#self}: ${by} has it. Publish another port.`
      if (isDue) this.#deps.events.event(referenceTo(services, service), 'Warning', 'PortTaken', message)
      toldMs.set(id, isDue ? nowMs : lastMs)
    }
    this.#toldMs = toldMs
  }
}
