// What the kubelet that fills a volume from copies says of its work, on the volume. Pure.
import { stringIn } from '../../../objects/access.ts'
import type { PersistentVolume } from '../../../objects/generated/core-v1.ts'
import { type Copy, sourcesOf } from '../copies.ts'
import { filling } from '../../../objects/volumes/replacement.ts'
import { readNote, writeNote } from './notes.ts'

/** How far the kubelet is with the copies that the volume names. */
export type Filling =
  | { readonly state: 'working'; readonly message: string }
  /** The folder holds this copy, and is on disk. */
  | { readonly state: 'filled'; readonly copy: Copy }
  /** None of them can be read. */
  | { readonly state: 'failed'; readonly message: string }

/** A text that changes when the volume names other copies. */
export const orderOf = (volume: PersistentVolume): string => sourcesOf(volume)[0]?.id ?? ''

/** The annotation that says this about the copies that the volume names. */
export function fillingAnnotation(volume: PersistentVolume, said: Filling): { readonly [name: string]: string } {
  const fields = said.state === 'filled' ? { state: said.state, copy: said.copy.id } : said
  return { [filling]: writeNote({ order: orderOf(volume), ...fields }) }
}

/** What the kubelet has said about the copies that the volume names now; undefined if nothing yet. */
export function fillingOf(volume: PersistentVolume): Filling | undefined {
  const note = readNote(volume.metadata.annotations?.[filling])
  if (stringIn(note, 'order') !== orderOf(volume)) return undefined
  const state = stringIn(note, 'state')
  if (state === 'working' || state === 'failed') return { state, message: stringIn(note, 'message') }
  const copy = sourcesOf(volume).find(({ id }) => id === stringIn(note, 'copy'))
  return state === 'filled' && copy !== undefined ? { state, copy } : undefined
}
