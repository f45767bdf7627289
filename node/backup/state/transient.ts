// What exists only for the restore of one project, and belongs in no backup: clones, which an older cluster would start
// without isolation, staged volumes, and the quota that keeps a project stopped.
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { StateReader } from '../../store/types.ts'
import { isClone } from '../model/clones.ts'
import { holdName } from '../model/report.ts'
import type { Subject } from '../volumes/saving.ts'
import { claimsPrefix, objectAt, subjectsIn, volumesNamed, volumesPrefix } from './objects.ts'

export { cloneOfAnnotation, isClone } from '../model/clones.ts'

/** On a volume until the switch: the namespace whose data it is to become. */
export const stagedAnnotation = 'shoal.dev/staged-for'

const namespacesPrefix = '/registry/core/namespaces/'

/** Where that quota lies. */
export const holdKey = (namespace: string): string => `/registry/core/resourcequotas/${namespace}/${holdName}`

const isStaged = ({ metadata }: PersistentVolume): boolean => metadata.annotations?.[stagedAnnotation] !== undefined

/** Whether any project has data staged. */
export const hasStagedVolumes = (store: StateReader): boolean => volumesNamed(store).some(isStaged)

/** Tells such objects by their keys. */
export function transientKeys(store: StateReader): (key: string) => boolean {
  const namespaces = store
    .range(namespacesPrefix)
    .items.map(({ key }) => key)
    .filter((key) => isClone(objectAt(store, key)))
  const clones = new Set(namespaces.map((key) => key.slice(namespacesPrefix.length)))
  const volumes = volumesNamed(store)
    .filter((volume) => isStaged(volume) || clones.has(volume.spec?.claimRef?.namespace ?? ''))
    .map(({ metadata }) => `${volumesPrefix}${metadata.name}`)
  const keys = new Set([...namespaces, ...volumes])
  const holdSuffix = `/${holdName}`
  return (key) => {
    // A backup asks about every key, and few clusters have a clone.
    if (clones.size === 0 && !key.endsWith(holdSuffix)) return keys.has(key)
    const [namespace = '', name] = key.split('/').slice(4)
    return name === undefined ? keys.has(key) : clones.has(namespace) || key === holdKey(namespace)
  }
}

/** The claims with data, except those of clones. */
export function lastingSubjects(store: StateReader): readonly Subject[] {
  const isTransient = transientKeys(store)
  return subjectsIn(store).filter(({ claim }) => !isTransient(claimsPrefix + claim))
}
