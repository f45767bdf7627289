// Finding objects by their labels: the index that controllers with selectors share, so that none of them looks at all Pods of a namespace.
import type { Informer } from '../client/informer.ts'
import type { ApiObject } from '../client/types.ts'

type Labels = { readonly [key: string]: string }

export const labelIndex = 'namespace and label'

/** The values of the index for these labels in the object's namespace. */
export const placesOf = ({ metadata }: ApiObject, labels: Labels = {}): readonly string[] => Object.entries(labels).map(([key, value]) => `${metadata.namespace} ${key}=${value}`)

const byLabel = (object: ApiObject): readonly string[] => placesOf(object, object.metadata.labels)

/** Objects in the namespace of `asking`: all that have these labels, and perhaps others. The caller applies its selector to them. */
export function candidates<T extends ApiObject>(informer: Pick<Informer<T>, 'addIndex' | 'cache'>, asking: ApiObject, labels: Labels | undefined): readonly T[] {
  informer.addIndex(labelIndex, byLabel)
  const [rarest] = placesOf(asking, labels).toSorted((a, b) => informer.cache.countByIndex(labelIndex, a) - informer.cache.countByIndex(labelIndex, b))
  return rarest === undefined ? informer.cache.inNamespace(asking.metadata.namespace) : informer.cache.byIndex(labelIndex, rarest)
}
