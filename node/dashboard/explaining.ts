// The explanations of `shoal why`, kept up to date for the page. They ask for objects as they go (why/world.ts); each
// question becomes a live collection here, and the explanation is made again when one changes. It is loaded after the
// page is drawn.
import { fullResource, World } from '../why/for-pages.ts'
import type { Item, Kind } from '../why/kinds.ts'
import type { Query, Source } from '../why/world.ts'
import { clusterNow } from './api.ts'
import { wholeCollection } from './collection.ts'
import { readKinds } from './discovery.ts'
import { selectedPath } from './objects.ts'
import type { Item as Listed } from './objects.ts'

export { claimDataOf, rootProblems, sitesIn, troublesOf, volumeRows, why, whyAll } from '../why/for-pages.ts'

/** Changes within this time are explained together. */
const gatherMs = 500
/** In a large cluster an explanation takes long; the next one waits so many times as long. */
const restTimes = 10
/** Time alone turns what is waited for into a trouble. */
const againMs = 5_000

/**
 * Tells what `explain` says whenever that may have changed, but never while objects are on their way. Answers how to
 * stop.
 */
export function follow<T>(explain: (world: World) => T, tell: (answer: T) => void): () => void {
  const subscriptions = new Map<string, () => void>()
  let served: readonly Kind[] | undefined
  let timer: number | undefined
  let dueMs = 0
  let restMs = 0
  let isWaiting = true
  let isStopped = false
  const runWithin = (delayMs: number): void => {
    if (isStopped || (timer !== undefined && dueMs <= Date.now() + delayMs)) return
    clearTimeout(timer)
    dueMs = Date.now() + delayMs
    timer = setTimeout(run, delayMs)
  }
  const changed = (): void => runWithin(isWaiting ? 0 : Math.max(gatherMs, restMs))
  const kindOf: Source['kindOf'] = (resource) => {
    // Without discovery the answer names kinds and no objects, and a peer that is silent is told of elsewhere.
    if (served === undefined)
      readKinds()
        .then(
          (all) => {
            served = all
          },
          () => undefined,
        )
        .finally(changed)
    served ??= []
    return served.find((kind) => fullResource(kind) === resource)
  }
  function run(): void {
    const used = new Set<string>()
    const read = (query: Query): readonly Item[] | undefined => {
      const path = selectedPath(query.kind, query)
      const found = wholeCollection<Item & Listed>(path)
      used.add(path)
      if (!subscriptions.has(path)) subscriptions.set(path, found.subscribe(changed))
      isWaiting ||= !found.loaded
      return found.refused?.code === 404 ? [] : found.loaded && found.refused === undefined ? found.items : undefined
    }
    timer = undefined
    isWaiting = false
    const beganMs = performance.now()
    const answer = explain(new World({ read, kindOf }, clusterNow()))
    restMs = (performance.now() - beganMs) * restTimes
    runWithin(Math.max(againMs, restMs))
    if (isWaiting) return
    for (const [path, end] of subscriptions) {
      if (used.has(path)) continue
      end()
      subscriptions.delete(path)
    }
    tell(answer)
  }
  run()
  return () => {
    isStopped = true
    clearTimeout(timer)
    for (const end of subscriptions.values()) end()
  }
}
