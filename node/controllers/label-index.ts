// Finding objects by their labels, and selectors by the labels that they ask for: the indexes that controllers with
// selectors share, so that none of them looks at all Pods, or all selectors, of a namespace.
import type { Informer } from '../client/informer.ts'
import type { ApiObject } from '../client/types.ts'

type Labels = { readonly [key: string]: string }

const labelIndex = 'namespace and label'
const selectorIndex = 'namespace and a label of the selector'

/** The values of the index for these labels in the object's namespace. */
const placesOf = ({ metadata }: ApiObject, labels: Labels = {}): readonly string[] =>
  Object.entries(labels).map(([key, value]) => `${metadata.namespace} ${key}=${value}`)

const byLabel = (object: ApiObject): readonly string[] => placesOf(object, object.metadata.labels)

/**
 * Objects in the namespace of `asking`: all that have these labels, and perhaps others. The caller applies its selector
 * to them.
 */
export function candidates<T extends ApiObject>(
  informer: Pick<Informer<T>, 'addIndex' | 'cache'>,
  asking: ApiObject,
  labels: Labels | undefined,
): readonly T[] {
  informer.addIndex(labelIndex, byLabel)
  const [rarest] = placesOf(asking, labels).toSorted(
    (a, b) => informer.cache.countByIndex(labelIndex, a) - informer.cache.countByIndex(labelIndex, b),
  )
  return rarest === undefined
    ? informer.cache.inNamespace(asking.metadata.namespace)
    : informer.cache.byIndex(labelIndex, rarest)
}

/** Where selectors are filed that require no label. */
const anyLabel = ({ metadata }: ApiObject): string => `${metadata.namespace}`

/**
 * Objects in the namespace of `selected` whose selectors match it, and perhaps others: the caller applies them.
 * `requiredOf` says which labels a selector requires, and must be the same for all callers with one informer.
 */
export function selecting<T extends ApiObject>(
  informer: Pick<Informer<T>, 'addIndex' | 'cache'>,
  requiredOf: (object: T) => Labels | undefined,
  selected: ApiObject,
): readonly T[] {
  informer.addIndex(selectorIndex, (object) => {
    // Each is filed under one label: that with the longest value, which few others share.
    const [rarest] = Object.entries(requiredOf(object) ?? {}).sort(([, a], [, b]) => b.length - a.length)
    return rarest === undefined ? [anyLabel(object)] : placesOf(object, Object.fromEntries([rarest]))
  })
  return [anyLabel(selected), ...byLabel(selected)].flatMap((place) => informer.cache.byIndex(selectorIndex, place))
}
