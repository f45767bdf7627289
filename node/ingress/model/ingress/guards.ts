// Reads the annotations that say who may ask, and how much: passwords, an external server, rates. Pure.
// Source: ingress-nginx documentation, "Annotations": Authentication, External Authentication, Rate Limiting.
import type { BasicAuth, ExternalAuth, Rate, RateLimits } from './settings.ts'
import {
  addresses,
  count,
  flag,
  type Format,
  listOf,
  matching,
  oneOf,
  template,
  tokens,
  type Values,
} from './values.ts'

/** `name` or `namespace/name`. A Secret of another namespace is not for whoever may write an Ingress. */
export function ownSecret(namespace: string): Format<string> {
  return {
    expected: `the name of a Secret in the namespace ${namespace}`,
    read: (text) => {
      const name = text.startsWith(`${namespace}/`) ? text.slice(namespace.length + 1) : text
      return /^[a-z0-9.-]+$/.test(name) ? name : undefined
    },
  }
}

/** Users and passwords; undefined if none are asked for, or if the route is closed for it. */
export function readBasicAuth(values: Values, namespace: string): BasicAuth | undefined {
  if (!values.has('auth-type') && !values.has('auth-secret')) return undefined
  if (!values.has('auth-type')) values.refuse('auth-type', 'must be "basic" beside auth-secret')
  if (!values.has('auth-secret')) values.refuse('auth-secret', 'must name the Secret with the passwords')
  const type = values.guarding('auth-type', matching(/^basic$/i, '"basic"'))
  const secret = values.guarding('auth-secret', ownSecret(namespace))
  const form = values.guarding('auth-secret-type', oneOf('auth-file', 'auth-map'))
  const realm = values.optional('auth-realm', matching(/^\P{Cc}*$/u, 'one line of text')) ?? ''
  return type === undefined || secret === undefined ? undefined : { secret, isMap: form === 'auth-map', realm }
}

const authUrl = /^(https?):\/\/(\$host|\$http_host|[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?((?:[/?]|\$request_uri)\S*)?$/i
const methods = oneOf('GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS')

/** A URL or a path. */
export const location = template(/^(https?:\/\/|\$scheme:\/\/|\/)\S*$/i, 'a URL')

/** The sign-in page with the parameter that leads back, unless it has that already. */
function withWayBack(signIn: string, parameter: string): string {
  if (signIn.includes(`?${parameter}=`) || signIn.includes(`&${parameter}=`)) return signIn
  return `${signIn}${signIn.includes('?') ? '&' : '?'}${parameter}=$scheme://$http_host$escaped_request_uri`
}

/** The server that is asked; undefined if there is none, or if the route is closed for it. */
export function readExternalAuth(values: Values): ExternalAuth | undefined {
  const url = values.guarding('auth-url', template(authUrl, 'a URL of http or https'))
  if (url === undefined) return undefined
  const [, scheme = '', host = '', port, target = '/'] = authUrl.exec(url) ?? []
  if (Number(port ?? 1) < 1 || Number(port ?? 1) > 65_535) values.refuse('auth-url', 'must have a port from 1 to 65535')
  const isEncrypted = scheme.toLowerCase() === 'https'
  const signIn = values.optional('auth-signin', location)
  const parameter =
    values.optional('auth-signin-redirect-param', matching(/^[\w.-]+$/, 'the name of a parameter')) ?? 'rd'
  return {
    isEncrypted,
    host: host.startsWith('$') ? undefined : host.toLowerCase(),
    port: Number(port ?? (isEncrypted ? 443 : 80)),
    target: target.startsWith('?') ? `/${target}` : target,
    method: values.guarding('auth-method', methods) ?? 'GET',
    signIn: signIn === undefined ? undefined : withWayBack(signIn, parameter),
    requestRedirect: values.optional('auth-request-redirect', template(/^\S+$/, 'a URL')) ?? '$request_uri',
    responseHeaders: listOf(values.guarding('auth-response-headers', tokens)?.toLowerCase() ?? ''),
    alwaysSetsCookie: values.optional('auth-always-set-cookie', flag) ?? false,
  }
}

/** The limits of one address; undefined if there are none. */
export function readLimits(values: Values): RateLimits | undefined {
  const multiplier = values.guarding('limit-burst-multiplier', count) || 5
  const rate = (name: string, periodMs: number): readonly Rate[] => {
    const requests = values.guarding(name, count) ?? 0
    return requests === 0 ? [] : [{ requests, periodMs, burst: requests * multiplier }]
  }
  const rates = [...rate('limit-rpm', 60_000), ...rate('limit-rps', 1_000)]
  const concurrent = values.guarding('limit-connections', count) || undefined
  const exempt = ['limit-whitelist', 'limit-allowlist'].flatMap((name) => values.optional(name, addresses) ?? [])
  return rates.length === 0 && concurrent === undefined ? undefined : { rates, concurrent, exempt }
}
