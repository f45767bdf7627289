// Which of a project's grants give its users more than their names suggest. Pure.
import { isInFolder, pathsOverlap } from '../volumes/host-folders.ts'
import { readOnlySuffix } from './grants.ts'

/** They hold the node's programs, settings, credentials or sockets, or the data of other projects. */
const systemFolders = [
  ...['bin', 'boot', 'dev', 'etc', 'lib', 'lib64', 'proc', 'run', 'sbin', 'snap', 'sys', 'usr'],
  ...['opt/cni', 'opt/containerd', 'opt/shoal', 'var/backups', 'var/log', 'var/run', 'var/spool'],
  ...['cloud', 'cni', 'containerd', 'docker', 'dpkg', 'kubelet', 'shoal'].map((name) => `var/lib/${name}`),
]
/** A home has SSH keys and shell profiles. */
const homeOrSocket = /^\/home$|^\/(root|home\/[^/]+)($|\/\.)|\.sock(et)?$/
const harmless = /^\/(run\/media\/|var\/lib\/docker\/volumes\/|dev\/(dri|snd|dvb|video|serial|tty[A-Z]|net\/tun))/
const harmlessToRead = /^\/(etc\/(machine-id|passwd|group|ssl\/certs)|usr\/share\/.*)$/

/** Those that act only within the container, its network or its share of the node. */
const containedCapability = /^capability=(NET_RAW|NET_ADMIN|NET_BROADCAST|IPC_LOCK|SYS_NICE|SYS_PTRACE|SYS_RESOURCE)$/

interface Folder {
  readonly path: string
  readonly isWritable: boolean
}

function folderOf(grant: string): Folder | undefined {
  if (!grant.startsWith('folder=')) return undefined
  const isWritable = !grant.endsWith(readOnlySuffix)
  return { path: grant.slice('folder='.length, isWritable ? undefined : -readOnlySuffix.length), isWritable }
}

function folderRisk({ path, isWritable }: Folder, all: readonly Folder[]): string | undefined {
  const outer = all.find((other) => other.isWritable && other.path !== path && isInFolder(path, other.path))
  if (outer !== undefined)
    return `amounts to root on the nodes: through ${outer.path} it can become a link to any folder`
  if (harmless.test(path) || (!isWritable && harmlessToRead.test(path))) return undefined
  const isSystem = homeOrSocket.test(path) || systemFolders.some((folder) => pathsOverlap(path, folder))
  return isSystem ? 'can amount to root on the nodes' : undefined
}

function riskOf(grant: string, folders: readonly Folder[]): string | undefined {
  const folder = folderOf(grant)
  if (folder !== undefined) return folderRisk(folder, folders)
  if (grant === 'privileged') return 'amounts to root on the nodes'
  if (/^(host-network|capability=NET_(RAW|ADMIN))$/.test(grant))
    return 'bypasses the network policies of other projects'
  // With these, a Pod can send packets from addresses that are not its own.
  if (/^sysctl=net.*(forward|forwarding|nonlocal_bind)$/.test(grant))
    return 'can bypass the network policies of other projects'
  const reachesNode = /^(unconfined|host-pid|host-ipc|volume-type=|capability=)/.test(grant)
  return reachesNode && !containedCapability.test(grant) ? 'can amount to root on the nodes' : undefined
}

/** One phrase for each such grant. Folders are judged by their names. */
export function grantRisks(grants: readonly string[]): readonly string[] {
  const folders = grants.flatMap((grant) => folderOf(grant) ?? [])
  return grants.flatMap((grant) => {
    const risk = riskOf(grant, folders)
    return risk === undefined ? [] : `${grant} ${risk}`
  })
}
