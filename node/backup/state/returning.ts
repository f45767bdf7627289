// An object of a backup that may be restored, parsed only when it is needed.
import { required } from '../../../protocol/base/assert.ts'
import type { ReadEntry } from '../file/types.ts'
import { type Candidate, kinshipOf } from '../restoring/order.ts'
import type { Place } from '../restoring/staying.ts'
import type { JsonObject } from '../../objects/json.ts'

/** A candidate whose object stays in the text of the backup until it is wanted. */
export class Returning implements Candidate {
  readonly place: Place
  readonly uid: string
  readonly owners: readonly string[]
  readonly #entry: ReadEntry

  constructor(entry: ReadEntry, place: Place, object: JsonObject) {
    this.#entry = entry
    this.place = place
    const { uid, owners } = kinshipOf(object)
    this.uid = uid
    this.owners = owners
  }

  get key(): string {
    return this.#entry.key
  }

  get object(): JsonObject {
    return required(this.#entry.object, 'an object that was there before')
  }
}
