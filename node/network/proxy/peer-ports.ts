// Which ports of this machine lead to Pods with a host port, and to the Services that ask to be served on the peers.
// The proxy's rules would take the traffic of any socket, so a port stays with its first user: a program of the machine
// such as sshd, Ingress, a Gateway, a Service or a Pod. Those who come later get an event.
import type { Clock } from '../../base/clock.ts'
import { isolated } from '../../base/exceptions.ts'
import type { EventRecorder } from '../../client/event-recorder.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { nodes } from '../../client/resource-types.ts'
import { plainAddress } from '../../objects/address-ranges.ts'
import type { ContainerPort, ObjectReference, Pod, Service } from '../../objects/generated/core-v1.ts'
import { isOnPeers } from '../../objects/services/on-peers.ts'
import { portOpened, type PortRefusal, portTaken, refusalAnnotations } from '../../objects/services/taken-ports.ts'
import type { socketsAt } from '../../platform/kernel/listening-ports.ts'
import { peerPortKey, protocolOf } from './model.ts'
import {
  claimsOfPod,
  claimsOfService,
  hostPortUser,
  type PortClaim,
  type PortClaimant,
  socketUser,
  webPorts,
} from './port-claims.ts'
import type { PortFile } from './port-file.ts'
import {
  gatewayUser,
  idOf,
  nextOrder,
  type PortUser,
  program,
  refusalsIn,
  type SeenUser,
  userText,
} from './port-order.ts'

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

const oldestFirst = (asking: Iterable<Service>): readonly Service[] =>
  [...asking].toSorted((a, b) => (ageOf(a) < ageOf(b) ? -1 : 1))

/** Gives each port that is not among `others` to the oldest Service that asks for it and is not refused. Pure. */
export function planPeerPorts(
  asking: readonly Service[],
  others: ReadonlyMap<string, string>,
  refused?: Refusals,
): PeerPortsPlan {
  const owners = new Map<string, string>()
  const taken: TakenPort[] = []
  for (const service of oldestFirst(asking)) {
    for (const claim of claimsOfService(service)) {
      const { port } = claim
      const by = owners.has(port) ? `the Service ${owners.get(port)}` : (others.get(port) ?? refused?.get(idOf(claim)))
      if (by === undefined) owners.set(port, keyOf(service))
      else taken.push({ service, port, by })
    }
  }
  return { owners, taken }
}

/** Who has the port, by the id of each user that does not get it. */
type Refusals = ReadonlyMap<string, string>

/** Events expire, so what still holds is told again after so long. */
const tellAgainMs = 300_000

interface Told {
  readonly text: string
  readonly atMs: number
}

const podClaims = (pods: readonly Pod[]): readonly PortClaim[] =>
  pods.flatMap((object) => isolated({ loop: 'service proxy', object }, () => claimsOfPod(object), []))

export interface PeerPortsDeps {
  readonly clock: Clock
  readonly informers: Informers
  readonly events: EventRecorder
  readonly edgePorts: PortClaimant
  readonly listeningPorts: () => Promise<ReadonlySet<string>>
  /** Details of these ports; `isOfProcess` means the edge process. Without it, a program has them on all addresses. */
  readonly socketsAt?: (ports: ReadonlySet<string>) => ReturnType<typeof socketsAt>
  readonly file?: PortFile
  /** A guest opens only host ports. */
  readonly isGuest: boolean
}

export class PeerPorts {
  readonly #deps: PeerPortsDeps
  readonly #self: string
  readonly #entrances
  readonly #asking = new Map<string, Service>()
  /** Ports of Services of the type NodePort, by the Service's key. */
  readonly #nodePorts = new Map<string, readonly string[]>()
  /** Undefined until it has been read. */
  #order: readonly SeenUser[] | undefined
  /** The ids of the users that were there at the last decision. */
  #present: ReadonlySet<string> = new Set()
  #refused: Refusals = new Map()
  /** The sockets at the ports that were looked at. */
  #sockets: { readonly ports: ReadonlySet<string>; readonly users: readonly PortUser[] } | undefined
  /** What each refused object was told, and when, by its uid. */
  #told = new Map<string | undefined, Told>()

  /** `self`: name of this node. */
  constructor(deps: PeerPortsDeps, self: string) {
    const { informers } = deps
    this.#deps = deps
    this.#self = self
    // Asked for now, so that the proxy's first rules wait for their first lists.
    this.#entrances = deps.isGuest ? [] : deps.edgePorts.followed(informers)
  }

  /** Whether any Service or Pod asks, or has lately. While none does, nothing is looked at. */
  get isAsked(): boolean {
    return this.#asking.size > 0 || this.#nodePorts.size > 0 || (this.#order ?? []).length > 0
  }

  /** The published ports at which the last `owners` has found a program on 127.0.0.1. It keeps that address. */
  get loopbackPrograms(): readonly string[] {
    const users = this.#sockets?.users ?? []
    return users.filter(({ address }) => address === '127.0.0.1').map(({ port }) => port)
  }

  /** Tells of changes to Ingresses and Gateways that may matter, until the answer is called. */
  follow(changed: () => void): () => void {
    const tell = (): void => {
      if (this.isAsked) changed()
    }
    return together(...this.#entrances.map((informer) => informer.onChange(tell)))
  }

  /** Hears of a Service that changed; undefined if it is gone. */
  note(key: string, service: Service | undefined): void {
    if (service !== undefined && isOnPeers(service) && !this.#deps.isGuest) this.#asking.set(key, service)
    else this.#asking.delete(key)
    const nodePorts = (service?.spec?.ports ?? []).flatMap(({ nodePort = 0, protocol }) =>
      nodePort === 0 ? [] : peerPortKey(nodePort, protocolOf(protocol)),
    )
    if (nodePorts.length > 0) this.#nodePorts.set(key, nodePorts)
    else this.#nodePorts.delete(key)
  }

  /** Programs come and go without a word, so the next `owners` looks at them again. */
  forgetListeners(): void {
    this.#sockets = undefined
  }

  /** Whether the last `owners` has given the Pod this host port. */
  isGiven(pod: Pod, port: ContainerPort): boolean {
    const id = idOf(hostPortUser(pod, port))
    return !this.#refused.has(id) && this.#present.has(id)
  }

  /** The key of the Service for each port that is to be opened now. `pods` are this node's. Tells who is refused. */
  async owners(pods: readonly Pod[]): Promise<ReadonlyMap<string, string>> {
    const asking = oldestFirst(this.#asking.values())
    const wanted = [...podClaims(pods), ...asking.flatMap(claimsOfService)]
    const before = this.#order ?? (await this.#firstOrder(pods))
    const published = [...before, ...wanted].map(({ port }) => port)
    const ports = new Set([...published, ...[...this.#nodePorts.values()].flat()])
    const claims = ports.size === 0 ? [] : [...(await this.#socketClaims(ports)), ...wanted]
    const nowMs = this.#deps.clock.bootMs()
    const order = nextOrder(before, claims, nowMs)
    await this.#deps.file?.write(order)
    this.#order = order
    this.#present = new Set(claims.map(idOf))
    const refused = new Map([...refusalsIn(order, this.#present, nowMs)].map(([id, first]) => [id, userText(first)]))
    // The API server has assigned these for the whole cluster.
    const nodePorts = published.length === 0 ? new Map<string, string>() : this.#nodePortOwners()
    for (const claim of wanted) {
      const by = nodePorts.get(claim.port)
      if (by !== undefined) refused.set(idOf(claim), by)
    }
    this.#refused = refused
    this.#tell(claims)
    return planPeerPorts(asking, nodePorts, refused).owners
  }

  /** Versions that kept no order gave every running Pod its host ports, and an upgrade must not change that. */
  async #firstOrder(pods: readonly Pod[]): Promise<readonly SeenUser[]> {
    const running = pods.filter(({ status }) => status?.podIP !== undefined)
    const users = (await this.#deps.file?.read()) ?? podClaims(running)
    return nextOrder([], users, this.#deps.clock.bootMs())
  }

  #nodePortOwners(): ReadonlyMap<string, string> {
    return new Map(
      [...this.#nodePorts].flatMap(([key, ports]) => ports.map((port) => [port, `a node port of the Service ${key}`])),
    )
  }

  async #socketClaims(ports: ReadonlySet<string>): Promise<readonly PortClaim[]> {
    const { informers, isGuest, edgePorts } = this.#deps
    const known = this.#sockets?.ports.isSupersetOf(ports) === true ? this.#sockets : undefined
    this.#sockets = known ?? { ports, users: await this.#listeners(ports) }
    const entrances = isGuest ? [] : isolated({ loop: 'service proxy' }, () => edgePorts.claims(informers), [])
    // A daemon that starts has its rules before its kubelet listens.
    const kubelet = informers.of(nodes).cache.get(this.#self)?.status?.daemonEndpoints?.kubeletEndpoint?.Port
    const own = kubelet === undefined ? [] : [socketUser(peerPortKey(kubelet, 'tcp'), program)]
    return [...entrances, ...own, ...this.#sockets.users]
  }

  async #listeners(wanted: ReadonlySet<string>): Promise<readonly PortUser[]> {
    const ports = wanted.intersection(await this.#deps.listeningPorts())
    const sockets = ports.size === 0 ? [] : await this.#deps.socketsAt?.(ports)
    if (sockets === undefined) return [...ports].map((port) => socketUser(port, program))
    return sockets.flatMap(({ port, address, isOfProcess }) => {
      const isOfProxy = isOfProcess && (address === '' || address === '0.0.0.0')
      if (!isOfProxy) return { ...socketUser(port, program), address: plainAddress(address) ?? '' }
      // The edge process keeps the ports of Ingress open when the last Ingress has gone.
      return webPorts.includes(port) ? [] : socketUser(port, gatewayUser)
    })
  }

  /** The key of the Service that has a port; empty if none has. */
  #serviceAt(port: string, claims: readonly PortClaim[]): string {
    const served = claims.find((one) => one.port === port && one.kind === 'service' && !this.#refused.has(idOf(one)))
    const [withNodePort = ''] = this.#nodePorts.entries().find(([, ports]) => ports.includes(port)) ?? []
    return served?.name ?? withNodePort
  }

  #refusalOf(claim: PortClaim, claims: readonly PortClaim[]): readonly PortRefusal[] {
    const by = this.#refused.get(idOf(claim))
    if (by === undefined) return []
    const remedy = claim.kind === 'socket' ? 'Stop publishing it there.' : 'Publish another port.'
    const message = `Port ${claim.port} is not opened on ${this.#self}: ${by} has it. ${remedy}`
    return [{ message, port: claim.port, service: this.#serviceAt(claim.port, claims) }]
  }

  #tell(claims: readonly PortClaim[]): void {
    const before = this.#told
    this.#told = new Map()
    for (const [uid, own] of Map.groupBy(claims, ({ object }) => object?.uid)) {
      const object = own[0]?.object
      const refusals = own.flatMap((claim) => this.#refusalOf(claim, claims))
      const distinct = new Map(refusals.map((one) => [one.message, one]))
      if (object !== undefined) this.#tellObject(object, [...distinct.values()], before.get(uid))
    }
  }

  #tellObject(object: ObjectReference, refusals: readonly PortRefusal[], last: Told | undefined): void {
    const { events, clock } = this.#deps
    if (refusals.length === 0) {
      if (last !== undefined) events.event(object, 'Normal', portOpened, `Its ports are open on ${this.#self}.`)
      return
    }
    const now = { text: refusals.map(({ message }) => message).join(' '), atMs: clock.bootMs() }
    const isKnown = last?.text === now.text && now.atMs - last.atMs < tellAgainMs
    if (!isKnown)
      for (const one of refusals) events.event(object, 'Warning', portTaken, one.message, refusalAnnotations(one))
    this.#told.set(object.uid, isKnown ? last : now)
  }
}
