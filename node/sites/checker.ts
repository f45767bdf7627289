// Requests every site as a visitor would, and stores the results when they change. `shoal why`, the dashboard and
// notifications read them there. docs/notifications.md has the rules.
import { accountName, acmeNamespace, readSettings } from '../acme/model/account.ts'
import { type Clock, withTimeout } from '../base/clock.ts'
import { about, note, type Observation } from '../base/findings/finding.ts'
import { Slots } from '../base/slots.ts'
import type { Client } from '../client/client.ts'
import { ifNotFound } from '../client/errors.ts'
import { configMaps } from '../client/resource-types.ts'
import { checkKeyOf, type CheckResult, siteChecksMetadata } from '../ingress/model/site-checks.ts'
import type { SiteTraffic } from '../ingress/model/traffic/types.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { withoutGuests } from '../objects/guest-nodes.ts'
import { internalAddress } from '../objects/node-address.ts'
import { afterLongTurn } from '../platform/turn.ts'
import { isWell } from '../why/answer.ts'
import { kinds } from '../why/kinds.ts'
import { checkResultsIn } from '../why/network/site-checks.ts'
import type { Attempt } from '../why/url.ts'
import { ifThere, type World } from '../why/world.ts'
import type { Order } from './remote-visits.ts'
import { isPublicAddress, isReservedName, nodeWith, type Target, targetsIn, visitorFor } from './targets.ts'
import { conclusive, errorRateOf, faultOf, type Tried, withAnyIssuer } from './verdict.ts'
import { lookUp, type Resolver } from './visit.ts'

/** What the checks need of the node that runs them. */
export interface CheckerDeps {
  readonly clock: Clock
  readonly client: Client
  /** The objects of all namespaces, as they are now. */
  readonly world: () => World
  /** The nodes that can send requests, this one first. */
  readonly visitors: () => readonly string[]
  /** Undefined if that node does not respond. */
  readonly visit: (node: string, order: Order) => Promise<Attempt | undefined>
  readonly traffic: () => Promise<readonly SiteTraffic[]>
  /** Without one, every site is requested at the addresses of the nodes. */
  readonly resolver: Resolver | undefined
}

/** Further sites are not checked. */
const maxSites = 200
const concurrentSites = 16
/** A site that takes longer gives up its slot, or many that hang would delay the report by minutes. */
const slotMs = 1_000

const trustedNodes = (world: World): readonly Node[] => withoutGuests(world.list(kinds.nodes) ?? [])
/** Requests are counted by host, which several Ingresses of a namespace can share. */
const trafficKey = ({ owner, host }: Target): string => `${owner.namespace}/${host}`
const failed = (finding: Observation): CheckResult => ({ state: 'failed', finding })

/** See the head of this file. */
export class SiteChecker {
  readonly #deps: CheckerDeps
  /** The sites that failed the last check. One failure alone may be a restart, and is not stored. */
  #failing: ReadonlySet<string> = new Set()
  /** By `trafficKey`: when it last had another problem. The errors of that time are not reported again. */
  readonly #troubledMs = new Map<string, number>()

  constructor(deps: CheckerDeps) {
    this.#deps = deps
  }

  /** Whether a failure waits to be confirmed, or to end. */
  get hasFailures(): boolean {
    return this.#failing.size > 0
  }

  /** Checks the sites; `none` removes all results. Calls must not overlap. */
  async check(which: 'all' | 'failing' | 'none'): Promise<void> {
    const world = this.#deps.world()
    const targets: Target[] = []
    for (const target of which === 'none' ? [] : targetsIn(world)) {
      if (targets.push(target) === maxSites) break
      await afterLongTurn()
    }
    const traffic = targets.length === 0 ? [] : await this.#deps.traffic()
    const before = checkResultsIn(world)
    const failing = new Set<string>()
    const slots = new Slots(concurrentSites)
    const byHost = Map.groupBy(targets, trafficKey)
    const entries = targets.map(async (target) => {
      const { key } = target
      if (which === 'failing' && !this.#failing.has(key)) return [key, before[key]]
      const isFirstOfHost = byHost.get(trafficKey(target))?.[0] === target
      const { judging } = await slots.run(async () => {
        const begun = this.#judge(target, isFirstOfHost ? traffic : [], world)
        await withTimeout(this.#deps.clock, slotMs, begun, undefined)
        return { judging: begun }
      })
      const result = await judging
      if (result?.state === 'failed') failing.add(key)
      return [key, failing.has(key) && !this.#failing.has(key) ? before[key] : result]
    })
    const results = Object.fromEntries(await Promise.all(entries))
    this.#failing = failing
    for (const key of this.#troubledMs.keys()) if (!byHost.has(key)) this.#troubledMs.delete(key)
    if (JSON.stringify(results) !== JSON.stringify(before)) await this.#store(JSON.stringify(results))
  }

  async #store(results: string): Promise<void> {
    const resource = this.#deps.client.resource(configMaps)
    const configMap = { metadata: siteChecksMetadata, data: { results } }
    const updated = await resource.update(configMap).catch(ifNotFound(undefined))
    if (updated === undefined) await resource.create(configMap)
  }

  async #judge(target: Target, traffic: readonly SiteTraffic[], world: World): Promise<CheckResult | undefined> {
    const { key, host, owner, url } = target
    const before = checkResultsIn(world)[key]
    const wasReached = before?.wasReached === true
    const isExplained = !isWell(target) && target.check !== 'failed'
    const seen: CheckResult =
      isExplained || url === undefined
        ? { state: 'skipped' }
        : await this.#look(new URL(url), target, wasReached, world)
    if (isExplained || seen.state === 'failed') this.#troubledMs.set(trafficKey(target), this.#deps.clock.wallMs())
    if (isExplained && before?.state !== 'failed') return before
    const own = traffic.find((site) => site.namespace === owner.namespace && site.host === (host || '*'))
    const points = own?.points.filter(([atMs]) => atMs > (this.#troubledMs.get(trafficKey(target)) ?? 0))
    const errorRate = errorRateOf(host, points ?? [])
    const { state, finding } = errorRate === undefined ? seen : failed(errorRate)
    // A note with a topic would be sent to the receivers.
    const told = finding?.severity === 'broken' ? about(host, finding) : finding
    return { state, finding: told, wasReached: wasReached || seen.wasReached === true }
  }

  async #look(url: URL, target: Target, wasReached: boolean, world: World): Promise<CheckResult> {
    const resolver = isReservedName(target.host) ? undefined : this.#deps.resolver
    const ofNodes = target.addresses.filter((address) => nodeWith(address, trustedNodes(world)) !== undefined)
    const { addresses, lookupFailure } = await lookUp(target.host, resolver ?? (() => Promise.resolve(ofNodes)))
    const isPublic = ({ address }: Attempt): boolean => resolver !== undefined && isPublicAddress(address)
    const tried = await this.#visitEach(url, addresses, resolver, world)
    const attempts = conclusive(tried, wasReached).map((one) => (isPublic(one) ? one : withAnyIssuer(one)))
    if (attempts.length > 0 || (wasReached && lookupFailure === 'ENOTFOUND')) {
      const fault = faultOf(url, attempts, world)
      return fault === undefined ? { state: 'passed', wasReached: attempts.some(isPublic) } : failed(fault)
    }
    const fault = ofNodes.length === 0 ? undefined : await this.#faultInside(url, world)
    if (fault !== undefined) return failed(fault)
    const reason = addresses.length === 0 ? 'they find no address for it' : 'their requests do not reach the cluster'
    const cause = `The nodes cannot check ${target.host} as a visitor would: ${reason}`
    const remedy = `Run \`shoal why ${url.origin}\` where your visitors are.`
    return { state: 'skipped', finding: note('url-not-checked', cause, remedy) }
  }

  async #visitEach(
    url: URL,
    addresses: readonly string[],
    resolver: Resolver | undefined,
    world: World,
  ): Promise<readonly Tried[]> {
    const nodes = trustedNodes(world)
    const candidates = this.#deps.visitors().flatMap((name) => nodes.filter(({ metadata }) => metadata.name === name))
    const declared = resolver === undefined ? [] : await declaredAddresses(resolver, world)
    const visits = addresses.map(async (address) => {
      const visitor = visitorFor(address, nodes, candidates)
      if (visitor === undefined || (visitor.mayBeInside && declared.includes(address))) return []
      const attempt = await this.#visit(visitor.name, url, address, world)
      return attempt === undefined ? [] : [{ ...attempt, mayBeInside: visitor.mayBeInside }]
    })
    return (await Promise.all(visits)).flat()
  }

  /** Asks this node's own proxy. That says nothing of the way there, so only the application's failures count. */
  async #faultInside(url: URL, world: World): Promise<Observation | undefined> {
    const [self = ''] = this.#deps.visitors()
    const address = internalAddress(ifThere(world.get(kinds.nodes, '', self)))
    const attempt = address === undefined ? undefined : await this.#visit(self, url, address, world)
    if (attempt === undefined) return undefined
    const isOfApplication = attempt.source === 'cluster' || attempt.failure?.at === 'answer'
    const attempts = conclusive([{ ...attempt, distrust: undefined, mayBeInside: false }], true)
    return isOfApplication && attempts.length > 0 ? faultOf(url, attempts, world) : undefined
  }

  async #visit(node: string, url: URL, address: string, world: World): Promise<Attempt | undefined> {
    const checkKey = checkKeyOf(world.list(kinds.ingressClasses))
    return checkKey === undefined ? undefined : this.#deps.visit(node, { url: url.href, address, checkKey })
  }
}

/** The addresses of `shoal acme setup --public-address`, which lead to the cluster only from outside. */
async function declaredAddresses(resolver: Resolver, world: World): Promise<readonly string[]> {
  const account = ifThere(world.secret(acmeNamespace, accountName))
  const names = account === undefined ? [] : readSettings(account).publicAddresses
  const lookups = await Promise.all(names.map((name) => lookUp(name, resolver)))
  return lookups.flatMap(({ addresses }) => addresses)
}
