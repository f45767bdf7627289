// The schemas of GatewayClass, Gateway, ListenerSet and ReferenceGrant, all fields of the standard channel. See
// schema.ts.
// Source: Gateway API reference v1.
import {
  choice,
  conditions,
  controllerName,
  group,
  hostname,
  kind,
  list,
  listBy,
  name,
  namespace,
  object,
  port,
  rules,
  section,
  selector,
  text,
  whole,
  withDefault,
  words,
} from './schema.ts'
import type { JsonObject } from '../../objects/json.ts'

const gatewayGroup = withDefault(group, 'gateway.networking.k8s.io')

export const gatewayClassSchema = object({
  'spec!': object({
    'controllerName!': {
      ...controllerName,
      ...rules(['self == oldSelf', 'the controller of a class cannot be changed']),
    },
    parametersRef: object({ 'group!': group, 'kind!': kind, 'name!': name, namespace }),
    description: { type: 'string', maxLength: 64 },
  }),
  status: object({ conditions, supportedFeatures: listBy('name', object({ 'name!': { type: 'string' } }), 64) }),
})

const secret = object({ group: withDefault(group, ''), kind: withDefault(kind, 'Secret'), 'name!': name, namespace })
const routeKinds = list(object({ group: gatewayGroup, 'kind!': kind }), 8)
const namespaces = (standard: string, ...others: readonly string[]): JsonObject =>
  object({ from: withDefault(choice(standard, ...others), standard), selector }, { default: { from: standard } })

const listener = object(
  {
    'name!': section,
    hostname,
    'port!': port,
    'protocol!': text(255),
    tls: object({
      mode: withDefault(choice('Terminate', 'Passthrough'), 'Terminate'),
      certificateRefs: list(secret, 64),
      options: words,
    }),
    allowedRoutes: object(
      { namespaces: namespaces('Same', 'All', 'Selector'), kinds: routeKinds },
      { default: { namespaces: { from: 'Same' } } },
    ),
  },
  rules([
    "!has(self.tls) || self.protocol in ['HTTPS', 'TLS'] || self.protocol.contains('/')",
    'tls is for the protocols HTTPS and TLS',
  ]),
)

const listeners = listBy('name', listener, 64, {
  minItems: 1,
  ...rules([
    "self.all(a, self.exists_one(b, a.port == b.port && a.protocol == b.protocol && (has(a.hostname) ? a.hostname : '') == (has(b.hostname) ? b.hostname : '')))",
    'two listeners have the same port, protocol and hostname',
  ]),
})
const listenerStatus = listBy(
  'name',
  object({ 'name!': section, supportedKinds: routeKinds, 'attachedRoutes!': whole(0), 'conditions!': conditions }),
  64,
)

const address = (value: 'value' | 'value!'): JsonObject =>
  object({ type: withDefault(text(253), 'IPAddress'), [value]: { type: 'string', maxLength: 253 } })
const clientCheck = object({
  validation: object({
    'caCertificateRefs!': list(object({ 'group!': group, 'kind!': kind, 'name!': name, namespace }), 16, {
      minItems: 1,
    }),
    mode: withDefault(choice('AllowValidOnly', 'AllowInsecureFallback'), 'AllowValidOnly'),
  }),
})

export const gatewaySchema = object({
  'spec!': object({
    'gatewayClassName!': name,
    'listeners!': listeners,
    addresses: list(address('value'), 16),
    infrastructure: object({
      labels: words,
      annotations: words,
      parametersRef: object({ 'group!': group, 'kind!': kind, 'name!': name }),
    }),
    allowedListeners: object({ namespaces: namespaces('None', 'All', 'Selector', 'Same') }),
    tls: object({
      backend: object({ clientCertificateRef: secret }),
      frontend: object({
        'default!': clientCheck,
        perPort: listBy('port', object({ 'port!': port, 'tls!': clientCheck }), 64),
      }),
    }),
  }),
  status: object({
    addresses: list(address('value!'), 16),
    conditions,
    attachedListenerSets: whole(0),
    listeners: listenerStatus,
  }),
})

export const listenerSetSchema = object({
  'spec!': object({
    'parentRef!': object({ group: gatewayGroup, kind: withDefault(kind, 'Gateway'), 'name!': name, namespace }),
    'listeners!': listeners,
  }),
  status: object({ conditions, listeners: listenerStatus }),
})

export const referenceGrantSchema = object({
  'spec!': object({
    'from!': list(object({ 'group!': group, 'kind!': kind, 'namespace!': namespace }), 16, { minItems: 1 }),
    'to!': list(object({ 'group!': group, 'kind!': kind, name }), 16, { minItems: 1 }),
  }),
})
