// The archive that `shoal add` sends: this copy of Shoal with Node and its packages, for one type of processor.
// Packages for another type come from npm's registry, in the versions and with the hashes of package-lock.json. The
// machines need no npm.
import { createHash } from 'node:crypto'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runCommand } from '../../platform/processes.ts'
import { bundleFailed } from '../errors.ts'
import { copyTree } from '../installing/tree.ts'
import { noPackagesForProcessor } from './errors.ts'
import { stepTimeoutMs } from './limits.ts'
import type { Processor } from './plan.ts'
import { reasonIn } from './shell.ts'

/** What is packed, and where. */
export interface ArchiveOptions {
  readonly project: string
  /** The Node binary that runs this. */
  readonly node: string
  readonly processor: Processor
  /** A temporary folder, which the caller removes. */
  readonly work: string
}

/** An entry of package-lock.json. Packages give `cpu` and `os` as a list or as one word. */
interface LockedPackage {
  readonly version?: string
  readonly integrity?: string
  readonly dev?: boolean
  readonly devOptional?: boolean
  readonly cpu?: string | readonly string[]
  readonly os?: string | readonly string[]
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
  const { packages }: { readonly packages: { readonly [folder: string]: LockedPackage } } = JSON.parse(lock)
  return Object.entries(packages).flatMap(
    ([folder, { version = '', integrity = '', dev, devOptional, cpu, os = 'linux' }]) => {
      const isForTests = dev === true || devOptional === true
      if (cpu === undefined || isForTests || ![os].flat().includes('linux')) return []
      const name = folder.replace(/.*node_modules\//, '')
      return [{ folder, specifier: `${name}@${version}`, integrity, processors: [cpu].flat() }]
    },
  )
}

/** Downloads a package and unpacks it in the tree. None of its scripts runs. */
async function fetchPackage(
  { folder, specifier, integrity }: NativePackage,
  tree: string,
  { processor, work }: ArchiveOptions,
): Promise<void> {
  const refusal = (reason: string): Error => noPackagesForProcessor.make({ processor, reason })
  const downloads = mkdtempSync(join(work, 'npm-'))
  const packing = ['pack', '--prefer-offline', '--ignore-scripts', '--loglevel=error', specifier]
  const packed = await runCommand('npm', packing, { cwd: downloads, timeoutMs: stepTimeoutMs })
  const [file] = readdirSync(downloads)
  if (packed.status !== 0 || file === undefined) throw refusal(`npm pack ${specifier}: ${reasonIn(packed)}`)
  const tarball = join(downloads, file)
  const hash = `sha512-${createHash('sha512').update(readFileSync(tarball)).digest('base64')}`
  if (!integrity.split(' ').includes(hash)) throw refusal(`${specifier} has another hash than package-lock.json says`)
  const target = join(tree, folder)
  mkdirSync(target, { recursive: true })
  const unpacked = await runCommand('tar', ['-xzf', tarball, '--no-same-owner', '--strip-components=1', '-C', target])
  if (unpacked.status !== 0) throw refusal(`${specifier}: ${reasonIn(unpacked)}`)
}

/** Leaves the native packages of the wanted processor in the tree, and no others. */
async function fitToProcessor(tree: string, options: ArchiveOptions): Promise<void> {
  const { processor } = options
  const lock = join(tree, 'package-lock.json')
  const natives = existsSync(lock) ? nativePackages(readFileSync(lock, 'utf8')) : []
  for (const native of natives) {
    const folder = join(tree, native.folder)
    if (!native.processors.includes(processor)) rmSync(folder, { recursive: true, force: true })
    else if (!existsSync(folder)) await fetchPackage(native, tree, options)
  }
  const nodePackage = join(tree, `node_modules/node-linux-${processor}`)
  if (!existsSync(join(nodePackage, 'bin/node'))) {
    throw noPackagesForProcessor.make({
      processor,
      reason: 'this copy has no package-lock.json that names them, as after `npm install -g`',
    })
  }
  // Headers and manuals, a third of the package.
  for (const part of ['include', 'share']) rmSync(join(nodePackage, part), { recursive: true, force: true })
}

/**
 * Writes the archive, with the one folder `shoal`, and answers its path. Throws SHOAL_NO_PACKAGES_FOR_PROCESSOR,
 * SHOAL_BUNDLE_FAILED.
 */
export async function makeArchive(options: ArchiveOptions): Promise<string> {
  const { project, node, processor, work } = options
  const folder = join(work, processor)
  const tree = join(folder, 'shoal')
  await copyTree(project, tree, node)
  await fitToProcessor(tree, options)
  // An installed copy and a bundle have images. A machine that gets none makes the one that it needs from Debian's
  // packages.
  const images = [join(project, 'bundle/images'), join(project, 'images')].find((path) => existsSync(path))
  if (images !== undefined && processor === process.arch) cpSync(images, join(tree, 'images'), { recursive: true })
  const archive = `${folder}.tar.gz`
  // What a private umask made would be closed to the users of the machine.
  const packed = await runCommand('tar', ['--mode=u=rwX,go=rX', '-I', 'gzip -1', '-cf', archive, '-C', folder, 'shoal'])
  if (packed.status !== 0) throw bundleFailed.make({ step: 'write the archive', reason: reasonIn(packed) })
  rmSync(folder, { recursive: true })
  return archive
}
