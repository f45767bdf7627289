// Empties a namespace that is being deleted and then lets it go: everything of every kind in it is deleted, and when nothing
// is left the finalizer `kubernetes` is taken away. What other controllers must finish first (finalizers) is waited for.
// Pods go first, so that none runs on without its NetworkPolicies and Secrets.
// The other kinds are searched side by side, and again only where something was left, until nothing is: then all are, once more.
// Source: Kubernetes concepts, Namespaces; the finalize subresource.
import { Slots } from '../../base/slots.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ApiError, isNotFound } from '../../client/errors.ts'
import { groupVersion, namespaces as namespaceType, pods as podType, type ResourceType } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { Namespace } from '../../objects/generated/core-v1.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { namespaceKindsAtOnce, namespaceRecheckMs } from '../limits.ts'
import { holdsOthersBack, type NamespaceFindings, planConditions, type Remainder, remainderOf } from './plan.ts'

const finalizer = 'kubernetes'

/** Discovery younger than this is good enough; a kind added since is found at the next look. */
const catalogFreshForMs = 5_000

/** The namespace controller. Keys are namespaces. */
export function namespaceController(deps: ControllerDeps): Controller {
  return new NamespaceController(deps)
}

class NamespaceController implements Controller {
  readonly name = 'namespace'
  readonly #deps: ControllerDeps
  readonly #namespaces
  /** Shared by all namespaces: many that go at once must not keep the API from others. */
  readonly #searches = new Slots(namespaceKindsAtOnce)
  /** The kinds that were left at the last look, by the namespace's uid. */
  readonly #left = new Map<string, readonly ResourceType[]>()

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#namespaces = deps.informers.of(namespaceType)
  }

  watch(sink: KeySink): () => void {
    return this.#namespaces.onChange(({ kind, object }) => {
      if (kind === 'deleted') this.#left.delete(object.metadata.uid ?? '')
      else if (object.metadata.deletionTimestamp !== undefined) sink.add(object.metadata.name ?? '')
    })
  }

  async reconcile(key: string): Promise<WorkResult> {
    const namespace = this.#namespaces.cache.get(key)
    if (namespace?.metadata.deletionTimestamp === undefined) return settled
    if (!(namespace.spec?.finalizers ?? []).includes(finalizer)) return settled
    const findings = await this.#empty(namespace)
    await this.#report(namespace, findings)
    const isEmpty = findings.remainders.every((one) => one.objects === 0)
    if (!isEmpty || findings.discoveryError !== undefined || findings.contentErrors.length > 0) return { againAfterMs: this.#recheckMs(findings) }
    await this.#finalize(namespace)
    return settled
  }

  /** Pods that end soon are looked for sooner than finalizers that may take for ever. */
  #recheckMs(findings: NamespaceFindings): number {
    return findings.remainders.some((one) => one.finalizers.size > 0) ? namespaceRecheckMs : 500
  }

  async #empty({ metadata: { name = '', uid = '' } }: Namespace): Promise<NamespaceFindings> {
    const left = this.#left.get(uid)
    if (left === undefined) {
      const ofPods = await this.#endPods(name)
      if (ofPods !== undefined) return ofPods
    } else {
      const findings = await this.#emptyKinds(name, uid, left)
      if (this.#left.has(uid)) return findings
    }
    try {
      const types = await this.#deps.catalog.refresh(catalogFreshForMs)
      return await this.#emptyKinds(name, uid, types.filter((one) => one.namespaced))
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { discoveryError: error.message, contentErrors: [], remainders: [] }
    }
  }

  /** Undefined when the other kinds may follow. */
  async #endPods(name: string): Promise<NamespaceFindings | undefined> {
    try {
      const pods = await this.#searches.run(() => this.#deleteAll(name, podType))
      return pods.some(holdsOthersBack) ? { discoveryError: undefined, contentErrors: [], remainders: [remainderOf(podType, pods)] } : undefined
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      return { discoveryError: undefined, contentErrors: [error.message], remainders: [] }
    }
  }

  async #emptyKinds(name: string, uid: string, types: readonly ResourceType[]): Promise<NamespaceFindings> {
    const contentErrors: string[] = []
    const remainders: Remainder[] = []
    const left: ResourceType[] = []
    await Promise.all(types.map((type) => this.#searches.run(async () => {
      try {
        const remainder = remainderOf(type, await this.#deleteAll(name, type))
        remainders.push(remainder)
        if (remainder.objects > 0) left.push(type)
      } catch (error) {
        // A kind that went away while we looked has nothing left.
        if (isNotFound(error)) return
        if (!(error instanceof ApiError)) throw error
        contentErrors.push(error.message)
        left.push(type)
      }
    })))
    if (left.length > 0) this.#left.set(uid, left)
    else this.#left.delete(uid)
    return { discoveryError: undefined, contentErrors: contentErrors.sort(), remainders }
  }

  /** Answers what is left. */
  async #deleteAll<T extends ApiObject>(namespace: string, type: ResourceType<T>): Promise<readonly T[]> {
    const client = this.#deps.client.resource(type)
    const before = await client.list({ namespace })
    const isUntouched = before.items.some((one) => one.metadata.deletionTimestamp === undefined)
    if (isUntouched) await client.deleteCollection({ namespace }, { propagationPolicy: 'Background' })
    return isUntouched ? (await client.list({ namespace })).items : before.items
  }

  async #report(namespace: Namespace, findings: NamespaceFindings): Promise<void> {
    const conditions = planConditions(namespace.status?.conditions, findings, this.#deps.clock.wallMs())
    if (conditions === undefined) return
    const { name = '', uid } = namespace.metadata
    const patch = { metadata: { uid }, status: { conditions } }
    this.#namespaces.assume(await this.#deps.client.resource(namespaceType).patch(name, undefined, patch, { subresource: 'status' }))
  }

  async #finalize(namespace: Namespace): Promise<void> {
    const client = this.#deps.client.resource(namespaceType)
    const { name = '', uid } = namespace.metadata
    try {
      const live = await client.get(name)
      if (live.metadata.uid !== uid) return
      const finalizers = (live.spec?.finalizers ?? []).filter((one) => one !== finalizer)
      await client.put({ ...live, apiVersion: groupVersion(namespaceType), kind: namespaceType.kind, spec: { ...live.spec, finalizers } }, 'finalize')
    } catch (error) {
      if (isNotFound(error)) return
      throw error
    }
  }
}
