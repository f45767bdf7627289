// The definitions of VolumeSnapshots that come with Shoal: custom resources like any others, so that those of the
// project, which CSI drivers ask people to apply, can take their place at any time. Source: external-snapshotter,
// snapshot.storage.k8s.io/v1.
import type { JsonObject } from '../../objects/json.ts'
import { snapshotGroup } from '../../objects/volumes/snapshots.ts'

const string: JsonObject = { type: 'string' }
const flag: JsonObject = { type: 'boolean' }
const whole: JsonObject = { type: 'integer', format: 'int64' }
const time: JsonObject = { type: 'string', format: 'date-time' }
const policy: JsonObject = { type: 'string', enum: ['Delete', 'Retain'] }
const object = (properties: JsonObject, required: readonly string[] = [], more: JsonObject = {}): JsonObject => ({
  type: 'object',
  properties,
  ...(required.length === 0 ? {} : { required: [...required] }),
  ...more,
})
const failure = object({ message: string, time })
const fixed: JsonObject = {
  'x-kubernetes-validations': [{ rule: 'self == oldSelf', message: 'the source of a snapshot cannot be changed' }],
}

const snapshot = object(
  {
    spec: object(
      {
        source: object({ persistentVolumeClaimName: string, volumeSnapshotContentName: string }, [], {
          oneOf: [{ required: ['persistentVolumeClaimName'] }, { required: ['volumeSnapshotContentName'] }],
          ...fixed,
        }),
        volumeSnapshotClassName: string,
      },
      ['source'],
    ),
    status: object({
      boundVolumeSnapshotContentName: string,
      creationTime: time,
      error: failure,
      readyToUse: flag,
      volumeGroupSnapshotName: string,
      restoreSize: { 'x-kubernetes-int-or-string': true, anyOf: [{ type: 'integer' }, { type: 'string' }] },
    }),
  },
  ['spec'],
)

const content = object(
  {
    spec: object(
      {
        deletionPolicy: policy,
        driver: string,
        sourceVolumeMode: string,
        volumeSnapshotClassName: string,
        source: object({ snapshotHandle: string, volumeHandle: string }, [], {
          oneOf: [{ required: ['snapshotHandle'] }, { required: ['volumeHandle'] }],
          ...fixed,
        }),
        volumeSnapshotRef: object(
          {
            apiVersion: string,
            fieldPath: string,
            kind: string,
            name: string,
            namespace: string,
            resourceVersion: string,
            uid: string,
          },
          [],
          { 'x-kubernetes-map-type': 'atomic' },
        ),
      },
      ['deletionPolicy', 'driver', 'source', 'volumeSnapshotRef'],
    ),
    status: object({
      creationTime: whole,
      error: failure,
      readyToUse: flag,
      restoreSize: { ...whole, minimum: 0 },
      snapshotHandle: string,
      volumeGroupSnapshotHandle: string,
    }),
  },
  ['spec'],
)

const snapshotClass = object(
  { deletionPolicy: policy, driver: string, parameters: { type: 'object', additionalProperties: string } },
  ['deletionPolicy', 'driver'],
)

const column = (name: string, jsonPath: string, type = 'string'): JsonObject => ({ name, jsonPath, type })
const age = column('Age', '.metadata.creationTimestamp', 'date')

interface Definition {
  readonly kind: string
  readonly plural: string
  readonly shortNames: readonly string[]
  readonly scope: 'Cluster' | 'Namespaced'
  readonly schema: JsonObject
  readonly columns: readonly JsonObject[]
  readonly hasStatus: boolean
}

const kinds: readonly Definition[] = [
  {
    kind: 'VolumeSnapshot',
    plural: 'volumesnapshots',
    shortNames: ['vs'],
    scope: 'Namespaced',
    schema: snapshot,
    hasStatus: true,
    columns: [
      column('ReadyToUse', '.status.readyToUse', 'boolean'),
      column('SourcePVC', '.spec.source.persistentVolumeClaimName'),
      column('SourceSnapshotContent', '.spec.source.volumeSnapshotContentName'),
      column('RestoreSize', '.status.restoreSize'),
      column('SnapshotClass', '.spec.volumeSnapshotClassName'),
      column('SnapshotContent', '.status.boundVolumeSnapshotContentName'),
      column('CreationTime', '.status.creationTime', 'date'),
      age,
    ],
  },
  {
    kind: 'VolumeSnapshotContent',
    plural: 'volumesnapshotcontents',
    shortNames: ['vsc', 'vscs'],
    scope: 'Cluster',
    schema: content,
    hasStatus: true,
    columns: [
      column('ReadyToUse', '.status.readyToUse', 'boolean'),
      column('RestoreSize', '.status.restoreSize', 'integer'),
      column('DeletionPolicy', '.spec.deletionPolicy'),
      column('Driver', '.spec.driver'),
      column('VolumeSnapshotClass', '.spec.volumeSnapshotClassName'),
      column('VolumeSnapshot', '.spec.volumeSnapshotRef.name'),
      column('VolumeSnapshotNamespace', '.spec.volumeSnapshotRef.namespace'),
      age,
    ],
  },
  {
    kind: 'VolumeSnapshotClass',
    plural: 'volumesnapshotclasses',
    shortNames: ['vsclass', 'vsclasses'],
    scope: 'Cluster',
    schema: snapshotClass,
    hasStatus: false,
    columns: [column('Driver', '.driver'), column('DeletionPolicy', '.deletionPolicy'), age],
  },
]

/** The definitions as they are created. */
export const snapshotDefinitions: readonly JsonObject[] = kinds.map(
  ({ kind, plural, shortNames, scope, schema, columns, hasStatus }) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    // Groups of Kubernetes must say where they were agreed on.
    metadata: {
      name: `${plural}.${snapshotGroup}`,
      annotations: { 'api-approved.kubernetes.io': 'https://github.com/kubernetes-csi/external-snapshotter/pull/814' },
    },
    spec: {
      group: snapshotGroup,
      scope,
      names: { kind, listKind: `${kind}List`, plural, singular: kind.toLowerCase(), shortNames: [...shortNames] },
      versions: [
        {
          name: 'v1',
          served: true,
          storage: true,
          schema: { openAPIV3Schema: schema },
          additionalPrinterColumns: [...columns],
          ...(hasStatus ? { subresources: { status: {} } } : {}),
        },
      ],
    },
  }),
)
