// Where volumes of storage drivers lie, and what is written beside them, so that a later daemon takes down what this
// one has set up, and only that. The layout is the reference's, where drivers and people look for it, under the folders
// that charts mount. Each volume has a home for what all its Pods share, with the place where the driver stages it;
// each Pod has a mark and a target of its own:
//
//   folder: pods/UID/volumes/kubernetes.io~csi/NAME/{vol_data.json, mount}   home: plugins/kubernetes.io/csi/DRIVER/HASH/{vol_data.json, globalmount}
//   device: pods/UID/volumeDevices/kubernetes.io~csi/NAME -> target          home: plugins/kubernetes.io/csi/volumeDevices/NAME/data/vol_data.json,
//                                                                            staged in volumeDevices/staging/NAME, target volumeDevices/publish/NAME/UID
//
// NAME is that of the PersistentVolume, or of the Pod's volume if the Pod itself declares it.
import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rm, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { expecting, ifMissing } from '../../../platform/failures.ts'
import { writeFileAtomic } from '../../../platform/files/atomic-write.ts'
import { removeUnmounted } from '../mount-table.ts'

/** One volume of a driver for one Pod. */
export interface PlacedVolume {
  readonly podUid: string
  readonly name: string
  readonly driver: string
  readonly handle: string
  readonly isDevice: boolean
  /** What the Node's status calls it; missing if it needs no attachment. */
  readonly attachedAs?: string | undefined
}

/** Both as drivers see them. */
export interface CsiRoots {
  readonly pods: string
  readonly plugins: string
}

/** What vol_data.json says; the first five fields are the reference's. */
interface VolumeData {
  readonly specVolID: string
  readonly volumeHandle: string
  readonly driverName: string
  readonly nodeName: string
  readonly volumeLifecycleMode?: string
  readonly attachedAs?: string
  /** How far the driver has come with staging it, as in Progress. */
  readonly staging?: string
}

/**
 * How far a driver has come: it was not asked; it was, and nobody knows what it has done, for it failed or the machine
 * has started anew; or it has done it.
 */
export type Progress = 'none' | 'begun' | 'done'

const escaped = 'kubernetes.io~csi'
const dataFile = 'vol_data.json'
const usersFolder = 'users'

/**
 * A machine that loses its power may leave an empty file. Nothing of the volume is mounted then, and it counts as
 * missing.
 */
async function readData(folder: string): Promise<VolumeData | undefined> {
  const text = await readFile(join(folder, dataFile), 'utf8').catch(ifMissing(''))
  return text === '' ? undefined : JSON.parse(text)
}

async function writeWhole(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o750 })
  await writeFileAtomic(path, text, { flush: true })
}

export class CsiPlaces {
  readonly #roots: CsiRoots
  readonly #nodeName: string
  /** Stands for this life of the machine: what was mounted in another one is gone. */
  readonly #life: string

  constructor(roots: CsiRoots, nodeName: string, life: string) {
    this.#roots = roots
    this.#nodeName = nodeName
    this.#life = life
  }

  /** Where the driver shows the volume to the Pod. */
  target({ podUid, name, isDevice }: PlacedVolume): string {
    return isDevice ? join(this.#devices(), 'publish', name, podUid) : join(this.#marks(podUid, false), name, 'mount')
  }

  /** Where the driver stages it for all Pods. */
  staging(volume: PlacedVolume): string {
    return volume.isDevice ? join(this.#devices(), 'staging', volume.name) : join(this.#home(volume), 'globalmount')
  }

  /** Notes that the Pod has the volume, before anything is done. */
  async begin(volume: PlacedVolume): Promise<void> {
    const { podUid, name, driver, handle, isDevice, attachedAs } = volume
    const data: VolumeData = {
      specVolID: name,
      volumeHandle: handle,
      driverName: driver,
      nodeName: this.#nodeName,
      ...(attachedAs === undefined ? {} : { attachedAs }),
    }
    // The Pod's mark comes first: what has none is never taken down.
    const mark = join(this.#marks(podUid, isDevice), name)
    if (isDevice) {
      await mkdir(dirname(mark), { recursive: true, mode: 0o750 })
      await symlink(this.target(volume), mark).catch(expecting(['EEXIST'], undefined))
    } else await writeWhole(join(mark, dataFile), JSON.stringify(data))
    const home = this.#home(volume)
    if ((await readData(home)) === undefined) await writeWhole(join(home, dataFile), JSON.stringify(data))
    const user = this.#user(volume)
    if ((await readFile(user).catch(ifMissing(undefined))) === undefined) await writeWhole(user, '')
    await mkdir(dirname(this.target(volume)), { recursive: true, mode: 0o750 })
  }

  /** How far the volume is staged for all Pods. */
  async staged(volume: PlacedVolume): Promise<Progress> {
    return this.#progress((await readData(this.#home(volume)))?.staging)
  }

  async noteStaged(volume: PlacedVolume, progress: Progress): Promise<void> {
    const home = this.#home(volume)
    await writeWhole(
      join(home, dataFile),
      JSON.stringify({ ...(await readData(home)), staging: this.#noted(progress) }),
    )
  }

  /** How far the Pod has the volume. */
  async published(volume: PlacedVolume): Promise<Progress> {
    return this.#progress(await readFile(this.#user(volume), 'utf8').catch(ifMissing(undefined)))
  }

  notePublished(volume: PlacedVolume, progress: 'begun' | 'done'): Promise<void> {
    return writeWhole(this.#user(volume), this.#noted(progress))
  }

  /** The Pod's volumes, whoever noted them. */
  async ofPod(podUid: string): Promise<readonly PlacedVolume[]> {
    const found = await Promise.all(
      [true, false].map(async (isDevice) => {
        const names = await readdir(this.#marks(podUid, isDevice)).catch(ifMissing([]))
        return Promise.all(
          names.map(async (name): Promise<readonly PlacedVolume[]> => {
            const data = await readData(
              isDevice ? join(this.#devices(), name, 'data') : join(this.#marks(podUid, false), name),
            )
            return data === undefined
              ? []
              : [
                  {
                    podUid,
                    name,
                    isDevice,
                    driver: data.driverName,
                    handle: data.volumeHandle,
                    attachedAs: data.attachedAs,
                  },
                ]
          }),
        )
      }),
    )
    return found.flat(2)
  }

  /** The Pod has let go of the volume. True if no other one has it. */
  async endUse(volume: PlacedVolume): Promise<boolean> {
    await rm(this.#user(volume), { force: true })
    return (await readdir(dirname(this.#user(volume))).catch(ifMissing([]))).length === 0
  }

  /** Nobody on this machine has the volume any more. Rejects with folderInUse if something is still mounted there. */
  async removeHome(volume: PlacedVolume): Promise<void> {
    await removeUnmounted(this.staging(volume))
    const home = this.#home(volume)
    await removeUnmounted(volume.isDevice ? dirname(home) : home)
    if (volume.isDevice) await removeUnmounted(dirname(this.target(volume)))
  }

  /** The last step: nothing is left of the volume for the Pod. */
  async end(volume: PlacedVolume): Promise<void> {
    await removeUnmounted(this.target(volume))
    await removeUnmounted(join(this.#marks(volume.podUid, volume.isDevice), volume.name))
  }

  /** What the Node's status is to list of volumes that were set up before this daemon. */
  async attached(): Promise<readonly string[]> {
    const list = async (folder: string): Promise<readonly string[]> =>
      (await readdir(folder).catch(ifMissing([]))).map((name) => join(folder, name))
    // Never further down: there the volumes themselves are mounted.
    const drivers = (await list(join(this.#roots.plugins, 'kubernetes.io/csi'))).filter(
      (path) => path !== this.#devices(),
    )
    const homes = [
      ...(await Promise.all(drivers.map(list))).flat(),
      ...(await list(this.#devices())).map((path) => join(path, 'data')),
    ]
    return (await Promise.all(homes.map(readData))).flatMap((data) => data?.attachedAs ?? [])
  }

  #noted(progress: Progress): string {
    if (progress === 'none') return ''
    return progress === 'done' ? this.#life : progress
  }

  #progress(noted = ''): Progress {
    return noted === '' ? 'none' : noted === this.#life ? 'done' : 'begun'
  }

  #devices(): string {
    return join(this.#roots.plugins, 'kubernetes.io/csi/volumeDevices')
  }

  #home({ name, driver, handle, isDevice }: PlacedVolume): string {
    return isDevice
      ? join(this.#devices(), name, 'data')
      : join(this.#roots.plugins, 'kubernetes.io/csi', driver, createHash('sha256').update(handle).digest('hex'))
  }

  #user(volume: PlacedVolume): string {
    return join(this.#home(volume), usersFolder, `${volume.podUid}.${volume.name}`)
  }

  #marks(podUid: string, isDevice: boolean): string {
    return join(this.#roots.pods, podUid, isDevice ? 'volumeDevices' : 'volumes', escaped)
  }
}
