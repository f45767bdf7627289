// The lines of `shoal why URL`: the links of the chain that hold, then the first that does not.
import type { Finding } from '../../base/findings/finding.ts'
import type { Client } from '../../client/client.ts'
import { patternOf } from '../../ingress/model/gateway/patterns.ts'
import { normalPath } from '../../ingress/model/ingress/paths.ts'
import { checkKeyOf } from '../../ingress/model/site-checks.ts'
import { hostOf, portOf, type Reached, type Resolver, visit } from '../../sites/visit.ts'
import { findingsAbout, findingsOf, isWell } from '../../why/answer.ts'
import { kinds } from '../../why/kinds.ts'
import { checkResultsIn } from '../../why/network/site-checks.ts'
import type { Request } from '../../why/routing.ts'
import { type Chain, whyUrl } from '../../why/url.ts'
import type { World } from '../../why/world.ts'
import { plainLine } from '../pod-words.ts'
import { answerAbout, type IsStale, linesOfCauses, type Subject, whyLines } from './lines.ts'
import { explained } from './reading.ts'

function requestOf(url: URL): Request {
  const path = normalPath(url.pathname)
  const matches: Request['matches'] = (pattern, part) =>
    patternOf(part === 'whole' ? pattern : `(?i)(?:${pattern}).*`)?.(path) === true
  return { isSecure: url.protocol === 'https:', host: hostOf(url), port: portOf(url), path, matches }
}

/** Where plain HTTP is sent on to HTTPS of the same host. */
function securedUrl(url: URL, { attempts }: Reached): URL | undefined {
  const location = attempts.find((attempt) => attempt.location !== undefined)?.location
  const next = location === undefined ? null : URL.parse(location, url.href)
  return url.protocol === 'http:' && next?.protocol === 'https:' && next.hostname === url.hostname ? next : undefined
}

/** The name of a Service leads somewhere only inside the cluster. */
function serviceAt(url: URL): Subject | undefined {
  const [, name, namespace] = /^([^.]+)\.([^.]+)\.svc(?:\.cluster\.local)?$/.exec(hostOf(url)) ?? []
  return name === undefined || namespace === undefined ? undefined : { kind: 'Service', namespace, name }
}

/** Only of a host that the cluster checks itself is it known that Shoal's proxy serves it, and identifies itself. */
function checkKeyFor(url: URL, world: World): string | undefined {
  const results = Object.entries(checkResultsIn(world)).filter(([key]) => key.endsWith(`/${hostOf(url)}`))
  const isChecked = url.port === '' && results.some(([, result]) => result?.state !== 'skipped')
  return isChecked ? checkKeyOf(world.list(kinds.ingressClasses)) : undefined
}

async function chainOf(client: Client, url: URL, namespaces: readonly string[], resolver?: Resolver): Promise<Chain> {
  const reached = await visit(url, resolver, await explained(client, (world) => checkKeyFor(url, world)))
  const next = securedUrl(url, reached)
  if (next === undefined)
    return explained(client, (world) => whyUrl({ request: requestOf(url), ...reached }, world.surveying(namespaces)))
  const { passed, causes } = await chainOf(client, next, namespaces, resolver)
  return { passed: [`It redirects to ${next.href}`, ...passed], causes }
}

/**
 * What is wrong on the way to a URL. Its Ingress or route is looked for in `namespaces`; an empty name is all of them.
 */
export async function urlLines(
  client: Client,
  url: URL,
  namespaces: readonly string[],
  resolver?: Resolver,
  isStale?: IsStale,
): Promise<readonly string[]> {
  const service = serviceAt(url)
  if (service !== undefined) return whyLines(client, service, isStale)
  const { passed, causes } = await chainOf(client, url, namespaces, resolver)
  const told = await linesOfCauses(client, { namespace: '', name: '' }, causes)
  const well = isStale?.() ? 'The site answers, also without a quorum.' : 'All is well.'
  return [...passed.map((link) => plainLine(`ok  ${link}`)), ...(isWell({ causes }) ? [well] : []), ...told]
}

/** The same as findings. */
export async function urlFindings(
  client: Client,
  url: URL,
  namespaces: readonly string[],
): Promise<readonly Finding[]> {
  const service = serviceAt(url)
  if (service !== undefined) return findingsOf(await answerAbout(client, service))
  const { causes } = await chainOf(client, url, namespaces)
  return findingsAbout([{ kind: 'URL', namespace: '', name: url.origin + url.pathname }], causes)
}
