// Where ssh is to go: checks what the user has typed, and reads what their configuration makes of it. Pure.
import { isIPv4 } from 'node:net'
import {
  benchmarkingRange,
  carrierNatRange,
  privateRanges,
  protocolAssignmentsRange,
  unroutedIPv4,
} from '../../../protocol/base/address-ranges.ts'
import { rangeMatcher } from '../../platform/outside/range-matcher.ts'
import { badArgument } from '../errors.ts'

/** How ssh reaches a host. */
export interface Route {
  /** After aliases: a DNS name or an address. */
  readonly hostName: string
  readonly port: number
  /** Through a jump host or a command, where the name may mean something else than here. */
  readonly isProxied: boolean
}

/** Neither begins with a hyphen, and neither has a character that means something to the shell of a ProxyCommand. */
const user = String.raw`\w[\w.@-]*`
const host = String.raw`\w[\w.-]*`
const ipv6 = '[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*'
const plainForm = new RegExp(`^(${user}@)?(${host}|${ipv6})$`)
const uriForm = new RegExp(`^ssh://(${user}@)?(${host}|\\[${ipv6}\\])(:\\d{1,5})?$`)

/** Throws SHOAL_BAD_ARGUMENT unless ssh takes the text for a destination and nothing else. */
export function checkDestination(text: string): void {
  if (plainForm.test(text) || uriForm.test(text)) return
  throw badArgument.make({ argument: JSON.stringify(text), expected: 'host, user@host or ssh://user@host:port' })
}

/** Reads what `ssh -G` prints. */
export function routeOf(configuration: string): Route {
  const value = (key: string): string | undefined => new RegExp(`^${key} (.*)$`, 'm').exec(configuration)?.[1]
  const proxies = [value('proxyjump'), value('proxycommand')]
  return {
    hostName: value('hostname') ?? '',
    port: Number(value('port')),
    isProxied: proxies.some((proxy) => proxy !== undefined && proxy !== 'none'),
  }
}

/**
 * RFC 6890. The ranges for documentation count as public: they stand for such addresses, and no real network has them.
 */
const isNotPublic = rangeMatcher(
  ...privateRanges,
  carrierNatRange,
  benchmarkingRange,
  protocolAssignmentsRange,
  ...Object.values(unroutedIPv4),
)

/** Whether this is an IPv4 address that means the same machine everywhere. */
export const isPublicIPv4 = (address: string): boolean => isIPv4(address) && !isNotPublic(address)
