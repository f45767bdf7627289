// Addresses, networks and URLs. Source: Kubernetes documentation, "Common Expression Language in Kubernetes", IP
// address, CIDR and URL.
import { addressNumber, addressText } from '../../objects/address-ranges.ts'
import { global, method } from '../functions.ts'
import type { Overload } from '../functions.ts'
import { opaqueType } from '../types.ts'
import { CelError, MapValue, Opaque } from '../values.ts'
import type { Value } from '../values.ts'
import { countSteps } from '../work.ts'

const ipName = 'net.IP'
const cidrName = 'net.CIDR'
const urlName = 'kubernetes.URL'

class Ip extends Opaque {
  readonly type = opaqueType(ipName)
  readonly number: bigint
  readonly family: 4 | 6

  constructor(number: bigint, family: 4 | 6) {
    super()
    this.number = number
    this.family = family
  }

  equals(other: Opaque): boolean {
    return other instanceof Ip && other.family === this.family && other.number === this.number
  }

  override get size(): number {
    return this.family === 4 ? 4 : 16
  }

  /** Whether the first bits are those of another address. */
  startsWith(prefix: string, bits: number): boolean {
    const other = addressNumber(prefix) ?? 0n
    const rest = BigInt((this.family === 4 ? 32 : 128) - bits)
    return this.number >> rest === other >> rest
  }
}

/** One machine has one name: an IPv4 address in the notation of IPv6 is refused. */
function readIp(text: string): Ip | string {
  const number = addressNumber(text)
  if (number === undefined) return `IP Address '${text}' parse error during conversion from string`
  const isIpv4 = !text.includes(':')
  return !isIpv4 && number >> 32n === 0xffffn
    ? `IPv4-mapped IPv6 address '${text}' is not allowed`
    : new Ip(number, isIpv4 ? 4 : 6)
}

function made<Made>(read: Made | string): Made {
  if (typeof read === 'string') throw new CelError(read)
  return read
}

class Cidr extends Opaque {
  readonly type = opaqueType(cidrName)
  readonly ip: Ip
  readonly bits: number

  constructor(ip: Ip, bits: number) {
    super()
    this.ip = ip
    this.bits = bits
  }

  equals(other: Opaque): boolean {
    return other instanceof Cidr && other.bits === this.bits && other.ip.equals(this.ip)
  }

  override get size(): number {
    return Math.ceil(this.bits / 8)
  }

  get #rest(): bigint {
    return BigInt((this.ip.family === 4 ? 32 : 128) - this.bits)
  }

  contains(ip: Ip): boolean {
    return ip.family === this.ip.family && ip.number >> this.#rest === this.ip.number >> this.#rest
  }

  masked(): Cidr {
    return new Cidr(new Ip((this.ip.number >> this.#rest) << this.#rest, this.ip.family), this.bits)
  }
}

function readCidr(text: string): Cidr | string {
  const [, address = '', length = ''] = /^([^/]+)\/(0|[1-9]\d{0,2})$/.exec(text) ?? []
  const ip = address === '' ? 'no address' : readIp(address)
  if (typeof ip === 'string' || Number(length) > (ip.family === 4 ? 32 : 128))
    return `network address parse error during conversion from string: ${text}`
  return new Cidr(ip, Number(length))
}

/** The parts of an absolute address, or of a path from the top. */
class Url extends Opaque {
  readonly type = opaqueType(urlName)
  readonly text: string
  readonly scheme: string
  readonly host: string
  readonly path: string
  readonly query: string

  constructor(text: string, [scheme, host, path, query]: readonly [string, string, string, string]) {
    super()
    this.text = text
    this.scheme = scheme
    this.host = host
    this.path = path
    this.query = query
  }

  equals(other: Opaque): boolean {
    return other instanceof Url && other.text === this.text
  }
}

const urls = /^(?:([a-zA-Z][a-zA-Z0-9+.-]*):)?(?:\/\/(?:([^/?#@]*)@)?([^/?#]*))?([^?#]*)(?:\?([^#]*))?(?:#[^]*)?$/
const hosts = /^(?:\[[0-9a-fA-F:.]+(?:%25[^\]]*)?\]|[^\s:[\]"<>\\^`{|}]*)(?::\d*)?$/

function readUrl(text: string): Url | string {
  countSteps(text.length)
  const refuse = `URL parse error during conversion from string: parse "${text}": invalid URI for request`
  if (text === '' || /\p{Cc}/u.test(text)) return refuse
  const [, scheme = '', , host = '', path = '', query = ''] = urls.exec(text) ?? []
  if ((scheme === '' && !text.startsWith('/')) || /%(?![0-9a-fA-F]{2})/.test(path) || !hosts.test(host)) return refuse
  // What follows the scheme without a slash is no path.
  return new Url(text, [scheme.toLowerCase(), host, path.startsWith('/') ? path : '', query])
}

function query({ query: text }: Url): Value {
  const map = new MapValue()
  const parameters = Map.groupBy(new URLSearchParams(text), ([name]) => name)
  for (const [name, pairs] of parameters) {
    const values = pairs.map(([, value]) => value)
    map.insert(name, values)
  }
  return map
}

const port = (host: string): string => /:(\d*)$/.exec(host)?.[1] ?? ''
const hostname = (host: string): string => host.replace(/:\d*$/, '').replace(/^\[(.*)\]$/, '$1')
const escaped = (path: string): string =>
  path.replace(/[^A-Za-z0-9\-_.~$&+,/:;=@%!'()*[\]]+/gu, (part) => encodeURIComponent(part.toWellFormed()))

const isOne = (read: unknown): boolean => typeof read !== 'string'

const questions: { readonly [name: string]: (ip: Ip) => boolean } = {
  isUnspecified: (ip) => (ip.family === 4 ? ip.startsWith('0.0.0.0', 32) : ip.number === 0n),
  isLoopback: (ip) => (ip.family === 4 ? ip.startsWith('127.0.0.0', 8) : ip.number === 1n),
  isLinkLocalMulticast: (ip) => (ip.family === 4 ? ip.startsWith('224.0.0.0', 24) : ip.startsWith('ff02::', 16)),
  isLinkLocalUnicast: (ip) => (ip.family === 4 ? ip.startsWith('169.254.0.0', 16) : ip.startsWith('fe80::', 10)),
}

const isMulticast = (ip: Ip): boolean => (ip.family === 4 ? ip.startsWith('224.0.0.0', 4) : ip.startsWith('ff00::', 8))
const isGlobal = (ip: Ip): boolean =>
  !isMulticast(ip) &&
  !(ip.family === 4 && ip.startsWith('255.255.255.255', 32)) &&
  ['isUnspecified', 'isLoopback', 'isLinkLocalUnicast'].every((name) => questions[name]?.(ip) !== true)

export const networkFunctions: readonly Overload[] = [
  global('isIP', ['string'], 'bool', (text) => isOne(readIp(text)), 'walk'),
  global('ip', ['string'], ipName, (text) => made(readIp(text)), 'walk'),
  global('ip.isCanonical', ['string'], 'bool', (text) => addressText(made(readIp(text)).number) === text, 'walkTwice'),
  global('string', [ipName], 'string', ({ number }: Ip) => addressText(number)),
  method('family', [ipName], 'int', ({ family }: Ip) => BigInt(family)),
  ...Object.entries({ ...questions, isGlobalUnicast: isGlobal }).map(([name, holds]) =>
    method(name, [ipName], 'bool', (ip: Ip) => holds(ip)),
  ),
  global('isCIDR', ['string'], 'bool', (text) => isOne(readCidr(text)), 'walk'),
  global('cidr', ['string'], cidrName, (text) => made(readCidr(text)), 'walk'),
  global('string', [cidrName], 'string', ({ ip, bits }: Cidr) => `${addressText(ip.number)}/${bits}`),
  method(
    'containsIP',
    [cidrName, 'string'],
    'bool',
    (cidr: Cidr, text) => cidr.contains(made(readIp(text))),
    'containsIp',
  ),
  method('containsIP', [cidrName, ipName], 'bool', (cidr: Cidr, ip: Ip) => cidr.contains(ip), 'containsIp'),
  method(
    'containsCIDR',
    [cidrName, 'string'],
    'bool',
    (cidr: Cidr, text) => holds(cidr, made(readCidr(text))),
    'containsCidr',
  ),
  method('containsCIDR', [cidrName, cidrName], 'bool', (cidr: Cidr, other: Cidr) => holds(cidr, other), 'containsCidr'),
  method('ip', [cidrName], ipName, ({ ip }: Cidr) => ip),
  method('masked', [cidrName], cidrName, (cidr: Cidr) => cidr.masked()),
  method('prefixLength', [cidrName], 'int', ({ bits }: Cidr) => BigInt(bits)),
  // The reference counts the text for `url` only.
  global('isURL', ['string'], 'bool', (text) => isOne(readUrl(text))),
  global('url', ['string'], urlName, (text) => made(readUrl(text)), 'walk'),
  method('getScheme', [urlName], 'string', ({ scheme }: Url) => scheme),
  method('getHost', [urlName], 'string', ({ host }: Url) => host),
  method('getHostname', [urlName], 'string', ({ host }: Url) => hostname(host)),
  method('getPort', [urlName], 'string', ({ host }: Url) => port(host)),
  method('getEscapedPath', [urlName], 'string', ({ path }: Url) => escaped(path)),
  method('getQuery', [urlName], 'map(string, list(string))', query),
]

const holds = (cidr: Cidr, other: Cidr): boolean => cidr.bits <= other.bits && cidr.contains(other.ip)
