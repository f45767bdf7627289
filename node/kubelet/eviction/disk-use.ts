// Measures what Pods have written, in bytes or in inodes: empty folders, logs, the writable layers of containers, and
// the folders of claims.
import { readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { measureDiskTimeoutMs } from '../limits.ts'
import type { Runtime, RuntimeContainer } from '../runtime/types.ts'
import { podUidLabel } from '../spec/configs.ts'
import { containersOf, identityOf, specOf } from '../view.ts'
import { emptyFolder } from '../volumes/empty-dir.ts'
import type { ClaimFolder, ClaimUse, DiskUse } from './disk-plan.ts'

/** Where the things of Pods lie. */
export interface DiskUseDeps {
  /** What the runtime has counted of writable layers, some seconds ago. */
  readonly writableLayers: Runtime['writableLayers']
  readonly containers: () => ReturnType<Runtime['listContainers']>
  /** The Pod's folder on disk. */
  readonly podDirectory: (podUid: string) => string
  readonly logFolder: (pod: Pod) => string
  /** The folders of claims that Pods have mounted. */
  readonly claimFolders: () => readonly ClaimFolder[]
}

/** What is counted, and where: only on the disk of `folder`, if that is given. */
export interface Measure {
  readonly unit: 'bytes' | 'inodes'
  readonly folder?: string | undefined
}

async function countBelow(folders: readonly string[], unit: Measure['unit']): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>()
  if (folders.length === 0) return found
  // A program of its own: a million files would keep this thread from everything else. What vanishes meanwhile is no
  // failure.
  const { stdout } = await runCommand(
    'du',
    ['-s', '-x', unit === 'bytes' ? '-B1' : '--inodes', '--', ...new Set(folders)],
    { timeoutMs: measureDiskTimeoutMs },
  )
  for (const [, amount, folder = ''] of stdout.matchAll(/^(\d+)\t(.+)$/gm)) found.set(folder, Number(amount))
  return found
}

/** The number of the file system that a path lies on. */
export const deviceOf = (path: string): Promise<number | undefined> =>
  stat(path).then(({ dev }) => dev, ifMissing(undefined))

async function count(folders: readonly string[], { unit, folder }: Measure): Promise<ReadonlyMap<string, number>> {
  if (folder === undefined) return countBelow(folders, unit)
  const [wanted, ...devices] = await Promise.all([folder, ...folders].map(deviceOf))
  return countBelow(
    folders.filter((_, at) => devices[at] === wanted),
    unit,
  )
}

/** Where running containers write beside their volumes, by id, from the text of /proc/self/mountinfo. Pure. */
export function layerFolders(mountInfo: string): ReadonlyMap<string, string> {
  const mounts = mountInfo.matchAll(/\/([0-9a-f]{64})\/rootfs .* - overlay .*[ ,]upperdir=([^,\s]+)/g)
  return new Map([...mounts].map(([, id = '', folder = '']) => [id, folder]))
}

/** What these Pods occupy and would free. Rejects with runtimeError. */
export async function measurePods(
  deps: DiskUseDeps,
  pods: readonly Pod[],
  measure: Measure,
): Promise<readonly DiskUse[]> {
  const [counted, containers, mountInfo] = await Promise.all([
    deps.writableLayers(measure.unit),
    deps.containers(),
    readFile('/proc/self/mountinfo', 'utf8'),
  ])
  const layers = layerFolders(mountInfo)
  const containersIn = (pod: Pod): readonly RuntimeContainer[] =>
    containers.filter(({ labels }) => labels[podUidLabel] === identityOf(pod).uid)
  const volumesOf = (pod: Pod): readonly (readonly [name: string, folder: string])[] =>
    (specOf(pod).volumes ?? [])
      .filter(({ emptyDir }) => emptyDir !== undefined && emptyDir.medium !== 'Memory')
      .map(({ name }) => [name, emptyFolder(deps.podDirectory(identityOf(pod).uid), name)])
  const logsOf = (pod: Pod): readonly (readonly [name: string, folder: string])[] =>
    containersOf(pod).map(({ container: { name } }) => [name, join(deps.logFolder(pod), name)])
  const named = pods.flatMap((pod) => [...volumesOf(pod), ...logsOf(pod)]).map(([, folder]) => folder)
  const amounts = await count(
    [...named, ...pods.flatMap(containersIn).flatMap(({ id }) => layers.get(id) ?? [])],
    measure,
  )
  // The runtime's figure is too old for one that writes fast. It stands in where the layer is not to be seen: of
  // containers that have ended.
  const layerOf = ({ id }: RuntimeContainer): number => {
    const folder = layers.get(id)
    return (folder === undefined ? counted.get(id) : amounts.get(folder)) ?? 0
  }
  const layersOf = (pod: Pod, name: string): number =>
    containersIn(pod)
      .filter((each) => each.name === name)
      .reduce((total, each) => total + layerOf(each), 0)
  return pods.map((pod) => ({
    pod,
    folders: new Map(volumesOf(pod).map(([name, folder]) => [name, amounts.get(folder) ?? 0])),
    containers: new Map(logsOf(pod).map(([name, folder]) => [name, layersOf(pod, name) + (amounts.get(folder) ?? 0)])),
  }))
}

/** What the claims of Pods occupy; without those on another disk, and those for which the time was too short. */
export async function measureClaims(folders: readonly ClaimFolder[], measure: Measure): Promise<readonly ClaimUse[]> {
  const amounts = await count(
    folders.map(({ path }) => path),
    measure,
  )
  return folders.flatMap((each) => {
    const used = amounts.get(each.path)
    return used === undefined ? [] : [{ ...each, used }]
  })
}
