// The folders of a kubelet as charts know them: plugins, backup and monitoring mount /var/lib/kubelet/pods and its
// neighbours from the machine. Shoal's data are elsewhere; so a link leads there. What another kubelet or a chart has
// made stays as it is.
import { lstat, mkdir, realpath, rm, stat, symlink } from 'node:fs/promises'
import { connect } from 'node:net'
import { dirname, join, relative } from 'node:path'
import { ifMissing } from '../platform/failures.ts'

/** Below the folder of every kubelet. */
const names: readonly string[] = ['pods', 'plugins', 'plugins_registry', 'device-plugins', 'pod-resources']

/** A link that holds also where somebody mounts the folder that both lie in. */
const link = (from: string, to: string): Promise<void> => symlink(relative(dirname(from), to), from)

/** Makes the folders in `ours`, and has `known` lead there. Safe to repeat. */
export async function leadToFolders(known: string, ours: string): Promise<void> {
  for (const name of names) await mkdir(join(ours, name), { recursive: true, mode: 0o750 })
  const found = await lstat(known).catch(ifMissing(undefined))
  if (found?.isDirectory() === true) {
    for (const name of names)
      if ((await lstat(join(known, name)).catch(ifMissing(undefined))) === undefined)
        await link(join(known, name), join(ours, name))
    return
  }
  // A link that leads nowhere is that of a peer whose data are gone.
  if (found?.isSymbolicLink() === true && (await stat(known).catch(ifMissing(undefined))) === undefined) await rm(known)
  else if (found !== undefined) return
  await mkdir(dirname(known), { recursive: true })
  await link(known, ours)
}

/**
 * Where one of them lies for charts and for us: in `known` if that leads to `ours`, or is a folder that somebody else
 * has made there. Another peer of this machine may have `known`; then it is our own, which charts do not find.
 */
export async function sharedFolder(known: string, ours: string, name: string): Promise<string> {
  const [there, own, at] = await Promise.all(
    [join(known, name), join(ours, name), known].map((path) => realpath(path).catch(ifMissing(undefined))),
  )
  const isMade = at !== undefined && there === join(at, name) && (await lstat(known)).isDirectory()
  return there !== undefined && (there === own || isMade) ? join(known, name) : join(ours, name)
}

/**
 * The same for a folder in which a kubelet has its own socket. If another kubelet answers there, as that of another
 * Kubernetes on this machine, the folder is its, and ours is our own.
 */
export async function ownFolder(known: string, ours: string, name: string): Promise<string> {
  const folder = await sharedFolder(known, ours, name)
  return folder !== join(ours, name) &&
    (await isAnswered(join(folder, 'kubelet.sock'))) &&
    (await realpath(folder)) !== (await realpath(join(ours, name)))
    ? join(ours, name)
    : folder
}

function isAnswered(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(path)
    const done = (answered: boolean) => () => {
      socket.destroy()
      resolve(answered)
    }
    socket.once('connect', done(true)).once('error', done(false))
  })
}
