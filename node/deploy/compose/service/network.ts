// Reads how a service is reached and reaches others: ports, networks, names, and `x-shoal` with its hosts.
import { plainAddress } from '../../../objects/address-ranges.ts'
import type { Field } from '../field.ts'
import { portRange } from '../spellings.ts'
import type { ExposedPort, Port, Protocol, Service, Site } from '../types.ts'
import { declared, type Reading } from './reading.ts'
import { uniqueFields } from './storage.ts'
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

function portOf(item: Field): Port {
  const target = item.get('target').port()
  if (target === undefined) throw item.mistake('needs a target')
  return {
    at: item.at,
    target,
    published: publishedOf(item.get('published')),
    protocol: item.get('protocol').oneOf(...protocols) ?? 'tcp',
    hostIp: hostIpOf(item.get('host_ip')),
    mode: item.get('mode').oneOf('ingress', 'host') ?? 'ingress',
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

function siteOf(field: Field): Site | undefined {
  const hosts = field.get('host').texts()
  const port = field.get('port').port()
  return field.isSet ? { hosts, port, ...siteAnnotationsOf(field) } : undefined
}

function modeOf(field: Field, { findings }: Reading): Service['networkMode'] {
  const mode = field.text() ?? 'bridge'
  if (mode === 'host' || mode === 'none') return mode
  if (mode !== 'bridge' && mode !== 'default') {
    findings.refuse(
      field.origin,
      'each service has a network stack of its own, so its traffic would not take the way that this asks for',
    )
  }
  return undefined
}

function extraHostsOf(field: Field, { findings }: Reading): Service['extraHosts'] {
  return field.items().flatMap((item) => {
    const text = item.requiredText()
    const [, name = '', written = ''] = (text.includes('=') ? /^([^=]+)=(.*)$/ : /^([^:]+):(.*)$/).exec(text) ?? []
    const address = plainAddress(written.replace(/^\[(.*)\]$/, '$1'))
    if (address !== undefined) return [{ name, address }]
    if (written !== 'host-gateway') throw item.mistake(`"${text}" is not of the form NAME=ADDRESS`)
    findings.warn(item.origin, `${name} will not be found: the machines of a cluster have no common address`)
    return []
  })
}

type Networking = Pick<
  Service,
  | 'ports'
  | 'expose'
  | 'site'
  | 'networks'
  | 'networkMode'
  | 'aliases'
  | 'hostname'
  | 'extraHosts'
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
  return {
    ports: uniqueFields(service, 'ports').map(portOf),
    expose: service.get('expose').items().flatMap(exposedOf),
    site: siteOf(service.get('x-shoal')),
    networks: networks.sort(),
    networkMode,
    aliases: aliases.filter((alias) => alias !== undefined),
    hostname,
    extraHosts: extraHostsOf(service.get('extra_hosts'), reading),
    dnsSearch: service.get('dns_search').texts(),
    dnsOptions: service.get('dns_opt').texts(),
  }
}
