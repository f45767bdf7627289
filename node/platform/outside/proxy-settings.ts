// Which requests take an HTTP proxy, by the variables HTTP_PROXY, HTTPS_PROXY and NO_PROXY. Pure. There is no standard
// for them; Shoal reads them as Go does (golang.org/x/net/http/httpproxy), so that the daemon, containerd and restic
// agree.
import { BlockList, isIP } from 'node:net'
import {
  benchmarkingRange,
  carrierNatRange,
  privateRanges,
  uniqueLocalRange,
  unroutedIPv4,
  unroutedIPv6,
} from '../../../protocol/base/address-ranges.ts'
import { badProxy } from './errors.ts'

/** Variables by their names. */
export type Variables = { readonly [name: string]: string | undefined }

/** Each is also read in lower case. */
export const proxyVariables = ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY'] as const

/**
 * Never asked through a proxy, whatever NO_PROXY says: names of Services, and addresses that the Internet does not
 * route.
 */
export const alwaysDirect: readonly string[] = [
  'localhost',
  '.svc',
  '.cluster.local',
  unroutedIPv4.loopback,
  ...privateRanges,
  carrierNatRange,
  unroutedIPv4['link-local'],
  benchmarkingRange,
  unroutedIPv6.loopback,
  uniqueLocalRange,
  unroutedIPv6['link-local'],
]

/** Docker and systemd pass on the quotes that a shell would have taken off. */
const unquoted = (text: string): string =>
  text
    .trim()
    .replace(/^(["'])(.*)\1$/s, '$2')
    .trim()

const valueOf = (variables: Variables, name: string): string =>
  unquoted(variables[name] || variables[name.toLowerCase()] || '')

/** Whether the variables say anything of a proxy. One that is set and empty says that there is none. */
export function speaksOfProxy(variables: Variables): boolean {
  return ['HTTP_PROXY', 'HTTPS_PROXY', 'http_proxy', 'https_proxy'].some((name) => variables[name] !== undefined)
}

/** The proxy that a variable names. Throws SHOAL_BAD_PROXY. */
export function proxyIn(variables: Variables, variable: 'HTTP_PROXY' | 'HTTPS_PROXY'): URL | undefined {
  const text = valueOf(variables, variable)
  if (text === '') return undefined
  const url = URL.parse(text.includes('://') ? text : `http://${text}`)
  if (url === null) throw badProxy.make({ variable, why: 'it is not a URL' })
  if (url.protocol !== 'http:' && url.protocol !== 'https:')
    throw badProxy.make({ variable, why: `${url.protocol}// is not supported` })
  const hasMoreThanHost = url.pathname !== '/' || url.search !== '' || url.hash !== ''
  if (hasMoreThanHost) throw badProxy.make({ variable, why: 'it has extra text after the host and port' })
  const hasLonePercent = /%(?![\da-f]{2})/i.test(`${url.username}:${url.password}`)
  if (hasLonePercent) throw badProxy.make({ variable, why: 'a % in its password is not written as %25' })
  return url
}

/** The entries of NO_PROXY, and what is always direct. */
export function directIn(variables: Variables): readonly string[] {
  const entries =
    valueOf(variables, 'NO_PROXY')
      .toLowerCase()
      .match(/[^\s,;"']+/g) ?? []
  return [...new Set([...entries, ...alwaysDirect])]
}

/** The host of a URL without the brackets of IPv6 and the last dot of a name. */
export const bareHost = (url: URL): string => url.hostname.replaceAll(/^\[|\]$|\.$/g, '')

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 6 ? 'ipv6' : 'ipv4')

/** Whether the address is that one, or lies in that network (`10.0.0.0/8`). What is neither holds nothing. */
export function liesIn(address: string, network: string): boolean {
  const [first = '', length] = network.split('/')
  if (isIP(address) === 0 || isIP(first) === 0) return false
  const allBits = isIP(first) === 6 ? 128 : 32
  const bits = length === undefined ? allBits : Number(/^\d+$/.exec(length)?.[0])
  if (!(bits <= allBits)) return false
  const list = new BlockList()
  list.addSubnet(first, bits, familyOf(first))
  return list.check(address, familyOf(address))
}

function matches(entry: string, url: URL): boolean {
  const host = bareHost(url)
  if (entry === '*' || liesIn(host, entry)) return true
  const [, named = entry, port] = /^\[(.*)\](?::(\d+))?$/.exec(entry) ?? /^([^:]*):(\d+)$/.exec(entry) ?? []
  const usualPort = url.protocol === 'https:' ? '443' : '80'
  if (port !== undefined && port !== (url.port || usualPort)) return false
  if (isIP(host) !== 0) return liesIn(host, named)
  const domain = named.replace(/^\*\./, '.')
  return domain.startsWith('.') ? host.endsWith(domain) : `.${host}`.endsWith(`.${domain}`)
}

/** The proxy for a request; undefined if it goes directly. Throws SHOAL_BAD_PROXY. */
export function proxyFor(url: URL, variables: Variables): URL | undefined {
  const isDirect = directIn(variables).some((entry) => matches(entry, url))
  return isDirect ? undefined : proxyIn(variables, url.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY')
}
