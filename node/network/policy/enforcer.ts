// Keeps the rules of network policies in force on one peer, from its own copy of policies, Pods and namespaces: so they hold without a
// majority, and while the daemon is away. A new Pod's containers wait until its addresses are in the rules; where the kernel refuses
// these, Pods that no policy selects go on, and the others wait and are told why. If it refuses those of one policy, the others hold all
// the same: the Pods of that one are isolated, and hear of it. Of other machines' Pods it follows those that the policies of its own name.
import type { Clock, Timer } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import { messageOf } from '../../base/errors.ts'
import { ExceptionRetries } from '../../base/exceptions.ts'
import { Gathering } from '../../base/gathering.ts'
import type { Logger } from '../../base/logger.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import type { Informer } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import type { Change } from '../../client/object-cache.ts'
import { namespaces, networkPolicies, pods } from '../../client/resource-types.ts'
import type { Namespace, Pod } from '../../objects/generated/core-v1.ts'
import type { NetworkPolicy } from '../../objects/generated/networking-v1.ts'
import { hasIsolatedLabel } from '../../objects/services/isolated.ts'
import { type Family, familyOf, podNetworkIpv6 } from '../../objects/services/ip-families.ts'
import { promptPolicyPods, retryDelayMs, selectionListedMs } from '../limits.ts'
import { listChains, objection } from '../nft.ts'
import { bridgeMac } from '../overlay/bridge.ts'
import { showBridged } from '../overlay/bridged.ts'
import { Selection } from '../selection.ts'
import { foreignEdits } from '../tables/monitor.ts'
import { replaceTables } from '../tables/replace.ts'
import { effectivePolicies } from './isolated-namespaces.ts'
import { concernsPolicies, type Isolation, isolations, isSelected, withoutAllowances } from './model.ts'
import { namedPods } from './named-pods.ts'
import { Refusals, sift } from './refusals.ts'
import { policyRules, policyTable } from './rules.ts'

export interface EnforcerDeps {
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
  readonly events: EventRecorder
}

/** The event that the kubelet, too, gives a Pod whose policies are not in force. */
const refusedEvent = 'FailedNetworkPolicy'

const refusal = ({ metadata }: NetworkPolicy, reason: string): string =>
  `the kernel refuses the rules of NetworkPolicy ${metadata.name} (${reason}). Until it takes them, the Pods that it selects get only what other policies allow`

export class PolicyEnforcer {
  readonly #deps: EnforcerDeps
  readonly #self: string
  readonly #podCidrs: () => readonly string[]
  readonly #clusterCidrs: Record<Family, string | undefined>
  readonly #policies: Informer<NetworkPolicy>
  readonly #ownPods: Informer<Pod>
  readonly #namedPods: Selection<Pod>
  /** Changes of other machines' Pods. */
  readonly #gathering: Gathering
  readonly #namespaces: Informer<Namespace>
  readonly #loading: CoalescedRun
  readonly #retries: ExceptionRetries
  readonly #refusals: Refusals
  /** Goes off when a refused policy is to be tried again. */
  #retry: Timer | undefined
  readonly #endings: (() => void)[] = []
  /** Addresses of new Pods by uid, until their status has them. */
  readonly #early = new Map<string, readonly string[]>()
  /** What is in force; undefined until this life of the daemon has looked. */
  #rules: string | undefined
  /** As counted before the tables were last loaded without regard to `#rules`. */
  #foreignEdits = 0
  /** Bridged packets are shown to the router's rules. */
  #shown = false
  #begun = false
  readonly #stopping = new AbortController()

  /** `podCidrs`: those of this machine, one a family; empty until the Pod network is set up. */
  constructor(deps: EnforcerDeps, self: string, podCidrs: () => readonly string[], clusterCidr?: string) {
    this.#deps = deps
    this.#self = self
    this.#podCidrs = podCidrs
    this.#clusterCidrs = { IPv4: clusterCidr, IPv6: podNetworkIpv6 }
    this.#policies = deps.informers.of(networkPolicies)
    this.#namespaces = deps.informers.of(namespaces)
    this.#ownPods = deps.informers.of(pods, `spec.nodeName=${self}`)
    this.#namedPods = new Selection({ ...deps, changed: (change) => this.#namedChanged(change) }, pods)
    const manyNamed = (): number => (this.#namedPods.size > promptPolicyPods ? this.#namedPods.size : 0)
    this.#gathering = new Gathering(deps.clock, manyNamed, () => this.#podsChanged())
    this.#refusals = new Refusals(deps.clock)
    const failed = (error: unknown): void => deps.logger.error('the rules of network policies could not be loaded', { error })
    this.#retries = new ExceptionRetries(deps.clock)
    this.#loading = new CoalescedRun({ clock: deps.clock, run: () => this.#load(), failed }, retryDelayMs)
  }

  /**
   * Begins, once the Pod network is set up. Resolves when the rules are in force or were refused: one policy must not keep a machine from
   * its Services, so they are tried again, and until then those of the daemon's last life hold. A second call changes nothing.
   */
  async start(): Promise<void> {
    if (this.#begun) return
    // Rules from a part of the policies would take away what is still in force.
    await this.#deps.informers.whenSynced()
    this.#begun = true
    const changed = (): void => this.#loading.changed()
    this.#endings.push(
      this.#policies.onChange(changed),
      this.#namespaces.onChange(changed),
      this.#ownPods.onChange((change) => this.#ownChanged(change)),
    )
    changed()
    await this.#loading.whenIdle()
  }

  /** Stops following changes; the rules stay. */
  async stop(): Promise<void> {
    this.#stopping.abort()
    for (const end of this.#endings.splice(0)) end()
    this.#gathering.cancel()
    await this.#namedPods.stop()
    await this.#loading.stop()
    this.#retries.cancel()
    this.#retry?.cancel()
  }

  /** Resolves to undefined when the policies hold for a new Pod of this node with these addresses, and to why they don't otherwise. */
  async admit(uid: string, addresses: readonly string[], needsIsolation = false): Promise<string | undefined> {
    await this.#deps.informers.whenSynced()
    if (needsIsolation && !(this.#isInIsolatedNamespace(uid) && addresses.length > 0)) return 'its namespace is not isolated on this node'
    if (!this.#hasPolicies() || addresses.length === 0) return undefined
    this.#early.set(uid, addresses)
    const isIsolated = this.#isolations(new Set(), this.#ownPods.cache.list()).some((one) => one.addresses.some((address) => addresses.includes(address)))
    if (!this.#begun) return isIsolated ? 'the Pod network of this machine is not set up yet' : undefined
    this.#loading.changed()
    try {
      await this.#loading.whenDone()
      return this.#refusedFor(uid)
    } catch (error) {
      // A Pod that no policy selects has nothing to wait for.
      return isIsolated ? messageOf(error) : undefined
    }
  }

  /** The kubelet may know of a Pod before these watches know of it, or of its namespace. */
  #isInIsolatedNamespace(uid: string): boolean {
    const pod = this.#ownPods.cache.list().find(({ metadata }) => metadata.uid === uid)
    return hasIsolatedLabel(this.#namespaces.cache.get(pod?.metadata.namespace ?? ''))
  }

  #hasPolicies(): boolean {
    return this.#policies.cache.size > 0 || this.#namespaces.cache.list().some(hasIsolatedLabel)
  }

  #effective(): readonly NetworkPolicy[] {
    return effectivePolicies(this.#policies.cache.list(), this.#namespaces.cache.list())
  }

  #ownChanged({ kind, object, previous }: Change<Pod>): void {
    const { uid = '' } = object.metadata
    const concerns = this.#early.has(uid) || concernsPolicies(previous, kind === 'deleted' ? undefined : object, this.#early)
    if (kind === 'deleted' || this.#early.get(uid)?.includes(object.status?.podIP ?? '') === true) this.#early.delete(uid)
    if (concerns) this.#podsChanged()
  }

  #namedChanged({ kind, object, previous }: Change<Pod>): void {
    if (object.spec?.nodeName === this.#self) return
    if (concernsPolicies(previous, kind === 'deleted' ? undefined : object, this.#early)) this.#gathering.changed()
  }

  #podsChanged(): void {
    if (this.#hasPolicies()) this.#loading.changed()
  }

  /** Follows the Pods that are named now. Undefined if they are known; else it resolves when they are. */
  #follow(): Promise<unknown> | undefined {
    const named = namedPods(this.#effective(), this.#ownPods.cache.list(), this.#namespaces.cache.list())
    return this.#namedPods.need(named, selectionListedMs[this.#rules === undefined ? 'atStart' : 'later'])
  }

  #knownPods(): readonly Pod[] {
    const others = this.#namedPods.list().filter((pod) => pod.spec?.nodeName !== this.#self)
    return [...this.#ownPods.cache.list(), ...others]
  }

  /** Why a policy that selects this Pod is not in force. */
  #refusedFor(uid: string): string | undefined {
    const refused = this.#effective().filter((policy) => this.#refusals.reason(policy) !== undefined)
    const pod = refused.length === 0 ? undefined : this.#ownPods.cache.list().find(({ metadata }) => metadata.uid === uid)
    const policy = pod === undefined ? undefined : refused.find((one) => isSelected(one, pod))
    return policy === undefined ? undefined : refusal(policy, this.#refusals.reason(policy) ?? '')
  }

  /** What the policies isolate if only `allowing` of them allow something. */
  #isolations(allowing: ReadonlySet<NetworkPolicy>, known = this.#knownPods()): readonly Isolation[] {
    const policies = this.#effective().map((policy) => (allowing.has(policy) ? policy : withoutAllowances(policy)))
    return isolations({ policies, pods: known, namespace: (name) => this.#namespaces.cache.get(name), self: this.#self, early: this.#early })
  }

  #rulesOf(isolated: readonly Isolation[], bridgeMac: string): string {
    return policyRules(isolated, this.#podCidrs().map((podCidr) => ({ family: familyOf(podCidr), podCidr, clusterCidr: this.#clusterCidrs[familyOf(podCidr)], bridgeMac })), this.#shown)
  }

  async #load(): Promise<void> {
    const { clock, logger } = this.#deps
    // Rules from a part of the Pods would take away what is still in force.
    for (let listed = this.#follow(); listed !== undefined; listed = this.#follow()) await listed
    this.#stopping.signal.throwIfAborted()
    const startMs = clock.bootMs()
    const policies = this.#effective()
    const allowing = this.#refusals.due(policies)
    const again = (): void => this.#loading.changed()
    const isolated = this.#retries.attempt('rules', () => this.#isolations(new Set(allowing)), again)
    const mac = isolated.length === 0 ? '' : await bridgeMac()
    const rules = this.#rulesOf(isolated, mac)
    if (this.#foreignEdits !== foreignEdits()) this.#rules = undefined
    this.#foreignEdits = foreignEdits()
    if (rules !== this.#rules) {
      try {
        await replaceTables(rules, this.#rules)
      } catch (error) {
        await this.#settle(allowing, mac, error)
        await this.#load()
        return
      }
      this.#rules = rules
      logger.debug('the rules of network policies are in force', { isolated: isolated.length, tookMs: Math.round(clock.bootMs() - startMs) })
    }
    this.#refusals.taken(allowing, policies)
    this.#retry?.cancel()
    const inMs = this.#refusals.nextInMs()
    this.#retry = inMs === undefined ? undefined : clock.after(inMs, () => this.#loading.changed())
  }

  /** After a refusal: finds what to leave out, so that the kernel takes the rest. Throws the refusal if no policy is at fault. */
  async #settle(allowing: readonly NetworkPolicy[], mac: string, error: unknown): Promise<void> {
    const against = (some: readonly NetworkPolicy[]): Promise<string | undefined> => objection(this.#rulesOf(this.#isolations(new Set(some)), mac))
    if (await against([]) !== undefined) {
      // An ordinary user may not lead bridged packets to the router. In a network of his own he may have them shown to its rules.
      if (this.#shown || !showBridged()) throw error
      this.#shown = true
      return
    }
    const refused = await sift(allowing, against)
    if (refused.size === 0) throw error
    this.#refusals.add(refused)
    for (const [policy, reason] of refused) this.#tell(policy, reason)
  }

  #tell(policy: NetworkPolicy, reason: string): void {
    const { events, logger } = this.#deps
    logger.error('the kernel refuses the rules of a network policy', { namespace: policy.metadata.namespace, name: policy.metadata.name, reason })
    events.event(referenceTo(networkPolicies, policy), 'Warning', refusedEvent, `On ${this.#self}, ${refusal(policy, reason)}`)
    for (const pod of this.#ownPods.cache.list()) {
      if (isSelected(policy, pod)) events.event(referenceTo(pods, pod), 'Warning', refusedEvent, `Isolated: ${refusal(policy, reason)}`)
    }
  }

  /**
   * Loads the tables again if they are gone, as after `flush ruleset`, or another program has changed them. Resolves
   * when they are in force or were refused.
   */
  async check(): Promise<void> {
    if (this.#rules === undefined) await this.#loading.whenIdle()
    if (!this.#begun || (this.#foreignEdits === foreignEdits() && await this.#hasTables())) return
    this.#rules = undefined
    this.#loading.changed()
    await Promise.allSettled([this.#loading.whenDone()])
  }

  /** True also if nft does not say. */
  async #hasTables(): Promise<boolean> {
    const tables = ['ip', 'ip6', 'bridge'].map((family) => `table ${family} ${policyTable}`)
    const wanted = tables.filter((table) => this.#rules?.includes(`${table} {`))
    if (wanted.length === 0) return true
    const { status, stdout } = await listChains()
    return status !== 0 || wanted.every((table) => stdout.includes(`${table} {`))
  }
}
