// Where a story is played: each step is taken on both sides, in a namespace of the story's own. The story is the user
// and the kubelets. At each `until` it waits for something to be so on both sides, and then for both to show the same.
import { timestamp } from '../../../node/base/clock.ts'
import type { DeleteOptions } from '../../../node/client/client.ts'
import { ApiError, ifNotFound } from '../../../node/client/errors.ts'
import { namespaces, pods, type ResourceType, serviceAccounts } from '../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../node/client/types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { differences, factsOf, withoutKnown } from './facts.ts'
import { podStatus, type PodState } from './pod-states.ts'
import { type Side, storyLabel } from './side.ts'

/** What one side has of a kind. */
export type Seen = <T extends ApiObject>(kind: ResourceType<T>) => readonly T[]

/** Something that a story waits for. */
export type Condition = (seen: Seen) => boolean

/** What a user and the kubelets do, and what they wait for. */
export interface Story {
  /** Also names its namespace. */
  readonly name: string
  /** It waits for a timer of the real controllers, of ten seconds or more. */
  readonly isSlow?: true
  readonly play: (stage: Stage) => Promise<void>
}

export interface Sides {
  readonly real: Side
  readonly shoal: Side
}

export interface StageOptions {
  readonly namespace: string
  /** How long nothing may change before sides that differ count as different. */
  readonly patienceMs: number
}

/** Where the sides differed. */
export interface Finding {
  readonly step: string
  readonly differences: readonly string[]
}

const lookEveryMs = 100
/** For what a story waits for. The longest timers among them are of 15 s. */
const conditionWithinMs = 60_000

/** See the head of this file. */
export class Stage {
  readonly namespace: string
  readonly findings: Finding[] = []
  readonly #sides: Sides
  readonly #options: StageOptions
  /** Differences that were found at an earlier step: nobody waits for them to go. */
  readonly #found = new Set<string>()

  constructor(sides: Sides, options: StageOptions) {
    this.#sides = sides
    this.#options = options
    this.namespace = options.namespace
  }

  /** Makes the namespace. */
  async open(): Promise<void> {
    await this.create(namespaces, { metadata: { name: this.namespace } })
    await this.until('the namespace can take Pods', (seen) => seen(serviceAccounts).length > 0)
  }

  /** `object` may be made of what each side has, such as the uid of an owner. */
  async create<T extends ApiObject>(kind: ResourceType<T>, object: T | ((seen: Seen) => T)): Promise<void> {
    await this.#onBoth(async (side) => {
      const given = typeof object === 'function' ? object(this.#seenOn(side)) : object
      const place = kind.namespaced
        ? { namespace: this.namespace }
        : { labels: { ...given.metadata.labels, [storyLabel]: this.namespace } }
      side.informers
        .of(kind)
        .assume(await side.client.resource(kind).create({ ...given, metadata: { ...given.metadata, ...place } }))
    })
  }

  /** A merge patch of the objects that have this name, or that are chosen. */
  async patch<T extends ApiObject>(
    kind: ResourceType<T>,
    which: Choice<T>,
    patch: object,
    subresource?: string,
  ): Promise<void> {
    await this.#forEach(kind, which, async (side, { metadata: { name = '', namespace } }) => {
      const options = subresource === undefined ? {} : { subresource }
      await side.client.resource(kind).patch(name, namespace, patch, options)
    })
  }

  async delete<T extends ApiObject>(
    kind: ResourceType<T>,
    which: Choice<T>,
    options: DeleteOptions = {},
  ): Promise<void> {
    await this.#forEach(kind, which, async (side, { metadata: { name = '', namespace } }) => {
      await side.client.resource(kind).delete(name, namespace, options).catch(ifNotFound(undefined))
    })
  }

  /** As `kubectl drain` does it. The answers of both sides must be the same. */
  async evict(which: Choice<Pod>): Promise<void> {
    const answers = new Map<Side, string>()
    await this.#forEach(pods, which, async (side, { metadata: { name = '', namespace } }) => {
      const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } }
      answers.set(
        side,
        await side.client
          .resource(pods)
          .post(name, namespace, 'eviction', eviction)
          .then(() => 'granted', refusalOf),
      )
    })
    const lines = (side: Side): readonly string[] => [`Eviction: ${answers.get(side)}`]
    this.#report('an eviction', differences(lines(this.#sides.real), lines(this.#sides.shoal)))
  }

  /** As a kubelet: says what has become of Pods. */
  async report(which: Choice<Pod>, state: PodState): Promise<void> {
    await this.#forEach(pods, which, async (side, pod) => {
      const patch = { status: podStatus(pod, state, timestamp(Date.now())) }
      const options = { subresource: 'status', patchType: 'application/strategic-merge-patch+json' } as const
      await side.client.resource(pods).patch(pod.metadata.name ?? '', this.namespace, patch, options)
    })
  }

  /** As a kubelet: the Pods that are being deleted have stopped. */
  async endPods(): Promise<void> {
    const ending = (all: readonly Pod[]): readonly Pod[] =>
      all.filter((pod) => pod.metadata.deletionTimestamp !== undefined)
    await this.#forEach(pods, ending, async (side, pod) => {
      const { name = '', uid } = pod.metadata
      const client = side.client.resource(pods)
      const hasEnded = pod.status?.phase === 'Succeeded' || pod.status?.phase === 'Failed'
      const killed = { status: { phase: 'Failed' } }
      // Only a Job looks at how a deleted Pod ended. Other owners would race the next request.
      if (!hasEnded && pod.metadata.finalizers !== undefined)
        await client.patch(name, this.namespace, killed, { subresource: 'status' })
      await client.delete(name, this.namespace, { gracePeriodSeconds: 0, uid }).catch(ifNotFound(undefined))
    })
  }

  /** Throws if a condition does not come true. Differences become findings, and the story goes on. */
  async until(step: string, ...conditions: readonly Condition[]): Promise<void> {
    const { real, shoal } = this.#sides
    const holdsOn = (side: Side): boolean => conditions.every((condition) => condition(this.#seenOn(side)))
    const startedMs = Date.now()
    let last = { changes: -1, sinceMs: startedMs }
    let found: readonly string[] | undefined
    for (;;) {
      await new Promise((resolve) => setTimeout(resolve, lookEveryMs))
      const changes = real.changesIn(this.namespace) + shoal.changesIn(this.namespace)
      if (changes !== last.changes) {
        last = { changes, sinceMs: Date.now() }
        found = undefined
      }
      const holds = holdsOn(real) && holdsOn(shoal)
      const quietMs = Date.now() - last.sinceMs
      if (holds && quietMs >= lookEveryMs) {
        found ??= this.#newDifferences()
        if (found.length === 0 || quietMs > this.#options.patienceMs) return this.#report(step, found)
      }
      if (Date.now() - startedMs < conditionWithinMs) continue
      const where = holdsOn(real) ? 'in Shoal' : 'in Kubernetes'
      throw new Error([`"${step}" did not come true ${where}`, ...this.#newDifferences()].join('\n'))
    }
  }

  #newDifferences(): readonly string[] {
    const facts = (side: Side, whose: 'real' | 'ours'): readonly string[] =>
      withoutKnown(factsOf(side, this.namespace), this.namespace, whose)
    const all = differences(facts(this.#sides.real, 'real'), facts(this.#sides.shoal, 'ours'))
    return all.filter((line) => !this.#found.has(line))
  }

  #report(step: string, found: readonly string[]): void {
    for (const line of found) this.#found.add(line)
    if (found.length > 0) this.findings.push({ step, differences: found })
  }

  #seenOn(side: Side): Seen {
    return (kind) => side.objectsOf(kind, this.namespace)
  }

  async #onBoth(act: (side: Side) => Promise<void>): Promise<void> {
    await Promise.all([act(this.#sides.real), act(this.#sides.shoal)])
  }

  async #forEach<T extends ApiObject>(
    kind: ResourceType<T>,
    which: Choice<T>,
    act: (side: Side, object: T) => Promise<void>,
  ): Promise<void> {
    await this.#onBoth(async (side) => {
      const all = side.objectsOf(kind, this.namespace)
      const chosen = typeof which === 'string' ? all.filter(({ metadata }) => metadata.name === which) : which(all)
      if (chosen.length === 0) throw new Error(`the story chose no ${kind.kind}`)
      for (const object of chosen) await act(side, object)
    })
  }
}

/** A name, or a function that chooses among all of a kind. */
export type Choice<T> = string | ((all: readonly T[]) => readonly T[])

function refusalOf(error: unknown): string {
  if (!(error instanceof ApiError)) throw error
  return `${error.reason}: ${error.message}`
}
