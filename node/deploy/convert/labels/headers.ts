// Traefik's middleware `headers`: custom headers, security headers and CORS. Pure.
// Source: Traefik documentation, "HTTP Middlewares", Headers.
import { isHeader } from '../../../ingress/model/ingress/middlewares.ts'
import { siteOptions } from '../../../ingress/model/ingress/site-options.ts'
import { nginxPrefix } from '../../../ingress/model/ingress/values.ts'
import { unlessBlank } from '../names.ts'
import type { Options } from './options.ts'
import type { Step, Texts } from './types.ts'

const switches = [
  ['framedeny', 'X-Frame-Options', 'DENY'],
  ['contenttypenosniff', 'X-Content-Type-Options', 'nosniff'],
  ['browserxssfilter', 'X-XSS-Protection', '1; mode=block'],
] as const

const valued = [
  ['customframeoptionsvalue', 'X-Frame-Options'],
  ['custombrowserxssvalue', 'X-XSS-Protection'],
  ['contentsecuritypolicy', 'Content-Security-Policy'],
  ['contentsecuritypolicyreportonly', 'Content-Security-Policy-Report-Only'],
  ['referrerpolicy', 'Referrer-Policy'],
  ['permissionspolicy', 'Permissions-Policy'],
  ['featurepolicy', 'Feature-Policy'],
  ['publickey', 'Public-Key-Pins'],
] as const

function securityHeaders(options: Options): Texts {
  const headers: Record<string, string> = {}
  for (const [key, name, value] of switches) if (options.flag(key)) headers[name] = value
  for (const [key, name] of valued) {
    const value = options.text(key)
    if (value !== undefined) headers[name] = value
  }
  return headers
}

function hstsOf(options: Options): string | undefined {
  const seconds = options.count('stsseconds')
  const subdomains = options.flag('stsincludesubdomains') ? '; includeSubDomains' : ''
  const preload = options.flag('stspreload') ? '; preload' : ''
  return seconds === 0 ? undefined : `max-age=${seconds}${subdomains}${preload}`
}

/** The defaults of ingress-nginx allow more than Traefik's, so each annotation is set. */
function corsOf(options: Options): Texts {
  const origins = options.list('accesscontrolalloworiginlist')
  const exposed = options.list('accesscontrolexposeheaders')
  const values = {
    'enable-cors': 'true',
    'cors-allow-origin': origins.join(),
    'cors-allow-methods': options.list('accesscontrolallowmethods').join() || 'GET,HEAD,POST',
    'cors-allow-headers': options.list('accesscontrolallowheaders').join() || 'Accept',
    'cors-allow-credentials': String(options.flag('accesscontrolallowcredentials')),
    'cors-max-age': String(options.count('accesscontrolmaxage')),
    ...(exposed.length === 0 ? {} : { 'cors-expose-headers': exposed.join() }),
  }
  options.ignore('addvaryheader')
  if (origins.length === 0) return {}
  return Object.fromEntries(Object.entries(values).map(([name, value]) => [nginxPrefix + name, value]))
}

/** A long policy is often written on several lines. */
function checked(headers: Texts, options: Options): Texts | undefined {
  const entries = Object.entries(headers).map(([name, value]) => [name, value.trim().replaceAll('\n', ' ')] as const)
  for (const [name, value] of entries) {
    if (!isHeader(name, value)) options.faults.push(`has the header ${name}, which must be printable ASCII`)
  }
  return unlessBlank(Object.fromEntries(entries))
}

/** What the middleware does. */
export function headersStep(options: Options): Omit<Step, 'name'> {
  // These only matter to `allowedHosts` and to a proxy in front, which the IngressClass names.
  options.ignore('hostsproxyheaders', 'sslforcehost', 'ssltemporaryredirect')
  options.below('sslproxyheaders.')
  if (options.flag('isdevelopment')) options.faults.push('has isDevelopment, which is not supported')
  const hsts = hstsOf(options)
  const isHstsForced = options.flag('forcestsheader')
  const responseHeaders = {
    ...securityHeaders(options),
    ...(hsts !== undefined && isHstsForced ? { 'Strict-Transport-Security': hsts } : {}),
    ...options.below('customresponseheaders.'),
  }
  return {
    toHttps: options.flag('sslredirect'),
    annotations: {
      ...corsOf(options),
      ...(hsts === undefined || isHstsForced ? {} : { [siteOptions.hsts.annotation]: hsts }),
    },
    middlewares: {
      requestHeaders: checked(options.below('customrequestheaders.'), options),
      responseHeaders: checked(responseHeaders, options),
    },
  }
}
