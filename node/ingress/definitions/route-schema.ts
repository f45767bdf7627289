// The schemas of the kinds of routes, all fields of the standard channel, so that other gateways find what they know.
// See schema.ts.
// Source: Gateway API reference v1, HTTPRoute, GRPCRoute, TLSRoute, TCPRoute, UDPRoute.
import {
  choice,
  conditions,
  controllerName,
  distinctSections,
  type Fields,
  flag,
  group,
  headerName,
  hostname,
  kind,
  list,
  listBy,
  name,
  namespace,
  object,
  port,
  preciseHostname,
  rules,
  sameObject,
  section,
  text,
  whole,
  withDefault,
} from './schema.ts'
import type { JsonObject } from '../../objects/json.ts'

/** What a route attaches to, and what a policy reports on. */
export const parent = object({
  group: withDefault(group, 'gateway.networking.k8s.io'),
  kind: withDefault(kind, 'Gateway'),
  namespace,
  'name!': name,
  sectionName: section,
  port,
})

const serviceFields = {
  group: withDefault(group, ''),
  kind: withDefault(kind, 'Service'),
  'name!': name,
  namespace,
  port,
} as const
const needsPort = rules(["self.group != '' || self.kind != 'Service' || has(self.port)", 'a Service needs a port'])

const backends = (fields: Fields, more: JsonObject = {}): JsonObject =>
  list(object({ ...serviceFields, weight: withDefault(whole(0, 1_000_000), 1), ...fields }, needsPort), 16, more)

const header = object({ 'name!': headerName, 'value!': text(4096) })
const headerEdits = object({
  set: listBy('name', header, 16),
  add: listBy('name', header, 16),
  remove: { type: 'array', 'x-kubernetes-list-type': 'set', maxItems: 16, items: { type: 'string' } },
})

const path: JsonObject = { type: 'string', maxLength: 1024 }
const pathEdit = object(
  { 'type!': choice('ReplaceFullPath', 'ReplacePrefixMatch'), replaceFullPath: path, replacePrefixMatch: path },
  rules(
    [
      "has(self.replaceFullPath) == (self.type == 'ReplaceFullPath')",
      'replaceFullPath belongs to the type ReplaceFullPath, which requires it',
    ],
    [
      "has(self.replacePrefixMatch) == (self.type == 'ReplacePrefixMatch')",
      'replacePrefixMatch belongs to the type ReplacePrefixMatch, which requires it',
    ],
  ),
)

const set = (items: JsonObject, maxItems: number): JsonObject => ({
  type: 'array',
  'x-kubernetes-list-type': 'set',
  maxItems,
  items,
})

const starAlone = rules(["size(self) == 1 || !('*' in self)", '* cannot be listed with other values'])
const originHost = '[*]|([*][.])?[-A-Za-z0-9]+([.][-A-Za-z0-9]+)*'
const origin = text(253, { pattern: `^([*]|https?://(${originHost})(:[0-9]{1,5})?)$` })
const methods = ['GET', 'HEAD', 'POST', 'PUT', 'DELETE', 'CONNECT', 'OPTIONS', 'TRACE', 'PATCH']

/** Each kind of filter with the field that has its details. */
const filterFields = {
  requestHeaderModifier: headerEdits,
  responseHeaderModifier: headerEdits,
  requestMirror: object(
    {
      'backendRef!': object(serviceFields, needsPort),
      percent: whole(0, 100),
      fraction: object(
        { 'numerator!': whole(0), denominator: withDefault(whole(1), 100) },
        rules(['self.numerator <= self.denominator', 'the numerator exceeds the denominator']),
      ),
    },
    rules(['!(has(self.percent) && has(self.fraction))', 'state either percent or fraction']),
  ),
  requestRedirect: object({
    scheme: choice('http', 'https'),
    hostname: preciseHostname,
    path: pathEdit,
    port,
    statusCode: withDefault(choice(301, 302, 303, 307, 308), 302),
  }),
  urlRewrite: object({ hostname: preciseHostname, path: pathEdit }),
  cors: object({
    allowOrigins: { ...set(origin, 64), ...starAlone },
    allowCredentials: flag,
    allowMethods: { ...set(choice(...methods, '*'), 9), ...starAlone },
    allowHeaders: { ...set(headerName, 64), ...starAlone },
    exposeHeaders: set(headerName, 64),
    maxAge: withDefault(whole(1), 5),
  }),
  extensionRef: object({ 'group!': group, 'kind!': kind, 'name!': name }),
} as const

const typeOfFilter = (field: string): string =>
  ({ urlRewrite: 'URLRewrite', cors: 'CORS' })[field] ?? `${field.charAt(0).toUpperCase()}${field.slice(1)}`

/** A list of filters of these kinds. */
function filtersOf(kinds: Fields, ...further: readonly (readonly [rule: string, message: string])[]): JsonObject {
  const fields = Object.keys(kinds)
  const single = fields.filter((field) => field !== 'requestMirror' && field !== 'extensionRef').map(typeOfFilter)
  const filter = object(
    { 'type!': choice(...fields.map(typeOfFilter)), ...kinds },
    rules(
      ...fields.map(
        (field) =>
          [
            `has(self.${field}) == (self.type == '${typeOfFilter(field)}')`,
            `${field} belongs to the type ${typeOfFilter(field)}, which requires it`,
          ] as const,
      ),
    ),
  )
  return list(
    filter,
    16,
    rules(
      ...further,
      ...single.map(
        (type) => [`self.filter(f, f.type == '${type}').size() <= 1`, `there is more than one ${type}`] as const,
      ),
    ),
  )
}

const filters = filtersOf(filterFields, [
  "!(self.exists(f, f.type == 'RequestRedirect') && self.exists(f, f.type == 'URLRewrite'))",
  'a rule cannot redirect and rewrite',
])

const named = (maxLength: number): JsonObject =>
  listBy(
    'name',
    object({
      type: withDefault(choice('Exact', 'RegularExpression'), 'Exact'),
      'name!': headerName,
      'value!': text(maxLength),
    }),
    16,
  )
const everyPath = { path: { type: 'PathPrefix', value: '/' } }

const match = object({
  path: object(
    {
      type: withDefault(choice('Exact', 'PathPrefix', 'RegularExpression'), 'PathPrefix'),
      value: withDefault(path, '/'),
    },
    {
      default: everyPath.path,
      ...rules(
        ["self.type == 'RegularExpression' || self.value.startsWith('/')", 'a path begins with /'],
        [
          "self.type == 'RegularExpression' || !self.value.matches('//|/[.][.]?(/|$)|%2[fF]|[#?]')",
          'a path has no empty or relative parts, no escaped / and no query',
        ],
        [
          `self.type == 'RegularExpression' || self.value.matches("^([A-Za-z0-9/._~!$&'()*+,;=:@-]|%[0-9A-Fa-f]{2})*$")`,
          'a path has only URL characters: percent-encode others, or use the type RegularExpression for placeholders',
        ],
      ),
    },
  ),
  headers: named(4096),
  queryParams: named(1024),
  method: choice(...methods),
})

const duration: JsonObject = { type: 'string', pattern: '^([0-9]{1,5}(h|m|s|ms)){1,4}$' }

const timeouts = object(
  { request: duration, backendRequest: duration },
  rules([
    "!has(self.request) || !has(self.backendRequest) || duration(self.request) == duration('0s') || duration(self.backendRequest) <= duration(self.request)",
    'backendRequest is longer than request',
  ]),
)

const replacesPrefix = (owner: string, filter: string): string =>
  `has(${owner}.filters) && ${owner}.filters.exists(f, has(f.${filter}) && has(f.${filter}.path) && f.${filter}.path.type == 'ReplacePrefixMatch')`
const backendReplacesPrefix = (filter: string): string =>
  `has(self.backendRefs) && self.backendRefs.exists_one(b, ${replacesPrefix('b', filter)})`
const hasOnePrefix =
  "self.matches.size() == 1 && has(self.matches[0].path) && self.matches[0].path.type == 'PathPrefix'"

const rule = object(
  {
    name: section,
    matches: list(match, 64, { default: [everyPath] }),
    filters,
    backendRefs: backends({ filters }),
    timeouts,
  },
  rules(
    [
      "!has(self.filters) || !self.filters.exists(f, f.type == 'RequestRedirect') || !has(self.backendRefs) || self.backendRefs.size() == 0",
      'a rule that redirects has no backendRefs',
    ],
    ...['requestRedirect', 'urlRewrite'].map(
      (filter) =>
        [
          `(${hasOnePrefix}) || !(${replacesPrefix('self', filter)} || ${backendReplacesPrefix(filter)})`,
          `replacePrefixMatch in ${filter} needs exactly one match, of the type PathPrefix`,
        ] as const,
    ),
  ),
)

const sameNamespace =
  'has(a.__namespace__) ? has(b.__namespace__) && a.__namespace__ == b.__namespace__ : !has(b.__namespace__)'
const parentRefs = list(parent, 32, distinctSections('parent', `${sameObject} && (${sameNamespace})`))
const matchLimit = rules([
  'self.map(r, has(r.matches) ? size(r.matches) : 0).sum() <= 128',
  'a route has at most 128 matches',
])

const routeSchema = (fields: Fields): JsonObject =>
  object({
    'spec!': object({ parentRefs, ...fields }),
    status: object({
      'parents!': list(
        object({
          'parentRef!': parent,
          'controllerName!': controllerName,
          'conditions!': { ...conditions, minItems: 1 },
        }),
        32,
      ),
    }),
  })

export const httpRouteSchema = routeSchema({
  hostnames: list(hostname, 16),
  rules: list(rule, 16, { minItems: 1, default: [{ matches: [everyPath] }], ...matchLimit }),
})

const { requestHeaderModifier, responseHeaderModifier, requestMirror, extensionRef } = filterFields
const grpcFilters = filtersOf({ requestHeaderModifier, responseHeaderModifier, requestMirror, extensionRef })

const identifier = '[A-Za-z_][A-Za-z_0-9]*'
const grpcMethod = object(
  { type: withDefault(choice('Exact', 'RegularExpression'), 'Exact'), service: path, method: path },
  rules(
    ['has(self.service) || has(self.method)', 'state a service, a method or both'],
    [
      `self.type != 'Exact' || !has(self.service) || self.service.matches('^[.]?${identifier}([.]${identifier})*$')`,
      'a service is names with dots between them',
    ],
    [
      `self.type != 'Exact' || !has(self.method) || self.method.matches('^${identifier}$')`,
      'a method is one name, without its service',
    ],
  ),
)

const grpcRule = object({
  name: section,
  matches: list(object({ method: grpcMethod, headers: named(4096) }), 64),
  filters: grpcFilters,
  backendRefs: backends({ filters: grpcFilters }),
})

export const grpcRouteSchema = routeSchema({ hostnames: list(hostname, 16), rules: list(grpcRule, 16, matchLimit) })

const transportRules = list(object({ name: section, 'backendRefs!': backends({}, { minItems: 1 }) }), 1, {
  minItems: 1,
})

/** That of a TCPRoute and of a UDPRoute. */
export const transportRouteSchema = routeSchema({ 'rules!': transportRules })

export const tlsRouteSchema = routeSchema({
  'hostnames!': list(hostname, 1024, {
    minItems: 1,
    ...rules(["self.all(h, !h.matches('^[0-9]+([.][0-9]+){3}$'))", 'clients send no IP address by SNI']),
  }),
  'rules!': transportRules,
})
