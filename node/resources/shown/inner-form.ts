// Parts of Pods, claims and volumes as the reference server prints them in messages: as its inner types, with every
// field, set or not, under the name that it has in Go.
import { required } from '../../../protocol/base/assert.ts'
import { objectIn, valueIn, withFields } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import { innerTable } from '../generated/inner-table.ts'
import type { Json, JsonObject } from '../../objects/json.ts'

/** The types that messages show. */
export type InnerType =
  | 'ObjectMeta'
  | 'PodSpec'
  | 'EphemeralContainer'
  | 'NodeSelectorTerm'
  | 'PersistentVolumeClaimSpec'
  | 'PersistentVolumeSpec'
  | 'PersistentVolumeSource'
  | 'VolumeNodeAffinity'

interface InnerField {
  readonly name: string
  /** Where the published object has its value. */
  readonly path: readonly string[]
  /** Undefined if it is left out then. */
  readonly unset: Json | undefined
  /** The type of the value or of its items; empty for plain values. */
  readonly holds: string
}

function parseField(text: string): InnerField {
  const [name = '', unset = '', holds = '', path = name.charAt(0).toLowerCase() + name.slice(1)] = text.split(':')
  return { name, path: path.split('.'), unset: unset === '' ? undefined : JSON.parse(unset), holds }
}

const parsed = new Map<string, readonly InnerField[]>()

/** Only refusals need a type, so each stays text until then. */
function fieldsOf(type: string): readonly InnerField[] {
  const lineOf = (): string =>
    required(
      innerTable.split('\n').find((line) => line.startsWith(`${type} `)),
      `the inner type ${type}`,
    )
  return parsed.getOrInsertComputed(type, () => lineOf().split(' ').slice(1).map(parseField))
}

/** The inner type has these in the security context. */
function withHostSettingsMoved(spec: JsonObject): JsonObject {
  const { hostNetwork, hostPID, hostIPC, shareProcessNamespace, hostUsers } = spec
  const securityContext = withFields(objectIn(spec, 'securityContext'), {
    hostNetwork,
    hostPID,
    hostIPC,
    shareProcessNamespace,
    hostUsers,
  })
  return withFields(spec, { securityContext })
}

function printed(type: string, value: Json | undefined): Json | undefined {
  if (type === '') return value
  if (Array.isArray(value)) return value.map((item: Json) => printed(type, item) ?? null)
  if (!isObject(value)) return value
  const object = type === 'PodSpec' ? withHostSettingsMoved(value) : value
  return Object.fromEntries(
    fieldsOf(type).map(({ name, path, unset, holds }) => [name, printed(holds, valueIn(object, ...path) ?? unset)]),
  )
}

/** A value of that type, or a list of them, in the inner form. */
export const innerForm = (type: InnerType, value: Json | undefined): Json => printed(type, value) ?? null
