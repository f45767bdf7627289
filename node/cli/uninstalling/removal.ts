// Finds and removes what `shoal install`, the Debian package, install.sh and npm have put on a machine.
import { existsSync, lstatSync, readFileSync, readlinkSync, realpathSync, rmSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { daemonOptions } from '../../config/options.ts'
import { mountPoints } from '../../platform/files/mount-points.ts'
import { runCommand } from '../../platform/processes.ts'
import { logindFile, needrestartFile, place, units } from '../installing/machine-files.ts'
import { networkManagerFiles } from '../installing/network-managers.ts'
import { removeCopy } from '../installing/replacing.ts'
import { uninstallFailed } from './errors.ts'

const unitFolder = '/etc/systemd/system'
/** dpkg keeps this file until the package is purged. */
const packageRecord = '/var/lib/dpkg/info/shoal.list'

/** What upgrades and `shoal add` leave of the program. */
const otherCopies = [
  ...['before', 'old', 'new', 'failed'].map((ending) => `${place}.${ending}`),
  '/var/cache/shoal-add',
]
const settings = ['/etc/shoal', '/etc/default/shoal']

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : path)
const isIn = (path: string, folder: string): boolean => `${path}/`.startsWith(`${realPath(folder)}/`)

async function must(step: string, file: string, ...args: readonly string[]): Promise<void> {
  const { status, stderr } = await runCommand(file, args, { cwd: '/' })
  if (status !== 0) throw uninstallFailed.make({ step, reason: stderr.trim() })
}

/** Removes a link to the command, unless it belongs to another installation by now. */
function removeLinkInto(folder: string, link: string): void {
  if (lstatSync(link, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return
  const target = existsSync(link) ? realpathSync(link) : readlinkSync(link)
  if (isIn(target, folder)) rmSync(link)
}

/** Whether Shoal is installed as a service. A clone in its place is not, and must not be deleted. */
export const hasService = (): boolean =>
  [unitFolder, '/usr/lib/systemd/system'].some((folder) => existsSync(join(folder, 'shoal.service')))

/** Whether the service is installed, or has been removed without its data. */
export const hasServiceData = (): boolean => existsSync('/etc/shoal/containerd.toml')

/** Throws SHOAL_UNINSTALL_FAILED if `removeService` would reach the administrator's mounts, or data that is to stay. */
export async function checkRemovable(dataDirectory: string, purges: boolean): Promise<void> {
  const step = 'remove Shoal'
  const deleted = [place, ...otherCopies, ...(purges ? settings : [])]
  const isDeleted = (path: string): boolean => deleted.some((folder) => isIn(path, folder))
  if (isDeleted(dataDirectory))
    throw uninstallFailed.make({ step, reason: `the data directory ${dataDirectory} is among its files; move it` })

  // The data may have a disk of its own, and `stopNode` unmounts the volumes of Pods.
  const data = daemonOptions.dataDirectory.default
  const isPurged = (path: string): boolean =>
    purges && isIn(dirname(path), data) && !isIn(path, join(dataDirectory, 'kubelet'))
  const mount = (await mountPoints()).find((path) => isDeleted(path) || isPurged(path))
  if (mount !== undefined) throw uninstallFailed.make({ step, reason: `${mount} is a mount point; unmount it` })
}

/** Stops the daemon and the Pods, and removes their mounts and network. Throws SHOAL_UNINSTALL_FAILED. */
export function stopNode(dataDirectory: string): Promise<void> {
  return must('stop the node', join(import.meta.dirname, 'stop-node.sh'), 'systemctl', dataDirectory)
}

async function removeInstalledFiles(): Promise<void> {
  for (const unit of units)
    for (const folder of ['multi-user.target.wants', '.']) rmSync(join(unitFolder, folder, unit), { force: true })
  for (const file of [logindFile, ...Object.keys(networkManagerFiles)]) rmSync(join('/etc', file), { force: true })
  rmSync(join('/', needrestartFile), { force: true })
  removeLinkInto(place, '/usr/local/bin/shoal')
  if (!existsSync(join(place, '.git'))) removeCopy(place)
  if (existsSync('/run/systemd/system')) await must('reload systemd', 'systemctl', 'daemon-reload')
}

/** Removes the files of a stopped node. The program goes last, so that a failed run can be repeated. */
export async function removeService(purges: boolean): Promise<void> {
  if (purges) await must('delete the data', 'sh', join(import.meta.dirname, '../installing/debian/postrm'), 'purge')
  if (existsSync(packageRecord)) await must('remove the package', 'dpkg', purges ? '--purge' : '--remove', 'shoal')
  await removeInstalledFiles()
  for (const path of [...otherCopies, ...(purges ? settings : [])]) removeCopy(path)
}

/** The command alone, without a service. */
export interface InstalledCommand {
  /** Has its versions. */
  readonly folder: string
  readonly remove: () => Promise<void>
}

/** The command whose versions are in this folder, by the note that install.sh or .ci/release/npm-command.sh left there. */
export function commandIn(folder: string): InstalledCommand | undefined {
  const note = (name: string): string | undefined =>
    existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').trimEnd() : undefined
  const link = note('installed-command')
  const npmPackage = note('npm-package')
  if (link === undefined && npmPackage === undefined) return undefined
  const remove = async (): Promise<void> => {
    if (link !== undefined) removeLinkInto(folder, link)
    if (npmPackage !== undefined) await removeNpmPackage(npmPackage)
    removeCopy(folder)
  }
  return { folder, remove }
}

async function removeNpmPackage(folder: string): Promise<void> {
  const step = 'remove the npm package'
  const prefix = /^(.+)\/lib\/node_modules\/[^/]+$/.exec(folder)?.[1]
  if (prefix === undefined)
    throw uninstallFailed.make({
      step,
      reason: `it belongs to ${dirname(dirname(folder))}; run \`npm uninstall shoal\` there`,
    })
  await must(step, 'npm', 'uninstall', '--global', '--prefix', prefix, 'shoal')
}
