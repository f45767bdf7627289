// NFS volumes: a folder of a server, mounted once for each Pod that uses it (Kubernetes documentation, nfs). The
// kernel's table of mounts says all that is needed to take them down. The server may go at any time: the Pod then hangs
// until it is back, and nothing here touches the mount.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { NFSVolumeSource } from '../../objects/generated/core-v1.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { volumeFailed } from '../errors.ts'
import { identityOf } from '../view.ts'
import { isMountPoint, removeFolder } from './mount-table.ts'
import { mountFor, mountOptionsOf } from './mounting.ts'
import type { PodVolume, VolumeKind, VolumeKindDeps } from './types.ts'

const sourceOf = ({ volume, persistent }: PodVolume): NFSVolumeSource | undefined =>
  (persistent === undefined ? volume : persistent.spec)?.nfs

/** The server's folder as mount wants it. */
export const nfsAddress = ({ server, path }: NFSVolumeSource): string =>
  `${server.includes(':') && !server.startsWith('[') ? `[${server}]` : server}:${path}`

/** What mount and mount.nfs would read as an option, a tag such as LABEL=, a list or a path. */
const noServer = /^-|[=,/\s\p{Control}]/u

/** The options of the mount. The kubelet tries again by itself, and tells the Pod meanwhile. */
export function nfsOptions(wanted: PodVolume): readonly string[] {
  const isReadOnly = sourceOf(wanted)?.readOnly === true || claimOf(wanted.pod, wanted.volume)?.readOnly === true
  const own = mountOptionsOf(wanted.persistent)
  return [
    ...(own.some((option) => option.startsWith('retry=')) ? [] : ['retry=0']),
    ...own,
    ...(isReadOnly ? ['ro'] : []),
  ]
}

/** Makes the kind `nfs`, of Pods and of persistent volumes. */
export function nfsKind({ podDirectory }: VolumeKindDeps): VolumeKind {
  const foldersOf = (podUid: string): string => join(podDirectory(podUid), 'volumes', 'kubernetes.io~nfs')
  return {
    isReadOnly: false,
    isApart: true,
    serves: (wanted) => sourceOf(wanted) !== undefined,
    setUp: async (wanted, { signal }) => {
      const folder = join(foldersOf(identityOf(wanted.pod).uid), wanted.volume.name)
      const source = sourceOf(wanted)
      if (source === undefined || (await isMountPoint(folder))) return folder
      if (noServer.test(source.server)) {
        throw volumeFailed.make({
          volume: wanted.volume.name,
          reason: `the NFS server ${JSON.stringify(source.server)} is neither a host name nor an address`,
        })
      }
      await mkdir(folder, { recursive: true, mode: 0o750 })
      const helper = { program: 'mount.nfs', debianPackage: 'nfs-common' }
      await mountFor(
        {
          volume: wanted.volume.name,
          type: 'nfs',
          source: nfsAddress(source),
          folder,
          options: nfsOptions(wanted),
          helper,
        },
        signal,
      )
      return folder
    },
    tearDown: (podUid) => removeFolder(foldersOf(podUid)),
  }
}
