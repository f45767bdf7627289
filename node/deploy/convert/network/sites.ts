// Which service answers for which hosts and paths, and on which of its ports: from `x-shoal`, from the flags
// `--host` and `--port`, and from labels for a proxy.
import type { Origin, Port, Project, Service } from '../../compose/types.ts'
import { Converting, flagOrigin } from '../converting.ts'
import { offersBeside, planLabelSites } from '../labels/sites.ts'
import type { OfferedRoute } from '../labels/types.ts'
import { objectName } from '../names.ts'
import type { ConvertOptions } from '../types.ts'
import { hostNameOf, plainHost } from './host-names.ts'
import type { WebSite } from './types.ts'

export type { WebSite }

const usualWebPorts = [80, 8080, 3000, 8000]

const servesRoot = ({ site }: Service): boolean => site?.paths?.includes('/') ?? true

/** The TCP ports of a service, from the best source that names any. */
function tcpTargets({ ports, expose, imagePorts }: Service): readonly number[] {
  const lists = [ports, expose, imagePorts].map((list) =>
    list.filter(({ protocol }) => protocol === 'tcp').map(({ target }) => target),
  )
  return [...new Set(lists.find((list) => list.length > 0))]
}

/** The service that `--host` means if it names none: the only one that passes the first test that any passes. */
function frontOf(host: string, { project, options, findings }: Converting): Service | undefined {
  const publishes = (service: Service, isWanted: (port: number) => boolean): boolean =>
    service.ports.some(({ published = 0 }) => isWanted(published))
  const tests: readonly ((service: Service) => boolean)[] = [
    ({ name }) => objectName(name) === options.served?.get(plainHost(host)),
    ({ site }) => site !== undefined,
    (service) => options.port !== undefined && tcpTargets(service).includes(options.port),
    (service) => publishes(service, (port) => port === 80 || port === 443),
    // A database often has a published port too. It is what others depend on.
    (service) =>
      publishes(service, () => true) &&
      !project.services.some(({ dependsOn }) => dependsOn.some((each) => each.service === service.name)),
    () => true,
  ]
  const fronts = project.services.some(servesRoot) ? project.services.filter(servesRoot) : project.services
  const candidates = tests.map((test) => fronts.filter(test)).find((passed) => passed.length > 0) ?? []
  if (candidates.length === 1) return candidates[0]
  const names = candidates.map(({ name }) => name)
  findings.refuse(flagOrigin('--host'), `may mean ${names.join(' or ')}; say which, as in --host ${names[0]}=HOST`)
  return undefined
}

/** The hosts of the flags, by service. */
function flaggedHosts(converting: Converting): ReadonlyMap<Service, readonly string[]> {
  const { project, options, findings } = converting
  const hosts = new Map<Service, readonly string[]>()
  for (const flag of options.hosts ?? []) {
    const [, name, host = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(flag) ?? []
    const service = name === undefined ? frontOf(host, converting) : project.services.find((each) => each.name === name)
    if (service !== undefined) hosts.set(service, [...(hosts.get(service) ?? []), host])
    else if (name !== undefined) findings.refuse(flagOrigin('--host'), `the project has no service "${name}"`)
  }
  return hosts
}

/** A service that serves only paths follows `--host`, if it names no host or one that the flag replaces. */
function writtenHosts(service: Service, flagged: ReadonlyMap<Service, readonly string[]>): readonly string[] {
  const own = service.site?.hosts ?? []
  if (flagged.has(service) || servesRoot(service)) return flagged.get(service) ?? own
  if (own.length === 0) return [...flagged.values()].flat()
  return own.flatMap((host) => [...flagged].find(([{ site }]) => site?.hosts.includes(host))?.[1] ?? host)
}

/** A limit covers only the paths of its own service, which is easy to overlook. */
function checkSharedHosts(sites: ReadonlyMap<string, WebSite>, { project, findings }: Converting): void {
  const hostsOf = ({ name }: Service): ReadonlySet<string> => new Set(sites.get(name)?.hosts)
  const limitOf = ({ allow, site }: Service): string | undefined =>
    allow === undefined ? site?.users && 'x-shoal.basic_auth' : 'x-shoal.allow'
  for (const open of project.services.filter((service) => limitOf(service) === undefined && !servesRoot(service))) {
    const limited = project.services.find(
      (other) => limitOf(other) !== undefined && servesRoot(other) && !hostsOf(other).isDisjointFrom(hostsOf(open)),
    )
    if (limited === undefined) continue
    findings.warn(
      open.at('x-shoal', 'path'),
      `is open to everyone: ${limitOf(limited)} of ${limited.name} does not apply`,
    )
  }
}

function hostOf(written: string, origin: Origin, { findings }: Converting): string {
  const host = hostNameOf(written)
  if (host === undefined) findings.refuse(origin, `"${written}" is not a host name, such as app.example.org`)
  return host ?? written
}

function guessedPort(service: Service, origin: Origin, { findings }: Converting): number {
  const targets = tcpTargets(service)
  const remedy = 'name the port on which it speaks HTTP with --port or x-shoal.port'
  if (targets.length === 0) findings.warn(origin, `${service.name} lists no port, so 80 is taken; ${remedy}`)
  const usual = targets.length > 1 ? targets.filter((target) => usualWebPorts.includes(target)) : targets
  const behind80 = service.ports.find(({ published, protocol }) => published === 80 && protocol === 'tcp')?.target
  if (behind80 === undefined && targets.length > 1 && usual.length !== 1) {
    findings.refuse(origin, `${service.name} has the ports ${targets.join(', ')}; ${remedy}`)
  }
  return behind80 ?? usual[0] ?? 80
}

/** A host of `x-shoal.host` or `--host` takes the place of the labels, and would be served without their guards. */
function checkProxyLabels(service: Service, { findings }: Converting): void {
  for (const path of [['labels'], ['deploy', 'labels']]) {
    const guard = Object.keys(path.length === 1 ? service.labels : service.deploy.labels).find(
      (key) => /^(traefik|caddy)([._]|$)/.test(key) && /auth|allowlist|whitelist|remote_ip|\.middlewares$/i.test(key),
    )
    if (guard === undefined) continue
    findings.refuse(
      service.at(...path, guard),
      'may guard the service, but x-shoal.host and --host replace the labels; remove it, or use --routes instead',
    )
  }
}

/** The site with the other names of `x-shoal.redirect_www`, except those that the project serves. */
function withRedirects(service: Service, site: WebSite, all: readonly WebSite[]): WebSite {
  if (service.site?.redirectsWww !== true) return site
  const served = new Set(all.flatMap(({ hosts }) => hosts))
  const redirects = site.hosts
    .filter((host) => !host.startsWith('*'))
    .map((host) => [host.startsWith('www.') ? host.slice('www.'.length) : `www.${host}`, host] as const)
  return { ...site, redirects: new Map(redirects.filter(([from]) => !served.has(from))) }
}

/** They apply only to requests that come through the Ingress. */
function checkSiteOptions(service: Service, site: WebSite | undefined, { findings }: Converting): void {
  const { annotations, paths, users, redirectsWww } = service.site ?? {}
  if (site === undefined && (annotations ?? paths ?? users ?? redirectsWww) !== undefined)
    findings.warn(service.at('x-shoal'), 'its HTTP options have no effect without x-shoal.host or --host')
  if (site === undefined || users === undefined) return
  const isOpen = ({ target, published, hostIp = '' }: Port): boolean =>
    target === site.port && published !== 80 && published !== 443 && !/^(127\.|::1$)/.test(hostIp)
  for (const port of service.ports.filter(isOpen))
    findings.warn(port.at(), 'is open without the password of x-shoal.basic_auth; remove it')
}

/** The sites of `x-shoal.host` and `--host`. */
function namedSites(converting: Converting): ReadonlyMap<string, WebSite> {
  const { project, options, findings } = converting
  const flagged = flaggedHosts(converting)
  const sites = new Map<string, WebSite>()
  const owners = new Map<string, string>()
  for (const service of project.services) {
    const origin = flagged.has(service) ? flagOrigin('--host') : service.at('x-shoal', 'host')
    const hosts = [...new Set(writtenHosts(service, flagged).map((host) => hostOf(host, origin, converting)))]
    if (hosts.length === 0) continue
    checkProxyLabels(service, converting)
    const paths = service.site?.paths ?? ['/']
    for (const url of hosts.flatMap((host) => paths.map((path) => (path === '/' ? host : host + path)))) {
      if (owners.has(url))
        findings.refuse(origin, `${url} is the host of ${owners.get(url)} already; give each its own x-shoal.path`)
      owners.set(url, service.name)
    }
    const flaggedPort = flagged.has(service) || flagged.size === 0 ? options.port : undefined
    const namedPort = flaggedPort ?? service.site?.port
    const port = namedPort ?? guessedPort(service, origin, converting)
    const isGuarded = service.site?.users !== undefined
    sites.set(service.name, { hosts, paths, port, isPortGuessed: namedPort === undefined, isGuarded })
  }
  checkSharedHosts(sites, converting)
  const servedByFlag = (options.hosts ?? []).length > 0 ? 1 : sites.size
  if (options.port !== undefined && project.source === 'compose' && (servedByFlag !== 1 || flagged.size > 1)) {
    findings.refuse(
      flagOrigin('--port'),
      'belongs to the one service that --host names; in a compose file, say `ports` or x-shoal.port',
    )
  }
  return sites
}

/** The sites of the project, by the names of their services. */
export function planSites(converting: Converting): ReadonlyMap<string, WebSite> {
  const named = namedSites(converting)
  const sites = new Map([...named, ...planLabelSites(named, converting)])
  for (const service of converting.project.services) {
    const site = sites.get(service.name)
    checkSiteOptions(service, site, converting)
    if (site !== undefined) sites.set(service.name, withRedirects(service, site, [...sites.values()]))
  }
  return sites
}

/** The routes that the project's labels for a proxy ask for, whether or not they are served. */
export function offeredRoutes(project: Project, options: ConvertOptions): readonly OfferedRoute[] {
  const converting = new Converting(project, options)
  return offersBeside(namedSites(converting), converting)
}
