// The kinds that are served now: the declared ones that the cluster's release has, and those that its custom resource definitions make.
// Both are read from this peer's own copy each time, so they hold from the write on.
import type { Release } from '../base/releases.ts'
import { hasResource } from '../objects/releases/changes.ts'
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

/** The declared kinds of one release. */
interface Declared {
  readonly release: Release
  readonly all: readonly ResourceDefinition[]
  /** By the name of the resource alone, which few share: a write asks a dozen times, and a key would have to be made each time. */
  readonly byResource: ReadonlyMap<string, readonly ResourceDefinition[]>
}

function declaredIn(release: Release, kinds: readonly ResourceDefinition[]): Declared {
  const all = kinds.filter(({ group, version, resource }) => hasResource(release, group, version, resource))
  return { release, all, byResource: Map.groupBy(all, (kind) => kind.resource) }
}

export class ServedKinds implements Kinds {
  readonly #ofBuild: readonly ResourceDefinition[]
  readonly #release: () => Release
  #ofRelease: Declared
  readonly #storage: Storage
  readonly #made = new WeakMap<Uint8Array, readonly ResourceDefinition[]>()
  /** Declared kinds whose checks have been loaded, with these. */
  readonly #withChecks = new Map<ResourceDefinition, ResourceDefinition>()
  #parts: CustomParts | undefined

  constructor(declared: readonly ResourceDefinition[], storage: Storage, release: () => Release) {
    this.#ofBuild = declared
    this.#release = release
    this.#ofRelease = declaredIn(release(), declared)
    this.#storage = storage
  }

  get #declared(): Declared {
    const release = this.#release()
    if (release !== this.#ofRelease.release) this.#ofRelease = declaredIn(release, this.#ofBuild)
    return this.#ofRelease
  }

  /** Resolves when a request can be answered; undefined when it can be at once. */
  load(info: RequestInfo): Promise<unknown> | undefined {
    const custom = this.#loadCustom(info)
    const checks = this.#loadChecks(info)
    return custom === undefined ? checks : Promise.all([custom, checks])
  }

  #loadChecks(info: RequestInfo): Promise<unknown> | undefined {
    if (info.kind !== 'resource' || reading.includes(info.verb)) return undefined
    const kind = this.#declared.byResource.get(info.resource)?.find(({ group, version }) => group === info.group && version === info.version)
    if (kind === undefined || this.#withChecks.has(kind)) return undefined
    return kind.loadChecked?.().then((checked) => this.#withChecks.set(kind, checked))
  }

  /** What custom resources need takes 15 MiB, so it is loaded only where there are some, or a definition is being written. */
  #loadCustom(info: RequestInfo): Promise<void> | undefined {
    if (this.#parts !== undefined) return undefined
    const isDefining = info.kind === 'resource' && info.group === definitions.group && !reading.includes(info.verb)
    if (!isDefining && this.#storage.store.range(prefix).items.length === 0) return undefined
    return Promise.all([import('../resources/custom/kind.ts'), import('../resources/custom/definition-checks.ts')]).then(([{ customKinds }, { checkedDefinitions }]) => {
      this.#parts = { customKinds, checkedDefinitions }
    })
  }

  get all(): readonly ResourceDefinition[] {
    const parts = this.#parts
    if (parts === undefined) return this.#declared.all
    return [...this.#declared.all, ...this.#storage.store.range(prefix).items.flatMap(({ value, revision }) => this.#kindsOf(parts, value, revision))]
  }

  byResource(group: string, version: string, resource: string): ResourceDefinition | undefined {
    const declared = this.#declared.byResource.get(resource)?.find((kind) => kind.group === group && kind.version === version)
    return declared === undefined ? this.#custom(group, resource).find((kind) => kind.version === version) : this.#checked(declared)
  }

  stored(group: string, resource: string): ResourceDefinition | undefined {
    return this.#declared.byResource.get(resource)?.find((kind) => kind.group === group) ?? this.#custom(group, resource)[0]
  }

  #checked(kind: ResourceDefinition): ResourceDefinition {
    return this.#parts !== undefined && kind.group === definitions.group ? this.#parts.checkedDefinitions : this.#withChecks.get(kind) ?? kind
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
