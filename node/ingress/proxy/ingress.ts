// The Ingress of one peer: follows Ingresses, Gateways, Services, endpoints, Secrets and members in the peer's own copy, and hands
// each new table and changed endpoints to the proxy. That starts with the first Ingress or Gateway of its class, so that a cluster without
// one pays nothing. It decides nothing itself: model.ts and gateway-model.ts make the table.
import type { Clock, Timer } from '../../base/clock.ts'
import { ExceptionRetries, isolated } from '../../base/exceptions.ts'
import { Gathering } from '../../base/gathering.ts'
import type { PortRange } from '../../base/cluster-network.ts'
import type { Logger } from '../../base/logger.ts'
import type { MembershipView } from '../../base/views.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { GatewayObjects } from '../client/gateway-objects.ts'
import type { Informers } from '../../client/informers.ts'
import { Lookups } from '../../client/lookups.ts'
import { type Change, keyOf, splitKey } from '../../client/object-cache.ts'
import {
  endpointSlices, ingressClasses, ingresses, namespaces, secrets, services,
} from '../../client/resource-types.ts'
import { ranked } from '../../objects/services/announcer.ts'
import { gatewayClasses, gateways } from '../client/resource-types.ts'
import type { AcmeServing, AcmeWorld } from '../model/acme.ts'
import { ownGateways } from '../model/gateway/listeners.ts'
import type { Gateway } from '../model/gateway/types.ts'
import type { Namespace, Secret, Service } from '../../objects/generated/core-v1.ts'
import type { Ingress as IngressObject } from '../../objects/generated/networking-v1.ts'
import { hostClaims, ownCertificates } from '../model/hosts/all-claims.ts'
import type { HostClaims } from '../model/hosts/claims.ts'
import { serviceKeys } from '../../objects/services/endpoints.ts'
import { isOwnIngress, wantsTheSame } from '../../objects/services/ingress-class.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { ingressesTold, ingressRetryMs, selectionListedMs } from '../../network/limits.ts'
import { movedServices, type ServingInput } from '../../network/proxy/model.ts'
import { Surroundings } from '../../network/proxy/surroundings.ts'
import { type Narrowing, Selection } from '../../network/selection.ts'
import { siteRangesCheck, withSiteRanges } from './annotated/site-ranges.ts'
import { endpointNews } from './endpoints.ts'
import { gatewayParts } from './gateway-model.ts'
import { isolatedTable } from './isolated-table.ts'
import { routeTable } from './model.ts'
import type { CertificateOrigin, RouteTable, ServedCertificate } from './routing.ts'
import type { IngressPorts } from './doors.ts'
import type { IngressOrder, IngressProxy, IngressReport } from './host.ts'

export interface IngressDeps {
  readonly informers: Informers
  readonly membership: MembershipView
  readonly clock: Clock
  readonly logger: Logger
  readonly events: EventRecorder
  readonly acme: (world: AcmeWorld) => AcmeServing
  /** No listener may have one of these. */
  readonly nodePorts?: PortRange
  /** A daemon passes that of its edge process. Without it, one runs in this thread. */
  readonly proxy?: IngressProxy
}

/** For watches of whole namespaces. Helm's releases are most of the bytes of all Secrets in many clusters, and hold no certificate. */
const notOfHelm = 'type!=helm.sh/release.v1'

/** The watch of one Secret; none if somebody wrote what cannot be the name of one, since the API would refuse it. */
function watchOf(key: string): readonly Narrowing[] {
  const { namespace = '', name } = splitKey(key)
  return [namespace, name].every((text) => dnsSubdomain(text).length === 0) ? [{ namespace, fieldSelector: `metadata.name=${name}` }] : []
}

const usualPorts: IngressPorts = { http: 80, https: 443 }

export class Ingress {
  readonly #deps: IngressDeps
  readonly #self: string
  readonly #ports: IngressPorts
  readonly #endings: (() => void)[] = []
  #proxy: IngressProxy | undefined
  #isSynced = false
  /** Whether any table so far had something to serve. */
  #isWanted = false
  #retry: Timer | undefined
  readonly #exceptions: ExceptionRetries
  readonly #gathering: Gathering
  readonly #gatewayObjects: GatewayObjects
  /** The certificates that the proxy has; undefined if it is new. */
  #shown: readonly ServedCertificate[] | undefined
  /** Who has which host; undefined after a change of what claims any. */
  #claims: HostClaims | undefined
  /** What the last table asked for. */
  readonly #services: Lookups<Service>
  readonly #secrets: Lookups<Secret>
  readonly #namespaces: Lookups<Namespace>
  /** Only those that tables ask for are followed. */
  readonly #namedSecrets: Selection<Secret>
  readonly #surroundings: Surroundings
  /** The Services of the table that the proxy has, and how things stood when it was last told of their backends. */
  #served: { readonly keys: ReadonlySet<string>; readonly serving: ServingInput } | undefined
  /** The proxy serves an earlier daemon's table, because the first one of this daemon waits for Secrets. */
  #keepsEarlierTable = false
  #isTableDue = false
  #haveSitesChanged: ((now: ServingInput) => boolean) | undefined
  /** Services whose backends may be others than the proxy knows. */
  readonly #moved = new Set<string>()
  #isTelling = false
  #stopped = false
  /** Versions of Secrets that cannot be used, by Ingress and Secret. */
  readonly #broken = new Map<string, string>()
  /** Why it does not listen, as it was told last. */
  #closed: string | undefined
  /** The same of ports that Gateways want. */
  readonly #closedPorts = new Map<number, string>()

  constructor(deps: IngressDeps, self: string, ports = usualPorts) {
    this.#deps = deps
    this.#self = self
    this.#ports = ports
    this.#exceptions = new ExceptionRetries(deps.clock)
    const own = deps.informers.of(ingresses).cache
    this.#gatewayObjects = new GatewayObjects(deps.informers)
    this.#gathering = new Gathering(deps.clock, () => own.size + this.#gatewayObjects.routeCount, () => this.#tableIsDue())
    this.#services = new Lookups(deps.informers.of(services).cache)
    this.#namespaces = new Lookups(deps.informers.of(namespaces).cache)
    const secretChanged = ({ object }: Change<Secret>): void => {
      if (this.#secrets.concern(keyOf(object))) this.#claimsChanged()
    }
    this.#namedSecrets = new Selection({ ...deps, changed: secretChanged }, secrets, notOfHelm)
    this.#secrets = new Lookups(this.#namedSecrets)
    this.#surroundings = new Surroundings(deps, self)
  }

  /** Starts to follow changes; the proxy has its index of slices by Service before. */
  async start(): Promise<void> {
    const { informers } = this.#deps
    this.#proxy = this.#deps.proxy ?? (await import('./host.ts')).proxyInProcess()
    const connected = (): void => {
      this.#shown = undefined
      // A restarted proxy has no certificates to lose, and serves nothing until it has a table.
      if (this.#keepsEarlierTable && this.#proxy?.hasEarlierTable() !== true) this.#namedSecrets.stopWaiting()
      this.#tableIsDue()
    }
    const claimsChanged = (): void => this.#claimsChanged()
    const wishChanged = ({ kind, object, previous }: Change<IngressObject>): void => {
      if (kind !== 'updated' || !wantsTheSame(previous, object)) claimsChanged()
    }
    this.#endings.push(
      this.#proxy.follow((report) => this.#hear(report), connected),
      this.#gathering.cancel,
      this.#surroundings.follow(() => this.#tellSoon()),
      informers.of(services).onChange(({ object }) => {
        if (this.#services.concern(keyOf(object))) this.#gathering.changed()
      }),
      informers.of(namespaces).onChange(({ object }) => {
        if (this.#namespaces.concern(keyOf(object))) this.#gathering.changed()
      }),
      informers.of(endpointSlices).onChange(({ object, previous = object }) => this.#endpointsChanged([...serviceKeys(object), ...serviceKeys(previous)])),
      informers.of(ingresses).onChange(wishChanged),
      informers.of(ingressClasses).onChange(claimsChanged),
      this.#gatewayObjects.follow({ changed: claimsChanged }),
    )
    await informers.whenSynced()
    this.#isSynced = true
    this.#tableIsDue()
  }

  async stop(): Promise<void> {
    this.#stopped = true
    this.#exceptions.cancel()
    this.#retry?.cancel()
    for (const end of this.#endings.splice(0)) end()
    await this.#namedSecrets.stop()
  }

  #claimsChanged(): void {
    this.#claims = undefined
    this.#gathering.changed()
  }

  #tableIsDue(): void {
    this.#isTableDue = true
    this.#tellSoon()
  }

  /** Endpoints never wait for a table: requests would go to Pods that have ended. */
  #endpointsChanged(keys: Iterable<string>): void {
    for (const key of keys) if (this.#served?.keys.has(key) === true) this.#moved.add(key)
    if (this.#moved.size > 0) this.#tellSoon()
  }

  /** A whole burst of events belongs to one turn of the loop: one message for all of it. */
  #tellSoon(): void {
    if (this.#isTelling) return
    this.#isTelling = true
    queueMicrotask(() => {
      this.#isTelling = false
      if (this.#stopped) return
      this.#isTableDue ||= this.#haveSitesChanged?.(this.#surroundings.now()) === true
      const hasTable = this.#isTableDue && this.#tellTable()
      if (!hasTable) this.#tellEndpoints()
      this.#isTableDue = false
      this.#moved.clear()
    })
  }

  /** False if it names Secrets that are not known yet: hosts would be without their certificates, so it is made again when they are. */
  #tellTable(): boolean {
    // The proxy may be serving from an earlier daemon's table, which a partial one must not replace.
    if (this.#served === undefined && !(this.#isSynced && this.#gatewayObjects.hasSynced)) return false
    const build = (): RouteTable | undefined => isolated({ loop: 'ingress' }, () => this.#table(), undefined)
    const table = this.#exceptions.attempt('table', build, () => this.#claimsChanged())
    if (table === undefined) return false
    const named = [...this.#secrets.keys()].flatMap(watchOf)
    const listed = this.#namedSecrets.need(named, this.#secretsWaitMs())
    if (listed !== undefined) {
      void listed.then(() => this.#tableIsDue())
      if (this.#hasEarlierTable()) this.#keepEarlierTable()
      return false
    }
    this.#keepsEarlierTable = false
    this.#served = { keys: new Set(this.#services.keys()), serving: this.#surroundings.now() }
    this.#send(table)
    return true
  }

  #hasEarlierTable(): boolean {
    return (this.#served === undefined || this.#keepsEarlierTable) && this.#proxy?.hasEarlierTable() === true
  }

  /** A follower that is cut off may wait long for a Secret. Meanwhile the earlier table gets the current endpoints. */
  #keepEarlierTable(): void {
    this.#keepsEarlierTable = true
    const keys = new Set([...this.#served?.keys ?? [], ...this.#services.keys()])
    this.#served = { keys, serving: this.#surroundings.now() }
    for (const key of keys) this.#moved.add(key)
  }

  #secretsWaitMs(): number {
    if (this.#hasEarlierTable()) return Number.POSITIVE_INFINITY
    return this.#served === undefined ? selectionListedMs.atStart : selectionListedMs.later
  }

  #tellEndpoints(): void {
    if (this.#served === undefined) return
    const { keys, serving: before } = this.#served
    const serving = this.#surroundings.now()
    const moved = this.#moved.union(new Set(movedServices(keys, before, serving)))
    this.#served = { keys, serving }
    const { cache } = this.#deps.informers.of(services)
    if (moved.size > 0) this.#tell({ kind: 'endpoints', news: endpointNews(moved, (key) => cache.get(key), serving) })
  }

  #tell(order: IngressOrder): void {
    this.#proxy?.tell(order)
  }

  #send(table: RouteTable): void {
    const { certificates, ...ways } = table
    this.#isWanted ||= ways.routes.length > 0 || ways.gateways !== undefined || ways.streams !== undefined || (ways.challenges?.hosts.size ?? 0) > 0
    if (!this.#isWanted) return this.#tell({ kind: 'unwanted' })
    this.#tell({ kind: 'table', table: sameJson(certificates, this.#shown) ? ways : table, ports: this.#ports })
    this.#shown = certificates
  }

  #hear(report: IngressReport): void {
    if (report.kind === 'listening') {
      this.#closed = undefined
      this.#deps.logger.info('the Ingress proxy listens', { ...this.#ports })
    } else if (report.kind === 'failed') this.#tellClosed(report.reason)
    else if (report.kind === 'closed') this.#tellClosedPort(report.port, report.reason)
    else this.#tellBroken(report.certificate, report.reason)
  }

  #again(): void {
    if (this.#stopped || this.#retry !== undefined) return
    this.#retry = this.#deps.clock.after(ingressRetryMs, () => {
      this.#retry = undefined
      this.#tableIsDue()
    })
  }

  /** Often another server has the ports of a machine that joined. */
  #tellClosed(reason: string): void {
    const { informers, events, logger } = this.#deps
    this.#again()
    // It is tried again every few seconds, and told once.
    if (this.#closed === reason) return
    this.#closed = reason
    logger.error('the Ingress proxy cannot listen', { reason })
    const classes = informers.of(ingressClasses).cache.list()
    const own = informers.of(ingresses).cache.list().filter((ingress) => isOwnIngress(ingress, classes))
    const { http, https } = this.#ports
    const what = `The node ${this.#self} does not serve it (${reason}). Stop what else uses its ports ${http} and ${https}.`
    for (const ingress of own.slice(0, ingressesTold)) events.event(referenceTo(ingresses, ingress), 'Warning', 'PeerNotServing', what)
    for (const gateway of this.#ownGateways().slice(0, ingressesTold)) events.event(referenceTo(gateways, gateway), 'Warning', 'PeerNotServing', what)
  }

  #tellClosedPort(port: number, reason: string): void {
    const { events, logger } = this.#deps
    this.#again()
    if (this.#closedPorts.get(port) === reason) return
    this.#closedPorts.set(port, reason)
    logger.error('a port of a Gateway cannot be opened', { port, reason })
    const own = this.#ownGateways().filter(({ spec }) => spec.listeners.some((listener) => listener.port === port))
    for (const gateway of own.slice(0, ingressesTold)) {
      events.event(referenceTo(gateways, gateway), 'Warning', 'PeerNotServing', `The node ${this.#self} does not serve its port ${port} (${reason}). Stop what else uses it, or choose another port.`)
    }
  }

  #ownGateways(): readonly Gateway[] {
    const { informers } = this.#deps
    return ownGateways({ classes: informers.of(gatewayClasses).cache.list(), gateways: informers.of(gateways).cache.list() })
  }

  /** Every peer finds it out; one tells people. */
  #tellBroken({ ingress, secret, hosts, isGateway = false }: CertificateOrigin, reason: string): void {
    const { informers, membership, events, logger } = this.#deps
    // It is found again whenever a certificate changes, and told once a version of the Secret.
    const version = this.#namedSecrets.get(isGateway ? secret : `${ingress.slice(0, ingress.indexOf('/'))}/${secret}`)?.metadata.resourceVersion ?? ''
    if (this.#broken.get(`${ingress} ${secret}`) === version) return
    this.#broken.set(`${ingress} ${secret}`, version)
    logger.warn('a certificate of an Ingress cannot be used', { ingress, secret, hosts, reason })
    const alive = membership.members().filter((member) => member.state === 'alive').map((member) => member.name)
    const [gateway, own] = isGateway ? [informers.of(gateways).cache.get(ingress)] : [undefined, informers.of(ingresses).cache.get(ingress)]
    const about = gateway !== undefined ? referenceTo(gateways, gateway) : own !== undefined ? referenceTo(ingresses, own) : undefined
    if (about === undefined || ranked(ingress, [...alive, this.#self])[0] !== this.#self) return
    events.event(about, 'Warning', 'CertificateBroken', `The certificate and key of the Secret ${secret} cannot be used (${reason}): its hosts have no certificate. Make it anew with kubectl create secret tls.`)
  }

  #table(): RouteTable {
    const { informers } = this.#deps
    this.#services.forget()
    this.#namespaces.forget()
    if (this.#claims === undefined) this.#secrets.forget()
    const named = { service: this.#services.get, secret: this.#secrets.get, namespace: this.#namespaces.get }
    const world = { ...this.#surroundings.now(), ...named } as const
    const all = {
      nodePorts: this.#deps.nodePorts,
      ingresses: informers.of(ingresses).cache.list(),
      ingressClasses: informers.of(ingressClasses).cache.list(),
      ...this.#gatewayObjects.snapshot(),
    } as const
    this.#haveSitesChanged = siteRangesCheck(all.ingresses, world)
    return isolatedTable(all, (some) => {
      const wanted = { ...all, ...some }
      const claimsNow = (): HostClaims => hostClaims({ ...wanted, secret: world.secret })
      const claims = some === all ? (this.#claims ??= claimsNow()) : claimsNow()
      const acme = this.#deps.acme({ ...wanted, secret: world.secret, claims })
      const served = wanted.ingresses.map((ingress) => withSiteRanges(ingress, world))
      const table = routeTable({ ...world, claims, acme, ingresses: served, classes: wanted.ingressClasses })
      const parts = gatewayParts({ ...world, ...wanted, claims })
      const certificates = ownCertificates([...table.certificates, ...acme.certificates, ...parts?.certificates ?? []], claims)
      const ofGateways = parts === undefined ? {} : { ...parts, streams: [...table.streams ?? [], ...parts.streams] }
      return { ...table, ...ofGateways, certificates, challenges: acme.challenges, secured: acme.secured }
    })
  }
}
