// How each service is reached from outside: by a host, at a published port of every peer, or at a port of its own
// machine alone.
import { sameJson } from '../../../objects/pods/fnv.ts'
import { webPortName } from '../../../objects/pods/projects.ts'
import type { ExposedPort, Port, Service } from '../../compose/types.ts'
import { type Converting, flagOrigin } from '../converting.ts'
import { checkAllow } from './allow.ts'
import { planSites, type WebSite } from './sites.ts'

/**
 * The name of the port behind a host. Old and new Pods each have their own number for it, so a new `--port` fails no
 * request.
 */
export { webPortName }

export interface Exposure {
  readonly site: WebSite | undefined
  /** Open on every peer, through a Service. */
  readonly onPeers: readonly Port[]
  /** Open on every peer at a port that the cluster picks. */
  readonly picked: readonly Port[]
  /**
   * Open on the Pod's machine alone. Two Pods cannot have such a port, so the old one must stop before the new one
   * starts.
   */
  readonly onMachine: readonly Port[]
  /** All ports that the project names for it, each once; the site's comes first. */
  readonly known: readonly ExposedPort[]
}

/** Whether all networks of the service are internal, or it has none. */
export function isCutOff({ networks, networkMode }: Service, { project }: Converting): boolean {
  return networkMode !== 'host' && networks.every((key) => project.networks.get(key)?.internal === true)
}

/** The items, of which the first with each key stays. */
function firstOfEach<T>(items: readonly T[], keyOf: (item: T) => string): readonly T[] {
  return [...Map.groupBy(items, keyOf).values()].flatMap((group) => group.slice(0, 1))
}

const nameOf = ({ protocol, target }: ExposedPort): string => `${protocol}-${target}`

/** Whether only its own machine reaches a published port. */
export const isLoopback = ({ hostIp = '' }: Port): boolean => hostIp.startsWith('127.') || hostIp === '::1'

/** Without a compose file, `--port` without a host publishes that port. */
function portsOf(
  service: Service,
  site: WebSite | undefined,
  { project, options, findings }: Converting,
): readonly Port[] {
  if (project.source === 'compose' || site !== undefined) return service.ports
  if (options.port === undefined) {
    findings.warn(
      { ...service.at(), key: '' },
      'only the cluster reaches it; name a host with --host, or publish a port with --port',
    )
    return []
  }
  return [
    {
      at: () => flagOrigin('--port'),
      target: options.port,
      published: options.port,
      protocol: 'tcp',
      hostIp: undefined,
      mode: 'ingress',
    },
  ]
}

/** Why a port is not published, in words for a warning; empty if that goes without saying. */
function reasonAgainst(
  port: Port,
  service: Service,
  sites: ReadonlyMap<string, WebSite>,
  converting: Converting,
): string | undefined {
  const site = sites.get(service.name)
  if (service.networkMode === 'host') return 'is left out, as in Docker: the service listens on its machine itself'
  if (isCutOff(service, converting)) return 'is left out, as in Docker: the service has no network that leads outside'
  if (sites.size > 0 && port.protocol === 'tcp' && (port.published === 80 || port.published === 443)) {
    return port.target === site?.port
      ? ''
      : `is left out: the nodes answer for the hosts of the project on port ${port.published}`
  }
  if (port.hostIp === undefined) return undefined
  const remedy = '`kubectl port-forward` reaches it'
  if (port.published === undefined) return `is left out: a port at one address needs a number; ${remedy}`
  // With labels, the port was open beside the proxy under Docker.
  const mustOverlap = (site !== undefined && site.routes === undefined) || service.deploy.order === 'start-first'
  return mustOverlap && isLoopback(port)
    ? `is left out, so that a new container can start beside the old one; ${remedy}`
    : undefined
}

function exposureOf(service: Service, sites: ReadonlyMap<string, WebSite>, converting: Converting): Exposure {
  const site = sites.get(service.name)
  const written = portsOf(service, site, converting)
  const open = written.filter((port) => {
    const reason = reasonAgainst(port, service, sites, converting)
    if (reason !== undefined && reason !== '') converting.findings.warn(port.at(), reason)
    if (reason === '' && !sameJson(port.allow, service.allow))
      converting.findings.refuse(port.at(), 'is served through the host; set x-shoal.allow on the service instead')
    return reason === undefined
  })
  // `0.0.0.0:80:80` and `[::]:80:80` are one port here.
  const ports = firstOfEach(open, (port) => `${port.hostIp} ${port.published} ${nameOf(port)}`)
  const isOnMachine = ({ hostIp, mode, published }: Port): boolean =>
    published !== undefined && (hostIp !== undefined || mode === 'host')
  const webPorts = site === undefined ? [] : [site.port, ...(site.otherPorts ?? [])]
  const web = webPorts.map((target): ExposedPort => ({ target, protocol: 'tcp' }))
  for (const [, [, second]] of Map.groupBy(ports.filter(isOnMachine), nameOf)) {
    if (second !== undefined)
      converting.findings.warn(second.at(), 'is left out: a port of a container is published once on its machine')
  }
  const unlimitable = ports.filter((port) => port.published === undefined || (isOnMachine(port) && !isLoopback(port)))
  checkAllow(service, unlimitable, converting)
  return {
    site,
    onPeers: ports.filter((port) => port.published !== undefined && !isOnMachine(port)),
    picked: ports.filter(({ published }) => published === undefined),
    // Server-side apply knows a container's port by its number and protocol, so each can be listed once.
    onMachine: firstOfEach(ports.filter(isOnMachine), nameOf),
    known: firstOfEach([...web, ...written, ...service.expose], nameOf),
  }
}

/** The name of a known port in the container. */
export function portNameOf(port: ExposedPort, { site }: Exposure): string {
  return port.protocol === 'tcp' && port.target === site?.port ? webPortName : nameOf(port)
}

/** The exposure of each service, by its name. */
export function planExposure(converting: Converting): ReadonlyMap<string, Exposure> {
  const { project, findings } = converting
  const sites = planSites(converting)
  const exposures = new Map(project.services.map((service) => [service.name, exposureOf(service, sites, converting)]))
  const onPeers = [...exposures.values()].flatMap((exposure) => exposure.onPeers)
  for (const [port, [first, second]] of Map.groupBy(onPeers, ({ published, protocol }) => `${published}/${protocol}`)) {
    if (second !== undefined) findings.refuse(second.at(), `${port} is published by ${first?.at().key} too`)
  }
  return exposures
}
