// Finds and removes containers without containerd. They outlive it, and with a new database it would not know them: the
// kubelet would start a second copy of each, on the same volumes.
import { existsSync } from 'node:fs'
import { readdir, readFile, readlink, rm } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { expecting, ifMissing } from '../platform/failures.ts'
import { parseIfIntact } from '../platform/files/damaged.ts'
import { mountPoints } from '../platform/files/mount-points.ts'
import { commandLine, killProcess } from '../platform/process-table.ts'
import { type ContainerdFolders, namespace, pathIn } from './folders.ts'
import { mustRun } from './maintenance.ts'

interface RuncContainer {
  readonly id: string
  readonly status: string
}

interface RuntimeSpec {
  readonly linux?: { readonly namespaces?: readonly { readonly path?: string }[] }
}

interface CniConfiguration {
  readonly name: string
  readonly plugins?: readonly { readonly ipam?: { readonly dataDir?: string } }[]
}

/** The paths of a folder's entries; none if it is missing. */
export async function entriesOf(folder: string): Promise<readonly string[]> {
  return (await readdir(folder).catch(ifMissing([]))).map((name) => join(folder, name))
}

const textOf = (file: string): Promise<string> => readFile(file, 'utf8').catch(ifMissing(''))

const runc = ({ runcState }: ContainerdFolders, ...args: readonly string[]): Promise<string> =>
  mustRun('runc', '--root', join(runcState, namespace), ...args)

async function listContainers(folders: ContainerdFolders): Promise<readonly RuncContainer[]> {
  if (!existsSync(join(folders.runcState, namespace))) return []
  return JSON.parse(await runc(folders, 'list', '--format', 'json')) ?? []
}

/** Whether any container of this containerd has a process. Throws repairFailed. */
export async function hasLiveContainers(folders: ContainerdFolders): Promise<boolean> {
  return (await listContainers(folders)).some(({ status }) => status !== 'stopped')
}

/** A shim runs in the bundle of its sandbox, which tells it from those of another containerd. */
async function killShims(bundles: readonly string[]): Promise<void> {
  for (const pid of (await readdir('/proc')).map(Number).filter(Number.isInteger)) {
    if (!basename(commandLine(pid)[0] ?? '').startsWith('containerd-shim')) continue
    // Without root, the shims of other users cannot be inspected, and are not ours.
    const directory = await readlink(`/proc/${pid}/cwd`).catch(expecting(['ENOENT', 'EACCES'], ''))
    if (bundles.includes(directory)) killProcess(pid)
  }
}

async function removeNetworkNamespace(bundle: string): Promise<void> {
  const spec = parseIfIntact<RuntimeSpec>(await textOf(join(bundle, 'config.json')))
  for (const { path = '' } of spec?.linux?.namespaces ?? [])
    if (path.includes('/netns/cni-') && existsSync(path)) await mustRun('ip', 'netns', 'delete', basename(path))
}

/** Each reservation of CNI's host-local is a file that begins with the id of a sandbox. */
async function releaseAddresses({ root, cniConfigurations }: ContainerdFolders): Promise<void> {
  const sandboxes = (await entriesOf(join(pathIn(root, 'cri'), 'sandboxes'))).map((path) => basename(path))
  for (const file of (await entriesOf(cniConfigurations)).filter((path) => path.endsWith('.conflist'))) {
    const network = parseIfIntact<CniConfiguration>(await textOf(file))
    const directory = network?.plugins?.[0]?.ipam?.dataDir
    if (network === undefined || directory === undefined) continue
    for (const reservation of await entriesOf(join(directory, network.name))) {
      const owner = await textOf(reservation)
      if (sandboxes.some((id) => owner.startsWith(id))) await rm(reservation, { force: true })
    }
  }
}

/** Kills all containers, and removes their shims, networks and mounts. Can be repeated. Throws repairFailed. */
export async function removeContainers(folders: ContainerdFolders): Promise<void> {
  const { state } = folders
  for (const { id } of await listContainers(folders)) await runc(folders, 'delete', '--force', id)
  const bundles = await entriesOf(pathIn(state, 'tasks'))
  await killShims(bundles)
  for (const bundle of bundles) await removeNetworkNamespace(bundle)
  await releaseAddresses(folders)
  // Nothing behind a mount may be deleted.
  const lastMount = async () => (await mountPoints()).findLast((path) => path.startsWith(`${state}/`))
  for (let path = await lastMount(); path !== undefined; path = await lastMount())
    await mustRun('umount', '--lazy', path)
  for (const folder of [...bundles, pathIn(state, 'cri')]) await rm(folder, { recursive: true, force: true })
}
