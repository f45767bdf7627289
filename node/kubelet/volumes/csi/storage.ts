// All that the kubelet has to do with storage drivers, put together: the drivers of this machine, the volumes that they
// make, and what the API is told of both. The folders that charts mount must exist before it starts.
import type { Clock } from '../../../base/clock.ts'
import type { Logger } from '../../../base/logger.ts'
import type { Client } from '../../../client/client.ts'
import type { EventRecorder } from '../../../client/event-recorder.ts'
import type { Node } from '../../../objects/generated/core-v1.ts'
import { sharedFolder } from '../../known-folders.ts'
import { machineLife } from '../../../platform/process-table.ts'
import type { TokenKeeper } from '../tokens.ts'
import { CsiDrivers } from './drivers.ts'
import { CsiPlaces } from './places.ts'
import { UsedVolumes } from './used-volumes.ts'
import { CsiVolumes, type CsiVolumesDeps } from './volumes.ts'

export interface CsiStorageDeps {
  readonly client: Client
  readonly clock: Clock
  readonly logger: Logger
  readonly recorder: EventRecorder
  readonly tokens: TokenKeeper
  /** This peer's Node, as far as it is known. */
  readonly node: () => Node | undefined
  /** A volume of the Pod that took long is there now, or cannot be had. */
  readonly wake: (podUid: string) => void
  /** Ends a Pod that can never start here. */
  readonly refuse?: CsiVolumesDeps['refuse']
}

export interface CsiStorageOptions {
  readonly nodeName: string
  readonly dataDirectory: string
  /** Where charts look for the folders of a kubelet. */
  readonly knownDirectory: string
}

export class CsiStorage {
  readonly deps: CsiStorageDeps
  readonly drivers: CsiDrivers
  readonly #options: CsiStorageOptions
  readonly #used: UsedVolumes
  #volumes: Promise<CsiVolumes> | undefined

  constructor(deps: CsiStorageDeps, options: CsiStorageOptions) {
    this.deps = deps
    this.#options = options
    this.drivers = new CsiDrivers(deps, options.nodeName)
    this.#used = new UsedVolumes(deps, options.nodeName)
  }

  async stop(): Promise<void> {
    await Promise.all([this.drivers.stop(), this.#used.stop()])
  }

  /** The Node has changed. */
  async look(): Promise<void> {
    await this.volumes()
    this.drivers.look()
    this.#used.look()
  }

  /** The volumes, once it is known where they lie, and which ones an earlier daemon has left in use. */
  volumes(): Promise<CsiVolumes> {
    this.#volumes ??= this.#find().catch((error: unknown) => {
      this.#volumes = undefined
      throw error
    })
    return this.#volumes
  }

  async #find(): Promise<CsiVolumes> {
    const { knownDirectory, dataDirectory, nodeName } = this.#options
    const [pods, plugins] = await Promise.all(
      ['pods', 'plugins'].map((name) => sharedFolder(knownDirectory, dataDirectory, name)),
    )
    const places = new CsiPlaces({ pods: pods ?? '', plugins: plugins ?? '' }, nodeName, machineLife())
    this.#used.look(await places.attached())
    return new CsiVolumes(
      { ...this.deps, transport: this.deps.client.transport, drivers: this.drivers, used: this.#used, places },
      nodeName,
    )
  }
}
