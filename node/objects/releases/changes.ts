// What is not the same in all releases of Kubernetes that a cluster can speak: resources, fields and values that came
// later, fields whose zero is written differently, and fields of features that are off. It is data; held-back.ts and
// spelling.ts apply it.
import { required } from '../../../protocol/base/assert.ts'
import { releaseNamed, speaks } from '../../base/releases.ts'
import type { Release } from '../../base/releases.ts'
import type { ZeroRule } from '../fields.ts'
import { changedFields, newResources } from '../generated/change-table.ts'
import type { Json } from '../json.ts'

/** What is particular about a field. */
export interface FieldChange {
  readonly definition: string
  readonly field: string
  /** The release that brought it. */
  readonly since?: Release | undefined
  /** The release since which a field that was there before has its effect. */
  readonly worksSince?: Release | undefined
  /** Its feature gate, if that is off. */
  readonly offGate?: string | undefined
  /** Values that came later than the field, each with its release. */
  readonly newValues?: ReadonlyMap<string, Release> | undefined
  /** How the oldest release wrote its zero, if the newest does so differently. */
  readonly zeroBefore?: ZeroRule | undefined
  /** Without it the object that holds it would mean something else, so its kind drops that whole. */
  readonly voidsParent?: boolean | undefined
  /** If nothing else is in the object that holds it, that goes with it. */
  readonly takesEmptyParent?: boolean | undefined
  /** The value with which it protects something, and must not be left without effect. */
  readonly protectsWith?: Json | undefined
}

const core = 'io.k8s.api.core.v1'

/** What Kubernetes' sources do not say. */
const known: readonly FieldChange[] = [
  { definition: `${core}.PodSpec`, field: 'hostUsers', worksSince: '1.36', protectsWith: false },
  { definition: `${core}.PodSpec`, field: 'resourceClaims', worksSince: '1.36' },
  { definition: `${core}.PodSpec`, field: 'resources', worksSince: '1.36' },
  { definition: `${core}.ResourceRequirements`, field: 'claims', worksSince: '1.36' },
  { definition: `${core}.Container`, field: 'resizePolicy', worksSince: '1.36' },
  { definition: `${core}.EphemeralContainer`, field: 'resizePolicy', worksSince: '1.36' },
  {
    definition: `${core}.PodSecurityContext`,
    field: 'supplementalGroupsPolicy',
    newValues: new Map([['Strict', '1.36']]),
  },
  { definition: `${core}.Lifecycle`, field: 'stopSignal', takesEmptyParent: true },
  { definition: `${core}.TypedObjectReference`, field: 'namespace', voidsParent: true },
  { definition: 'io.k8s.api.storage.v1.CSIDriverSpec', field: 'serviceAccountTokenInSecrets', protectsWith: true },
]

/** Subresources that an earlier release had, and that were off. */
const turnedOn: { readonly [resource: string]: Release } = { '/v1/pods/resize': '1.36' }

const zeroRules: readonly ZeroRule[] = ['omitted', 'kept', 'null', 'written']
const releaseOf = (name: string): Release =>
  required(releaseNamed(name), `the release ${name} in node/base/releases.ts`)

function parseChange(line: string): FieldChange {
  const [definition = '', field = '', since = '', offGate = '', values = '', zeroBefore = ''] = line.split('\t')
  const pairs = values.split(',').map((value) => value.split('@'))
  return {
    definition,
    field,
    since: since === '' ? undefined : releaseOf(since),
    offGate: offGate === '' ? undefined : offGate,
    newValues:
      values === '' ? undefined : new Map(pairs.map(([value = '', release = '']) => [value, releaseOf(release)])),
    zeroBefore: zeroRules.find((rule) => rule === zeroBefore),
  }
}

function readChanges(): ReadonlyMap<string, readonly FieldChange[]> {
  const byField = new Map<string, FieldChange>()
  for (const change of [...changedFields.split('\n').map(parseChange), ...known]) {
    const name = `${change.definition}.${change.field}`
    byField.set(name, { ...byField.get(name), ...change })
  }
  return Map.groupBy(byField.values(), (change) => change.definition)
}

const byDefinition = readChanges()

/** The fields of a definition that have something particular; undefined for most. */
export const changesOf = (definition: string): readonly FieldChange[] | undefined => byDefinition.get(definition)

/** Whether a cluster that speaks `release` knows the field. */
export function hasField(release: Release, definition: string, field: string): boolean {
  const since = changesOf(definition)?.find((change) => change.field === field)?.since
  return since === undefined || speaks({ release }, since)
}

/**
 * Whether a cluster that speaks `release` serves a resource (`pods`) or a subresource (`pods/resize`) that this build
 * has.
 */
export function hasResource(release: Release, group: string, version: string, resource: string): boolean {
  const name = `${group}/${version}/${resource}`
  const since = newResources[name] ?? turnedOn[name]
  return since === undefined || speaks({ release }, since)
}
