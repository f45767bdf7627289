// Measures what Pods have written to disk and has those end that must go. Only Pods with a limit are measured, unless the disk is
// nearly full. One Pod goes at a time for the sake of the others: what its end frees is seen at the next look. Where there are many
// files a measure takes seconds of a processor, and so the next one waits longer.
import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { runCommand } from '../../platform/processes.ts'
import { evictLeastBytes, evictionRestMs, measureDiskRest, measureDiskRestMostMs, measureDiskTimeoutMs } from '../limits.ts'
import type { MachineUse } from '../machine.ts'
import { isDiskShort } from '../node/node-status.ts'
import { podUidLabel } from '../spec/configs.ts'
import { containersOf, identityOf, specOf } from '../view.ts'
import type { Eviction } from '../view.ts'
import type { Runtime } from '../runtime/types.ts'
import { emptyFolder } from '../volumes/empty-dir.ts'
import { hasDiskLimit, isEvictable, mostWasteful, overLimit, pressureMessage } from './plan.ts'
import type { DiskUse } from './plan.ts'

/** A Pod that runs here. */
export interface Evictable {
  readonly pod: Pod
  /** Ends it for good. */
  evict(eviction: Eviction): void
}

export interface EvictorDeps {
  readonly clock: Clock
  /** What containers have written beside their volumes, by id. */
  readonly writableLayers: Runtime['writableLayers']
  readonly containers: () => ReturnType<Runtime['listContainers']>
  readonly running: () => readonly Evictable[]
  readonly disk: () => Promise<Pick<MachineUse, 'diskBytes' | 'diskAvailableBytes'>>
  /** The Pod's folder on disk. */
  readonly podDirectory: (podUid: string) => string
  readonly logFolder: (pod: Pod) => string
}

/** Bytes below each of these folders; those that do not exist have none. */
export async function folderBytes(folders: readonly string[]): Promise<ReadonlyMap<string, number>> {
  const found = new Map<string, number>()
  if (folders.length === 0) return found
  // A program of its own: a million files would keep this thread from everything else. What vanishes meanwhile is no failure.
  const { stdout } = await runCommand('du', ['-s', '-x', '-B1', '--', ...folders], { timeoutMs: measureDiskTimeoutMs })
  for (const line of stdout.split('\n')) {
    const [bytes = '', folder = ''] = line.split('\t')
    if (folder !== '') found.set(folder, Number(bytes))
  }
  return found
}

export class Evictor {
  readonly #deps: EvictorDeps
  #restsUntilMs = Number.NEGATIVE_INFINITY

  constructor(deps: EvictorDeps) {
    this.#deps = deps
  }

  /** Looks once, unless it still rests from the last time. Rejects with runtimeError. */
  async look(): Promise<void> {
    const { clock } = this.#deps
    if (clock.bootMs() < this.#restsUntilMs) return
    const running = this.#deps.running().filter(({ pod }) => isEvictable(pod))
    if (running.length === 0) return
    const disk = await this.#deps.disk()
    const isShort = isDiskShort(disk)
    const measured = isShort ? running : running.filter(({ pod }) => hasDiskLimit(pod))
    if (measured.length === 0) return
    const startedMs = clock.bootMs()
    const uses = await this.#measure(measured)
    this.#restsUntilMs = clock.bootMs() + Math.min(measureDiskRestMostMs, (clock.bootMs() - startedMs) * measureDiskRest)
    const over = measured.filter((each) => {
      const passed = overLimit(useOf(uses, each))
      if (passed !== undefined) each.evict({ ...passed, isDisruption: false })
      return passed !== undefined
    })
    if (!isShort) return
    const worst = over.length > 0 ? undefined : mostWasteful([...uses.values()], evictLeastBytes)
    if (worst !== undefined) measured.find(({ pod }) => pod === worst.pod)?.evict({ signal: 'nodefs.available', message: pressureMessage(worst, disk.diskAvailableBytes), isDisruption: true })
    // To look sooner would find the disk as short as before, and somebody else to blame for it.
    if (over.length > 0 || worst !== undefined) this.#restsUntilMs = Math.max(this.#restsUntilMs, clock.bootMs() + evictionRestMs)
  }

  async #measure(running: readonly Evictable[]): Promise<ReadonlyMap<Pod, DiskUse>> {
    const folderOf = (pod: Pod, volume: string): string => emptyFolder(this.#deps.podDirectory(identityOf(pod).uid), volume)
    const logOf = (pod: Pod, container: string): string => join(this.#deps.logFolder(pod), container)
    const volumesOf = (pod: Pod): readonly string[] => (specOf(pod).volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined && emptyDir.medium !== 'Memory').map(({ name }) => name)
    const namesOf = (pod: Pod): readonly string[] => containersOf(pod).map(({ container }) => container.name)
    const folders = running.flatMap(({ pod }) => [...volumesOf(pod).map((name) => folderOf(pod, name)), ...namesOf(pod).map((name) => logOf(pod, name))])
    const [bytes, layers, containers] = await Promise.all([folderBytes(folders), this.#deps.writableLayers(), this.#deps.containers()])
    const layersOf = (pod: Pod, name: string): number =>
      containers.filter((each) => each.name === name && each.labels[podUidLabel] === identityOf(pod).uid).reduce((total, { id }) => total + (layers.get(id) ?? 0), 0)
    return new Map(running.map(({ pod }) => [pod, {
      pod,
      folders: new Map(volumesOf(pod).map((name) => [name, bytes.get(folderOf(pod, name)) ?? 0])),
      containers: new Map(namesOf(pod).map((name) => [name, layersOf(pod, name) + (bytes.get(logOf(pod, name)) ?? 0)])),
    }]))
  }
}

const useOf = (uses: ReadonlyMap<Pod, DiskUse>, { pod }: Evictable): DiskUse => uses.get(pod) ?? { pod, folders: new Map(), containers: new Map() }
