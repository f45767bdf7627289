// The controller of public DNS: it follows nodes, hosts and pending certificate orders, and is the only writer of the
// provider's zones. node/works loads it once the cluster has DNS settings.
import { servingLevel } from '../../protocol/base/levels.ts'
import type { Clock } from '../base/clock.ts'
import { topicAnnotations } from '../base/findings/event-topics.ts'
import type { WorkResult } from '../base/work-queue.ts'
import { ifNotFound } from '../client/errors.ts'
import { GatewayObjects } from '../ingress/client/gateway-objects.ts'
import { together } from '../client/informer.ts'
import { keyOf } from '../client/object-cache.ts'
import { configMaps, ingressClasses, ingresses, nodes, secrets } from '../client/resource-types.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controllers/controller.ts'
import { deleteObject } from '../controllers/writing.ts'
import type { ConfigMap } from '../objects/generated/core-v1.ts'
import { wantsTheSame } from '../objects/services/ingress-class.ts'
import { AddressLookups, declarationOf } from './declared-addresses.ts'
import { planHosts, type ServedHost, servedHosts } from './host-plan.ts'
import { addressLookupMs, gatherMs, providerPauseMs, unusedHostMs } from './limits.ts'
import { minimumLexicon } from './model/lexicon.ts'
import { type DnsSettings, readDnsSettings, rfc2136, settingsMistake } from './model/settings.ts'
import { type Challenge, dnsKey, dnsNamespace, type DnsStatus, domainOf, publishedAnnotation } from './model/status.ts'
import { planNodes, replaceableNodes, returnsAtMs } from './node-plan.ts'
import { invalidSettings, upgradeNeeded } from './problems.ts'
import { lexiconZone } from './providers/lexicon.ts'
import { rfc2136Zone } from './providers/rfc2136.ts'
import { Publisher } from './publisher.ts'
import { StatusDraft } from './store.ts'
import type { Zone } from './types.ts'
import { isSameText } from './zone-sync.ts'

/** What the controller is made of. */
export interface DnsDeps extends Pick<
  ControllerDeps,
  'client' | 'informers' | 'clock' | 'events' | 'featureLevel' | 'ranges'
> {
  /** The DNS-01 challenges that a ConfigMap asks to have published. */
  readonly challengesIn: (configMap: ConfigMap) => readonly Challenge[]
}

/** Opens a zone at the provider that the settings name. */
export function openZone(name: string, settings: DnsSettings, clock: Clock, signal: AbortSignal): Zone {
  return settings.provider === rfc2136
    ? rfc2136Zone(name, settings, clock, signal)
    : lexiconZone(name, settings, signal)
}

const recordsKey = 'records'
const lookupsKey = 'lookups'

/** How long until a node returns or an unused host expires. */
function nextDeadlineMs(status: DnsStatus, nowMs: number): number {
  const returns = status.nodes.filter(({ state }) => state === 'returning').map(returnsAtMs)
  const expiries = status.hosts.map(({ unusedSinceMs = Infinity }) => unusedSinceMs + unusedHostMs)
  return Math.min(...[...returns, ...expiries].filter((atMs) => atMs > nowMs)) - nowMs
}

/** Its informers must have synced before it reconciles. */
export class DnsController implements Controller {
  readonly name = 'public-dns'
  readonly #deps: DnsDeps
  readonly #cluster: string
  readonly #open: typeof openZone
  readonly #secrets
  readonly #configMaps
  readonly #nodes
  readonly #ingresses
  readonly #classes
  readonly #events
  readonly #gatewayObjects: GatewayObjects
  readonly #publisher: Publisher
  readonly #lookups = new AddressLookups()
  #served: readonly ServedHost[] | undefined
  #sink: KeySink | undefined

  /** `cluster` is the id that marks this cluster's records. */
  constructor(deps: DnsDeps, cluster: string, open = openZone) {
    this.#deps = deps
    this.#cluster = cluster
    this.#open = open
    this.#secrets = deps.informers.of(secrets)
    this.#configMaps = deps.informers.of(configMaps, `metadata.namespace=${dnsNamespace}`)
    this.#nodes = deps.informers.of(nodes)
    this.#ingresses = deps.informers.of(ingresses)
    this.#classes = deps.informers.of(ingressClasses)
    this.#events = deps.events('public-dns')
    this.#gatewayObjects = new GatewayObjects(deps.informers)
    this.#publisher = new Publisher(deps.clock)
  }

  watch(sink: KeySink): () => void {
    this.#sink = sink
    const changed = (): void => sink.addAfter(recordsKey, gatherMs)
    const hostsChanged = (): void => {
      this.#served = undefined
      changed()
    }
    return together(
      this.#gatewayObjects.follow({ changed: hostsChanged }),
      this.#classes.onChange(hostsChanged),
      this.#ingresses.onChange(({ kind, object, previous }) => {
        if (kind !== 'updated' || !wantsTheSame(previous, object)) hostsChanged()
      }),
      this.#secrets.onChange(({ object }) => {
        if (keyOf(object) === dnsKey) for (const key of [recordsKey, lookupsKey]) sink.add(key)
      }),
      this.#configMaps.onChange(changed),
      this.#nodes.onChange(({ object, previous }) => {
        if (declarationOf(object) !== declarationOf(previous)) sink.add(lookupsKey)
        changed()
      }),
    )
  }

  async reconcile(key: string, signal: AbortSignal): Promise<WorkResult> {
    const secret = this.#secrets.cache.get(dnsKey)
    if (secret === undefined) return key === recordsKey ? this.#forget() : settled
    if (key === lookupsKey) return this.#lookUpAddresses()
    // Until then, the hosts of routes would look unused.
    if (!this.#gatewayObjects.hasSynced) return { againAfterMs: gatherMs }
    return this.#publish(readDnsSettings(secret), secret.metadata.resourceVersion ?? '', signal)
  }

  async #publish(settings: DnsSettings, version: string, signal: AbortSignal): Promise<WorkResult> {
    const { client, clock, featureLevel } = this.#deps
    const draft = new StatusDraft(client, this.#configMaps, this.#cluster)
    const before = draft.status
    const { revision } = settings
    const mistake = settingsMistake(settings)
    if (mistake !== undefined || featureLevel() < servingLevel) {
      const problem = mistake === undefined ? upgradeNeeded : invalidSettings(mistake)
      draft.set({ revision, problem })
      await draft.save()
      return mistake === undefined ? { againAfterMs: providerPauseMs } : settled
    }
    const nowMs = clock.wallMs()
    const served = this.#servedHosts()
    const challenges = this.#wantedChallenges()
    const world = {
      nodes: this.#nodes.cache.list(),
      needsLexicon: settings.provider !== rfc2136,
      minimumLexicon: minimumLexicon.get(settings.provider),
      nowMs,
    }
    // Settings that turn out not to work must not make the cluster forget its records.
    const domains = before.verifiedRevision === revision ? settings.domains : before.domains
    const added = challenges.filter((one) => !before.challenges.some((other) => isSameText(one, other)))
    const noted = [...before.challenges, ...added.map((one) => ({ ...one, isPublished: false }))]
    draft.set({
      domains,
      nodes: planNodes(before.nodes, { ...world, declared: (node) => this.#lookups.of(node) }),
      hosts: planHosts(before.hosts, served, domains, nowMs),
      challenges: noted.filter(({ name }) => domainOf(name, domains) !== undefined),
    })
    const open = (name: string): Zone => this.#open(name, settings, clock, signal)
    const waitMs = await this.#publisher.publish({ settings, version, draft, challenges, openZone: open })
    this.#tell(served, before, draft.status)
    await this.#annotate(replaceableNodes(draft.status), String(settings.ttlSeconds))
    return { againAfterMs: Math.min(waitMs, nextDeadlineMs(draft.status, nowMs)) }
  }

  async #lookUpAddresses(): Promise<WorkResult> {
    if (!(await this.#lookups.refresh(this.#nodes.cache.list()))) return settled
    this.#sink?.add(recordsKey)
    return { againAfterMs: addressLookupMs }
  }

  /** The records stay at the provider. */
  async #forget(): Promise<WorkResult> {
    await this.#annotate([], '')
    const stored = this.#configMaps.cache.get(dnsKey)
    if (stored !== undefined) await deleteObject(this.#deps.client, this.#configMaps, stored)
    return settled
  }

  #servedHosts(): readonly ServedHost[] {
    this.#served ??= servedHosts({
      ...this.#gatewayObjects.snapshot(),
      ingresses: this.#ingresses.cache.list(),
      ingressClasses: this.#classes.cache.list(),
      secret: (key) => this.#secrets.cache.get(key),
      nodePorts: this.#deps.ranges?.nodePorts,
    })
    return this.#served
  }

  /** Two orders for one name may share a challenge. */
  #wantedChallenges(): readonly Challenge[] {
    const all = this.#configMaps.cache.list().flatMap(this.#deps.challengesIn)
    return [...new Map(all.map((challenge) => [challenge.value, challenge])).values()]
  }

  /** Tenants cannot read the status, so they learn of their hosts by events. */
  #tell(served: readonly ServedHost[], before: DnsStatus, after: DnsStatus): void {
    for (const { host, state, problem } of after.hosts) {
      const earlier = before.hosts.find((entry) => entry.host === host)
      if (earlier?.state === state && earlier.problem?.reason === problem?.reason) continue
      const source = served.find((one) => one.host === host)?.source
      if (source === undefined) continue
      const topics = topicAnnotations([host])
      if (problem !== undefined) {
        const type = problem.level === 'note' ? 'Normal' : 'Warning'
        this.#events.event(source, type, problem.reason, `${problem.what}. ${problem.remedy}`, topics)
      } else if (state === 'managed') this.#events.event(source, 'Normal', 'DnsPublished', `${host} is in DNS.`, topics)
    }
  }

  /** Tells these nodes, and no others, that their shutdown must wait for DNS. */
  async #annotate(names: readonly string[], ttl: string): Promise<void> {
    const api = this.#deps.client.resource(nodes)
    for (const { metadata } of this.#nodes.cache.list()) {
      const { name = '', annotations } = metadata
      const value = names.includes(name) ? ttl : null
      if ((annotations?.[publishedAnnotation] ?? null) === value) continue
      const patch = { metadata: { annotations: { [publishedAnnotation]: value } } }
      await api.patch(name, undefined, patch).then((node) => this.#nodes.assume(node), ifNotFound(undefined))
    }
  }
}
