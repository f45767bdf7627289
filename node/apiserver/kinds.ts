// The kinds that are served now: those that are declared, and those that custom resource definitions of the cluster make. These are read
// from this peer's own copy each time, so a definition holds from the write on.
import type { ResourceDefinition } from '../resources/types.ts'
import type { RequestInfo } from './request-info.ts'
import type { Kinds } from './rest.ts'
import type { Storage } from './storage.ts'

const definitions = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' } as const
const prefix = `/registry/${definitions.group}/${definitions.resource}/`

/** Where the definition of a custom resource lies. */
export const definitionKey = (group: string, resource: string): string => `${prefix}${encodeURIComponent(`${resource}.${group}`)}`

const reading: readonly string[] = ['get', 'list', 'watch']

/** What knows schemas, expressions and paths. */
interface CustomParts {
  readonly customKinds: (typeof import('../resources/custom/kind.ts'))['customKinds']
  readonly checkedDefinitions: ResourceDefinition
}

export class ServedKinds implements Kinds {
  readonly #declared: readonly ResourceDefinition[]
  /** By the name of the resource alone, which few share: a write asks a dozen times, and a key would have to be made each time. */
  readonly #byResource: ReadonlyMap<string, readonly ResourceDefinition[]>
  readonly #storage: Storage
  readonly #made = new WeakMap<Uint8Array, readonly ResourceDefinition[]>()
  #parts: CustomParts | undefined

  constructor(declared: readonly ResourceDefinition[], storage: Storage) {
    this.#declared = declared
    this.#storage = storage
    this.#byResource = Map.groupBy(declared, (kind) => kind.resource)
  }

  /**
   * Resolves when a request can be answered; undefined when it can be at once. What custom resources need takes 15 MiB, so it is loaded
   * only where there are some, or a definition is being written.
   */
  load(info: RequestInfo): Promise<void> | undefined {
    if (this.#parts !== undefined) return undefined
    const isDefining = info.kind === 'resource' && info.group === definitions.group && !reading.includes(info.verb)
    if (!isDefining && this.#storage.store.range(prefix).items.length === 0) return undefined
    return Promise.all([import('../resources/custom/kind.ts'), import('../resources/custom/definition-checks.ts')]).then(([{ customKinds }, { checkedDefinitions }]) => {
      this.#parts = { customKinds, checkedDefinitions }
    })
  }

  get all(): readonly ResourceDefinition[] {
    const parts = this.#parts
    if (parts === undefined) return this.#declared
    return [...this.#declared, ...this.#storage.store.range(prefix).items.flatMap(({ value, revision }) => this.#kindsOf(parts, value, revision))]
  }

  byResource(group: string, version: string, resource: string): ResourceDefinition | undefined {
    const declared = this.#byResource.get(resource)?.find((kind) => kind.group === group && kind.version === version)
    return declared === undefined ? this.#custom(group, resource).find((kind) => kind.version === version) : this.#checked(declared)
  }

  stored(group: string, resource: string): ResourceDefinition | undefined {
    return this.#byResource.get(resource)?.find((kind) => kind.group === group) ?? this.#custom(group, resource)[0]
  }

  #checked(kind: ResourceDefinition): ResourceDefinition {
    return this.#parts !== undefined && kind.group === definitions.group ? this.#parts.checkedDefinitions : kind
  }

  #custom(group: string, resource: string): readonly ResourceDefinition[] {
    const found = this.#parts === undefined ? undefined : this.#storage.store.get(definitionKey(group, resource))
    return this.#parts === undefined || found === undefined ? [] : this.#kindsOf(this.#parts, found.value, found.revision)
  }

  #kindsOf(parts: CustomParts, value: Uint8Array, revision: number): readonly ResourceDefinition[] {
    const known = this.#made.get(value)
    if (known !== undefined) return known
    const made = parts.customKinds(this.#storage.decode(parts.checkedDefinitions, { value, revision }))
    this.#made.set(value, made)
    return made
  }
}
