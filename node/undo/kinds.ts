// What the keys of the state mean to people: kinds by their names, also those of custom resources, and objects as the
// API shows them. The journal has objects of kinds that were deleted since, so definitions can be added. Pure.
import { objectsIn, stringIn, stringsIn, withFields } from '../objects/access.ts'
import { decodeObject } from '../objects/encoding.ts'
import type { JsonObject } from '../objects/json.ts'
import { rootShape, untyped, type Shape } from '../objects/patch/shape.ts'
import { storedVersionOf, withoutStoredVersion } from '../resources/custom/stored-version.ts'
import type { ResourceDefinition } from '../resources/types.ts'
import type { StoredValue } from '../store/types.ts'

/** A kind as people name it. */
export interface KindNames {
  readonly group: string
  readonly version: string
  readonly resource: string
  readonly kind: string
  readonly namespaced: boolean
  /** All in small letters. */
  readonly names: readonly string[]
  /** How its fields are told apart. */
  readonly shape: Shape
}

/** Where an object is. */
export interface Place {
  readonly group: string
  readonly resource: string
  /** Empty for what is in none. */
  readonly namespace: string
  readonly name: string
}

/** `/registry/<group>/<resource>/[<namespace>/]<name>`. */
export function placeOf(key: string): Place {
  const [group = '', resource = '', ...rest] = key.split('/').slice(2).map(decodeURIComponent)
  return {
    group: group === 'core' ? '' : group,
    resource,
    namespace: rest.length > 1 ? (rest[0] ?? '') : '',
    name: rest.at(-1) ?? '',
  }
}

const namesOf = (group: string, names: readonly string[]): readonly string[] => {
  const small = [...new Set(names.filter((name) => name !== '').map((name) => name.toLowerCase()))]
  return [...small, ...(group === '' ? [] : small.map((name) => `${name}.${group}`))]
}

function customKind(definition: JsonObject): KindNames {
  const [group, resource, kind] = [
    stringIn(definition, 'spec', 'group'),
    stringIn(definition, 'spec', 'names', 'plural'),
    stringIn(definition, 'spec', 'names', 'kind'),
  ]
  const stored = objectsIn(definition, 'spec', 'versions').find((version) => version['storage'] === true)
  return {
    group,
    resource,
    kind,
    version: stringIn(stored, 'name'),
    namespaced: stringIn(definition, 'spec', 'scope') === 'Namespaced',
    shape: untyped,
    names: namesOf(group, [
      resource,
      kind,
      stringIn(definition, 'spec', 'names', 'singular'),
      ...stringsIn(definition, 'spec', 'names', 'shortNames'),
    ]),
  }
}

export class KindTable {
  readonly #kinds = new Map<string, KindNames>()

  constructor(declared: readonly ResourceDefinition[]) {
    // Objects lie in the form of the kind that is stored as itself.
    for (const { group, version, resource, singular, kind, shortNames, namespaced, definition, storedAs } of declared) {
      if (storedAs !== undefined || this.#kinds.has(`${group}/${resource}`)) continue
      this.#kinds.set(`${group}/${resource}`, {
        group,
        version,
        resource,
        kind,
        namespaced,
        shape: rootShape(definition),
        names: namesOf(group, [resource, singular, kind, ...shortNames]),
      })
    }
  }

  /** Adds what a CustomResourceDefinition defines. */
  define(definition: JsonObject): void {
    const kind = customKind(definition)
    this.#kinds.set(`${kind.group}/${kind.resource}`, kind)
  }

  of({ group, resource }: Pick<Place, 'group' | 'resource'>): KindNames {
    return (
      this.#kinds.get(`${group}/${resource}`) ?? {
        group,
        version: 'v1',
        resource,
        kind: resource,
        namespaced: true,
        names: namesOf(group, [resource]),
        shape: untyped,
      }
    )
  }

  /** Where the API has the object's kind, in the object's namespace. Undefined for a kind that nobody knows. */
  pathOf(object: JsonObject): string | undefined {
    const apiVersion = stringIn(object, 'apiVersion')
    const kind = this.#called(apiVersion, stringIn(object, 'kind'))
    if (kind === undefined) return undefined
    const namespace = kind.namespaced
      ? `/namespaces/${encodeURIComponent(stringIn(object, 'metadata', 'namespace'))}`
      : ''
    return `${kind.group === '' ? '/api' : '/apis'}/${apiVersion}${namespace}/${kind.resource}`
  }

  /** Where the state has an object that another names as its owner. */
  keyOf({
    apiVersion,
    kind,
    name,
    namespace,
  }: {
    readonly apiVersion: string
    readonly kind: string
    readonly name: string
    readonly namespace: string
  }): string | undefined {
    const known = this.#called(apiVersion, kind)
    if (known === undefined) return undefined
    const within = known.namespaced ? `${encodeURIComponent(namespace)}/` : ''
    return `/registry/${known.group === '' ? 'core' : known.group}/${known.resource}/${within}${encodeURIComponent(name)}`
  }

  #called(apiVersion: string, kind: string): KindNames | undefined {
    const group = apiVersion.includes('/') ? apiVersion.slice(0, apiVersion.indexOf('/')) : ''
    return [...this.#kinds.values()].find((one) => one.group === group && one.kind === kind)
  }

  /** The kinds that a word can mean, such as `deploy`. */
  named(word: string): readonly KindNames[] {
    return [...this.#kinds.values()].filter(({ names }) => names.includes(word.toLowerCase()))
  }

  /** The object of a stored form, as the API shows it. */
  read({ key, value, revision }: Pick<StoredValue, 'key' | 'value' | 'revision'>): JsonObject {
    const { group, version, kind } = this.of(placeOf(key))
    const stored = decodeObject(value, { apiVersion: '', kind }, revision)
    const own = storedVersionOf(stored) || version
    return withFields(withoutStoredVersion(stored), { apiVersion: group === '' ? own : `${group}/${own}` })
  }
}
