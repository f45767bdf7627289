// Finds out whether this machine is an LXC container, and what it lacks. Its configuration is on the host, so each need
// is tried out, in namespaces that end with the trial.
import { accessSync, constants, existsSync } from 'node:fs'
import { mkdir, mkdtempDisposable, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { installedFolders } from '../containerd/folders.ts'
import { expecting, ifMissing } from '../platform/failures.ts'
import { runCommand } from '../platform/processes.ts'
import { killedStatus, unstartedStatus } from '../platform/standing-shells.ts'
import { type LxcContainer, type LxcNeed, lxcNeeds } from './model/lxc.ts'

const timeoutMs = 60_000
/** These say nothing of the container. Any other may be a refusal: that of apparmor_parser is 243. */
const inconclusive: ReadonlySet<number> = new Set([unstartedStatus, killedStatus])
const emptyProfile = 'profile shoal-trial {}\n'

async function isRefused(file: string, args: readonly string[], input = ''): Promise<boolean> {
  const { status } = await runCommand(file, args, { timeoutMs, input })
  return status !== 0 && !inconclusive.has(status)
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch (error) {
    return expecting(['ENOENT', 'EACCES', 'EPERM', 'EROFS'], false)(error)
  }
}

/** The mounts that runc and containerd make, on the file system of the images. Without nesting, none is allowed. */
async function lackOfMounts(): Promise<Pick<Record<LxcNeed, boolean>, 'nesting' | 'overlay'>> {
  const parent = existsSync(installedFolders.root) ? installedFolders.root : '/var/lib'
  await using trial = await mkdtempDisposable(join(parent, '.shoal-trial-'))
  const { path } = trial
  const nesting = await isRefused('unshare', ['--pid', '--fork', `--mount-proc=${path}`, 'true'])
  if (nesting) return { nesting, overlay: false }
  const layers = ['lower', 'upper', 'work']
  for (const layer of layers) await mkdir(join(path, layer))
  const options = layers.map((layer) => `${layer}dir=${join(path, layer)}`).join(',')
  const overlay = await isRefused('unshare', ['--mount', 'mount', '-t', 'overlay', '-o', options, 'overlay', path])
  return { nesting, overlay }
}

/** Where containerd finds both of these, it loads a profile for its containers. */
async function lacksAppArmor(): Promise<boolean> {
  const parser = '/sbin/apparmor_parser'
  if (!existsSync('/sys/kernel/security/apparmor') || !existsSync(parser)) return false
  if (await isRefused(parser, ['--skip-cache', '--replace'], emptyProfile)) return true
  await runCommand(parser, ['--skip-cache', '--remove'], { timeoutMs, input: emptyProfile })
  return false
}

async function lacksWireGuard(): Promise<boolean> {
  const inKernel = ['--net', 'ip', 'link', 'add', 'trial', 'type', 'wireguard']
  return (await isRefused('unshare', inKernel)) && !isWritable('/dev/net/tun')
}

/** Undefined on any other machine, and for a user who may try nothing. */
export async function surveyLxc(): Promise<LxcContainer | undefined> {
  const manager = await readFile('/run/systemd/container', 'utf8').catch(ifMissing(''))
  if (manager.trim() !== 'lxc' || process.getuid?.() !== 0) return undefined
  const isLacking: Readonly<Record<LxcNeed, boolean>> = {
    // A full disk has findings of its own, and leaves no room for the trial.
    ...(await lackOfMounts().catch(expecting(['ENOSPC', 'EDQUOT', 'EROFS'], { nesting: false, overlay: false }))),
    apparmor: await lacksAppArmor(),
    wireguard: await lacksWireGuard(),
  }
  // user_namespaces(7): the first line maps root to a user of the host.
  const isPrivileged = /^\s*0\s+0\s/.test(await readFile('/proc/self/uid_map', 'utf8'))
  return { isPrivileged, lacks: lxcNeeds.filter((need) => isLacking[need]) }
}
