// The plug-in of the volume controller that gives claims other volumes: it gathers what the plans of this folder see,
// and takes their steps. Every write names the version that was seen, and what stops a Pod's data or deletes a volume
// is asked of the API first.
import { required } from '../../../protocol/base/assert.ts'
import type { WorkResult } from '../../base/work-queue.ts'
import { ifNotFound } from '../../client/errors.ts'
import { referenceTo } from '../../client/event-recorder.ts'
import { keyOf } from '../../client/object-cache.ts'
import { persistentVolumeClaims as claimType, pods as podType } from '../../client/resource-types.ts'
import type { RecoveryDeps, VolumeRecovery } from '../../controllers/persistent-volume/recovery.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { abandonVolume } from '../../objects/volumes/annotations.ts'
import { claimKeysOf, lastingClaimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { copySettingsOf, discarding, isReplaceable, moveFinalizer, requestOf } from '../api.ts'
import { classNameOf } from '../../objects/volumes/matching.ts'
import { settled } from '../../controllers/controller.ts'
import { setFinalizers } from '../../controllers/finalizers.ts'
import { takeoverPollMs } from '../../controllers/limits.ts'
import { deleteObject } from '../../controllers/writing.ts'
import { createVolume, patchClaim, patchVolume } from '../../controllers/persistent-volume/act.ts'
import { claimRules } from './claim-rules.ts'
import { beginsEmpty, goneHome, waitingMessage, whyNotMovable } from './loss.ts'
import { type AutomaticView, planAutomatic, whyNotAutomatic } from './automatic.ts'
import { planReplacing } from './plan.ts'
import { planPod } from './pod-plan.ts'
import { mayRun } from './steps.ts'
import type { ReplacingStep, Sibling } from './types.ts'
import { planLeftVolume } from './volume-plan.ts'

/** See the head of this file. */
export class Replacer implements VolumeRecovery {
  readonly rules = claimRules
  readonly #deps: RecoveryDeps
  /** Since when each peer is seen gone, by the boot-time clock. */
  readonly #goneSinceMs = new Map<string, number>()

  constructor(deps: RecoveryDeps) {
    this.#deps = deps
  }

  nodeChanged(node: Node): void {
    const { name = '' } = node.metadata
    if (isUnreachable(node)) this.#goneForMs(name)
    else this.#goneSinceMs.delete(name)
  }

  async claim(claim: PersistentVolumeClaim): Promise<WorkResult | undefined> {
    const view = this.#viewOf(claim)
    const isAbandoned = claim.metadata.annotations?.[abandonVolume] === claim.spec?.volumeName
    if (view === undefined || isAbandoned) return undefined
    const plan = planReplacing(view) ?? planAutomatic(view)
    if (plan === undefined) return undefined
    if (plan.needsStandstill === true && !(await this.#standsStill(view))) return { againAfterMs: takeoverPollMs }
    if (plan.step !== undefined) await this.#take(plan.step, claim)
    if (plan.tell !== undefined)
      this.#deps.events.event(referenceTo(claimType, claim), plan.tell.type, plan.tell.reason, plan.tell.message)
    return plan.againAfterMs === undefined ? settled : { againAfterMs: plan.againAfterMs }
  }

  /** Why the claim does not come back by itself, see `whyNotAutomatic`. */
  whyNotAutomatic(claim: PersistentVolumeClaim | undefined): string | undefined {
    const view = claim === undefined ? undefined : this.#viewOf(claim)
    if (view === undefined) return ''
    const isRecreated = beginsEmpty(view.claim, view.volume, this.#deps.classes.cache.get(classNameOf(view.claim)))
    return isRecreated ? view.whyNotMovable(view) : whyNotAutomatic(view)
  }

  /** Why the cluster must not give up the claim's volume by itself, see `whyNotMovable`. */
  whyNotMovable(claim: PersistentVolumeClaim, volume: PersistentVolume): string | undefined {
    const { classes, nodes, usersOf } = this.#deps
    const storageClass = classes.cache.get(classNameOf(claim))
    return whyNotMovable({ claim, storageClass, nodes: nodes.cache.list(), users: usersOf(keyOf(claim)) }, volume)
  }

  async volume(volume: PersistentVolume, known: PersistentVolumeClaim | undefined): Promise<boolean> {
    const nowMs = this.#deps.clock.wallMs()
    const supposed = planLeftVolume({ volume, claim: known, nowMs })
    if (supposed?.step === undefined) return supposed !== undefined
    // Our copy of the claims may be older than that of the volumes.
    const { name = '', namespace } = volume.spec?.claimRef ?? {}
    const claim = await this.#deps.client.resource(claimType).get(name, namespace).catch(ifNotFound(undefined))
    const step = planLeftVolume({ volume, claim, nowMs })?.step
    if (step !== undefined) await this.#take(step, claim)
    return true
  }

  async pod(pod: Pod): Promise<void> {
    const { client, claims, pods } = this.#deps
    const step = planPod(
      pod,
      claimKeysOf(pod).flatMap((key) => claims.cache.get(key) ?? []),
    )
    if (step === 'end') await deleteObject(client, pods, pod)
    if (step === 'release')
      await setFinalizers(
        client,
        pods,
        pod,
        (pod.metadata.finalizers ?? []).filter((one) => one !== moveFinalizer),
      )
  }

  whyWaiting(pod: Pod): string | undefined {
    const { claims, nodes } = this.#deps
    const whyNot = ({ spec }: PersistentVolume): string | undefined =>
      this.whyNotAutomatic(claims.cache.get(`${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`))
    return waitingMessage(pod, this.#awaitedBy(pod), nodes.cache.list(), whyNot)
  }

  /** The Pod's volumes, without those that are being replaced or are given up by themselves. */
  #awaitedBy(pod: Pod): readonly PersistentVolume[] {
    return claimKeysOf(pod).flatMap((key) => {
      const claim = this.#deps.claims.cache.get(key)
      const volume = this.#deps.volumes.cache.get(claim?.spec?.volumeName ?? '')
      if (claim === undefined || volume === undefined || requestOf(claim) !== undefined) return []
      const isRecreated = beginsEmpty(claim, volume, this.#deps.classes.cache.get(classNameOf(volume)))
      return isRecreated && this.whyNotMovable(claim, volume) === undefined ? [] : [volume]
    })
  }

  #goneForMs(peer: string): number {
    const nowMs = this.#deps.clock.bootMs()
    const sinceMs = this.#goneSinceMs.getOrInsert(peer, nowMs)
    return nowMs - sinceMs
  }

  #bound(claim: PersistentVolumeClaim | undefined): Sibling | undefined {
    if (claim === undefined) return undefined
    const meant = this.#deps.meantFor(keyOf(claim)).filter(({ spec }) => spec?.claimRef?.uid === claim.metadata.uid)
    const volume = meant.find((one) => isReplaceable(claim, one))
    return volume === undefined ? undefined : { claim, volume, meant }
  }

  #viewOf(claim: PersistentVolumeClaim): AutomaticView | undefined {
    const { claims, classes, nodes, usersOf, clock, featureLevel } = this.#deps
    const bound = this.#bound(claim)
    if (bound === undefined) return undefined
    const users = usersOf(keyOf(claim))
    const others = new Set(users.flatMap(lastingClaimKeysOf).filter((key) => key !== keyOf(claim)))
    return {
      ...bound,
      users,
      siblings: [...others]
        .flatMap((key) => this.#bound(claims.cache.get(key)) ?? [])
        .filter(({ volume }) => isOwnVolume(volume)),
      nodes: nodes.cache.list(),
      nowMs: clock.wallMs(),
      featureLevel: featureLevel(),
      afterMs: (one) => copySettingsOf(one, classes.cache.get(classNameOf(one)))?.comeBackAfterMs,
      whyNotMovable: (one) => this.whyNotMovable(one.claim, one.volume),
      goneForMs: (peer) => this.#goneForMs(peer),
    }
  }

  /**
   * A Pod that is bound after this finds the volume closed. One that was deleted by force may run until the lease of
   * its peer is over.
   */
  async #standsStill({ claim, volume, nodes }: AutomaticView): Promise<boolean> {
    const { client, takeover } = this.#deps
    const { items } = await client.resource(podType).list({ namespace: claim.metadata.namespace })
    if (items.some((pod) => mayRun(pod) && claimKeysOf(pod).includes(keyOf(claim)))) return false
    const gone = goneHome(volume, nodes)
    return gone === undefined || takeover.nodeIsOver(gone)
  }

  async #take(step: ReplacingStep, claim: PersistentVolumeClaim | undefined): Promise<void> {
    const deps = this.#deps
    switch (step.kind) {
      case 'claim': {
        const spec = step.volumeName === undefined ? {} : { spec: { volumeName: step.volumeName } }
        return patchClaim(deps, required(claim, 'the claim of the step'), {
          metadata: { annotations: step.annotations },
          ...spec,
        })
      }
      case 'volume': {
        const spec = step.claimUid === undefined ? {} : { spec: { claimRef: { uid: step.claimUid } } }
        return patchVolume(deps, step.volume, { metadata: { annotations: step.annotations }, ...spec })
      }
      case 'create':
        return createVolume(deps, step.volume)
      case 'discard': {
        await patchVolume(deps, step.volume, discarding)
        await deleteObject(deps.client, deps.volumes, step.volume)
        return
      }
      case 'hold':
        return setFinalizers(deps.client, deps.pods, step.pod, [...(step.pod.metadata.finalizers ?? []), moveFinalizer])
      case 'end':
        await deleteObject(deps.client, deps.pods, step.pod)
    }
  }
}
