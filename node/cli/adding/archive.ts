// The archive that `shoal add` and `shoal upgrade` send: this copy of Shoal with Node and its packages, for Linux on one
// type of processor. The machines need no npm.
import { cpSync, existsSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fitToPlatform, isNative, lockedPackages } from '../installing/native-packages.ts'
import { packFolder } from '../installing/packing.ts'
import { copyTree } from '../installing/tree.ts'

/** What is packed, and where. */
export interface ArchiveOptions {
  readonly project: string
  /** The Node binary that runs this. */
  readonly node: string
  /** As Node names it. */
  readonly processor: string
  /** A temporary folder, which the caller removes. */
  readonly work: string
}

/**
 * Writes the archive, with the one folder `shoal`, and answers its path. Throws SHOAL_NO_PACKAGES_FOR_PROCESSOR,
 * SHOAL_BUNDLE_FAILED.
 */
export async function makeArchive({ project, node, processor, work }: ArchiveOptions): Promise<string> {
  const folder = join(work, processor)
  const tree = join(folder, 'shoal')
  await copyTree(project, tree, node)
  await fitToPlatform(tree, { system: 'linux', processor })
  // Installed copies, bundles and releases for Linux have images. A machine that gets none makes the one that it needs
  // from Debian's packages.
  const images = [join(project, 'bundle/images'), join(project, 'images')].find((path) => existsSync(path))
  if (images !== undefined && processor === process.arch) cpSync(images, join(tree, 'images'), { recursive: true })
  const archive = `${folder}.tar.gz`
  await packFolder(tree, archive)
  rmSync(folder, { recursive: true })
  return archive
}

/** A package with compiled code for one type of processor. */
export interface NativePackage {
  /** From the project's top. */
  readonly folder: string
  /** `name@version`. */
  readonly specifier: string
  readonly integrity: string
  readonly processors: readonly string[]
}

/** The native packages for Linux that a daemon runs with, by the text of package-lock.json. Pure. */
export function nativePackages(lock: string): readonly NativePackage[] {
  return lockedPackages(lock)
    .filter((one) => isNative(one) && [one.os ?? 'linux'].flat().includes('linux'))
    .map(({ folder, name, version = '', integrity = '', cpu = [] }) => ({
      folder,
      specifier: `${name}@${version}`,
      integrity,
      processors: [cpu].flat(),
    }))
}
