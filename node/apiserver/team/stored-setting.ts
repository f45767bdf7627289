// A setting of the whole cluster as this peer's copy of the state has it now. Each request asks, so a change holds at
// once and nothing has to watch. Asking costs one look-up; the setting is read, and what reads it is loaded, only when
// it is there and has changed.
import { type Release, speaks } from '../../base/releases.ts'
import { objectIn } from '../../objects/access.ts'
import { decodeObject } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import { settingKey } from '../../objects/team/settings.ts'
import type { StateReader } from '../../store/types.ts'

export interface StoredSettingDeps {
  readonly storage: { readonly store: Pick<StateReader, 'get'> }
  readonly release: () => Release
}

export class StoredSetting<Value> {
  readonly #deps: StoredSettingDeps
  readonly #key: string
  readonly #read: (data: JsonObject) => Promise<Value>
  #known: { readonly bytes: Uint8Array; readonly value: Promise<Value> } | undefined

  /** `read` gets the data of the ConfigMap with this name. */
  constructor(deps: StoredSettingDeps, name: string, read: (data: JsonObject) => Promise<Value>) {
    this.#deps = deps
    this.#key = settingKey(name)
    this.#read = read
  }

  /** Undefined, and no promise, in a cluster that does not have the setting. */
  current(): Promise<Value> | undefined {
    const { storage, release } = this.#deps
    const bytes = storage.store.get(this.#key)?.value
    // A peer of an earlier release lets anybody write it who may write ConfigMaps there.
    if (bytes === undefined || !speaks({ release: release() }, '1.36')) this.#known = undefined
    else if (bytes !== this.#known?.bytes) this.#known = { bytes, value: this.#valueOf(bytes) }
    return this.#known?.value
  }

  async #valueOf(bytes: Uint8Array): Promise<Value> {
    try {
      return await this.#read(objectIn(decodeObject(bytes, undefined, 0), 'data'))
    } catch (error) {
      // The requests that wait for it fail, and the next one tries again.
      this.#known = undefined
      throw error
    }
  }
}
