// Keeps the keys and the state of this machine's peer out of containers that mount a folder of the machine in which
// they lie, such as `/` for monitoring and backups: those see an empty folder there. What charts look for, as the Pods'
// folders, stays visible. Privileged containers are left alone: they could undo it, and people repair machines with
// them.
import { mkdir, stat } from 'node:fs/promises'
import { join, relative } from 'node:path'
import { ifMissing } from '../../platform/failures.ts'
import { volumeFailed } from '../errors.ts'
import type { RuntimeMount } from '../runtime/types.ts'
import { realPathOf } from './guarded-paths.ts'

export interface PeerData {
  /** Where the peer keeps everything. */
  readonly directory: string
  /** Folders in it that containers may see. */
  readonly shown: readonly string[]
  /** An empty folder to show in its place; it is made here. */
  readonly coverDirectory: string
}

/**
 * The mounts in place of one whose content is `source`; undefined if it is of the peer's own data. All paths are
 * without links. Pure.
 */
export function coveredMounts(
  mount: RuntimeMount,
  source: string,
  { directory, shown, coverDirectory }: PeerData,
): readonly RuntimeMount[] | undefined {
  const [first = ''] = relative(directory, source).split('/')
  // Not above the data, and not beside them.
  if (first !== '' && first !== '..') return shown.includes(first) ? [mount] : undefined
  const way = relative(source, directory)
  if (way.split('/')[0] === '..') return [mount]
  const at = join(mount.containerPath, way)
  return [
    ...(way === '' ? [] : [mount]),
    { containerPath: at, hostPath: coverDirectory, readonly: true, propagation: 'PROPAGATION_PRIVATE' },
    ...shown.map((name) => ({ ...mount, containerPath: join(at, name), hostPath: join(directory, name) })),
  ]
}

/** The same for paths as people write them. `source` is where the mount's content lies. Throws volumeFailed. */
export async function withoutPeerData(
  volume: string,
  mount: RuntimeMount,
  source: string,
  data: PeerData,
): Promise<readonly RuntimeMount[]> {
  const [real, directory] = await Promise.all([source, data.directory].map((path) => realPathOf(path)))
  if (real === undefined || directory === undefined) return [mount]
  const there = await Promise.all(
    data.shown.map(async (name) =>
      (await stat(join(directory, name)).catch(ifMissing(undefined))) === undefined ? [] : [name],
    ),
  )
  const shown = there.flat()
  const mounts = coveredMounts(mount, real, { ...data, directory, shown })
  if (mounts === undefined)
    throw volumeFailed.make({
      volume,
      reason: `${source} holds the node's keys and state: only privileged containers may mount it`,
    })
  if (mounts.length > 1)
    for (const name of shown) await mkdir(join(data.coverDirectory, name), { recursive: true, mode: 0o755 })
  return mounts
}
