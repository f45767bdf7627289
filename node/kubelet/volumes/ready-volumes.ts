// Which volumes of which Pods are set up here, and where, for whoever counts or measures them. A daemon that has just
// started knows them when it has looked after its Pods for the first time.
import type { Volume } from '../../objects/generated/core-v1.ts'
import type { Room } from './guarded-paths.ts'

export interface ReadyVolume {
  readonly plugin: string
  /** Where it lies on this machine. */
  readonly path: string
  /** Whether nothing else of the machine can lie in it. */
  readonly isApart?: boolean | undefined
  /** For kinds that know better than the file system how much room it has; undefined if nobody knows. */
  readonly measure?: (() => Promise<Room | undefined>) | undefined
  /** The claim that it stands for. */
  readonly claim: { readonly namespace: string; readonly name: string } | undefined
  /** The name of that claim's PersistentVolume. */
  readonly persistentName?: string | undefined
}

/** What the reference calls those who set up a volume where it is not simply the name of the field. */
const pluginNames: ReadonlyMap<string, string> = new Map([
  ['emptyDir', 'empty-dir'],
  ['hostPath', 'host-path'],
  ['downwardAPI', 'downward-api'],
  ['persistentVolumeClaim', 'persistent-claim'],
])

/** Who sets up a volume, in the words of the reference's metrics. Pure. */
export function pluginOf(volume: Volume): string {
  const source = Object.entries(volume).find(([key, value]) => key !== 'name' && value !== undefined)?.[0] ?? ''
  return `kubernetes.io/${pluginNames.get(source) ?? source.toLowerCase()}`
}

export class ReadyVolumes {
  readonly #ready = new Map<string, Map<string, ReadyVolume>>()

  /** One that is there already stays the same object, for whoever remembers something of it. */
  add(podUid: string, volume: string, ready: ReadyVolume): void {
    const own = this.#ready.get(podUid) ?? new Map<string, ReadyVolume>()
    const known = own.get(volume)
    this.#ready.set(
      podUid,
      known !== undefined && known.path === ready.path && known.plugin === ready.plugin ? own : own.set(volume, ready),
    )
  }

  /** By Pod, then by name. */
  byPod(): ReadonlyMap<string, ReadonlyMap<string, ReadyVolume>> {
    return this.#ready
  }

  get(podUid: string, volume: string): ReadyVolume | undefined {
    return this.#ready.get(podUid)?.get(volume)
  }

  /** The Pod's volumes are taken down. */
  remove(podUid: string): void {
    this.#ready.delete(podUid)
  }

  list(): readonly ReadyVolume[] {
    return [...this.#ready.values()].flatMap((own) => [...own.values()])
  }
}
