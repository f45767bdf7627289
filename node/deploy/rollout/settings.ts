// The variables and files that a service's container gets, and the names of those that differ between two versions of
// a project. Pure.
import { literal } from '../convert/environment.ts'
import { podSpecOf } from '../convert/live.ts'
import { byService } from '../convert/sidecars/views.ts'
import { wholeFolder } from '../convert/storage/pod-volumes.ts'
import type { ProjectObject } from '../convert/types.ts'
import { isSuperseded } from './jobs.ts'
import { isWorkload, keyOf, serviceOf } from './kinds.ts'

/** A variable or a file. Its value is for comparisons only, and must never be shown. */
export interface Setting {
  /** Of a file, its path in the container. */
  readonly name: string
  readonly value: string
  readonly isSecret: boolean
}

/** A file from a Secret or a ConfigMap. */
export interface SettingFile extends Setting {
  readonly mode: number | undefined
  /** Undefined if only an init container mounts it. */
  readonly mountPath: string | undefined
}

/** The names of a service beyond this number are only counted, since the history of a project is one ConfigMap. */
const maxNames = 20

/** The name of an object that is not among `all` stands for its content. */
function valueOf(all: readonly ProjectObject[], source: string, key: string): string {
  const decoded = (base64 = ''): string => Buffer.from(base64, 'base64').toString('latin1')
  const found = all.find((each) => keyOf(each) === source)
  if (found?.kind === 'ConfigMap') return found.data?.[key] ?? decoded(found.binaryData?.[key])
  return found?.kind === 'Secret' ? decoded(found.data?.[key]) : source
}

/** The variables of a workload, with the values of the Secrets among `all`. */
export function variablesOf(object: ProjectObject, all: readonly ProjectObject[]): readonly Setting[] {
  return (podSpecOf(object)?.containers[0]?.env ?? []).map(({ name, value = '', valueFrom }) => {
    const reference = valueFrom?.secretKeyRef
    if (reference === undefined) return { name, value: Buffer.from(value).toString('latin1'), isSecret: false }
    return { name, value: literal(valueOf(all, `secret/${reference.name}`, reference.key)), isSecret: true }
  })
}

/** The files that a workload gets from the Secrets and ConfigMaps among `all`. */
export function filesOf(object: ProjectObject, all: readonly ProjectObject[]): readonly SettingFile[] {
  const { containers = [], volumes = [] } = podSpecOf(object) ?? {}
  return volumes.flatMap(({ name, secret, configMap }) => {
    const source = secret === undefined ? `configmap/${configMap?.name}` : `secret/${secret.secretName}`
    const mount = containers[0]?.volumeMounts?.find((each) => each.name === name)
    const isFolder = mount?.subPath === undefined || mount.subPath === wholeFolder
    return ((secret ?? configMap)?.items ?? []).map(({ key, path, mode }) => ({
      name: isFolder ? `${mount?.mountPath ?? name}/${path}` : mount.mountPath,
      value: valueOf(all, source, key),
      isSecret: secret !== undefined,
      mode,
      mountPath: mount?.mountPath,
    }))
  })
}

/** By the name under which people know them. A folder of secret files counts as one. */
function namedValues(object: ProjectObject, all: readonly ProjectObject[]): ReadonlyMap<string, string> {
  const values = new Map(variablesOf(object, all).map(({ name, value }) => [name, value]))
  for (const { name, value, isSecret, mountPath } of filesOf(object, all)) {
    if (!isSecret || mountPath === undefined) continue
    const title = `secret ${mountPath.replace(/^\/run\/secrets\//, '')}`
    values.set(title, (values.get(title) ?? '') + JSON.stringify([name, value]))
  }
  return values
}

/**
 * For each service that both versions have, the variables and secrets that are added, changed or removed. `all` has the
 * Secrets of both.
 */
export function changedSettings(
  before: readonly ProjectObject[],
  after: readonly ProjectObject[],
  all: readonly ProjectObject[],
): Readonly<Record<string, readonly string[]>> {
  const earlier = before.filter((object) => isWorkload(object) && !isSuperseded(object, before)).flatMap(byService)
  const entries = after
    .filter(isWorkload)
    .flatMap(byService)
    .flatMap((object) => {
      const previous = earlier.find((each) => serviceOf(each) === serviceOf(object))
      if (previous === undefined) return []
      const [old, next] = [namedValues(previous, all), namedValues(object, all)]
      const names = [...new Set([...old.keys(), ...next.keys()])].filter((name) => old.get(name) !== next.get(name))
      const rest = names.length > maxNames ? [`${names.length - maxNames} more`] : []
      return names.length === 0 ? [] : [[serviceOf(object), [...names.slice(0, maxNames), ...rest]] as const]
    })
  return Object.fromEntries(entries)
}
