// Why an object that was deleted is still there: its finalizers, who takes each off, and how to do without them. Pure.
// Source: Kubernetes documentation, "Finalizers".
import { broken, waiting } from '../base/findings/finding.ts'
import { shellWord } from '../base/findings/shell-word.ts'
import { cleanupFinalizer, foregroundFinalizer, orphanFinalizer } from '../objects/finalizers.ts'
import { claimProtection, folderFinalizer, volumeProtection } from '../objects/volumes/annotations.ts'
import { hasLasted, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { fullResource } from './kinds.ts'
import type { Item, Kind } from './kinds.ts'
import { longestDeletionMs } from './limits.ts'
import { listed } from './words.ts'
import type { World } from './world.ts'

/** Finalizers that the cluster takes off by itself, and when. Nobody should be told to remove these. */
const ownFinalizers: ReadonlyMap<string, string> = new Map([
  [claimProtection, 'It is deleted when no Pod uses it any more.'],
  [volumeProtection, 'It is deleted when its claim is deleted.'],
  [folderFinalizer, 'It is deleted when its node has removed its folder.'],
  [foregroundFinalizer, 'It is deleted when all that it owns is gone.'],
  [orphanFinalizer, 'It is deleted when nothing names it as its owner any more.'],
  [cleanupFinalizer, 'It is deleted when all objects of its kind are gone.'],
  ['batch.kubernetes.io/job-tracking', 'It is deleted when its Job has counted it.'],
])

/** What holds an object that is being deleted; nothing for any other. */
export function finalizerCauses(kind: Kind, { metadata }: Item, nowMs: number): readonly Cause[] {
  const { deletionTimestamp, finalizers = [], name = '', namespace } = metadata
  if (deletionTimestamp === undefined || finalizers.length === 0) return []
  const found = hasLasted(deletionTimestamp, longestDeletionMs, nowMs) ? broken : waiting
  const what = `It is being deleted and waits for the ${finalizers.length === 1 ? 'finalizer' : 'finalizers'} ${listed(finalizers)}`
  const foreign = finalizers.findIndex((one) => !ownFinalizers.has(one))
  if (foreign < 0) return [found('finalizer-pending', what, finalizers.map((one) => ownFinalizers.get(one)).join(' '))]
  const target = `${shellWord(`${fullResource(kind)}/${name}`)}${namespace === undefined ? '' : ` -n ${namespace}`}`
  const patch = `kubectl patch ${target} --type json -p '[{"op":"remove","path":"/metadata/finalizers/${foreign}"}]'`
  const remedy = `Check that the controller of ${finalizers[foreign]} is running. To skip its cleanup: ${patch}`
  return [found('finalizer-pending', what, remedy)]
}

/** Of an object of which nothing else is known. */
export const whyAny = (kind: Kind, item: Item, world: World): Answer => ({
  subject: subjectOf(kind, item),
  causes: finalizerCauses(kind, item, world.nowMs),
  well: 'Nothing is known to be wrong with it.',
})
