// Reads the ConfigMap coredns-custom, with which users of k3s extend CoreDNS. The plugins `hosts` and `forward` take
// effect. The same reading names all the rest, so the API server warns of exactly what the DNS server ignores. Pure.
// Sources: coredns-hosts(7), coredns-forward(7); k3s documentation, "CoreDNS Custom Configuration Imports".
import { plainAddress } from '../address-ranges.ts'
import { type Directive, parseCorefile } from './corefile.ts'
import { clusterDomain } from './fixed-addresses.ts'

/** Where the ConfigMap is. */
export const customDnsMap = { namespace: 'kube-system', name: 'coredns-custom' } as const

/** A name in lower case without the last dot, and one of its addresses. */
export interface Host {
  readonly name: string
  readonly address: string
}

/** A server that queries are forwarded to. */
export interface NameServer {
  readonly address: string
  readonly port: number
}

/** What the ConfigMap adds to the cluster's DNS. */
export interface CustomDns {
  readonly hosts: readonly Host[]
  /** By zone; the root is the empty name. `node` stands for the node's own servers. Without any, queries fail. */
  readonly forwarders: ReadonlyMap<string, readonly NameServer[] | 'node'>
}

/** A part of the ConfigMap that has no effect. */
export interface Ignored {
  readonly key: string
  /** Empty for the whole key. */
  readonly text: string
  readonly reason: string
}

type Files = ReadonlyMap<string, string>

/** Where k3s mounts the ConfigMap. */
const mountPath = '/etc/coredns/custom/'
/** Further ones are ignored with a warning. The limits keep the time of a reading linear in the ConfigMap's size. */
const maxZonesPerBlock = 64
const maxHostsFiles = 16
const ownZone = `the names in ${clusterDomain} cannot be changed`

const isIn = (name: string, zone: string): boolean => zone === '' || name === zone || name.endsWith(`.${zone}`)
const plainName = (name: string): string => name.toLowerCase().replace(/\.$/, '')
const textOf = ({ name, args }: Directive): string => [name, ...args].join(' ')

/** Undefined for another port or protocol, and for a network that stands for its reverse zone. */
function zoneOf(word: string): string | undefined {
  const zone = /^(?:dns:\/\/)?([\w.-]+)(?::53)?,?$/.exec(word)?.[1]
  return zone === undefined ? undefined : plainName(zone)
}

/** Undefined for loopback too: CoreDNS would ask another of its own server blocks there. */
function serverOf(word: string): NameServer | undefined {
  const plain = word.replace(/^dns:\/\//, '')
  const [, ipv6, ipv4, port = '53'] = /^(?:\[(.+)\]|([\d.]+)):(\d{1,5})$/.exec(plain) ?? []
  const address = plainAddress(ipv6 ?? ipv4 ?? plain)
  if (address === undefined || /^(127\.|0\.0\.0\.0$|::1?$)/.test(address)) return undefined
  return Number(port) >= 1 && Number(port) <= 65_535 ? { address, port: Number(port) } : undefined
}

class Reading {
  readonly hosts: Host[] = []
  readonly forwarders = new Map<string, readonly NameServer[] | 'node'>()
  readonly ignored: Ignored[] = []
  readonly #files: Files
  readonly #hostsFiles: string[] = []
  #key = ''

  constructor(files: Files) {
    this.#files = files
    const keys = [...files.keys()].toSorted()
    const isImported = (key: string): boolean => key.endsWith('.server') || key.endsWith('.override')
    for (const key of keys.filter(isImported)) this.#readFile(key)
    for (const key of keys.filter((one) => !isImported(one) && !this.#hostsFiles.includes(one)))
      this.ignored.push({ key, text: '', reason: 'only keys that end in .server or .override are read' })
  }

  #ignore(text: string, reason: string): void {
    this.ignored.push({ key: this.#key, text, reason })
  }

  #readFile(key: string): void {
    this.#key = key
    const directives = parseCorefile(this.#files.get(key) ?? '')
    if (directives === undefined) return this.#ignore('', 'its braces do not match')
    if (key.endsWith('.override')) return this.#readPlugins(directives, [''])
    for (const server of directives) {
      if (server.block.length === 0) this.#ignore(textOf(server), 'a .server key needs blocks such as ZONE { ... }')
      else this.#readPlugins(server.block, this.#zonesOf([server.name, ...server.args], ['']))
    }
  }

  /** What the words name of the zones `served`. */
  #zonesOf(words: readonly string[], served: readonly string[]): readonly string[] {
    const surplus = words[maxZonesPerBlock]
    if (surplus !== undefined) this.#ignore(`${surplus} ...`, `a block has at most ${maxZonesPerBlock} zones`)
    const zones = words.slice(0, maxZonesPerBlock).flatMap((word) => {
      const zone = zoneOf(word)
      if (zone === undefined || isIn(zone, clusterDomain)) {
        this.#ignore(word, zone === undefined ? 'a zone must be a domain name, served on port 53' : ownZone)
        return []
      }
      const shared = served.some((one) => isIn(zone, one)) ? [zone] : served.filter((one) => isIn(one, zone))
      if (shared.length === 0) this.#ignore(word, "it is outside its block's zones")
      return shared
    })
    return [...new Set(zones)]
  }

  #readPlugins(plugins: readonly Directive[], zones: readonly string[]): void {
    if (zones.length === 0) return
    // CoreDNS asks `hosts` before `forward`, wherever they stand.
    for (const plugin of plugins.filter(({ name }) => name === 'hosts')) this.#readHosts(plugin, zones)
    for (const plugin of plugins.filter(({ name }) => name !== 'hosts')) {
      if (plugin.name === 'forward') this.#readForward(plugin, zones)
      else this.#ignore(textOf(plugin), 'only the plugins hosts and forward are supported')
    }
  }

  #readHosts({ args: [file, ...named], block }: Directive, served: readonly string[]): void {
    const zones = named.length === 0 ? served : this.#zonesOf(named, served)
    const lines = [...(file === undefined ? [] : this.#linesOf(file)), ...block]
    for (const line of lines) {
      const address = plainAddress(line.name)
      if (address !== undefined) this.#addHosts(address, line.args, zones)
      else if (textOf(line) !== 'fallthrough')
        this.#ignore(textOf(line), 'hosts takes only addresses with names, and fallthrough without zones')
    }
    if (lines.some(({ name }) => name === 'fallthrough')) return
    // Other names of the zone fail, as in CoreDNS. In the root zone that would end all lookups.
    for (const zone of zones.filter((one) => one !== '')) this.forwarders.set(zone, [])
  }

  #linesOf(path: string): readonly Directive[] {
    const key = path.startsWith(mountPath) ? path.slice(mountPath.length) : ''
    const text = this.#hostsFiles.length < maxHostsFiles ? this.#files.get(key) : undefined
    if (text !== undefined) this.#hostsFiles.push(key)
    const lines = text === undefined ? undefined : parseCorefile(text)
    if (lines === undefined)
      this.#ignore(path, `hosts reads up to ${maxHostsFiles} files, each a key of this ConfigMap, as ${mountPath}KEY`)
    return lines ?? []
  }

  #addHosts(address: string, names: readonly string[], zones: readonly string[]): void {
    for (const name of names.map(plainName)) {
      if (!/^[\w-]{1,63}(\.[\w-]{1,63})*$/.test(name)) this.#ignore(name, 'it is not a host name')
      else if (isIn(name, clusterDomain)) this.#ignore(name, ownZone)
      else if (zones.some((zone) => isIn(name, zone))) this.hosts.push({ name, address })
      else this.#ignore(name, "it is outside its block's zones")
    }
  }

  #readForward(plugin: Directive, served: readonly string[]): void {
    const [from = '', ...targets] = plugin.args
    const isOfNode = targets.join() === '/etc/resolv.conf'
    const servers = targets.flatMap((target) => serverOf(target) ?? [])
    if (!isOfNode && (servers.length === 0 || servers.length < targets.length))
      return this.#ignore(textOf(plugin), 'it needs /etc/resolv.conf, or IP addresses without TLS and outside loopback')
    for (const option of plugin.block.map(textOf).filter((text) => text !== 'policy sequential'))
      this.#ignore(option, 'forward takes no options, and asks its servers in order')
    for (const zone of this.#zonesOf([from], served)) {
      if (!this.forwarders.has(zone)) this.forwarders.set(zone, isOfNode ? 'node' : servers)
      else this.#ignore(textOf(plugin), 'another forward, or hosts without fallthrough, already answers for its zone')
    }
  }
}

/** Reads the `data` of the ConfigMap. */
export function readCustomDns(data: { readonly [key: string]: unknown }): CustomDns & {
  readonly ignored: readonly Ignored[]
} {
  const files = new Map(Object.entries(data).map(([key, text]) => [key, String(text)]))
  const { hosts, forwarders, ignored } = new Reading(files)
  return { hosts, forwarders, ignored }
}
