// Paths of the project that are bound into containers. The cluster cannot see the project's folder, so each becomes one
// of two things: files that the container reads, sent with every deployment; or data that it writes, kept in a claim.
// If the guess is wrong, writing fails or a warning says that changes are not sent: neither loses data.
import { basename, relative } from 'node:path'
import { required } from '../../../../protocol/base/assert.ts'
import { isWithin } from '../../compose/disk.ts'
import type { Bound, Mount, Project, ProjectFile, Service } from '../../compose/types.ts'
import { isConfidential, isPrivateKey } from '../contents.ts'
import { Converting } from '../converting.ts'
import { mountsOf, podSpecOf } from '../live.ts'
import { objectName } from '../names.ts'
import type { ConvertOptions, ProjectObject } from '../types.ts'
import { addClaim } from './claims.ts'
import { dataFromAnnotation } from './imports.ts'
import type { Mounting } from './types.ts'

const dataName = /(data|^db|database|storage|uploads?|media|backups?|logs?|state|cache|letsencrypt|wp-content)$/i
const dataTarget = /^\/(data|config|bitnami|var\/lib|var\/opt)(\/|$)/
const settingsTarget = /^\/(etc\/(?!letsencrypt)|docker-entrypoint)/
const dataFile = /\.(db|sqlite3?|rdb)$/i

const boundAt = (path: string, { project }: Converting): Bound =>
  required(project.bound.get(path), 'what lies at a bound path')
const isFile = (bound: Bound): boolean => bound.kind === 'file' || ('isFolder' in bound && !bound.isFolder)

/** A path as the project names it, which does not depend on where the project lies. */
function shown(path: string, { project }: Converting): string {
  const mount = project.services.flatMap(({ mounts }) => mounts).find(({ source }) => source === path)
  return required(mount, 'a mount of each bound path').sourceName
}

function claimOf(path: string, converting: Converting): string {
  const name = shown(path, converting).replace(/^\.\//, '').replace(/^~/, 'home').replaceAll('../', 'up/')
  return objectName(`folder-${name}`)
}

const hasClaim = (path: string, converting: Converting): boolean =>
  converting.options.claims?.has(claimOf(path, converting)) ?? false

/** Whether the path holds all that the image is built from. */
const isSourceOf = (path: string, { build }: Service): boolean => build !== undefined && isWithin(build.context, path)

/** Whether the mount only covers what the Dockerfile has copied there, to see changes while developing. */
function coversCopy({ target }: Mount, path: string, bound: Bound, service: Service): boolean {
  const isLargePart = bound.kind === 'large' && service.build !== undefined && isWithin(path, service.build.context)
  const isInImage = service.copiedTo.some(
    (folder) => isWithin(folder, target) || (folder !== '/' && isWithin(target, folder)),
  )
  return isInImage && (isSourceOf(path, service) || isLargePart)
}

/** Whether the running service has files of the project at the mount's target. */
function wasSentAsFiles({ target }: Mount, service: Service, { options }: Converting): boolean {
  const mounts = (options.live ?? []).flatMap(mountsOf)
  const last = mounts.find((each) => each.service === objectName(service.name) && each.target === target)
  if (last === undefined) return false
  const { name, configMap, secret } = last.volume
  const isCarried = last.pod.initContainers?.some((container) => container.name === `copy-${name}`) === true
  return isCarried || (configMap ?? secret) !== undefined
}

/** A build that was forgotten must neither empty a site, nor turn its folder into a volume. */
function checkStillThere(mount: Mount, bound: Bound, service: Service, converting: Converting): void {
  const isEmptied = bound.kind === 'folder' && bound.files.length === 0 && !mount.readOnly
  const isDeployed = converting.options.selected?.includes(service.name) ?? true
  if (!isDeployed || !(bound.kind === 'missing' || isEmptied) || !wasSentAsFiles(mount, service, converting)) return
  const fact = `${mount.sourceName} was sent as files last time, and is ${isEmptied ? 'empty' : 'missing'} now`
  const others = 'For an empty folder, create it and add :ro; for a volume, add `x-shoal: { data: true }`'
  converting.findings.refuse(mount.at(), `${fact}: build or restore it. ${others}`)
}

function writesData(mount: Mount, path: string, service: Service, converting: Converting): boolean {
  if (mount.isData !== undefined) return mount.isData
  if (mount.readOnly || isSourceOf(path, service)) return false
  // What appears at the local path later must not take the place of the data in the cluster.
  if (hasClaim(path, converting)) return true
  const bound = boundAt(path, converting)
  const isBlank = bound.kind !== 'large' && filesAt(path, converting).every(({ bytes }) => bytes.length === 0)
  if (isBlank && wasSentAsFiles(mount, service, converting)) return false
  if (isFile(bound))
    return dataFile.test(path) || (bound.kind === 'file' && bound.files.every(({ bytes }) => bytes.length === 0))
  if (bound.kind === 'missing' || (bound.kind === 'folder' && bound.files.length === 0)) return true
  if (settingsTarget.test(mount.target)) return false
  return dataTarget.test(mount.target) || dataName.test(basename(mount.target)) || dataName.test(basename(path))
}

/** The bound paths in which some service keeps data, the shortest first. */
export function dataPaths(converting: Converting): readonly string[] {
  const paths = converting.project.services.flatMap((service) =>
    service.mounts.flatMap((mount) => {
      const path = mount.type === 'bind' && !mount.isOfMachine ? mount.source : undefined
      return path !== undefined && writesData(mount, path, service, converting) ? [path] : []
    }),
  )
  return [...new Set(paths)].sort((a, b) => a.length - b.length)
}

/**
 * Files belong to root in the container, so every user may read them; nor may the umask of a checkout change what is
 * deployed. Programs refuse a private key that others can read.
 */
function withClusterMode(file: ProjectFile): ProjectFile {
  if ((file.mode & 0o077) === 0 && isPrivateKey(file)) return { ...file, mode: 0o600 }
  return { ...file, mode: (file.mode & 0o100) === 0 ? 0o644 : 0o755 }
}

function filesAt(path: string, converting: Converting): readonly ProjectFile[] {
  const bound = boundAt(path, converting)
  const files = bound.kind === 'file' || bound.kind === 'folder' ? bound.files : []
  return files.map((file) => withClusterMode({ ...file, path: file.path || basename(path) }))
}

/** How a path that became a volume is sent as files. One writable mount keeps it a volume for all services. */
function filesAdvice(root: string, converting: Converting): string {
  const writers = converting.project.services.filter((service) =>
    service.mounts.some((mount) => mount.source === root && writesData(mount, root, service, converting)),
  )
  const names = writers.map(({ name }) => name).join(', ')
  return `add :ro to its mount in ${names} to send the files with every deployment`
}

/**
 * Whether the files are more than an init container can put in place. That takes a few, as a checkout has them, and
 * lets every user write to them.
 */
function needsCopy(root: string, converting: Converting): boolean {
  const bound = boundAt(root, converting)
  if (bound.kind !== 'file' && bound.kind !== 'folder') return bound.kind !== 'missing'
  const isOrdinary = ({ local, mode }: ProjectFile): boolean =>
    local?.owner === converting.project.owner && (mode & 0o004) !== 0
  return bound.hasLinksOrEmptyFolders === true || !bound.files.every(isOrdinary)
}

/** Whether the deployment copies the data, or has done so. A deployed service keeps its init container. */
function isCopied(root: string, converting: Converting): boolean {
  const { live } = converting.options
  if (live === undefined) return false
  if (!hasClaim(root, converting)) return needsCopy(root, converting)
  const claim = claimOf(root, converting)
  const isFilled = live.some((object) => podSpecOf(object)?.volumes?.some(({ name }) => name === `${claim}-files`))
  const hasMark = ({ metadata: { name, annotations = {} } }: ProjectObject): boolean =>
    name === claim && dataFromAnnotation in annotations
  return !isFilled && live.some(hasMark)
}

/** The data path whose volume holds `path`, if any. `data` are the `dataPaths`. */
function rootOf(path: string, data: readonly string[], converting: Converting): string | undefined {
  const roots = data.filter((each) => isWithin(path, each))
  return roots.findLast((each) => hasClaim(each, converting)) ?? roots[0]
}

/** A path of the project that is a volume in the cluster. */
export interface LocalData {
  readonly claim: string
  /** As the project names it. */
  readonly title: string
  readonly path: string
  readonly isFile: boolean
  /** How its files get into a new volume. */
  readonly way: 'copy' | 'init container' | 'nothing'
}

/** The project's data paths that have a volume of their own. */
export function dataFolders(project: Project, options: ConvertOptions): readonly LocalData[] {
  const converting = new Converting(project, options)
  const data = dataPaths(converting)
  const wayOf = (path: string): LocalData['way'] => {
    if (needsCopy(path, converting)) return 'copy'
    return filesAt(path, converting).length > 0 ? 'init container' : 'nothing'
  }
  return data
    .filter((path) => rootOf(path, data, converting) === path)
    .map((path) => {
      const names = { claim: claimOf(path, converting), title: shown(path, converting), path }
      return { ...names, isFile: isFile(boundAt(path, converting)), way: wayOf(path) }
    })
}

/** What the user must know about a path that becomes a volume, if anything. */
function dataWarning(mount: Mount, path: string, root: string, converting: Converting): string | undefined {
  const claim = claimOf(root, converting)
  const name = shown(path, converting)
  const hasFiles = filesAt(root, converting).length > 0
  const isLarge = 'reason' in boundAt(root, converting)
  const isNew = !hasClaim(root, converting)
  if (isNew && isLarge && converting.options.live === undefined)
    return `only \`shoal deploy\` copies ${name}; with kubectl the volume ${claim} starts empty`
  if (mount.isData !== undefined) return undefined
  if (!isNew && (hasFiles || isLarge)) {
    const kept = 'the volume is then unmounted, and keeps its data'
    const remedy = `${filesAdvice(root, converting)} (${kept}), or \`x-shoal: { data: true }\` if it is data`
    return `${name} is the volume ${claim}, so changes to the local files are not deployed; ${remedy}`
  }
  const fact = `${name} becomes the volume ${claim} in the cluster`
  if (!hasFiles && !isLarge) return `${fact}, which is not in step with the local folder`
  const when = isCopied(root, converting) ? 'once' : 'while it is empty'
  return `${fact}, which gets the local files only ${when}; add :ro to send them with every deployment`
}

/** A mount of `path`, which is `root` or lies in it. */
function dataMounting(mount: Mount, path: string, root: string, converting: Converting): Mounting {
  const claim = claimOf(root, converting)
  const bound = boundAt(root, converting)
  const files = isCopied(root, converting) ? [] : filesAt(root, converting)
  addClaim(claim, shown(root, converting), mount.at(), converting)
  const warning = dataWarning(mount, path, root, converting)
  if (warning !== undefined) converting.findings.warn(mount.at(), warning)
  return {
    origin: mount.at(),
    target: mount.target,
    backing: { kind: 'claim', claim, fill: files.length > 0 ? files : undefined },
    readOnly: mount.readOnly,
    subPath: isFile(bound) ? basename(root) : relative(root, path) || undefined,
    isFile: isFile(boundAt(path, converting)),
  }
}

function filesMounting(mount: Mount, path: string, converting: Converting): Mounting {
  const bound = boundAt(path, converting)
  const files = filesAt(path, converting)
  const name = shown(path, converting)
  const common = {
    origin: mount.at(),
    target: mount.target,
    readOnly: true,
    isFile: isFile(bound),
    subPath: isFile(bound) ? basename(path) : undefined,
  }
  if (bound.kind !== 'large' && files.length === 0) {
    converting.findings.warn(mount.at(), `${name} is missing or empty, so the container sees an empty folder`)
    return { ...common, backing: { kind: 'other', source: { emptyDir: {} }, isLasting: false } }
  }
  if (!mount.readOnly) {
    converting.findings.warn(
      mount.at(),
      `the container cannot change ${name}; add :ro to say so, or x-shoal.data if it keeps data there`,
    )
  }
  // COPY would take these characters for variables and patterns.
  if (bound.kind === 'large' && isFile(bound) && /[$"'\\*?[]/.test(basename(path))) {
    converting.findings.refuse(
      mount.at(),
      `${name} must be built into an image, and its name has a character that builders misread; rename it`,
    )
  }
  if (bound.kind === 'large') return { ...common, backing: { kind: 'large', path, name } }
  const isSecret = files.some(isConfidential) || /secret/i.test(name)
  return { ...common, backing: { kind: 'files', title: basename(name), files, isSecret } }
}

/** A mount of a path of the project; undefined if it is left out. `data` are the `dataPaths`. */
export function bindMounting(
  mount: Mount,
  service: Service,
  data: readonly string[],
  converting: Converting,
): Mounting | undefined {
  const { findings } = converting
  const path = required(mount.source, 'the source of a bind')
  const bound = boundAt(path, converting)
  const name = shown(path, converting)
  if (bound.kind === 'missing' && !mount.createHostPath) findings.refuse(mount.at(), `there is no ${name}`)
  // Files of the project that only lie in a data folder are still sent with every deployment.
  const isShared = data.includes(path) || (bound.kind !== 'large' && filesAt(path, converting).length === 0)
  const root = isShared ? rootOf(path, data, converting) : undefined
  if (root !== undefined) return dataMounting(mount, path, root, converting)
  checkStillThere(mount, bound, service, converting)
  if (coversCopy(mount, path, bound, service)) {
    findings.warn(
      mount.at(),
      `is left out, since the image is built from ${name}: what the container writes to ${mount.target} is not kept`,
    )
    return undefined
  }
  if (bound.kind !== 'unreadable') return filesMounting(mount, path, converting)
  findings.refuse(mount.at(), `${name} ${bound.reason}`)
  return undefined
}
