// Which of the cluster's own storage classes have still to be made. Pure. Each is made once in a cluster's life, also in clusters that
// began without it; an annotation of the namespace kube-system says that this was done. Who changes or deletes a class has
// the last word: unlike an add-on that is applied again at every start, it neither comes back nor is it changed back.
import type { Namespace } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { defaultClassAnnotation, isDefaultClass, ownProvisioner, ownStorageClass } from '../../objects/volumes/classes.ts'

/** The namespace that carries the marks. */
export const markedNamespace = 'kube-system'
/** On it: the class `local-path` has been made. Removed, the class is made again. */
export const madeAnnotation = 'shoal.dev/local-path-made'

/** A class of the built-in provisioner that a feature brings. */
export interface FeatureClass {
  readonly name: string
  readonly parameters: StorageClass['parameters']
  /** The annotation that says that it has been made. */
  readonly mark: string
  /** It is made from this feature level on. */
  readonly level: number
}

/** Nothing; a class and its mark; or nothing yet, until the feature level rises. */
export type ClassPlan = { readonly kind: 'nothing' } | { readonly kind: 'make'; readonly storageClass: StorageClass; readonly mark: string } | { readonly kind: 'later' }

// Folders know no size, so a claim can always grow; operators of databases count on it.
const ofFolders = { provisioner: ownProvisioner, reclaimPolicy: 'Delete', volumeBindingMode: 'WaitForFirstConsumer', allowVolumeExpansion: true }

/** What to make next; the default is left to a class that is the default already. */
export function planStorageClass(namespace: Namespace | undefined, classes: readonly StorageClass[], further: readonly FeatureClass[], featureLevel = 0): ClassPlan {
  if (namespace === undefined) return { kind: 'nothing' }
  const isMade = (mark: string): boolean => namespace.metadata.annotations?.[mark] !== undefined
  if (!isMade(madeAnnotation)) {
    const hasDefault = classes.some((one) => one.metadata.name !== ownStorageClass && isDefaultClass(one.metadata.annotations))
    const annotations = hasDefault ? {} : { [defaultClassAnnotation]: 'true' }
    return { kind: 'make', mark: madeAnnotation, storageClass: { metadata: { name: ownStorageClass, annotations }, ...ofFolders } }
  }
  const next = further.find(({ mark }) => !isMade(mark))
  if (next === undefined) return { kind: 'nothing' }
  if (featureLevel < next.level) return { kind: 'later' }
  return { kind: 'make', mark: next.mark, storageClass: { metadata: { name: next.name }, parameters: next.parameters, ...ofFolders } }
}
