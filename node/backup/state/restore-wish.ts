// What a user asks of a restore, and which objects of the backup that selects. Pure.
import type { Place } from '../restoring/staying.ts'
import { type LabelSelector, parseLabelSelector } from '../../objects/selector.ts'
import { badSelector } from '../errors.ts'
import type { PlaceFields } from './place-secrets.ts'
import type { Backup } from '../file/types.ts'
import type { Candidate } from '../restoring/order.ts'

/** What is to be restored, and how. */
export interface RestoreWish {
  /** Who restores, for the journal of changes. */
  readonly user?: string | undefined
  /** Only what is in this namespace, with the namespace itself and the volumes of its claims. */
  readonly namespace?: string | undefined
  /** Only objects with these labels. */
  readonly selector?: string | undefined
  readonly passphrase?: string | undefined
  /** Only says what would happen. */
  readonly isTrial: boolean
  /** Objects that are there may be set back; otherwise it does nothing if there are such, and says so. */
  readonly mayChange: boolean
  /** The caller restores the host folders. */
  readonly skipsFolders?: boolean | undefined
  readonly withoutSecrets: boolean
  /** The cluster goes on to sign by the keys in the file. */
  readonly takesKeys: boolean
  /** The folder or bucket that the file is from, which has the data of its volumes. */
  readonly source?: PlaceFields | undefined
  /** No file was named: copies that claims have kept there since the backup are taken, too. */
  readonly wantsNewest?: boolean | undefined
  /** Claims whose data is not found begin empty; otherwise nothing is done if there are such. */
  readonly withoutVolumes?: boolean | undefined
  /** Each is `OLD=NEW`: the node that gets the host folders of one that is gone. */
  readonly nodes?: readonly string[] | undefined
}

/** Checks that the caller adds to a restore. Each may refuse it by throwing. */
export interface Review {
  /** Called before anything is changed, also in a dry run. */
  selected(backup: Backup, wanted: readonly Candidate[]): Promise<void>
  /** Called when the images are there, before the first object is written. `reverted` will be overwritten. */
  beforeWriting(reverted: readonly Candidate[]): Promise<void>
}

/** For a caller that has made its checks before. */
export const noReview: Review = { selected: () => Promise.resolve(), beforeWriting: () => Promise.resolve() }

/** What is in another namespace does not matter. */
export const mayNeed = ({ namespace }: Place, wish: RestoreWish): boolean =>
  wish.namespace === undefined || namespace === '' || namespace === wish.namespace

/** The label selector of a wish, if it has one. Throws SHOAL_BAD_SELECTOR. */
export function selectorIn({ selector }: RestoreWish): LabelSelector | undefined {
  if (selector === undefined) return undefined
  const parsed = parseLabelSelector(selector)
  if (!parsed.ok) throw badSelector.make({ selector, why: parsed.message })
  return parsed.value
}
