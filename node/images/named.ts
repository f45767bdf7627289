// Which images the cluster's objects name. Their stored texts are searched, so that every kind counts: workloads, their
// revisions, and custom resources that make Pods later. Nodes and Events only tell of images.
import { endOfTurn } from '../platform/turn.ts'
import type { StateReader, StoredValue } from '../store/types.ts'
import { namingObjectsAtOnce } from './limits.ts'
import { imagesIn, usesImages } from './model/mentions.ts'

export { imagesIn } from './model/mentions.ts'

/** What makes Pods, that which runs now before its revisions. */
const workloads = [
  'apps/deployments',
  'apps/statefulsets',
  'apps/daemonsets',
  'batch/cronjobs',
  'batch/jobs',
  'apps/replicasets',
  'core/pods',
]

const decoder = new TextDecoder()

/** Stored rows never change, so each is searched once, however many followers ask. */
const found = new WeakMap<StoredValue, readonly string[]>()
const none: readonly string[] = []

function imagesOf(row: StoredValue): readonly string[] {
  const images = found.get(row) ?? imagesIn(decoder.decode(row.value))
  found.set(row, images.length === 0 ? none : images)
  return images
}

/** Those of all objects. */
export async function namedImages(state: Pick<StateReader, 'range'>): Promise<ReadonlySet<string>> {
  const named = new Set<string>()
  let after = ''
  for (;;) {
    const { items, remaining } = state.range('/registry/', { after, limit: namingObjectsAtOnce })
    const naming = items.filter(({ key }) => usesImages(key))
    for (const image of naming.flatMap(imagesOf)) named.add(image)
    if (remaining === 0) return named
    after = items.at(-1)?.key ?? after
    await endOfTurn()
  }
}

/** Those of the workloads of a namespace, the ones that run now first. */
export const workloadImages = (state: Pick<StateReader, 'range'>, namespace: string): readonly string[] =>
  workloads.flatMap((kind) => state.range(`/registry/${kind}/${namespace}/`).items).flatMap(imagesOf)
