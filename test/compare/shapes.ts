// Reads the shapes: valid objects, in the YAML files of the folder beside this file. README.md says how one is written.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadAll } from 'js-yaml'
import { objectsIn, stringIn, withFields } from '../../node/objects/access.ts'
import type { JsonObject } from '../../node/objects/json.ts'

/** A valid object, of which one field at a time is changed. */
export interface Shape {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly object: JsonObject
  /** Objects that are made before and removed after. */
  readonly needs: readonly JsonObject[]
  /** If it is the body of a subresource of the last of those: `scale`, `eviction`. */
  readonly subresource: string
}

const folder = join(import.meta.dirname, 'shapes')

function shapeOf(document: JsonObject): Shape {
  return {
    apiVersion: stringIn(document, 'apiVersion'),
    kind: stringIn(document, 'kind'),
    name: stringIn(document, 'metadata', 'name'),
    object: withFields(document, { compare: undefined }),
    needs: objectsIn(document, 'compare', 'needs'),
    subresource: stringIn(document, 'compare', 'subresource'),
  }
}

/** The objects of a YAML file. */
export const readObjects = (file: string): readonly JsonObject[] =>
  JSON.parse(JSON.stringify(loadAll(readFileSync(file, 'utf8')).filter(Boolean)))

/** All shapes. Those of Pods come first: there the fields that they share with templates get all values. */
export function readShapes(): readonly Shape[] {
  const shapes = readdirSync(folder)
    .sort()
    .flatMap((file) => readObjects(join(folder, file)))
    .map(shapeOf)
  return [...shapes.filter(({ kind }) => kind === 'Pod'), ...shapes.filter(({ kind }) => kind !== 'Pod')]
}
