// Which service answers for which hosts and paths, and on which of its ports: from `x-shoal` and from the flags
// `--host` and `--port`.
import { domainToASCII } from 'node:url'
import { plainAddress } from '../../../objects/address-ranges.ts'
import { dnsSubdomain, wildcardSubdomain } from '../../../objects/names.ts'
import type { Origin, Service } from '../../compose/types.ts'
import { type Converting, flagOrigin } from '../converting.ts'
import { objectName } from '../names.ts'

/** The hosts of a service. */
export interface WebSite {
  readonly hosts: readonly string[]
  /** The path prefixes that it serves on each of them. */
  readonly paths: readonly string[]
  /** The port of the container, which speaks HTTP. */
  readonly port: number
  readonly isPortGuessed: boolean
}

const usualWebPorts = [80, 8080, 3000, 8000]

const servesRoot = ({ site }: Service): boolean => site?.paths?.includes('/') ?? true

/** The TCP ports of a service, from the best source that names any. */
function tcpTargets({ ports, expose, imagePorts }: Service): readonly number[] {
  const lists = [ports, expose, imagePorts].map((list) =>
    list.filter(({ protocol }) => protocol === 'tcp').map(({ target }) => target),
  )
  return [...new Set(lists.find((list) => list.length > 0))]
}

/** A host as an Ingress wants it; empty if it is none. People paste URLs. */
function plainHost(written: string): string {
  const bare = written
    .trim()
    .replace(/^https?:\/\//i, '')
    .replace(/\.?\/?$/, '')
  return /[/:?#]/.test(bare) ? '' : domainToASCII(bare)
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
  for (const open of project.services.filter((service) => service.allow === undefined && !servesRoot(service))) {
    const limited = project.services.find(
      (other) => other.allow !== undefined && servesRoot(other) && !hostsOf(other).isDisjointFrom(hostsOf(open)),
    )
    if (limited !== undefined)
      findings.warn(open.at('x-shoal', 'path'), `is open to everyone: x-shoal.allow of ${limited.name} does not apply`)
  }
}

function hostOf(written: string, origin: Origin, { findings }: Converting): string {
  const host = plainHost(written)
  const isName = (host.startsWith('*.') ? wildcardSubdomain(host) : dnsSubdomain(host)).length === 0
  if (!isName || plainAddress(host) !== undefined)
    findings.refuse(origin, `"${written}" is not a host name, such as app.example.org`)
  return host || written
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

/**
 * Labels for Traefik and its kin are read by nobody. If they guard the service, serving it without them would open it.
 */
function checkProxyLabels(service: Service, hasHosts: boolean, { findings }: Converting): void {
  for (const path of [['labels'], ['deploy', 'labels']]) {
    const labels = Object.keys(path.length === 1 ? service.labels : service.deploy.labels).filter((key) =>
      /^(traefik|caddy)([._]|$)/.test(key),
    )
    const guard = labels.find((key) => /auth|allowlist|whitelist|remote_ip|\.middlewares$/i.test(key))
    if (hasHosts && guard !== undefined) {
      findings.refuse(
        service.at(...path, guard),
        'may guard the service, but nothing reads it; remove it, and guard the Ingress by its annotations',
      )
    } else if (!hasHosts && labels.length > 0) {
      findings.warn(
        service.at(...path),
        'no proxy reads the labels of containers; name the host with x-shoal.host or --host',
      )
    }
  }
}

/** The sites of the project, by the names of their services. */
export function planSites(converting: Converting): ReadonlyMap<string, WebSite> {
  const { project, options, findings } = converting
  const flagged = flaggedHosts(converting)
  const sites = new Map<string, WebSite>()
  const owners = new Map<string, string>()
  for (const service of project.services) {
    const origin = flagged.has(service) ? flagOrigin('--host') : service.at('x-shoal', 'host')
    const hosts = [...new Set(writtenHosts(service, flagged).map((host) => hostOf(host, origin, converting)))]
    checkProxyLabels(service, hosts.length > 0, converting)
    if (hosts.length === 0 && (service.site?.annotations ?? service.site?.paths) !== undefined) {
      findings.warn(service.at('x-shoal'), 'its HTTP options have no effect without x-shoal.host or --host')
    }
    if (hosts.length === 0) continue
    const paths = service.site?.paths ?? ['/']
    for (const url of hosts.flatMap((host) => paths.map((path) => (path === '/' ? host : host + path)))) {
      if (owners.has(url))
        findings.refuse(origin, `${url} is the host of ${owners.get(url)} already; give each its own x-shoal.path`)
      owners.set(url, service.name)
    }
    const flaggedPort = flagged.has(service) || flagged.size === 0 ? options.port : undefined
    const namedPort = flaggedPort ?? service.site?.port
    const port = namedPort ?? guessedPort(service, origin, converting)
    sites.set(service.name, { hosts, paths, port, isPortGuessed: namedPort === undefined })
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
