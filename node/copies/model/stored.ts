// How the annotations about copies are stored: as JSON with a version. Anybody who may write a PersistentVolume can
// change them, and a guest writes its own, so what cannot be read counts as absent. Pure.
import { numberIn } from '../../objects/access.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'

const version = 1

/** The text of an annotation that says this. */
export const storedText = (value: object): string => JSON.stringify({ version, ...value })

/** What a text says as JSON; undefined if it is none. */
export function jsonIn(text: string): Json | undefined {
  try {
    return JSON.parse(text)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return undefined
  }
}

/** What an annotation of the volume says; undefined without it, or if it is not of this version. */
export function storedIn(volume: PersistentVolume, annotation: string): Json | undefined {
  const value = jsonIn(volume.metadata.annotations?.[annotation] ?? 'null')
  return numberIn(value, 'version') === version ? value : undefined
}

/** A text, or undefined for an empty one. */
export const unlessEmpty = (text: string): string | undefined => (text === '' ? undefined : text)
