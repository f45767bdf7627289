// What becomes of an annotation for a proxy that an Ingress has and Shoal does not honour: one that protects closes its
// route, another is warned of. Pure. node/objects/foreign/annotations.ts tells them apart.
import { isForProxies, mayProtect, nameOf } from '../../../objects/foreign/annotations.ts'
import { closedAnnotation } from './middlewares.ts'
import type { Objection } from './settings.ts'
import { nginxPrefix } from './values.ts'

export { isForProxies }

/** These hold for all paths of a host, whichever Ingress has them. */
const ofWholeHosts = /server-snippet|auth-tls|client-(ca|crt)|tls\.options/

/** Annotations of ingress-nginx with the value that says what Shoal does anyway. */
const alreadySo = new Map([
  ['proxy-buffering', 'off'],
  ['proxy-http-version', '1.1'],
  ['load-balance', 'round_robin'],
  ['service-upstream', 'false'],
  ['preserve-trailing-slash', 'true'],
])

/** What is to be said of an annotation that nobody has read; undefined if nothing. */
export function objectionTo(annotation: string, value: string): Objection | undefined {
  if (!isForProxies(annotation)) return undefined
  if (annotation === closedAnnotation) return { annotation, why: `says that ${value}`, closes: 'paths' }
  const name = nameOf(annotation)
  if (annotation.startsWith(nginxPrefix) && alreadySo.get(name) === value) return undefined
  if (!mayProtect(annotation, value)) return { annotation, why: 'is not supported', closes: 'nothing' }
  const why = name.includes('snippet')
    ? 'may protect the route, and Shoal runs no snippets'
    : 'may protect the route, and is not supported'
  return { annotation, why, closes: ofWholeHosts.test(name) ? 'hosts' : 'paths' }
}
