// Ties Pods to their machine, and has them fenced again when their claims ask to be movable. See plan.ts for what is
// decided. Keys are claims, and tied Pods that have none.
import { servingLevel } from '../../../protocol/base/levels.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { pods } from '../../client/resource-types.ts'
import type { Node, PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { fencedPods } from '../../objects/pods/fence.ts'
import { isTied, tiePatch } from '../../objects/pods/tie.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { lonePublicMachine, placeOf } from '../../objects/node-address.ts'
import { unfencedAnnotation } from '../../objects/volumes/fencing.ts'
import { classNameOf } from '../../objects/volumes/matching.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../../controllers/controller.ts'
import { featureLevelPollMs } from '../../controllers/limits.ts'
import { patchVolume } from '../../controllers/persistent-volume/act.ts'
import { type StorageInformers, storageInformers } from '../../controllers/persistent-volume/informers.ts'
import { type FencingView, isFencedNow, planTie, type Storage } from './plan.ts'

const keyIndex = 'fencing'

/** A tie without claims, which an earlier build lets anybody write, needs a key under which it is revoked. */
function keysOf(pod: Pod): readonly string[] {
  const claims = claimKeysOf(pod)
  return claims.length === 0 && isTied(pod) ? [`pod:${keyOf(pod)}`] : claims
}

/** All that the plans read of a Node. */
const summaryOf = (node: Node): string => JSON.stringify([placeOf(node), isUnreachable(node), fencedPods(node).length])

/** The controller that says which Pods run without a lease. */
export function fencingController(deps: ControllerDeps): Controller {
  return new FencingController(deps)
}

class FencingController implements Controller {
  readonly name = 'fencing'
  readonly #deps: ControllerDeps
  readonly #informers: StorageInformers
  /** Kept until a Node changes: making it reads all of them. */
  #view: FencingView | undefined

  constructor(deps: ControllerDeps) {
    this.#deps = deps
    this.#informers = storageInformers(deps)
    this.#informers.pods.addIndex(keyIndex, keysOf)
  }

  watch(sink: KeySink): () => void {
    const addAll = (): void => this.#informers.claims.cache.keys().forEach((key) => sink.add(key))
    return together(
      this.#informers.claims.onChange(({ object }) => sink.add(keyOf(object))),
      this.#informers.classes.onChange(addAll),
      this.#informers.pods.onChange(({ object }) => keysOf(object).forEach((key) => sink.add(key))),
      this.#informers.volumes.onChange(({ object }) => {
        const claim = object.spec?.claimRef
        if (claim !== undefined) sink.add(`${claim.namespace}/${claim.name}`)
      }),
      this.#informers.nodes.onChange(({ kind, object, previous }) => {
        if (kind === 'updated' && summaryOf(object) === summaryOf(previous)) return
        this.#view = undefined
        addAll()
      }),
    )
  }

  async reconcile(key: string): Promise<WorkResult> {
    const users = (): readonly Pod[] => this.#informers.pods.cache.byIndex(keyIndex, key)
    if (this.#informers.claims.cache.get(key) === undefined && !users().some(isTied)) return settled
    // The controllers of an older build would replace a tied Pod while it runs.
    if (this.#deps.featureLevel() < servingLevel) return { againAfterMs: featureLevelPollMs }
    for (const pod of users()) await this.#tie(pod)
    const storage = this.#storage(key)
    if (storage !== undefined && isFencedNow(storage, users(), this.#look())) await this.#mark(storage.volume, null)
    return settled
  }

  async #tie(pod: Pod): Promise<void> {
    const step = planTie(pod, this.#look())
    if (step === undefined) return
    if (step.kind === 'mark') return this.#mark(step.volume, 'true')
    const { name = '', namespace } = pod.metadata
    // Through the status, as kubelets write: webhooks for Pods have no say in it.
    const client = this.#deps.client.resource(pods)
    this.#informers.pods.assume(
      await client.patch(name, namespace, tiePatch(pod, step.value), { subresource: 'status' }),
    )
  }

  #mark(volume: PersistentVolume, value: string | null): Promise<void> {
    const deps = { client: this.#deps.client, ...this.#informers }
    return patchVolume(deps, volume, { metadata: { annotations: { [unfencedAnnotation]: value } } })
  }

  #look(): FencingView {
    this.#view ??= {
      storage: (key) => this.#storage(key),
      node: (name) => this.#informers.nodes.cache.get(name),
      lonePublicMachine: lonePublicMachine(this.#informers.nodes.cache.list()),
    }
    return this.#view
  }

  #storage(key: string): Storage | undefined {
    const claim = this.#informers.claims.cache.get(key)
    const volume = this.#informers.volumes.cache.get(claim?.spec?.volumeName ?? '')
    if (claim === undefined || volume === undefined) return undefined
    return { claim, volume, storageClass: this.#informers.classes.cache.get(classNameOf(claim)) }
  }
}
