// Describes what a deployment would change, for `shoal deploy --diff`. It shows no content of Secrets or files, and no
// commands or annotations either, since variables from an env file may have gone into those. Pure.
import { podSpecOf } from '../convert/live.ts'
import { byService, sidecarOf } from '../convert/sidecars/views.ts'
import type { ProjectObject } from '../convert/types.ts'
import { isVolume, keyOf, serviceOf } from './kinds.ts'
import { contentOf, type Plan } from './plan.ts'
import { filesOf, variablesOf } from './settings.ts'

/** Values as JSON, by their paths. */
type Fields = ReadonlyMap<string, string>

const hiddenPath = /\b(command|args|annotations|httpGet|valueFrom)\b|^(variable|file) /
/** Names of Secrets and ConfigMaps, which change with their content, and what the cluster adds to a Job. */
const derivedPath = /\.(secretKeyRef|secret|configMap)\.(name|key|secretName)$|controller-uid$|job-name$/

const isFiles = ({ kind }: ProjectObject): boolean => kind === 'Secret' || kind === 'ConfigMap'

function leavesOf(value: unknown, path: string): readonly (readonly [string, string])[] {
  if (value === undefined) return []
  if (typeof value !== 'object' || value === null) return [[path, JSON.stringify(value)]]
  if (!Array.isArray(value))
    return Object.entries(value).flatMap(([key, each]) => leavesOf(each, path === '' ? key : `${path}.${key}`))
  if (value.every((item) => typeof item !== 'object')) return [[path, JSON.stringify(value)]]
  return value.flatMap((item: Readonly<Record<string, unknown>>, index) => {
    const key = 'mountPath' in item ? 'mountPath' : 'name'
    const name = item[key]
    return leavesOf({ ...item, [key]: undefined }, `${path}[${typeof name === 'string' ? name : index}]`)
  })
}

/** The variables and files that a workload gets from the Secrets and ConfigMaps among `all`. */
function contentsOf(workload: ProjectObject, all: readonly ProjectObject[]): Fields {
  return new Map(
    byService(workload).flatMap((object) => {
      const owner = sidecarOf(object) === undefined ? '' : ` of ${serviceOf(object)}`
      const variables = variablesOf(object, all).filter(({ isSecret }) => isSecret)
      return [
        ...variables.map(({ name, value }) => [`variable ${name}${owner}`, value] as const),
        ...filesOf(object, all).map(({ name, mode, value }) => [`file ${name}${owner}`, `${mode} ${value}`] as const),
      ]
    }),
  )
}

function fieldsOf(stored: unknown, object: ProjectObject, all: readonly ProjectObject[]): Fields {
  const leaves = leavesOf(contentOf(stored), '')
    .filter(([path]) => !derivedPath.test(path) && !/\.(secret|configMap)\.items\[/.test(path))
    .map(([path, value]) => [path.replace(/^spec\.(template\.spec\.)?/, ''), value] as const)
  return new Map([...leaves, ...contentsOf(object, all)])
}

function fieldLines(before: Fields, after: Fields): readonly string[] {
  const paths = [...new Set([...before.keys(), ...after.keys()])]
  const secret = new Set(paths.map((path) => path.replace(/ of [^ ]+$/, '')))
  const isHidden = (path: string): boolean =>
    hiddenPath.test(path) || secret.has(`variable ${/\.env\[(.*)\]\.value$/.exec(path)?.[1]}`)
  return paths.flatMap((path) => {
    const [old, next] = [before.get(path), after.get(path)]
    if (old === next) return []
    const sign = old === undefined ? '+' : next === undefined ? '-' : '~'
    const values = isHidden(path) ? '(not shown)' : [old, next].filter((value) => value !== undefined).join(' -> ')
    return [`    ${sign} ${path}: ${values}`]
  })
}

const titleOf = (object: ProjectObject): string => (isVolume(object) ? `volume/${object.metadata.name}` : keyOf(object))

/** The key of an object, with what it runs or opens. */
function headline(object: ProjectObject): string {
  const facts = podSpecOf(object)?.containers.map(({ image }) => image) ?? []
  if (object.kind === 'Ingress') facts.push(...(object.spec?.rules ?? []).map(({ host }) => host))
  if (object.kind === 'Service' && ['LoadBalancer', 'NodePort'].includes(object.spec?.type ?? ''))
    facts.push(...(object.spec?.ports ?? []).map(({ port }) => `publishes port ${port}`))
  return facts.length === 0 ? titleOf(object) : `${titleOf(object)} (${facts.join(', ')})`
}

/**
 * One line for each object that is added (+), changed (~) or removed (-), and below it one for each field that differs.
 */
export function diffLines(
  { obstacles, writes, leaving }: Plan,
  live: readonly ProjectObject[],
  rehearsed: ReadonlyMap<string, unknown>,
): readonly string[] {
  const predecessorOf = (object: ProjectObject): ProjectObject | undefined =>
    live.find((other) => keyOf(other) === keyOf(object)) ??
    live.find((other) => object.kind === 'Job' && other.kind === 'Job' && serviceOf(other) === serviceOf(object))
  const linesOf = (object: ProjectObject): readonly string[] => {
    const key = keyOf(object)
    const present = predecessorOf(object)
    // New Secrets and ConfigMaps show as the variables and files of their workloads.
    if (isFiles(object)) return present === undefined ? [] : [`~ ${key}`]
    if (present === undefined) return [`+ ${headline(object)}`]
    const title = object.kind === 'Job' ? `~ ${key} (runs again)` : `~ ${titleOf(object)}`
    const next = rehearsed.get(key)
    if (next === undefined) return [`${title} (replaced)`]
    return [title, ...fieldLines(fieldsOf(present, present, live), fieldsOf(next, object, [...writes, ...live]))]
  }
  const succeeded = writes.map(predecessorOf)
  const removed = [...obstacles, ...leaving].filter((object) => !isFiles(object) && !succeeded.includes(object))
  return [...writes.flatMap(linesOf), ...removed.map((object) => `- ${headline(object)}`)]
}
