// Reads the simple form of caddy-docker-proxy's labels, and nginx-proxy's variables, as routers. Pure.
// Sources: the READMEs of lucaslorentz/caddy-docker-proxy and nginx-proxy/nginx-proxy.
import { privateRanges } from '../../../../protocol/base/address-ranges.ts'
import { isHtpasswdLine } from '../../../ingress/model/ingress/htpasswd.ts'
import { matching, oneOf } from '../../../ingress/model/ingress/values.ts'
import type { Findings } from '../../compose/findings.ts'
import type { Service } from '../../compose/types.ts'
import { compressing, nginxAnnotations } from './middlewares.ts'
import { Options } from './options.ts'
import { hostMatcher, pathMatcher, type Rule } from './rule.ts'
import { labelOrigin, portNumber } from './traefik.ts'
import type { Router, Step, Texts } from './types.ts'

const everyPath: Rule = { kind: 'prefix', path: '/' }
const upstreams = /^(?:(\/\S*|\*) +)?"?\{\{ *upstreams(?: +(https?))?(?: +(\d+))? *\}\}"?$/

/** Caddy's `/api/*` is a prefix, and `/api` one path. */
function caddyPath(matcher: string): Rule {
  if (matcher === '*') return everyPath
  return matcher.endsWith('*') ? pathMatcher('prefix', matcher.slice(0, -1)) : pathMatcher('exact', matcher)
}

function caddySteps(options: Options): readonly Step[] {
  const passwords = { ...options.below('basicauth.'), ...options.below('basic_auth.') }
  const users = Object.entries(passwords).map(([user, hash]) => `${user}:${hash}`)
  const isForAll = ['basicauth', 'basic_auth'].every((key) => /^(\/?\*)?$/.test(options.text(key) ?? ''))
  if (!isForAll || !users.every(isHtpasswdLine)) options.faults.push('basic_auth with a matcher or an invalid hash')
  const certificate = options.text('tls') === 'internal' ? [{ name: 'tls internal', annotations: noAcme }] : []
  // The cluster gets certificates with its own account, and keeps its own logs.
  options.below('tls.dns')
  options.below('log')
  return [
    ...certificate,
    ...(options.text('encode') === undefined ? [] : [{ name: 'encode', ...compressing }]),
    ...(users.length === 0 ? [] : [{ name: 'basic_auth', users, middlewares: { keepsAuthorization: true } }]),
  ]
}

/** Keeps a host out of the public logs of certificates. */
export const noAcme: Texts = { 'shoal.dev/acme': 'false' }

function caddySite(service: Service, key: string, labels: Texts): readonly Router[] {
  const options = new Options(new Options(labels).below(`${key}.`))
  const proxy = options.text('reverse_proxy') ?? ''
  const [whole, path = '*', scheme, port = '80'] = upstreams.exec(proxy) ?? []
  if (whole === undefined || portNumber.read(port) === undefined) options.faults.push(`reverse_proxy "${proxy}"`)
  const known = caddySteps(options)
  const [fault] = [...options.unread(), ...options.faults]
  const remedy = 'Use x-shoal instead. If you only remove it, any protection that it gives is removed too'
  const closing = { name: key, fault: `Caddy's directive ${fault} is not supported. ${remedy}` }
  const annotations = nginxAnnotations({ 'backend-protocol': scheme === 'https' ? 'HTTPS' : undefined })
  return (labels[key]?.match(/[^\s,]+/g) ?? []).map((address) => {
    const isPlain = /^http:|:80$/.test(address)
    const host = hostMatcher(address.replace(/:(80|443)$/, ''))
    return {
      name: key,
      origin: labelOrigin(service, key),
      // Caddy merges the directives of all containers for a host, so an unknown one may guard any path.
      rule: fault === undefined ? { kind: 'and', parts: [host, caddyPath(path)] } : host,
      priority: fault === undefined ? path.length : Number.MAX_SAFE_INTEGER,
      entryPoints: [isPlain ? 'http' : 'https'],
      hasTls: !isPlain,
      steps: fault === undefined ? known : [closing],
      backend: { service, port: portNumber.read(port), annotations },
    }
  })
}

/** The sites in the labels `caddy`, `caddy_0` and so on. Snippets, whose names are in parentheses, are none. */
export function caddyRouters(service: Service): readonly Router[] {
  const labels = { ...service.deploy.labels, ...service.labels }
  const sites = Object.keys(labels).filter((key) => /^caddy(_\d+)?$/.test(key) && !labels[key]?.startsWith('('))
  return sites.flatMap((key) => caddySite(service, key, labels))
}

/** A password in one container's labels guards the whole host in Caddy. */
export function withCaddyPasswords(routers: readonly Router[]): readonly Router[] {
  const hostOf = ({ rule }: Router): string => JSON.stringify(rule.kind === 'and' ? rule.parts[0] : rule)
  return routers.map((router) => {
    const others = routers.filter((other) => other !== router && hostOf(other) === hostOf(router))
    const password = others.flatMap(({ steps }) => steps).find(({ users }) => users !== undefined)
    const isGuarded = router.steps.some(({ users }) => users !== undefined)
    return password === undefined || isGuarded ? router : { ...router, steps: [...router.steps, password] }
  })
}

function virtualSteps(options: Options, path: string): readonly Step[] {
  const steps: Step[] = []
  if (options.value('network_access', oneOf('internal', 'external')) === 'internal') {
    const allowlists = [['127.0.0.0/8', ...privateRanges].join()]
    steps.push({ name: 'NETWORK_ACCESS', middlewares: { allowlists } })
  }
  const destination = options.value('virtual_dest', matching(/^\/[\w.~/-]*$/, 'a path'))
  if (destination !== undefined) {
    const paths = [{ regex: `^${path.replaceAll(/[.+]/g, '\\$&')}`, replacement: destination }]
    steps.push({ name: 'VIRTUAL_DEST', middlewares: { paths } })
  }
  return [...steps, ...options.faults.map((fault) => ({ name: 'VIRTUAL_HOST', fault: `the service ${fault}` }))]
}

/** The hosts in the variable `VIRTUAL_HOST`. */
export function virtualHostRouters(service: Service, findings: Findings): readonly Router[] {
  const options = new Options(Object.fromEntries(service.environment.map(({ name, value }) => [name, value])))
  if (options.text('virtual_host_multiports') !== undefined)
    findings.warn(service.at('environment', 'VIRTUAL_HOST_MULTIPORTS'), 'has no effect: use VIRTUAL_HOST')
  const path = options.text('virtual_path') ?? '/'
  const port = options.value('virtual_port', portNumber)
  const protocol = options.value('virtual_proto', oneOf('http', 'https', 'grpc', 'grpcs'))
  const annotations = nginxAnnotations({ 'backend-protocol': protocol?.toUpperCase() })
  const method = options.value('https_method', oneOf('redirect', 'noredirect', 'nohttp', 'nohttps'))
  const certified = [...options.list('letsencrypt_host'), ...options.list('acme_host')]
  const steps = virtualSteps(options, path)
  return options.list('virtual_host').map((host) => {
    const hasTls = certified.includes(host) && method !== 'noredirect' && method !== 'nohttps'
    return {
      name: 'VIRTUAL_HOST',
      origin: service.at('environment', 'VIRTUAL_HOST'),
      rule: { kind: 'and', parts: [hostMatcher(host), pathMatcher('prefix', path)] },
      priority: path.length,
      entryPoints: method === 'nohttps' ? ['http'] : [],
      hasTls,
      steps,
      backend: { service, port, annotations },
    }
  })
}

/** Whether the service is a proxy that finds its routes by asking Docker, or gets certificates for one. */
export function isDockerProxy({ image = '', mounts, command, environment }: Service): boolean {
  const name = image.replace(/(:[^/@]*)?(@.*)?$/, '').replace(/.*\//, '')
  if (/^(caddy-docker-proxy|nginx-proxy|acme-companion|letsencrypt-nginx-proxy-companion)$/.test(name)) return true
  const settings = [...(command ?? []), ...environment.map((variable) => variable.name)]
  const asksDocker =
    mounts.some(({ source = '' }) => source.endsWith('/docker.sock')) ||
    settings.some((text) => /providers[._](docker|swarm)/i.test(text))
  return name === 'traefik' && asksDocker
}
