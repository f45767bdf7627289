// Which files a Pod writes that outlast it, and whether two Pods write the same ones. Pure.
import type { Container, PodSpec, Volume } from '../generated/core-v1.ts'
import { segmentsOf } from './host-folders.ts'

/** Paths that every machine has, and in which no service keeps its data. */
const systemFolder =
  /^\/($|(proc|sys|dev|run|tmp|boot|var\/run|var\/log|(usr\/)?lib\/modules|usr\/src|usr\/share\/zoneinfo)(\/|$))/
const systemFile = /^\/etc\/(localtime|timezone|machine-id)$/

/** Whether a path of a node belongs to its operating system. */
export const isSystemPath = (path: string): boolean => systemFolder.test(path) || systemFile.test(path)

/** Matches the images of the most common databases. */
export const databaseImage =
  /(^|\/)(postgres|postgresql|postgis|pgvector|timescaledb|mysql|mariadb|mongo|mongodb)([:@]|$)/

/** Matches the first argument with which such an image starts its server. */
export const serverArgument = /^(-|(postgres|mysqld|mariadbd|mongod)$)/

/** Whether a path in a container is where such a database has its files. */
export const isDatabaseFolder = (target: string): boolean =>
  /^\/(var\/lib\/(postgresql|mysql)|data\/db)(\/|$)/.test(target)

/** The one machine on which these Pods may run, if they name one. */
export function pinnedMachine({ affinity }: PodSpec): string | undefined {
  const [term] = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? []
  const pin = term?.matchExpressions?.find(({ key, operator }) => key === 'kubernetes.io/hostname' && operator === 'In')
  return pin?.values?.length === 1 ? pin.values[0] : undefined
}

/** A Pod, or the template of a workload with that workload's namespace. */
export interface Writer {
  readonly metadata: { readonly namespace?: string | undefined }
  readonly spec?: PodSpec | undefined
}

interface Location {
  readonly kind: 'claim' | 'nfs' | 'node'
  /** The claim, the server or the node. Undefined if it may be any node. */
  readonly owner: string | undefined
  readonly path: string
}

interface WritableMount extends Location {
  readonly target: string
  readonly container: Container
}

function locationOf({ persistentVolumeClaim: claim, nfs, hostPath }: Volume, pod: Writer): Location | undefined {
  const { metadata, spec = { containers: [] } } = pod
  if ((claim ?? nfs)?.readOnly === true) return undefined
  if (claim !== undefined) return { kind: 'claim', owner: `${metadata.namespace}/${claim.claimName}`, path: '' }
  if (nfs !== undefined) return { kind: 'nfs', owner: nfs.server.toLowerCase(), path: nfs.path }
  const node = spec.nodeName ?? spec.nodeSelector?.['kubernetes.io/hostname'] ?? pinnedMachine(spec)
  return hostPath && { kind: 'node', owner: node, path: hostPath.path }
}

function writableMounts(pod: Writer): readonly WritableMount[] {
  const { containers = [], volumes = [] } = pod.spec ?? {}
  return containers.flatMap((container) =>
    (container.volumeMounts ?? []).flatMap(({ name, mountPath: target, readOnly, subPath = '' }) => {
      const volume = volumes.find((each) => each.name === name)
      const location = volume && locationOf(volume, pod)
      if (location === undefined || readOnly === true) return []
      if (location.kind === 'node' && isSystemPath(location.path) && !isDatabaseFolder(target)) return []
      return [{ ...location, path: `${location.path}/${subPath}`, target, container }]
    }),
  )
}

function overlap(one: Location, other: Location): boolean {
  if (one.kind !== other.kind || (one.owner ?? other.owner) !== (other.owner ?? one.owner)) return false
  const segments = segmentsOf(other.path)
  return segmentsOf(one.path).every((part, index) => part === (segments[index] ?? part))
}

function somePair(one: Writer, other: Writer, holds: (a: WritableMount, b: WritableMount) => boolean): boolean {
  const theirs = writableMounts(other)
  return writableMounts(one).some((a) => theirs.some((b) => holds(a, b)))
}

/** Whether both write one folder, or one writes a subfolder of the other's. */
export const writeSameFiles = (one: Writer, other: Writer): boolean => somePair(one, other, overlap)

/**
 * Whether that cannot be ruled out. Any two folders may be the same one, through a symbolic link, a mount or a server's
 * second name. A claim that takes the place of a folder may be backed by it.
 */
export function mayWriteSameFiles(one: Writer, other: Writer): boolean {
  return somePair(one, other, (a, b) => {
    const claims = [a, b].filter(({ kind }) => kind === 'claim').length
    return claims === 0 || (claims === 1 ? a.target === b.target : overlap(a, b))
  })
}

/** Tells a server from the backup tool that mounts its files, and from a server with a subfolder of its own. */
function programOf({ image = '', command = [], args = [], env = [] }: Container): string {
  const [program = '-'] = [...command, ...args]
  const name = databaseImage.test(image) ? 'database' : image.replace(/^.*\//, '').replace(/[:@].*/, '')
  const dataFolder = env.find((variable) => variable.name === 'PGDATA')?.value
  return JSON.stringify([name, serverArgument.test(program) || program, dataFolder])
}

/** Whether the Pod writes where a database has its files. */
export const writesDatabase = (pod: Writer): boolean =>
  writableMounts(pod).some(({ target }) => isDatabaseFolder(target))

/** Whether the two would be database servers on the same files. */
export function serveSameDatabase(one: Writer, other: Writer): boolean {
  return somePair(one, other, (a, b) => {
    const areDatabases = isDatabaseFolder(a.target) && isDatabaseFolder(b.target)
    return areDatabases && overlap(a, b) && programOf(a.container) === programOf(b.container)
  })
}
