// What becomes of an annotation for a proxy that Shoal does not honour: one that protects closes its route, another is
// warned of. Pure. They are told apart by the words in their names, so that a misspelt one and one of a newer release
// close the route too.
// Sources: the references of ingress-nginx, the NGINX Ingress Controller (nginx.org), Traefik, and both HAProxy
// controllers.
import { closedAnnotation } from './middlewares.ts'
import type { Objection } from './settings.ts'
import { nginxPrefix } from './values.ts'

/** The domains of annotations that are meant for an Ingress proxy, with all below them. */
const proxyDomains = [
  'ingress.kubernetes.io',
  'nginx.org',
  'nginx.com',
  'f5.com',
  'traefik.io',
  'haproxy.org',
  'haproxy.com',
  'haproxy-ingress.github.io',
  'haproxy.router.openshift.io',
  'konghq.com',
  'projectcontour.io',
  'apisix.apache.org',
]

const protecting = [
  // Who may ask.
  /auth|jwt|oidc|ldap|satisfy/,
  /(allow|white|deny|black|block)[-_]?list|source-range|cidrs|acl$/,
  /client-(ca|crt)|tls\.options|ssl-passthrough/,
  // How much, and what.
  /rate-limit|limit-(req|rps|rpm|connections)/,
  /modsecurity|owasp|waf|app-protect/,
  // Whether the backend is the right one.
  /secure-(verify|backends)|server-(ca|ssl)|ssl-services/,
  // Configuration that may hold any of these.
  /snippet|middlewares|policies|plugins|^config-|^cr-/,
]

/** These have such words, and tune what another annotation turns on. */
const tuning =
  /^(auth-(cache|keepalive|signin|method|response|request|always|secret-type|tls-(?!secret))|modsecurity-transaction)|realm$/

/** These hold for all paths of a host, whichever Ingress has them. */
const ofWholeHosts = /server-snippet|auth-tls|client-(ca|crt)|tls\.options/

const switchedOff = /^(|false|off|none)$/i

/** Annotations of ingress-nginx with the value that says what Shoal does anyway. */
const alreadySo = new Map([
  ['proxy-buffering', 'off'],
  ['proxy-http-version', '1.1'],
  ['load-balance', 'round_robin'],
  ['service-upstream', 'false'],
  ['preserve-trailing-slash', 'true'],
])

const nameOf = (key: string): string => key.slice(key.indexOf('/') + 1).toLowerCase()

/** Whether an annotation is meant for an Ingress proxy. */
export function isForProxies(key: string): boolean {
  const domain = key.slice(0, Math.max(0, key.indexOf('/')))
  return proxyDomains.some((known) => domain === known || domain.endsWith(`.${known}`))
}

/** What is to be said of an annotation that nobody has read; undefined if nothing. */
export function objectionTo(annotation: string, value: string): Objection | undefined {
  if (!isForProxies(annotation)) return undefined
  if (annotation === closedAnnotation) return { annotation, why: `says that ${value}`, closes: 'paths' }
  const name = nameOf(annotation)
  if (annotation.startsWith(nginxPrefix) && alreadySo.get(name) === value) return undefined
  const protects = protecting.some((words) => words.test(name)) && !tuning.test(name) && !switchedOff.test(value)
  if (!protects) return { annotation, why: 'is not supported', closes: 'nothing' }
  const why = name.includes('snippet')
    ? 'may protect the route, and Shoal runs no snippets'
    : 'may protect the route, and is not supported'
  return { annotation, why, closes: ofWholeHosts.test(name) ? 'hosts' : 'paths' }
}
