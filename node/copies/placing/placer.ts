// Answers claims that wait for the place of their next volume: it writes on them what plan.ts decides. One claim at a
// time, so that the claims of one Pod see where the first has gone.
import { BackOff, shortBackOff } from '../../base/back-off.ts'
import type { Timer } from '../../base/clock.ts'
import { keyOf } from '../../client/object-cache.ts'
import { persistentVolumeClaims as claimType, pods as podType } from '../../client/resource-types.ts'
import type { PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import type { LoopDeps } from '../../scheduler/features.ts'
import { type Progress, progressAnnotation, runningOf } from '../api.ts'
import { plugins } from '../../scheduler/plugins/registry.ts'
import { planPlace } from './plan.ts'

const retryMs = 1000

function unplaced(claim: PersistentVolumeClaim): Progress | undefined {
  const progress = runningOf(claim)
  return progress?.place === '' && progress.noPlace === '' ? progress : undefined
}

/** Places volumes until the answer is called. The informers of claims and Pods must be filled. */
export function placeVolumes(deps: LoopDeps): () => void {
  const claims = deps.informers.of(claimType)
  const backOff = new BackOff(deps.clock, shortBackOff(retryMs))
  let timer: Timer | undefined
  let isStopped = false
  const lookAfter = (delayMs: number): void => {
    if (!isStopped) timer ??= deps.clock.after(delayMs, () => void look())
  }
  const look = async (): Promise<void> => {
    const waiting = (): PersistentVolumeClaim | undefined =>
      claims.cache.list().find((one) => unplaced(one) !== undefined)
    let delayMs = 0
    try {
      await place(deps, waiting())
      backOff.reset()
    } catch (error) {
      deps.logger.debug('the place of a volume could not be written yet', { error })
      delayMs = backOff.nextMs(error)
    }
    timer = undefined
    if (waiting() !== undefined) lookAfter(delayMs)
  }
  const unsubscribe = claims.onChange(({ object }) => {
    if (unplaced(object) !== undefined) lookAfter(0)
  })
  return () => {
    isStopped = true
    timer?.cancel()
    unsubscribe()
  }
}

async function place(
  { client, informers, cluster, random }: LoopDeps,
  claim: PersistentVolumeClaim | undefined,
): Promise<void> {
  const progress = claim === undefined ? undefined : unplaced(claim)
  if (claim === undefined || progress === undefined) return
  const claims = informers.of(claimType)
  const { name = '', namespace, uid, resourceVersion } = claim.metadata
  const users = informers
    .of(podType)
    .cache.list()
    .filter((pod) => claimKeysOf(pod).includes(keyOf(claim)))
  const neighbours = claims.cache.list().filter((other) => other.metadata.namespace === namespace && other !== claim)
  const placement = planPlace({ claim, progress, users, neighbours, cluster: cluster() }, plugins, random)
  const annotations = progressAnnotation({ ...progress, ...placement })
  claims.assume(
    await client.resource(claimType).patch(name, namespace, { metadata: { uid, resourceVersion, annotations } }),
  )
}
