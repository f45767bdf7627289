// Finds where a host folder really is on this node, and what in it is never data. The node's own data directory is
// neither read nor written through a host folder.
import { basename, dirname, join, relative } from 'node:path'
import { type PathType, realPathOf, typeOfPath } from '../../kubelet/volumes/guarded-paths.ts'
import { whyUnmounted } from '../../kubelet/volumes/kept/presence.ts'
import { isDataPath } from '../../objects/volumes/data-paths.ts'
import { literalPattern } from '../../objects/volumes/exclusions.ts'
import { isInFolder } from '../../objects/volumes/host-folders.ts'
import { notCopied } from '../errors.ts'

/** In the name of a folder into which a copy is unpacked. */
export const unpackingMark = '.shoal-restore-'
/** In the name of a folder with contents that a restore has set aside. */
export const setAsideMark = '.shoal-before-'

/** A host path as it is on this node. */
export interface Located {
  /** Without symbolic links. */
  readonly path: string
  /** `other` for all that is no data. */
  readonly type: Extract<PathType, 'folder' | 'file' | 'other'> | 'missing'
  /** Patterns for what is in it but does not belong to it. */
  readonly exclude: readonly string[]
}

/** Resolves the links of the part that exists. */
async function resolved(path: string): Promise<string> {
  return (await realPathOf(path)) ?? join(await resolved(dirname(path)), basename(path))
}

/** Rejects with notCopied if the path's disk is not mounted, and with pathFailed. */
export async function locate(given: string, volumesDirectory: string): Promise<Located> {
  const reason = given.startsWith('/') ? await whyUnmounted(volumesDirectory, given) : `${given} is not absolute`
  if (reason !== undefined) throw notCopied.make({ reason })
  const path = await resolved(given)
  const own = await Promise.all([dirname(volumesDirectory), volumesDirectory].map(resolved))
  const leadsToSystem = path === '/' || (isDataPath(given) && !isDataPath(path))
  if (leadsToSystem || own.some((folder) => isInFolder(path, folder))) return { path, type: 'other', exclude: [] }
  const type = (await typeOfPath(path)) ?? 'missing'
  const hidden = own.filter((folder) => isInFolder(folder, path)).map((folder) => `/${relative(path, folder)}`)
  return {
    path,
    type: type === 'folder' || type === 'file' || type === 'missing' ? type : 'other',
    exclude: [...hidden.map(literalPattern), '/lost+found', `*${unpackingMark}*`, `*${setAsideMark}*`],
  }
}

/** The error for a path of the type `other`. */
export const notData = (path: string): Error =>
  notCopied.make({ reason: `${path} is a socket, a device, a system folder or Shoal's own data` })

/** What to read for a copy of a host folder. Rejects with notCopied, pathFailed. */
export async function hostSource(
  given: string,
  volumesDirectory: string,
): Promise<Omit<Located, 'type'> & { readonly isFile: boolean }> {
  const { path, type, exclude } = await locate(given, volumesDirectory)
  if (type === 'missing') throw notCopied.make({ reason: `${given} is missing on its node` })
  if (type === 'other') throw notData(given)
  return { path, isFile: type === 'file', exclude }
}
