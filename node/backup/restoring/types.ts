// What may become of one object of a backup when it is restored.
import type { JsonObject } from '../../objects/json.ts'

/** An object that is written. */
export interface Put {
  readonly key: string
  readonly object: JsonObject
}

export type Outcome =
  /**
   * All in one transaction. `data`: a claim gets what was found of its data, or begins empty although the backup was to
   * have that.
   */
  | {
      readonly kind: 'make'
      readonly puts: readonly Put[]
      readonly note?: string
      readonly data?: 'found' | 'missing'
    }
  /** By the API, as somebody would who makes it for the first time. */
  | { readonly kind: 'create'; readonly object: JsonObject }
  /** `fields` are those that differ. */
  | { readonly kind: 'change'; readonly puts: readonly Put[]; readonly fields: readonly string[] }
  /** It is as it was, or what is there now counts more. */
  | { readonly kind: 'keep' }
