// The definitions of Gateway API that come with Shoal: custom resources like any others, so that those of the project
// can take their place at any time. All kinds of the standard channel, in the versions that it serves.
// Source: Gateway API reference, and Kubernetes documentation, CustomResourceDefinitions.
import type { JsonObject } from '../../objects/json.ts'
import { gatewayGroup, gatewayRelease } from '../model/gateway/names.ts'
import { gatewayClassSchema, gatewaySchema, listenerSetSchema, referenceGrantSchema } from './gateway-schema.ts'
import { backendTlsPolicySchema } from './policy-schema.ts'
import { grpcRouteSchema, httpRouteSchema, tlsRouteSchema, transportRouteSchema } from './route-schema.ts'

interface Definition {
  readonly kind: string
  readonly plural: string
  readonly shortNames?: readonly string[]
  readonly scope?: 'Cluster'
  readonly schema: JsonObject
  readonly columns: readonly JsonObject[]
  /** The version in which objects are stored; official definitions of every release have it. */
  readonly stored: 'v1' | 'v1beta1'
  readonly hasStatus: boolean
  readonly labels?: JsonObject
  /**
   * The release of Gateway API with which it came to Shoal; undefined for the four first kinds, which are served as
   * v1beta1 too.
   */
  readonly since?: string
}

const column = (name: string, jsonPath: string, more: JsonObject = {}): JsonObject => ({
  name,
  type: 'string',
  jsonPath,
  ...more,
})
const age = column('Age', '.metadata.creationTimestamp', { type: 'date' })
const condition = (type: string): JsonObject => column(type, `.status.conditions[?(@.type=="${type}")].status`)

const added = { since: 'v1.6.1', stored: 'v1', hasStatus: true } as const

const kinds: readonly Definition[] = [
  {
    kind: 'GatewayClass',
    plural: 'gatewayclasses',
    shortNames: ['gc'],
    scope: 'Cluster',
    schema: gatewayClassSchema,
    stored: 'v1',
    hasStatus: true,
    columns: [
      column('Controller', '.spec.controllerName'),
      condition('Accepted'),
      age,
      column('Description', '.spec.description', { priority: 1 }),
    ],
  },
  {
    kind: 'Gateway',
    plural: 'gateways',
    shortNames: ['gtw'],
    schema: gatewaySchema,
    stored: 'v1',
    hasStatus: true,
    columns: [
      column('Class', '.spec.gatewayClassName'),
      column('Address', '.status.addresses[*].value'),
      condition('Programmed'),
      age,
    ],
  },
  {
    kind: 'HTTPRoute',
    plural: 'httproutes',
    schema: httpRouteSchema,
    stored: 'v1',
    hasStatus: true,
    columns: [column('Hostnames', '.spec.hostnames'), age],
  },
  {
    kind: 'ReferenceGrant',
    plural: 'referencegrants',
    shortNames: ['refgrant'],
    schema: referenceGrantSchema,
    stored: 'v1beta1',
    hasStatus: false,
    columns: [age],
  },
  {
    ...added,
    kind: 'GRPCRoute',
    plural: 'grpcroutes',
    schema: grpcRouteSchema,
    columns: [column('Hostnames', '.spec.hostnames'), age],
  },
  { ...added, kind: 'TLSRoute', plural: 'tlsroutes', schema: tlsRouteSchema, columns: [age] },
  { ...added, kind: 'TCPRoute', plural: 'tcproutes', schema: transportRouteSchema, columns: [age] },
  { ...added, kind: 'UDPRoute', plural: 'udproutes', schema: transportRouteSchema, columns: [age] },
  {
    ...added,
    kind: 'ListenerSet',
    plural: 'listenersets',
    shortNames: ['lset'],
    schema: listenerSetSchema,
    columns: [condition('Accepted'), condition('Programmed'), age],
  },
  {
    ...added,
    kind: 'BackendTLSPolicy',
    plural: 'backendtlspolicies',
    shortNames: ['btlspolicy'],
    schema: backendTlsPolicySchema,
    columns: [age],
    labels: { 'gateway.networking.k8s.io/policy': 'Direct' },
  },
]

/** For the names of the definitions that Shoal did not have from the start: the release with which they came. */
export const laterDefinitions: ReadonlyMap<string, string> = new Map(
  kinds.flatMap(({ plural, since }) => (since === undefined ? [] : [[`${plural}.${gatewayGroup}`, since] as const])),
)

/** The schemas by kind. */
export const gatewaySchemas: ReadonlyMap<string, JsonObject> = new Map(kinds.map(({ kind, schema }) => [kind, schema]))

/** The definitions as they are created. */
export const gatewayDefinitions: readonly JsonObject[] = kinds.map(
  ({ kind, plural, shortNames = [], scope = 'Namespaced', schema, columns, stored, hasStatus, labels, since }) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: {
      name: `${plural}.${gatewayGroup}`,
      ...(labels === undefined ? {} : { labels }),
      annotations: {
        // Groups of Kubernetes must say where they were agreed on.
        'api-approved.kubernetes.io': 'https://github.com/kubernetes-sigs/gateway-api/pull/4530',
        // What other gateways look for before they serve these kinds.
        'gateway.networking.k8s.io/bundle-version': gatewayRelease,
        'gateway.networking.k8s.io/channel': 'standard',
      },
    },
    spec: {
      group: gatewayGroup,
      scope,
      names: {
        kind,
        listKind: `${kind}List`,
        plural,
        singular: kind.toLowerCase(),
        shortNames: [...shortNames],
        categories: ['gateway-api'],
      },
      versions: (since === undefined ? ['v1', 'v1beta1'] : ['v1']).map((name) => ({
        name,
        served: true,
        storage: name === stored,
        schema: { openAPIV3Schema: schema },
        additionalPrinterColumns: [...columns],
        ...(hasStatus ? { subresources: { status: {} } } : {}),
      })),
    },
  }),
)
