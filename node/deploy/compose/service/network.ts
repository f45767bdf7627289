// Reads how a service is reached and reaches others: ports, networks, names, and `x-shoal` with its hosts.
import { posix } from 'node:path'
import { plainAddress } from '../../../objects/address-ranges.ts'
import { dockerResolverAddress } from '../../../objects/docker/annotations.ts'
import type { Field } from '../field.ts'
import { portRange } from '../spellings.ts'
import type { Allowed, ExposedPort, Port, Protocol, Service, Site } from '../types.ts'
import { parseAllowed } from './allowed.ts'
import { readFixedAddresses } from './fixed-addresses.ts'
import { declared, type Reading } from './reading.ts'
import { namesContainer } from './shared-network.ts'
import { uniqueFields } from './storage.ts'
import { htpasswdAdvice, isHtpasswdLine } from '../../../ingress/model/ingress/htpasswd.ts'
import { siteOptions } from '../../../ingress/model/ingress/site-options.ts'

const protocols: readonly Protocol[] = ['tcp', 'udp', 'sctp']

function publishedOf(field: Field): number | undefined {
  const text = field.text()
  if (text === undefined) return undefined
  const [first] = portRange(text, field.place) ?? []
  if (first === undefined) throw field.mistake(`must be a port or a range of ports, not "${text}"`)
  return first === 0 ? undefined : first
}

function hostIpOf(field: Field): string | undefined {
  const address = plainAddress(field.text() ?? '0.0.0.0')
  if (address === undefined) throw field.mistake(`must be an IP address, not "${field.text()}"`)
  return address === '0.0.0.0' || address === '::' ? undefined : address
}

function allowOf(owner: Field, inherited?: Allowed): Allowed | undefined {
  const field = owner.get('x-shoal').get('allow')
  if (field.tree === undefined) return inherited
  return parseAllowed(field.texts().join(), (text) => field.mistake(text))
}

function portOf(item: Field, ofService: Allowed | undefined): Port {
  const target = item.get('target').port()
  if (target === undefined) throw item.mistake('needs a target')
  return {
    at: item.at,
    target,
    published: publishedOf(item.get('published')),
    protocol: item.get('protocol').oneOf(...protocols) ?? 'tcp',
    hostIp: hostIpOf(item.get('host_ip')),
    mode: item.get('mode').oneOf('ingress', 'host') ?? 'ingress',
    allow: allowOf(item, ofService),
  }
}

function exposedOf(item: Field): readonly ExposedPort[] {
  const [numbers = '', written = 'tcp'] = item.requiredText().toLowerCase().split('/')
  const protocol = protocols.find((each) => each === written)
  // People write `8080:80` here as well, and Docker takes the container's side.
  const targets = portRange(numbers.split(':').at(-1) ?? '', item.place)
  if (protocol === undefined || targets === undefined || targets.includes(0)) {
    throw item.mistake(`"${item.text()}" is not a port: write PORT[-PORT][/PROTOCOL]`)
  }
  return targets.map((target) => ({ target, protocol }))
}

/** The keys of `x-shoal` that become annotations of the Ingress. */
const siteKeys = {
  compression: siteOptions.compression,
  hsts: siteOptions.hsts,
  request_id: siteOptions.requestId,
  access_log: siteOptions.accessLog,
  check: siteOptions.check,
}

function siteAnnotationsOf(extension: Field): Pick<Site, 'annotations'> {
  const entries = Object.entries(siteKeys).flatMap(([key, option]) => {
    const field = extension.get(key)
    const text = field.text()
    if (text === undefined) return []
    const value = /^(?:yes|no|y|n)$/i.test(text) ? String(field.flag()) : text
    if (option.read(value) === undefined) throw field.mistake(`must be ${option.expected}, not "${text}"`)
    return [[option.annotation, value] as const]
  })
  return entries.length === 0 ? {} : { annotations: Object.fromEntries(entries) }
}

function sitePathsOf(field: Field): Pick<Site, 'paths'> {
  if (!field.isSet) return {}
  const paths = field.texts().map((path) => path.replace(/(?<=.)\/$/, ''))
  const isPrefix = (path: string): boolean => /^\/[\w./~@:+-]*$/.test(path) && posix.resolve(path) === path
  // An unset variable must not publish the whole service.
  if (paths.length === 0 || !paths.every(isPrefix)) throw field.mistake('must be a path prefix, such as /api')
  return { paths: [...new Set(paths)] }
}

function siteUsersOf(field: Field): Pick<Site, 'users'> {
  if (field.tree === undefined) return {}
  const users = field.texts().flatMap((text) => text.trim().split(/\s*\n\s*/))
  // An unset variable must not open the host.
  if (users.length === 0 || !users.every(isHtpasswdLine))
    throw field.mistake(`must be USER:HASH or a list of them; ${htpasswdAdvice}`)
  return { users }
}

function siteOf(field: Field): Site | undefined {
  const hosts = field.get('host').texts()
  const port = field.get('port').port()
  const paths = sitePathsOf(field.get('path'))
  const users = siteUsersOf(field.get('basic_auth'))
  const www: Pick<Site, 'redirectsWww'> = field.get('redirect_www').flag() === true ? { redirectsWww: true } : {}
  // `--host` prefers a service with a site, and these keys say nothing about the web.
  const keys = field.tree?.kind === 'mapping' ? [...field.tree.entries.keys()] : []
  const isOther = keys.length > 0 && keys.every((key) => key === 'allow' || key === 'restart_unhealthy')
  return field.isSet && !isOther ? { hosts, port, ...paths, ...users, ...www, ...siteAnnotationsOf(field) } : undefined
}

function modeOf(field: Field, { findings }: Reading): Service['networkMode'] {
  const mode = field.text() ?? 'bridge'
  if (mode === 'host' || mode === 'none') return mode
  if (mode !== 'bridge' && mode !== 'default' && !namesContainer(mode)) {
    findings.refuse(
      field.origin,
      'must be host, none, bridge or service:NAME; to join a network, list it under `networks`',
    )
  }
  return undefined
}

function extraHostsOf(field: Field): Pick<Service, 'extraHosts' | 'hostGatewayNames'> {
  const entries = field.items().map((item) => {
    const text = item.requiredText()
    const [, name = '', written = ''] = (text.includes('=') ? /^([^=]+)=(.*)$/ : /^([^:]+):(.*)$/).exec(text) ?? []
    const address = plainAddress(written.replace(/^\[(.*)\]$/, '$1'))
    if (address === undefined && written !== 'host-gateway')
      throw item.mistake(`"${text}" is not of the form NAME=ADDRESS`)
    return { name, address }
  })
  return {
    extraHosts: entries.flatMap(({ name, address }) => (address === undefined ? [] : [{ name, address }])),
    hostGatewayNames: entries.filter(({ address }) => address === undefined).map(({ name }) => name),
  }
}

function dnsServersOf(field: Field, { findings }: Reading): readonly string[] {
  const addresses = field.texts().flatMap((text) => {
    const address = plainAddress(text)
    if (address === undefined) findings.warn(field.origin, `"${text}" is left out: it is not an IP address`)
    // The container's resolver would ask itself.
    return address === undefined || address === dockerResolverAddress ? [] : [address]
  })
  return [...new Set(addresses)]
}

type Networking = Pick<
  Service,
  | 'ports'
  | 'expose'
  | 'site'
  | 'allow'
  | 'networks'
  | 'networkMode'
  | 'aliases'
  | 'hostname'
  | 'extraHosts'
  | 'hostGatewayNames'
  | 'fixedAddresses'
  | 'dnsServers'
  | 'dnsSearch'
  | 'dnsOptions'
>

/**
 * The keys of a service that are about the network. The aliases that `links` give are added once all services are read.
 */
export function readNetworking(service: Field, reading: Reading): Networking {
  const networkMode = modeOf(service.get('network_mode'), reading)
  const joined = service.get('networks').entries()
  if (networkMode !== undefined && joined.length > 0)
    throw service.get('networks').mistake('cannot go together with network_mode')
  for (const [name, field] of joined) if (name !== 'default') declared(reading, 'networks', name, field)
  const networks = joined.length > 0 || networkMode !== undefined ? joined.map(([name]) => name) : ['default']
  const hostname = service.get('hostname').text()
  const aliases = [
    service.get('container_name').text(),
    hostname,
    ...joined.flatMap(([, field]) => field.get('aliases').texts()),
  ]
  const allow = allowOf(service)
  return {
    allow,
    ports: uniqueFields(service, 'ports').map((item) => portOf(item, allow)),
    expose: service.get('expose').items().flatMap(exposedOf),
    site: siteOf(service.get('x-shoal')),
    networks: networks.sort(),
    networkMode,
    aliases: aliases.filter((alias) => alias !== undefined),
    hostname,
    ...extraHostsOf(service.get('extra_hosts')),
    fixedAddresses: readFixedAddresses(service, reading),
    dnsServers: dnsServersOf(service.get('dns'), reading),
    dnsSearch: service.get('dns_search').texts(),
    dnsOptions: service.get('dns_opt').texts(),
  }
}
