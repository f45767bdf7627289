// "Take a copy now": how a move or a backup asks that of a volume, also of one that has no copies otherwise. Each asker
// has an annotation of its own on the PersistentVolume; the answer stands in the record (copies.ts). Pure.
import { isTrue, numberIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import { storedIn, storedText, unlessEmpty } from './stored.ts'

const requestPrefix = 'copy-now.shoal.dev/'

/** A request for a copy whose instant is later than the request. */
export interface CopyRequest {
  /** Who asks, as one word: `move`, `backup`. */
  readonly by: string
  /** Another id is another request. */
  readonly id: string
  /** The holder that is to get it; all holders of the volume if absent. */
  readonly to?: string | undefined
  /** So many of the newest copies that this asker got are not thinned out while the annotation stands; 1 if absent. */
  readonly keep?: number | undefined
  /** The volume's Pods have been ended for it: it waits for their containers, and not for other volumes. */
  readonly isLast?: boolean | undefined
  /**
   * No Pod has the volume for as long as the request stands, so its folder is read as it is, and takes no further room.
   */
  readonly isStill?: boolean | undefined
  /** The files that this copy leaves out (objects/volumes/exclusions.ts). */
  readonly exclude?: readonly string[] | undefined
  /** So many volumes of this node get a request with this id. They are captured at one instant. */
  readonly together?: number | undefined
  /** If no consistent copy can be had, the files are read as they change. */
  readonly acceptsLive?: boolean | undefined
}

/** The name of an asker's annotation. Whoever needs its copies no more removes it. */
export const requestAnnotation = (by: string): string => requestPrefix + by

/** The annotations that make this request, for a patch. */
export const requesting = ({ by, ...rest }: CopyRequest): { readonly [name: string]: string } => ({
  [requestAnnotation(by)]: storedText(rest),
})

/** The request that this JSON says. */
export const requestIn = (value: Json | undefined, by: string): CopyRequest => ({
  by,
  id: stringIn(value, 'id'),
  to: unlessEmpty(stringIn(value, 'to')),
  keep: numberIn(value, 'keep'),
  isLast: isTrue(value, 'isLast') || undefined,
  isStill: isTrue(value, 'isStill') || undefined,
  together: numberIn(value, 'together'),
  acceptsLive: isTrue(value, 'acceptsLive') || undefined,
  ...(stringsIn(value, 'exclude').length === 0 ? {} : { exclude: stringsIn(value, 'exclude') }),
})

/** The requests that stand on a volume, answered or not. */
export function requestsOf(volume: PersistentVolume): readonly CopyRequest[] {
  const names = Object.keys(volume.metadata.annotations ?? {}).filter((name) => name.startsWith(requestPrefix))
  const requests = names.sort().map((name) => requestIn(storedIn(volume, name), name.slice(requestPrefix.length)))
  return requests.filter(({ id }) => id !== '')
}

/** What marks the copies that answer a request. */
export const tagOf = ({ by, id }: Pick<CopyRequest, 'by' | 'id'>): string => `${by}/${id}`
