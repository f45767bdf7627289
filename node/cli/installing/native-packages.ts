// Gives a copy of Shoal the Node binary and the native packages of one platform. Those that this machine lacks come
// from npm's registry, in the versions and with the hashes of package-lock.json.
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { outsideFetch } from '../../platform/outside/requests.ts'
import { runCommand } from '../../platform/processes.ts'
import { noPackagesForProcessor } from './errors.ts'

const publicRegistry = 'https://registry.npmjs.org'
/** Node is 50 MB. A download that takes longer fails. */
const downloadTimeoutMs = 30 * 60_000

/** An operating system and a processor, as Node names them. */
export interface Platform {
  readonly system: string
  readonly processor: string
}

/** An entry of package-lock.json. Packages give `cpu` and `os` as a list or as one word. */
interface LockEntry {
  readonly name?: string
  readonly version?: string
  readonly integrity?: string
  readonly license?: string
  readonly dev?: boolean
  readonly devOptional?: boolean
  readonly cpu?: string | readonly string[]
  readonly os?: string | readonly string[]
}

/** A package that Shoal runs with. */
export interface LockedPackage extends LockEntry {
  /** From the project's top. */
  readonly folder: string
  readonly name: string
}

/** The packages in the text of package-lock.json, for all platforms, without those of tests. */
export function lockedPackages(lock: string): readonly LockedPackage[] {
  const { packages }: { readonly packages: { readonly [folder: string]: LockEntry } } = JSON.parse(lock)
  return Object.entries(packages)
    .filter(([folder, { dev, devOptional }]) => folder !== '' && dev !== true && devOptional !== true)
    .map(([folder, entry]) => ({ folder, name: folder.replace(/.*node_modules\//, ''), ...entry }))
}

/** Whether a package is compiled for certain processors. */
export const isNative = ({ cpu }: LockedPackage): boolean => cpu !== undefined

/** Whether a platform needs the package. */
export function runsOn({ os, cpu }: LockedPackage, { system, processor }: Platform): boolean {
  return [os ?? system].flat().includes(system) && [cpu ?? processor].flat().includes(processor)
}

/** Writes the package's tarball into an empty folder. Answers why it could not. */
async function download({ name, version }: LockedPackage, folder: string): Promise<string | undefined> {
  // npm knows the user's registry and login, and has a cache.
  if ((await runCommand('npm', ['--version'])).status === 0) {
    const args = ['pack', '--prefer-offline', '--ignore-scripts', '--loglevel=error', `${name}@${version}`]
    const { status, stderr } = await runCommand('npm', args, { cwd: folder, timeoutMs: downloadTimeoutMs })
    return status === 0 ? undefined : `npm pack failed: ${stderr.trim().slice(0, 400)}`
  }
  const registry = (process.env['npm_config_registry'] || publicRegistry).replace(/\/+$/, '')
  const url = `${registry}/${name}/-/${basename(name)}-${version}.tgz`
  try {
    const answer = await outsideFetch(url, { signal: AbortSignal.timeout(downloadTimeoutMs) })
    writeFileSync(join(folder, 'package.tgz'), await answer.bytes())
    return answer.ok ? undefined : `the registry answered ${answer.status}`
  } catch (error) {
    return messageOf(error)
  }
}

/** Downloads a package, checks it, and unpacks it in the tree. None of its scripts runs. */
async function addPackage(tree: string, wanted: LockedPackage, { processor }: Platform): Promise<void> {
  const refusal = (why: string): Error =>
    noPackagesForProcessor.make({ processor, reason: `${wanted.name}@${wanted.version}: ${why}` })
  // Not inside the tree, which npm would take for its project.
  const downloads = mkdtempSync(`${tree}-download-`)
  try {
    const failure = await download(wanted, downloads)
    const [name] = readdirSync(downloads)
    if (failure !== undefined || name === undefined) throw refusal(failure ?? 'npm pack wrote no file')
    const file = join(downloads, name)
    const integrity = `sha512-${hash('sha512', readFileSync(file), 'base64')}`
    if (wanted.integrity?.split(' ').includes(integrity) !== true)
      throw refusal('its checksum does not match package-lock.json')
    const cwd = join(tree, wanted.folder)
    mkdirSync(cwd, { recursive: true })
    const { extract } = await import('tar')
    await extract({ file, cwd, strip: 1, strict: true, preserveOwner: false })
  } finally {
    rmSync(downloads, { recursive: true, force: true })
  }
}

/** Leaves the native packages of one platform in the tree, and no others. Throws SHOAL_NO_PACKAGES_FOR_PROCESSOR. */
export async function fitToPlatform(tree: string, platform: Platform): Promise<void> {
  const remove = (...path: readonly string[]): void => rmSync(join(tree, ...path), { recursive: true, force: true })
  const lock = join(tree, 'package-lock.json')
  const natives = existsSync(lock) ? lockedPackages(readFileSync(lock, 'utf8')).filter(isNative) : []
  for (const native of natives) {
    if (!runsOn(native, platform)) remove(native.folder)
    else if (!existsSync(join(tree, native.folder))) await addPackage(tree, native, platform)
  }
  const { system, processor } = platform
  const node = readdirSync(join(tree, 'node_modules')).find(
    (name) => name.startsWith('node-') && name.endsWith(`-${system}-${processor}`),
  )
  if (node === undefined)
    throw noPackagesForProcessor.make({
      processor,
      reason: 'this installation has no package-lock.json that lists them',
    })
  // Headers and manuals, a third of the package.
  for (const part of ['include', 'share']) remove('node_modules', node, part)
  // esbuild's install script puts this machine's binary here. Its library uses the native package.
  remove('node_modules/esbuild/bin')
}
