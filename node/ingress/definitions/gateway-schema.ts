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
  labelWord,
  list,
  listBy,
  name,
  namespace,
  object,
  port,
  rules,
  section,
  selector,
  subdomain,
  text,
  vendorName,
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
    'protocol!': text(255, { pattern: `^([A-Za-z0-9]([-A-Za-z0-9]*[A-Za-z0-9])?|${subdomain}/[A-Za-z0-9]+)$` }),
    tls: object(
      {
        mode: withDefault(choice('Terminate', 'Passthrough'), 'Terminate'),
        certificateRefs: list(secret, 64),
        options: words,
      },
      rules([
        "self.mode != 'Terminate' || (has(self.certificateRefs) && size(self.certificateRefs) > 0) || (has(self.options) && size(self.options) > 0)",
        'the mode Terminate needs certificateRefs or options',
      ]),
    ),
    allowedRoutes: object(
      { namespaces: namespaces('Same', 'All', 'Selector'), kinds: routeKinds },
      { default: { namespaces: { from: 'Same' } } },
    ),
  },
  rules(
    [
      "!has(self.tls) || self.protocol in ['HTTPS', 'TLS'] || self.protocol.contains('/')",
      'tls is for the protocols HTTPS and TLS',
    ],
    ["self.protocol != 'TLS' || has(self.tls)", 'the protocol TLS needs tls.mode'],
    [
      "self.protocol != 'HTTPS' || !has(self.tls) || self.tls.mode == 'Terminate'",
      'Passthrough needs the protocol TLS',
    ],
    ["!has(self.hostname) || !(self.protocol in ['TCP', 'UDP'])", 'TCP and UDP listeners have no hostname'],
  ),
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

const addressType = text(253, { pattern: `^(IPAddress|Hostname|NamedAddress|${vendorName})$`, default: 'IPAddress' })
const addressRules = rules(
  ["self.type != 'IPAddress' || !has(self.value) || isIP(self.value)", 'the value is not an IPv4 or IPv6 address'],
  [
    `self.type != 'Hostname' || !has(self.value) || self.value.matches('^([*][.])?${subdomain}$')`,
    'the value is not a host name',
  ],
)
const addresses = list(
  object({ type: addressType, value: { type: 'string', maxLength: 253 } }, addressRules),
  16,
  rules([
    "self.all(a, !has(a.value) || !(a.type in ['IPAddress', 'Hostname']) || self.exists_one(b, has(b.value) && a.type == b.type && a.value == b.value))",
    'an address is listed twice',
  ]),
)

const annotations = {
  ...words,
  ...rules([
    `self.all(key, key.matches('^(${subdomain}/)?${labelWord}$') && key.indexOf('/') < 253)`,
    'a key has the form name or example.com/name',
  ]),
}
const labelValue = { type: 'string', maxLength: 63, pattern: `^(${labelWord})?$` }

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
    addresses,
    infrastructure: object({
      labels: { ...annotations, additionalProperties: labelValue, maxProperties: 8 },
      annotations,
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
    addresses: list(object({ type: addressType, 'value!': text(253) }, addressRules), 16),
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
