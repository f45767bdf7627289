// Volumes whose files are made of API objects: config maps, secrets, the downward API, service account tokens and
// projections of all of these. The files lie in memory and are written anew when the objects change. What they hold is
// payload.ts.
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { failedTo, volumeFailed } from '../errors.ts'
import { identityOf, specOf } from '../view.ts'
import { readHeld, writeAtomically } from './atomic-writer.ts'
import { keepToken, keptTokenFile, readKeptToken } from '../kept-token.ts'
import { removeFolder } from './mount-table.ts'
import { hasPayload, plainPath, volumePayload } from './payload.ts'
import type { PodVolume, VolumeContext, VolumeKind, VolumeKindDeps } from './types.ts'

/** Makes the kind of config maps, secrets, the downward API and projected volumes. */
export const objectFilesKind = (deps: VolumeKindDeps): VolumeKind => new ObjectFiles(deps)

class ObjectFiles implements VolumeKind {
  readonly isReadOnly = true
  readonly isApart = true
  readonly #deps: VolumeKindDeps

  constructor(deps: VolumeKindDeps) {
    this.#deps = deps
  }

  serves({ volume, persistent }: PodVolume): boolean {
    return persistent === undefined && hasPayload(volume)
  }

  async setUp({ pod, volume }: PodVolume, context: VolumeContext): Promise<string> {
    const folder = join(this.#folderOf(identityOf(pod).uid), volume.name)
    await mkdir(folder, { recursive: true, mode: 0o755 })
    const tokens = await this.#tokens({ pod, volume }, folder)
    const payload = volumePayload(pod, volume, {
      ...context,
      configMap: (name) => context.objects.configMap(name),
      secret: (name) => context.objects.secret(name),
      token: (path) => tokens.get(path),
    })
    await writeAtomically(folder, payload, specOf(pod).securityContext?.fsGroup).catch(
      failedTo(volume.name, 'write its files'),
    )
    return folder
  }

  async tearDown(podUid: string): Promise<void> {
    this.#deps.tokens.forget(podUid)
    await removeFolder(this.#folderOf(podUid))
  }

  #folderOf(podUid: string): string {
    return join(this.#deps.folders.volatileDirectory, podUid)
  }

  /** By path of the projection inside the volume. */
  async #tokens({ pod, volume }: PodVolume, folder: string): Promise<ReadonlyMap<string, string>> {
    const tokens = new Map<string, string>()
    for (const source of volume.projected?.sources ?? []) {
      const projection = source.serviceAccountToken
      if (projection === undefined) continue
      const file = keptTokenFile(this.#deps.podDirectory(identityOf(pod).uid), volume.name, projection.path)
      const token = await this.#deps.tokens.token(pod, projection).catch(async (error: unknown) => {
        // The token from before a restart or a reboot stays good until it expires.
        const held = (await readHeld(folder, plainPath(volume.name, projection.path))) ?? (await readKeptToken(file))
        if (held === undefined)
          throw volumeFailed.make({ volume: volume.name, reason: `failed to fetch token: ${messageOf(error)}` }, error)
        return held
      })
      await keepToken(file, token)
      tokens.set(projection.path, token)
    }
    return tokens
  }
}
