// Reads the annotations of an Ingress: what they ask for, and which of them are not honoured. Pure. The API, the
// controller, the proxy and the command all ask here, so a warning says what the proxy does. Source: ingress-nginx
// documentation, "Annotations".
import type { Ingress, IngressClass } from '../../../objects/generated/networking-v1.ts'
import {
  isAdopted,
  isForTraefik,
  servingClass,
  usualTimeoutAnnotation,
} from '../../../objects/services/ingress-class.ts'
import { location, ownSecret, readBasicAuth, readExternalAuth, readLimits } from './guards.ts'
import { middlewaresAnnotation, middlewaresFormat } from './middlewares.ts'
import type {
  Affinity,
  BackendEncryption,
  Canary,
  Cors,
  IngressSettings,
  Objection,
  RequestSettings,
} from './settings.ts'
import { isForProxies, objectionTo } from './unhonoured.ts'
import {
  addresses,
  type Annotations,
  bytes,
  count,
  flag,
  type Format,
  listOf,
  matching,
  nginxPrefix,
  oneOf,
  seconds,
  template,
  token,
  tokens,
  Values,
} from './values.ts'
import { isSiteOption } from './site-options.ts'

/** The annotations of an Ingress, read. */
export interface Reading {
  readonly settings: IngressSettings
  readonly objections: readonly Objection[]
}

const redirectStatus: Format<number> = {
  expected: 'a status from 300 to 308',
  read: (text) => (/^30[0-8]$/.test(text) ? Number(text) : undefined),
}
const hostName = matching(/^[\w.-]+$/, 'a host name')
const anyText = matching(/./, 'some text')

function readRedirect(values: Values): RequestSettings['redirect'] {
  const read = (kind: string, usual: number): RequestSettings['redirect'] => {
    const to = values.guarding(`${kind}-redirect`, location)
    return to === undefined
      ? undefined
      : { to, status: values.optional(`${kind}-redirect-code`, redirectStatus) ?? usual }
  }
  return read('temporal', 302) ?? read('permanent', 301)
}

/** How other proxies are told to serve by HTTPS alone. */
const httpsOnlyFlags = [
  'ingress.kubernetes.io/force-ssl-redirect',
  'nginx.org/redirect-to-https',
  'haproxy.org/ssl-redirect',
  'traefik.ingress.kubernetes.io/router.tls',
]
const httpsWithTlsFlags = [
  'ingress.kubernetes.io/ssl-redirect',
  'nginx.org/ssl-redirect',
  'haproxy-ingress.github.io/ssl-redirect',
]

/** Traefik's usual names for the ports 80 and 443. Another entry point may be one that only some can reach. */
const entryPoints: Format<readonly string[]> = {
  expected: 'web, websecure or both: there are no other entry points',
  read: (text) => (listOf(text).every((name) => /^(web|websecure|https?)$/.test(name)) ? listOf(text) : undefined),
}

function readToHttps(values: Values): IngressSettings['toHttps'] {
  const entries = values.foreign('traefik.ingress.kubernetes.io/router.entrypoints', entryPoints) ?? []
  const forced = [
    values.guarding('force-ssl-redirect', flag),
    ...httpsOnlyFlags.map((key) => values.foreign(key, flag)),
    values.foreign('kubernetes.io/ingress.allow-http', flag) === false,
    entries.length > 0 && !entries.includes('web') && !entries.includes('http'),
  ]
  const withTls = [values.guarding('ssl-redirect', flag), ...httpsWithTlsFlags.map((key) => values.foreign(key, flag))]
  if (forced.includes(true)) return 'always'
  if (withTls.includes(true)) return 'withTls'
  return withTls.includes(false) ? 'never' : undefined
}

const origins: Format<readonly string[]> = {
  expected: '* or a list of origins such as https://app.example.org, with commas between',
  read: (text) => {
    const all = listOf(text.toLowerCase())
    return all.every((origin) => /^(\*|null|[a-z][a-z\d+.-]*:\/\/(\*\.)?[\w.-]+(:\d+)?)$/.test(origin))
      ? all
      : undefined
  },
}

function readCors(values: Values): Cors | undefined {
  if (values.optional('enable-cors', flag) !== true) return undefined
  return {
    origins: values.guarding('cors-allow-origin', origins) ?? ['*'],
    methods: values.guarding('cors-allow-methods', tokens) ?? 'GET, PUT, POST, DELETE, PATCH, OPTIONS',
    headers:
      values.guarding('cors-allow-headers', tokens) ??
      'DNT,Keep-Alive,User-Agent,X-Requested-With,If-Modified-Since,Cache-Control,Content-Type,Range,Authorization',
    exposed: values.optional('cors-expose-headers', tokens),
    withCredentials: values.guarding('cors-allow-credentials', flag) ?? true,
    maxAgeSeconds: values.optional('cors-max-age', seconds) ?? 1_728_000,
  }
}

function readAffinity(values: Values): Affinity | undefined {
  if (values.optional('affinity', oneOf('cookie')) === undefined) return undefined
  const expires = values.optional('session-cookie-expires', seconds)
  return {
    cookie: values.optional('session-cookie-name', token) ?? 'INGRESSCOOKIE',
    isPersistent: values.optional('affinity-mode', oneOf('balanced', 'persistent')) === 'persistent',
    changesOnFailure: values.optional('session-cookie-change-on-failure', flag) ?? false,
    path: values.optional('session-cookie-path', matching(/^\/[!-:<-~]*$/, 'a path')),
    domain: values.optional('session-cookie-domain', hostName),
    sameSite: values.optional('session-cookie-samesite', oneOf('None', 'Lax', 'Strict')),
    maxAgeSeconds: values.optional('session-cookie-max-age', seconds) ?? expires,
    isSecure: values.optional('session-cookie-secure', flag) ?? false,
  }
}

function readEncryption(values: Values, namespace: string): BackendEncryption {
  return {
    secret: values.guarding('proxy-ssl-secret', ownSecret(namespace)),
    verifies: values.guarding('proxy-ssl-verify', flag) ?? false,
    name: values.guarding('proxy-ssl-name', hostName),
    sendsName: values.optional('proxy-ssl-server-name', flag) ?? false,
  }
}

/** Two names for one list, the newer first. */
const allowlists = ['allowlist-source-range', 'whitelist-source-range']

function readRequest(values: Values): RequestSettings {
  const [allowed, olderAllowed] = allowlists.map((name) => values.guarding(name, addresses))
  const middlewares = values.foreign(middlewaresAnnotation, middlewaresFormat)
  return {
    middlewares,
    allowed: allowed ?? olderAllowed,
    alsoAllowed: middlewares?.allowlists?.map((list) => addresses.read(list) ?? []),
    denied: values.guarding('denylist-source-range', addresses),
    satisfiesAny: values.optional('satisfy', oneOf('all', 'any')) === 'any' || undefined,
    limits: readLimits(values),
    bodyBytes: values.optional('proxy-body-size', bytes) || undefined,
    buffersBody: values.optional('proxy-request-buffering', flag) || undefined,
    redirect: readRedirect(values),
    rewrite: values.guarding('rewrite-target', template(/^\S*$/, 'a path')) || undefined,
    upstreamHost: values.optional('upstream-vhost', template(/^[\w.:${}-]+$/, 'a host name')),
    forwardedPrefix: values.optional('x-forwarded-prefix', template(/^\S+$/, 'a path')),
    cors: readCors(values),
    affinity: readAffinity(values),
  }
}

/** Zero is for ever. */
const millisecondsOf = (stated: number | undefined): number | undefined =>
  stated === undefined ? undefined : stated * 1_000

function readSettings(values: Values, namespace: string): IngressSettings {
  const protocol = values.guarding('backend-protocol', oneOf('HTTP', 'HTTPS', 'GRPC', 'GRPCS'))
  // The time itself is read together with Shoal's own annotation for it.
  values.optional(usualTimeoutAnnotation.slice(nginxPrefix.length), seconds)
  // Likewise with the options of sites.
  values.optional('enable-access-log', flag)
  const settings: IngressSettings = {
    request: readRequest(values),
    basicAuth: readBasicAuth(values, namespace),
    externalAuth: readExternalAuth(values),
    toHttps: readToHttps(values),
    appRoot: values.optional('app-root', template(/^\/(?!\/)\S+$/, 'a path below /')),
    redirectsWww: values.optional('from-to-www-redirect', flag),
    usesPatterns: values.guarding('use-regex', flag),
    isPassthrough: values.guarding('ssl-passthrough', flag),
    isPlain: protocol === 'HTTP' || protocol === 'GRPC' || undefined,
    isGrpc: protocol === 'GRPC' || protocol === 'GRPCS',
    encryption: protocol === 'HTTPS' || protocol === 'GRPCS' ? readEncryption(values, namespace) : undefined,
    connectMs: millisecondsOf(values.optional('proxy-connect-timeout', seconds) || undefined),
    sendMs: millisecondsOf(values.optional('proxy-send-timeout', seconds)),
  }
  const readsRequests = [
    settings.basicAuth,
    settings.externalAuth,
    settings.request.limits,
    settings.request.middlewares,
  ].some((guard) => guard !== undefined)
  if (settings.isPassthrough === true && readsRequests)
    values.refuse('ssl-passthrough', 'hides requests from authentication and rate limits')
  return settings
}

function readCanary(values: Values): Canary {
  const weight = values.optional('canary-weight', count) ?? 0
  const total = values.optional('canary-weight-total', count) || 100
  return {
    header: values.optional('canary-by-header', token)?.toLowerCase(),
    headerValue: values.optional('canary-by-header-value', anyText),
    headerPattern: values.optional('canary-by-header-pattern', anyText),
    cookie: values.optional('canary-by-cookie', token),
    part: Math.min(1, weight / total),
    isSticky: values.optional('affinity-canary-behavior', oneOf('sticky', 'legacy')) !== 'legacy',
  }
}

/** What ingress-nginx does unless it is told otherwise, for the Ingresses of a class that Shoal has taken over. */
const adoptedDefaults = (ingress: Ingress): Annotations => ({
  [`${nginxPrefix}ssl-redirect`]: 'true',
  // Traefik neither limits nor buffers uploads.
  ...(isForTraefik(ingress)
    ? {}
    : { [`${nginxPrefix}proxy-body-size`]: '1m', [`${nginxPrefix}proxy-request-buffering`]: 'on' }),
})

/** Whether an Ingress sets an annotation of its class aside by one of another name. */
function isSetAside(name: string, own: Values): boolean {
  if (allowlists.includes(name)) return allowlists.some((one) => own.has(one))
  return (
    /^auth-(url|method|signin|response|request|always)/.test(name) && own.optional('enable-global-auth', flag) === false
  )
}

/**
 * The annotations of the class take the place of ingress-nginx's ConfigMap: they hold where an Ingress says nothing.
 */
function defaultsOf(ingress: Ingress, classes: readonly IngressClass[]): Annotations {
  const own = new Values(ingress.metadata.annotations ?? {})
  const holds = (key: string): boolean => isForProxies(key) && !isSetAside(key.replace(nginxPrefix, ''), own)
  const ofClass = Object.entries(servingClass(ingress, classes)?.metadata.annotations ?? {}).filter(([key]) =>
    holds(key),
  )
  return { ...(isAdopted(ingress, classes) ? adoptedDefaults(ingress) : {}), ...Object.fromEntries(ofClass) }
}

function read(ingress: Ingress, classes: readonly IngressClass[]): Reading {
  const { namespace = '', annotations = {} } = ingress.metadata
  const own = new Values(annotations)
  if (own.optional('canary', flag) === true) {
    const canary = readCanary(own)
    const why = 'does not count on a canary, which has the annotations of the Ingress beside it'
    const inherited = own
      .unread()
      .filter(([key]) => isForProxies(key) || isSiteOption(key))
      .map(([annotation]): Objection => ({ annotation, why, closes: 'nothing' }))
    return { settings: { request: {}, canary }, objections: [...own.objections, ...inherited] }
  }
  const values = new Values({ ...defaultsOf(ingress, classes), ...annotations })
  // What was meant for a canary lacks the guards of its main Ingress.
  values.guarding('canary', flag)
  values.optional('enable-global-auth', flag)
  const written = readSettings(values, namespace)
  const hasTextPrefixes = isAdopted(ingress, classes) || written.request.middlewares?.textPrefixes === true
  const settings = { ...written, hasTextPrefixes }
  const objections = [...values.objections, ...values.unread().flatMap(([key, value]) => objectionTo(key, value) ?? [])]
  // nginx.org lets one Ingress speak for all others of its host.
  const isMaster = annotations['nginx.org/mergeable-ingress-type'] === 'master'
  return {
    settings,
    objections: objections.map((one) => (isMaster && one.closes === 'paths' ? { ...one, closes: 'hosts' } : one)),
  }
}

/** Every table and every claim asks again, and few Ingresses have changed since. */
const readings = new WeakMap<Ingress, { readonly served: IngressClass | undefined; readonly reading: Reading }>()

/** What the annotations of an Ingress say, with the defaults of its class. */
export function readAnnotations(ingress: Ingress, classes: readonly IngressClass[]): Reading {
  const served = servingClass(ingress, classes)
  const known = readings.get(ingress)
  if (known !== undefined && known.served === served) return known.reading
  const reading = read(ingress, classes)
  readings.set(ingress, { served, reading })
  return reading
}
