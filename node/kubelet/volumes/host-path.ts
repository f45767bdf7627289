// hostPath volumes: a path of the machine, checked or made as its type asks (Kubernetes documentation, hostPath).
import type { Transport } from '../../client/types.ts'
import { isDeviceVolume } from '../../objects/docker/annotations.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { hasIsolatedLabel } from '../../objects/services/isolated.ts'
import { isOfProject, oneOffLabel } from '../../objects/pods/projects.ts'
import { dataPathsOf, isDataPath } from '../../objects/volumes/data-paths.ts'
import { awaitedFolder } from '../../objects/volumes/host-folders.ts'
import { pathFailed, volumeFailed } from '../errors.ts'
import { readFolderVolumes } from '../objects-reader.ts'
import { makeFile, makeFolders, typeOfPath, type PathType, whyNotPlainFiles } from './guarded-paths.ts'
import { recordMount, whyUnmounted } from './kept/presence.ts'
import type { VolumeKind, VolumeKindDeps } from './types.ts'

const types: { readonly [type: string]: { readonly words: string; readonly type: PathType } } = {
  Directory: { words: 'a directory', type: 'folder' },
  File: { words: 'a file', type: 'file' },
  Socket: { words: 'a socket file', type: 'socket' },
  CharDevice: { words: 'a character device', type: 'character device' },
  BlockDevice: { words: 'a block device', type: 'block device' },
}

/** Answers the path when it is what `type` says. Throws volumeFailed. */
export async function hostPath(volume: string, path: string, type: string | undefined): Promise<string> {
  const cannot = (what: string) => (error: unknown): never => {
    throw pathFailed.is(error) ? volumeFailed.make({ volume, reason: `hostPath ${path} cannot be ${what}: ${error.details.reason}` }, error) : error
  }
  const found = await typeOfPath(path).catch(cannot('looked at'))
  const wanted = (type ?? '').replace('OrCreate', '')
  if (found === undefined && type === 'DirectoryOrCreate') await makeFolders(path).catch(cannot('made'))
  else if (found === undefined && type === 'FileOrCreate') await makeFile(path).catch(cannot('made'))
  else if (wanted === '') {
    // Without a type the path is taken as it is; a missing one becomes a folder, as container runtimes make it.
    if (found === undefined) await makeFolders(path).catch(cannot('made'))
  } else {
    const expected = types[wanted]
    if (expected === undefined) throw volumeFailed.make({ volume, reason: `hostPath type ${type} is not known` })
    if (found !== expected.type) throw volumeFailed.make({ volume, reason: `hostPath type check failed: ${path} is not ${expected.words}` })
  }
  return path
}

/** A new Pod waits while its folder is restored. One that has run needs no API server to start again. */
async function whyAwaited(transport: Transport, pod: Pod, path: string): Promise<string | undefined> {
  const mayBeData = isDataPath(path) || dataPathsOf(pod.spec).includes(path)
  if (!mayBeData || (pod.status?.phase ?? 'Pending') !== 'Pending') return undefined
  const folder = awaitedFolder(await readFolderVolumes(transport), { node: pod.spec?.nodeName ?? '', path })
  return folder === undefined ? undefined : `${folder.path} is being restored from a backup`
}

/** Makes the kind `hostPath`, of Pods and of persistent volumes. What lies there belongs to the machine: it stays, and keeps its owners. */
export function hostPathKind({ folders, transport, volumeTransport = transport }: VolumeKindDeps): VolumeKind {
  return {
    isReadOnly: false,
    serves: ({ volume, persistent }) => (persistent === undefined ? volume : persistent.spec)?.hostPath !== undefined,
    setUp: async ({ pod, volume, persistent }) => {
      const source = (persistent === undefined ? volume : persistent.spec)?.hostPath
      const path = source?.path ?? ''
      // Other Pods get what Kubernetes specifies, and can ask for the type Directory.
      const isDeployed = isOfProject(pod) || pod.metadata.labels?.[oneOffLabel] !== undefined
      const reason = isDeployed ? await whyUnmounted(folders.volumesDirectory, path) ?? await whyAwaited(volumeTransport, pod, path) : undefined
      if (reason !== undefined) throw volumeFailed.make({ volume: volume.name, reason })
      const opening = hasIsolatedLabel(pod) && pod.status?.phase !== 'Running' ? await whyNotPlainFiles(path) : undefined
      if (opening !== undefined) throw volumeFailed.make({ volume: volume.name, reason: `the Pod must be isolated, but ${opening}` })
      // A folder in the place of an unplugged device would keep it from coming back.
      if (isDeviceVolume(pod, volume.name)) return path
      await hostPath(volume.name, path, source?.type)
      if (isDeployed) await recordMount(folders.volumesDirectory, path)
      return path
    },
    tearDown: () => Promise.resolve(),
  }
}
