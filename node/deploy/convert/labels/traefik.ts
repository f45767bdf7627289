// Reads the routers in a project's labels for Traefik, with their services. Pure.
// Source: Traefik documentation, "Traefik & Docker", "Routing Configuration".
import { type Format, oneOf, token } from '../../../ingress/model/ingress/values.ts'
import type { Findings } from '../../compose/findings.ts'
import type { Origin, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { stepsOf, traefikLabels } from './definitions.ts'
import { nginxAnnotations } from './middlewares.ts'
import { Options, sectionsOf } from './options.ts'
import { matchersOf, parseRule, type Rule } from './rule.ts'
import type { Backend, Router, Step, Texts } from './types.ts'

const routersPrefix = 'traefik.http.routers.'
const servicesPrefix = 'traefik.http.services.'
const knownLabel = /^traefik\.(enable$|(docker|swarm)\.|http\.(routers|services|middlewares)\.)/i
const protocols = { http: undefined, https: 'HTTPS', h2c: 'GRPC' }

/** A port, as a label or a variable spells it. */
export const portNumber: Format<number> = {
  expected: 'a port',
  read: (text) => (/^[1-9]\d{0,4}$/.test(text) && Number(text) <= 65_535 ? Number(text) : undefined),
}
const wholeNumber: Format<number> = {
  expected: 'a whole number',
  read: (text) => (/^-?\d{1,19}$/.test(text) ? Number(text) : undefined),
}

/** The place of the first label that begins with the prefix. */
export function labelOrigin(service: Service, prefix: string): Origin {
  const among = (labels: Texts): string | undefined =>
    Object.keys(labels).find((key) => key.toLowerCase().startsWith(prefix.toLowerCase()))
  const own = among(service.labels)
  if (own !== undefined) return service.at('labels', own)
  return service.at('deploy', 'labels', among(service.deploy.labels) ?? prefix)
}

function stickinessOf(options: Options): Texts {
  const cookie = new Options(options.below('loadbalancer.sticky.'))
  if (cookie.unread().length === 0 || cookie.text('cookie') === 'false') return {}
  return nginxAnnotations({
    affinity: 'cookie',
    'session-cookie-name': cookie.value('cookie.name', token),
    'session-cookie-secure': String(cookie.flag('cookie.secure')),
    'session-cookie-samesite': cookie.value('cookie.samesite', oneOf('None', 'Lax', 'Strict')),
    'session-cookie-max-age': cookie.count('cookie.maxage') > 0 ? cookie.text('cookie.maxage') : undefined,
  })
}

/** The backend of one of Traefik's services, or why there is none. */
function backendOf(service: Service, name: string, definition: Texts, findings: Findings): Backend | string {
  const options = new Options(definition)
  const port = options.value('loadbalancer.server.port', portNumber)
  const scheme = options.value('loadbalancer.server.scheme', oneOf('http', 'https', 'h2c')) ?? 'http'
  const annotations = { ...nginxAnnotations({ 'backend-protocol': protocols[scheme] }), ...stickinessOf(options) }
  const passesHost = 'loadbalancer.passhostheader'
  if (new Options(definition).flag(passesHost)) options.ignore(passesHost)
  // Responses are never held back.
  options.ignore('loadbalancer.responseforwarding.flushinterval')
  const elsewhere = options.unread().find((key) => !/^loadbalancer\.(?!server\.url)/i.test(key))
  const fault = elsewhere === undefined ? options.faults[0] : `has the option ${elsewhere}, which is not supported`
  if (fault !== undefined) return `its service ${name} ${fault}`
  for (const key of options.unread())
    findings.warn(labelOrigin(service, `${servicesPrefix}${name}.${key}`), 'has no effect on the route')
  return { service, port, annotations }
}

function findBackend(owner: Service, wanted: string, { project }: Converting, findings: Findings): Backend | string {
  const servicesOf = (service: Service): ReadonlyMap<string, Texts> =>
    sectionsOf(traefikLabels(service), servicesPrefix)
  const own = [...servicesOf(owner).keys()]
  if (wanted === '' && own.length > 1) return `it does not say which of ${own.join(', ')} is its service`
  const name = wanted.replace(/@(docker|swarm)$/, '') || own[0]
  if (name === undefined) return { service: owner, port: undefined, annotations: {} }
  for (const service of [owner, ...project.services]) {
    const definition = servicesOf(service).get(name)
    if (definition !== undefined) return backendOf(service, name, definition, findings)
  }
  // The name that Traefik gives to a container without a service in its labels.
  const implied = project.services.find((one) => `${one.name}-${project.name}`.replaceAll('_', '-') === name)
  if (implied !== undefined) return { service: implied, port: undefined, annotations: {} }
  return `its service ${wanted} is not in the labels of this project`
}

/** A rule that cannot be read may mean any path of the hosts that it mentions. */
function ruleOf(text: string): Rule {
  const unreadable: Rule = { kind: 'unsupported', text: 'its syntax' }
  const mentioned = (text.match(/Host\([^()]*\)/gi) ?? []).flatMap((call) => parseRule(call) ?? [])
  const hosts: readonly Rule[] = mentioned.length === 0 ? [] : [{ kind: 'or', parts: mentioned }]
  return parseRule(text) ?? { kind: 'and', parts: [...hosts, unreadable] }
}

function readRouter(
  owner: Service,
  name: string,
  definition: Texts,
  converting: Converting,
  findings: Findings,
): readonly Router[] {
  const origin = labelOrigin(owner, `${routersPrefix}${name}.${'rule' in definition ? 'rule' : ''}`)
  const options = new Options(definition)
  const text = options.text('rule')
  const wanted = options.text('service') ?? ''
  const isRedirectOnly = wanted === 'noop@internal'
  if (text === undefined) findings.warn(origin, `the router ${name} has no rule, so it is left out`)
  // Traefik's dashboard goes with its container.
  if (text === undefined || (wanted.endsWith('@internal') && !isRedirectOnly)) return []
  const rule = ruleOf(text)
  const found = findBackend(owner, isRedirectOnly ? '' : wanted, converting, findings)
  // Certificates are the cluster's concern, whichever resolver got them before.
  const certificates = { ...options.below('tls.certresolver'), ...options.below('tls.domains') }
  const hasOptions = options.value('tls.options', oneOf('default', 'default@file')) !== undefined
  const hasTls = options.flag('tls') || hasOptions || Object.keys(certificates).length > 0
  const priority = options.value('priority', wholeNumber) || text.length
  const entryPoints = options.list('entrypoints')
  const middlewares = stepsOf(options.list('middlewares'), converting)
  options.below('observability.')
  options.ignore('rulesyntax')
  const faults = [...options.faults, ...options.unsupported()]
  const remedy = 'Correct that label. If you remove it, any protection that it gives is removed too'
  const steps: readonly Step[] = [
    ...middlewares,
    ...faults.map((fault) => ({ name, fault: `the router ${name} ${fault}. ${remedy}` })),
    ...(typeof found === 'string' ? [{ name, fault: `the router ${name} leads nowhere: ${found}` }] : []),
    ...(isRedirectOnly ? [{ name: wanted, middlewares: { notFound: true } }] : []),
  ]
  const backend = typeof found === 'string' ? { service: owner, port: undefined, annotations: {} } : found
  if (matchersOf(rule).every(({ kind }) => kind === 'exact' || kind === 'prefix'))
    findings.warn(origin, 'has no Host, so it applies only to the hosts that other rules of this project name')
  return [{ name, origin, rule, priority, entryPoints, hasTls, steps, backend }]
}

/** The routers in the labels of a service. */
export function traefikRouters(service: Service, converting: Converting, findings: Findings): readonly Router[] {
  const labels = traefikLabels(service)
  const routers = [...sectionsOf(labels, routersPrefix)]
  const others = Object.keys(labels).filter((key) => !knownLabel.test(key))
  for (const section of new Set(others.map((key) => key.split('.', 2).join('.')))) {
    const isStream = /\.(tcp|udp)$/i.test(section)
    const text = isStream ? 'only HTTP is routed; publish the port in `ports`' : 'it is no label of Traefik 2 or 3'
    findings.warn(labelOrigin(service, section), `has no effect: ${text}`)
  }
  const definesMiddlewares = Object.keys(labels).some((key) => /\.middlewares\./i.test(key))
  if (routers.length === 0 && Object.keys(labels).length > others.length && !definesMiddlewares)
    findings.warn(labelOrigin(service, 'traefik.'), 'names no host; add a router with a rule, or x-shoal.host')
  // Traefik 1 has its guards in labels that are not read here.
  const guard = others.find((key) => /^traefik\.(?!tcp|udp).*(auth|list|middleware)/i.test(key))
  const closing = guard === undefined ? [] : [{ name: guard, fault: `the label ${guard} may guard it. Correct it` }]
  return routers
    .flatMap(([name, definition]) => readRouter(service, name, definition, converting, findings))
    .map((router) => ({ ...router, steps: [...router.steps, ...closing] }))
}
