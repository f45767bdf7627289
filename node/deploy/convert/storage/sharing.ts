// Finds folders of the machines that another project writes too. The same program twice on the same files destroys
// them, so that is refused when it would begin. Folders that different programs share, such as media, are only named.
import { posix } from 'node:path'
import { isWithin } from '../../compose/disk.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { folderOf, mountsOf, pinnedMachine } from '../live.ts'
import { objectName } from '../names.ts'
import type { FolderWriter } from '../types.ts'
import { isDatabaseFolder } from './databases.ts'
import type { Mounting } from './types.ts'

/** Images that run whatever program they are given. */
const generalImage = /^(busybox|alpine|debian|ubuntu|node|python|ruby|php|golang)$/

/** The program of an image, such as `postgres`; undefined if its name does not tell. */
function programOf(image: string): string | undefined {
  const name = posix.basename(image.replace(/@.*/s, '')).replace(/:.*/s, '')
  return name === '' || generalImage.test(name) || image.startsWith('shoal.internal/') ? undefined : name
}

function isSameProgram(own: FolderWriter, other: FolderWriter): boolean {
  // Where the own container sees the other one's folder.
  const isSameTarget = posix.resolve(own.target, posix.relative(own.folder, other.folder)) === other.target
  if (own.folder !== other.folder && !isSameTarget) return false
  if (isDatabaseFolder(own.target) && isDatabaseFolder(other.target)) return true
  const [ownProgram, otherProgram] = [programOf(own.image), programOf(other.image)]
  if (ownProgram !== undefined && ownProgram === otherProgram) return true
  const areBothKnown = ownProgram !== undefined && otherProgram !== undefined
  return !areBothKnown && own.service === other.service && isSameTarget
}

function overlaps(own: FolderWriter, other: FolderWriter): boolean {
  const isOnMachine = own.folder.startsWith('/')
  const areApart = own.machine !== undefined && other.machine !== undefined && own.machine !== other.machine
  if (isOnMachine !== other.folder.startsWith('/') || (isOnMachine && areApart)) return false
  return isWithin(own.folder, other.folder) || isWithin(other.folder, own.folder)
}

/** The machine that the service names in its constraints. */
const namedMachine = ({ deploy }: Service): string | undefined =>
  deploy.constraints.flatMap((constraint) => /^\s*node\.hostname\s*==\s*(\S+)/.exec(constraint)?.[1] ?? [])[0]

/** The services of other projects that write `folder`, a part of it, or a folder around it. */
export function otherWriters(own: FolderWriter, { options }: Converting): readonly FolderWriter[] {
  return (options.otherWriters ?? []).filter((other) => overlaps(own, other))
}

/** A service of this project as the writer of a folder. */
export function writerOf(service: Service, folder: string, target: string, { namespace }: Converting): FolderWriter {
  const image = service.baseImage ?? service.image ?? ''
  return { namespace, service: objectName(service.name), image, folder, target, machine: namedMachine(service) }
}

/** Such as `db of the project shop`. */
export const writersText = (writers: readonly FolderWriter[]): string =>
  [...new Set(writers.map(({ namespace, service }) => `${service} of the project ${namespace}`))].join(', ')

/** Refuses or warns if another project writes the folder that this mount writes. */
export function checkSharing(service: Service, folder: string, mounting: Mounting, converting: Converting): void {
  const { findings, options } = converting
  const own = writerOf(service, folder, mounting.target, converting)
  const others = otherWriters(own, converting)
  const twins = others.filter((other) => isSameProgram(own, other))
  const consent = 'If sharing is intended, add `x-shoal: { shared: true }` to the mount'
  if (twins.length === 0) {
    if (others.length > 0) findings.warn(mounting.origin, `${folder} is shared with ${writersText(others)}. ${consent}`)
    return
  }
  // On another machine, the same path is another folder.
  const isNfs = !folder.startsWith('/')
  const isDeployedSo = (options.live ?? [])
    .flatMap(mountsOf)
    .filter(({ pod }) => isNfs || pinnedMachine(pod)?.toLowerCase() === own.machine?.toLowerCase())
    .some(({ volume, subPath, readOnly }) => !readOnly && folderOf(volume, subPath) === folder)
  const danger = `${writersText(twins)} runs the same program on ${folder}, and two of them can destroy its data`
  const text = `${danger}. Use another path or a named volume. ${consent}`
  findings[isDeployedSo ? 'warn' : 'refuse'](mounting.origin, text)
}
