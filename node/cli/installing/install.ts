// Puts Shoal on a real machine: the project under /opt/shoal, the command under /usr/local/bin, the configuration of a container
// runtime that is the peer's own, and its systemd units. It makes no cluster. Done again it brings a newer version: the new folder
// takes the old one's place in one step, and Pods run on while the daemon starts anew. A version in which it does not come back makes
// room for the old one again.
// A system's own containerd is left as it is: another Kubernetes may run there, whose Pods are not ours to end.
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { DaemonState } from '../../base/control.ts'
import { daemonOptions } from '../../config/options.ts'
import { controlRoutes } from '../../control/routes.ts'
import { replaceFileSync, writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import { badProxy } from '../../platform/outside/errors.ts'
import { runCommand } from '../../platform/processes.ts'
import { controlRequest } from '../control-client.ts'
import { badArgument, daemonUnreachable, installedByApt, installFailed, updateUndone } from '../errors.ts'
import type { Progress } from '../progress.ts'
import { comesBack } from './coming-back.ts'
import { makeDebianPackage } from './debian-package.ts'
import {
  defaults, fillProgram, logindConfig, logindFile, needrestartConfig, needrestartFile, place, runtimeConfig, units,
} from './machine-files.ts'
import { networkManagerFiles } from './network-managers.ts'
import { unitFile } from './units.ts'
import { type ProxySources, takeAuthorities, takeProxy } from './proxy.ts'
import { removeCopy, replaceCopy } from './replacing.ts'

export interface InstallOptions {
  readonly project: string
  readonly node: string
  /** Everything is written below this folder; anything but `/` is an image being made, where nothing is started. */
  readonly root: string
  /** Folder of the CNI plugins. */
  readonly cniPlugins: string
}

/** Is there while dpkg looks after the files of Shoal. */
const aptMark = '/var/lib/dpkg/info/shoal.prerm'

/** Takes over the shell's proxy and authorities. A proxy that Shoal cannot use stops no installation: the machine may do without. */
export function takeSurroundings(sources: Omit<ProxySources, 'asksMachine'>, progress: Progress): void {
  const withMachine = { ...sources, asksMachine: !existsSync(join(sources.root, place)) }
  for (const note of takeAuthorities(withMachine)) progress.step(note)
  try {
    for (const note of takeProxy(withMachine)) progress.step(note)
  } catch (error) {
    if (!badProxy.is(error)) throw error
    progress.step(`going on without that proxy: ${error.message}`)
  }
}

/** The runtime reads its proxy and its authorities only when it starts. Containers run on. Throws SHOAL_INSTALL_FAILED. */
export async function restartRuntime(): Promise<void> {
  if (existsSync('/run/systemd/system') && existsSync('/run/shoal-containerd/containerd.sock')) await systemctl('try-restart', 'shoal-containerd.service')
}

/** Installs; answers whether the daemon was started. Throws SHOAL_INSTALL_FAILED, SHOAL_INSTALLED_BY_APT, SHOAL_UPDATE_UNDONE. */
export async function install(options: InstallOptions, progress: Progress): Promise<boolean> {
  const under = (path: string): string => join(options.root, path)
  if (existsSync(under(aptMark))) throw installedByApt.make({})
  const target = under(place)
  const isNew = !existsSync(target) || realpathSync(options.project) !== realpathSync(target)
  if (isNew) await placeTree(options, target)
  progress.step(isNew ? `Shoal is in ${target}` : `Shoal runs from ${target} already`)
  mkdirSync(under('/usr/local/bin'), { recursive: true })
  const command = under('/usr/local/bin/shoal')
  rmSync(`${command}.new`, { force: true })
  replaceFileSync(command, `${command}.new`, (link) => symlinkSync(join(place, 'shoal'), link))
  mkdirSync(under('/etc/shoal'), { recursive: true })
  const runtime = under('/etc/shoal/containerd.toml')
  const oldRuntime = existsSync(runtime) ? readFileSync(runtime) : ''
  write(runtime, `# Written by \`shoal install\`, which overwrites changes.\n${runtimeConfig(options.cniPlugins)}`)
  mkdirSync(under('/etc/default'), { recursive: true })
  if (!existsSync(under('/etc/default/shoal'))) write(under('/etc/default/shoal'), defaults)
  for (const [file, text] of Object.entries({ [logindFile]: logindConfig, ...networkManagerFiles })) {
    mkdirSync(dirname(under(`/etc/${file}`)), { recursive: true })
    write(under(`/etc/${file}`), text)
    // systemd-networkd does not run as root, and the umask may be private.
    chmodSync(under(`/etc/${file}`), 0o644)
  }
  mkdirSync(dirname(under(needrestartFile)), { recursive: true })
  write(under(needrestartFile), needrestartConfig)
  placeUnits(under)
  progress.step('the command, the configuration and the units are written')
  const runs = options.root === '/' && existsSync('/run/systemd/system')
  if (runs) {
    await start(progress, existsSync(old(target)), restart, async () => {
      await replaceCopy(target, old(target), failed(target))
      write(runtime, oldRuntime)
      placeUnits(under)
      await restart()
      await sync(target, runtime)
      removeCopy(failed(target))
    })
  } else enable(under)
  await sync(target, runtime, dirname(command))
  removeCopy(old(target))
  return runs
}

/**
 * The same where Shoal came as a Debian package, whose files only dpkg may change: it gets one of this copy, and if the daemon does not
 * come back in it, one of the copy before. Throws SHOAL_BAD_ARGUMENT elsewhere, SHOAL_BUNDLE_FAILED, SHOAL_INSTALL_FAILED, SHOAL_UPDATE_UNDONE.
 */
export async function installByDpkg({ project, node, root }: InstallOptions, progress: Progress): Promise<void> {
  if (!existsSync(join(root, aptMark))) throw badArgument.make({ argument: '--deb', expected: 'a machine where Shoal was installed as a Debian package' })
  const target = join(root, place)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-install-'))
  const give = async (from: string): Promise<void> => {
    const archive = join(folder, 'shoal.deb')
    await makeDebianPackage({ project: from, node, archive, now: new Date(), staysHere: true }, progress)
    // Nobody is there to be asked about files that were changed.
    await must('env', 'SHOAL_INSTALL=asked', 'dpkg', `--root=${root}`, '--force-confdef', '--force-confold', '--install', archive)
  }
  try {
    rmSync(old(target), { recursive: true, force: true })
    // dpkg replaces files and changes none, so links are enough.
    await must('cp', '-al', target, old(target))
    await start(progress, true, () => give(project), () => give(old(target)))
  } finally {
    for (const left of [folder, old(target)]) rmSync(left, { recursive: true, force: true })
  }
}

/** Starts the daemon by `begin`. After an update of one that ran, it has to come back; otherwise `goBack` brings the old version. */
async function start(progress: Progress, isUpdate: boolean, begin: () => Promise<void>, goBack: () => Promise<void>): Promise<void> {
  const before = isUpdate ? await daemonNow() : undefined
  try {
    await begin()
    if (before !== undefined && (await daemonNow())?.pid === before.pid) throw installFailed.make({ step: 'the restart of shoal.service', reason: 'the previous daemon is still running, so it was not started by that unit' })
    progress.step('the daemon and its container runtime run')
    if (before === undefined) return
    if (!(await comesBack(before.state, async () => ({ daemon: await daemonNow(), restarts: await restarts() }), () => performance.now()))) throw updateUndone.make({})
    progress.step('the daemon is back in its new version')
  } catch (error) {
    if (before === undefined) throw error
    await goBack()
    throw updateUndone.make({}, error)
  }
}

/** Where the version before lies until the new one has proved itself. */
const old = (target: string): string => `${target}.old`

/** Where one that has not lies until the old one is started again. */
const failed = (target: string): string => `${target}.failed`

/** A power cut must not leave an empty file: systemd takes an empty unit for a masked one. */
const write = (file: string, content: string | Uint8Array): void => writeFileAtomicSync(file, content, { flush: true })

async function sync(...paths: readonly string[]): Promise<void> {
  for (const path of paths) await syncFileSystem(path, (reason) => installFailed.make({ step: `sync ${path}`, reason }))
}

function placeUnits(under: (path: string) => string): void {
  mkdirSync(under('/etc/systemd/system'), { recursive: true })
  // A version that is brought back may lack one, which then finds nothing to start.
  const source = (unit: string): string => unitFile(under(place), unit)
  for (const unit of units.filter((each) => existsSync(source(each)))) write(under(`/etc/systemd/system/${unit}`), readFileSync(source(unit)))
}

async function restart(): Promise<void> {
  await systemctl('daemon-reload')
  await systemctl('enable', ...units)
  // In one call, systemd would stop the daemon first, and start it only after the runtime has checked its files.
  const [runtime, ...others] = units
  await systemctl('restart', runtime)
  await systemctl('restart', ...others)
}

/** How the daemon of this machine stands; undefined when none answers. */
async function daemonNow(): Promise<DaemonState | undefined> {
  try {
    return await controlRequest(join(daemonOptions.dataDirectory.default, 'shoal.sock'), controlRoutes.state.request({ timeoutMs: 10_000 }))
  } catch (error) {
    if (daemonUnreachable.is(error)) return undefined
    throw error
  }
}

/** How often systemd has started the daemon again by itself. */
const restarts = async (): Promise<number> => Number((await systemctl('show', '--value', '--property=NRestarts', 'shoal.service')).trim())

/** Fills a folder beside the old one, which then makes room and is kept. */
async function placeTree({ project, node }: InstallOptions, target: string): Promise<void> {
  const fresh = `${target}.new`
  for (const folder of [fresh, old(target)]) rmSync(folder, { recursive: true, force: true })
  try {
    await fillProgram(project, node, fresh)
    await sync(fresh)
  } catch (error) {
    rmSync(fresh, { recursive: true, force: true })
    throw error
  }
  chmodSync(fresh, 0o755)
  await replaceCopy(target, fresh, old(target))
}

/** What `systemctl enable` does, for a machine that does not run yet: its first start starts the units. */
function enable(under: (path: string) => string): void {
  const wanted = under('/etc/systemd/system/multi-user.target.wants')
  mkdirSync(wanted, { recursive: true })
  for (const unit of units) {
    rmSync(join(wanted, unit), { force: true })
    symlinkSync(`/etc/systemd/system/${unit}`, join(wanted, unit))
  }
}

const systemctl = (...args: readonly string[]): Promise<string> => must('systemctl', ...args)

async function must(file: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(file, args)
  if (status !== 0) throw installFailed.make({ step: `${file} ${args.join(' ')}`, reason: stderr.trim() })
  return stdout
}
