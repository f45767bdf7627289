// Makes images survive a power cut. A container runtime reports an image as present while its unpacked files are only
// in the page cache. So its file system is synced after each pull and import, and for Shoal's own containerd the result
// is recorded in its checkpoint.
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import { Slots } from '../../base/slots.ts'
import { readCheckpoint, writeCheckpoint } from '../../containerd/checkpoint.ts'
import { syncFileSystem } from '../../platform/files/sync.ts'
import { runtimeError } from '../errors.ts'
import type { Runtime } from './types.ts'

const syncFailed = (reason: string): Error => runtimeError.make({ call: 'sync', notFound: false, reason })

/** The same runtime with `syncImages`, whose pulls resolve only when the image is on disk. */
export function withDurableImages(runtime: Runtime, logger: Logger): Runtime {
  const turns = new Slots(1)
  let folder: string | undefined
  const sync = async (which: 'anyRuntime' | 'ownRuntime'): Promise<void> => {
    folder ??= (await runtime.imageFilesystem())?.mountpoint
    // Some snapshotters name a folder that does not exist.
    if (folder === undefined || !existsSync(folder)) return
    const root = dirname(folder)
    const checkpoint = await readCheckpoint(root)
    if (checkpoint !== undefined) await writeCheckpoint(root, checkpoint.boot, checkpoint)
    else if (which === 'anyRuntime') await syncFileSystem(folder, syncFailed)
  }
  const syncImages = (): Promise<void> =>
    turns
      .run(() => sync('anyRuntime'))
      .catch((error: unknown) => {
        throw runtimeError.is(error) ? error : syncFailed(messageOf(error))
      })
  return {
    ...runtime,
    syncImages,
    pullImage: async (image, credentials, signal) => {
      const reference = await runtime.pullImage(image, credentials, signal)
      await syncImages()
      return reference
    },
    createContainer: async (sandboxId, config, sandbox) => {
      const id = await runtime.createContainer(sandboxId, config, sandbox)
      // The image may have been unpacked just now, or imported with ctr. The container need not wait for the sync:
      // without it, the layers are unpacked again after the next boot.
      if (!turns.isCrowded)
        turns
          .run(() => sync('ownRuntime'))
          .catch((error: unknown) => logger.warn('images could not be synced', { error }))
      return id
    },
  }
}
