// Whether a name leads to the cluster, judged by what DNS and each of its addresses answered, and what people are told
// if it does not. The authority may pick any of the addresses, IPv6 first, so one wrong address is enough to wait.
// An address that this machine cannot try does not count. Pure.
import { isIPv6 } from 'node:net'
import {
  carrierNatRange,
  privateRanges,
  uniqueLocalRange,
  unroutedIPv4,
  unroutedRanges,
} from '../../protocol/base/address-ranges.ts'
import { rangeMatcher } from '../platform/outside/range-matcher.ts'
import type { Problem } from './model/account.ts'
import { isNoRoute } from './model/no-route.ts'

/** What one address did with a challenge. */
export type Probe =
  | { readonly kind: 'answered' }
  /** It was not asked: the settings say that it leads to the cluster. */
  | { readonly kind: 'vouched' }
  | { readonly kind: 'other'; readonly status: number }
  | { readonly kind: 'silent'; readonly cause: string }

/** The same with the address. */
export type Finding = Probe & { readonly address: string }

/** A problem of a name, before it has a time. */
export interface Obstacle extends Pick<Problem, 'reason' | 'message'> {
  /** The authority may see something else than this machine: split DNS, no hairpin NAT, or a CDN's bot filter. */
  readonly isInconclusive?: boolean
}

const awsMetadataRange = 'fd00:ec2::/32'

/** No site has such an address, and a cloud's metadata has: it is never asked, whatever a tenant's DNS says. */
export const isNoSite = rangeMatcher(
  ...unroutedRanges('unspecified'),
  ...unroutedRanges('link-local'),
  ...unroutedRanges('multicast'),
  unroutedIPv4.reserved,
  awsMetadataRange,
)

const isLoopback = rangeMatcher(...unroutedRanges('loopback'))

/** Loopback is among them because a private authority may run on this machine. */
const isPrivate = rangeMatcher(...privateRanges, uniqueLocalRange, carrierNatRange, ...unroutedRanges('loopback'))

/** Whether the authority is known to validate from the internet, and to issue for public names only. */
export const isPublicAuthority = (directory: string): boolean =>
  /\.(letsencrypt\.org|zerossl\.com|pki\.goog)$/.test(URL.parse(directory)?.hostname ?? '')

/** Whether a name is one that only a private authority issues for (RFC 6761, RFC 8375, and what homes use). */
export const isPrivateName = (host: string): boolean =>
  /^[^.]*$|\.(test|example|invalid|localhost|local|internal|lan|home|corp|arpa|svc)$/.test(host)

/** Those of a name's addresses that the authority would try. */
export const triedByAuthority = (addresses: readonly string[], directory: string): readonly string[] =>
  addresses.filter((address) => !isNoSite(address) && !(isPublicAuthority(directory) && isPrivate(address)))

const shown = 4
const listOf = (addresses: readonly string[]): string =>
  `${addresses.slice(0, shown).join(', ')}${addresses.length > shown ? ' and more' : ''}`

const pointIt = (own: readonly string[]): string =>
  `Point it at the cluster${own.length === 0 ? '' : ` (${listOf(own)}, or the public address that leads there)`}.`

/** The obstacle of a name whose DNS query failed with this code. */
export function failedLookup(host: string, code: string): Obstacle {
  const remedy = 'Mend its name servers, or name another server to ask with `shoal acme setup --dns-server ADDRESS`.'
  return {
    reason: 'LookupFailed',
    message: `DNS does not say where ${host} leads (${code}). ${remedy}`,
    // Other codes mean that this machine's resolver is not available.
    isInconclusive: code !== 'ESERVFAIL',
  }
}

/** Why a name without any address that the authority would try cannot be validated. `own`: the cluster's addresses. */
export function withoutAddress(
  host: string,
  addresses: readonly string[],
  own: readonly string[],
): Obstacle | undefined {
  if (addresses.length === 0)
    return { reason: 'NameNotFound', message: `DNS has no A or AAAA record for ${host}. ${pointIt(own)}` }
  // Such an answer comes from /etc/hosts, and hides the public record.
  if (addresses.some(isLoopback)) return undefined
  const remedy =
    'Give it a public address. If only your own network sees it so, name a public DNS server with `shoal acme setup --dns-server ADDRESS`.'
  return {
    reason: 'AddressNotPublic',
    message: `${host} leads to ${listOf(addresses)}, which the certificate authority cannot reach. ${remedy}`,
    isInconclusive: true,
  }
}

/** Whether an address that gave no answer can be disregarded. `isServed`: another address of the name answered. */
function isHarmlessSilence(address: string, cause: string, isServed: boolean, own: readonly string[]): boolean {
  if (isNoRoute(address, cause)) return true
  // This network may drop IPv6. If the address is really dead, Let's Encrypt falls back to IPv4.
  const isDroppedIPv6 = isIPv6(address) && cause !== 'ECONNREFUSED'
  return isServed && (own.includes(address) || isDroppedIPv6)
}

/**
 * Why the name does not lead to the cluster; undefined if it does. A peer that is down does not count while another one
 * answers.
 */
export function obstacleIn(host: string, findings: readonly Finding[], own: readonly string[]): Obstacle | undefined {
  const isServed = findings.some(({ kind }) => kind === 'answered' || kind === 'vouched')
  const failed = findings.filter((finding) => finding.kind === 'other' || finding.kind === 'silent')
  const wrong = failed.find((one) => one.kind === 'other' || !isHarmlessSilence(one.address, one.cause, isServed, own))
  if (wrong === undefined) return undefined
  const { address } = wrong
  const isInconclusive = !isPrivate(address)
  const what =
    wrong.kind === 'other'
      ? `another server answers on port 80 (status ${wrong.status})`
      : `nothing answers on port 80 (${wrong.cause})`
  const record = `The ${isIPv6(address) ? 'AAAA' : 'A'} record of ${host} leads to ${address}`
  if (own.includes(address)) {
    const message = `${record}, an address of the cluster, where ${what}. See that the node runs, is up to date, and has port 80 to itself.`
    return { reason: 'PeerNotAnswering', message, isInconclusive }
  }
  const remedy = isServed ? 'Remove that record.' : pointIt(own)
  const router = `If it does lead here, but only from outside, as with many routers, type \`shoal acme setup --public-address ${address}\`.`
  return { reason: 'NameLeadsElsewhere', message: `${record}, where ${what}. ${remedy} ${router}`, isInconclusive }
}
