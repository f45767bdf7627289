// Records that stand in annotations while a volume is replaced: JSON with a version. People can write annotations, so
// one that cannot be read counts as absent. Pure.
import { isObject } from '../../../objects/encoding.ts'
import type { Json, JsonObject } from '../../../objects/json.ts'

const version = 1

/** The text of the annotation. */
export const writeNote = (fields: object): string => JSON.stringify({ version, ...fields })

/** The fields of the annotation; undefined if there is none of this version. */
export function readNote(text: string | undefined): JsonObject | undefined {
  if (text === undefined) return undefined
  try {
    const note: Json = JSON.parse(text)
    return isObject(note) && note['version'] === version ? note : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}
