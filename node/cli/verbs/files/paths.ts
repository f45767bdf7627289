// Finds the volume or host folder of a backup that a path belongs to. Pure.
import type { BackupVolume } from '../../../backup/file/types.ts'
import { noSuchFile } from '../../../backup/restic/errors.ts'
import { folderIn, isInFolder, segmentsOf } from '../../../objects/volumes/host-folders.ts'
import { badArgument } from '../../errors.ts'

/** The names in a path that the user gave. */
export function namesIn(path: string): readonly string[] {
  const names = segmentsOf(path)
  if (names.includes('..')) throw badArgument.make({ argument: path, expected: 'a path without `..`' })
  return names
}

/** A path within a volume or host folder. */
export interface Located {
  readonly volume: BackupVolume
  /** The part of the given path that names it, and the rest. */
  readonly root: string
  readonly names: readonly string[]
  /** Host folders below the path, which are saved on their own. */
  readonly nested: readonly string[]
}

/** Takes `shop/data/FILE`, `/srv/shop/FILE` or `shop/node1:/srv/shop/FILE`. */
export function locate(path: string, volumes: readonly BackupVolume[]): Located {
  const named = volumes.flatMap((volume) => {
    const root = path.startsWith('/') ? folderIn(volume.claim)?.path : volume.claim
    return root === undefined ? [] : [{ volume, root, node: folderIn(volume.claim)?.node }]
  })
  const around = named.filter(({ root }) => isInFolder(path, root))
  const [innermost] = around.toSorted((a, b) => b.root.length - a.root.length)
  if (innermost === undefined) throw noSuchFile.make({ path })
  const { volume, root, node } = innermost
  if (around.some((other) => other.node !== node)) {
    const titles = around.map((one) => one.volume.claim).join(' or ')
    throw badArgument.make({ argument: path, expected: `a path that begins with ${titles}` })
  }
  const nested = named.filter((one) => one.node === node && one.root !== root && isInFolder(one.root, path))
  const names = namesIn(path).slice(segmentsOf(root).length)
  return { volume, root, names, nested: [...new Set(nested.map((one) => one.root))] }
}
