// Does what the authority will do, before it is asked: looks a name up, and fetches a challenge from each of its
// addresses. Only this cluster knows the answer. A failure here costs nothing, whereas the authority counts its own.
import { randomBytes } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { request as requestByTls } from 'node:https'
import { isIP, SocketAddress } from 'node:net'
import { messageOf } from '../base/errors.ts'
import type { AccountSettings } from './model/account.ts'
import { challengePrefix } from './model/challenges.ts'
import { lookupTimeoutMs, mostAddresses, probeTimeoutMs } from './limits.ts'
import {
  type Finding,
  type Obstacle,
  obstacleIn,
  type Probe,
  triedByAuthority,
  withoutAddress,
} from './reachability.ts'

/** Where the proxies listen. */
export interface ProxyPorts {
  readonly http: number
  readonly https: number
}

/** What a check needs to know. */
export interface NameCheck {
  readonly settings: AccountSettings
  readonly thumbprint: string
  /** The addresses of the cluster. */
  readonly own: readonly string[]
  readonly ports: ProxyPorts
  readonly signal: AbortSignal
}

const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : messageOf(error)

function noneIfAbsent(error: unknown): readonly string[] {
  if (['ENOTFOUND', 'ENODATA'].includes(codeOf(error))) return []
  throw error
}

/** By DNS alone: what /etc/hosts says the authority does not see. */
async function addressesOf(name: string, { settings, signal }: NameCheck): Promise<readonly string[]> {
  if (isIP(name) !== 0)
    return [new SocketAddress({ address: name, family: isIP(name) === 6 ? 'ipv6' : 'ipv4' }).address]
  const resolver = new Resolver({ timeout: lookupTimeoutMs, tries: 2 })
  if (settings.dnsServers.length > 0) resolver.setServers(settings.dnsServers)
  const cancel = (): void => resolver.cancel()
  signal.addEventListener('abort', cancel)
  try {
    const found = await Promise.all([
      resolver.resolve4(name).catch(noneIfAbsent),
      resolver.resolve6(name).catch(noneIfAbsent),
    ])
    return found.flat().toSorted()
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}

/** Whether the body is this text, but for white space at its end. No more is read than that takes. */
async function hasBody(answer: IncomingMessage, expected: string): Promise<boolean> {
  let body = ''
  for await (const chunk of answer.setEncoding('latin1')) {
    body += String(chunk)
    if (body.length > 2 * expected.length) return false
  }
  return body.trimEnd() === expected
}

async function probe(host: string, address: string, check: NameCheck, isEncrypted = false): Promise<Probe> {
  const token = randomBytes(32).toString('base64url')
  const path = `${challengePrefix}${token}`
  const timeout = AbortSignal.timeout(probeTimeoutMs)
  const options = {
    host: address,
    path,
    headers: { host },
    agent: false,
    signal: AbortSignal.any([check.signal, timeout]),
  }
  // As for the authority, any certificate will do: the answer is the proof.
  const outgoing = isEncrypted
    ? requestByTls({ ...options, port: check.ports.https, servername: host, rejectUnauthorized: false })
    : request({ ...options, port: check.ports.http })
  try {
    const [answer]: IncomingMessage[] = await once(outgoing.end(), 'response')
    // An error after this point ends the body, and is met there.
    outgoing.on('error', () => undefined)
    // A CDN in front of the cluster sends everybody to HTTPS.
    if (!isEncrypted && answer?.headers.location === `https://${host}${path}`)
      return await probe(host, address, check, true)
    const isOurs = answer?.statusCode === 200 && (await hasBody(answer, `${token}.${check.thumbprint}`))
    return isOurs ? { kind: 'answered' } : { kind: 'other', status: answer?.statusCode ?? 0 }
  } catch (error) {
    return { kind: 'silent', cause: timeout.aborted ? `no answer in ${probeTimeoutMs / 1_000} s` : codeOf(error) }
  } finally {
    outgoing.destroy()
  }
}

/** Why the authority could not validate the name now; undefined if it could. */
export async function checkName(host: string, check: NameCheck): Promise<Obstacle | undefined> {
  let addresses: readonly string[]
  let vouched: readonly string[]
  try {
    addresses = await addressesOf(host, check)
    vouched = (await Promise.all(check.settings.publicAddresses.map((name) => addressesOf(name, check)))).flat()
  } catch (error) {
    check.signal.throwIfAborted()
    const remedy = 'Mend its name servers, or name another server to ask with `shoal acme setup --dns-server ADDRESS`.'
    return { reason: 'LookupFailed', message: `DNS does not say where ${host} leads (${codeOf(error)}). ${remedy}` }
  }
  const tried = triedByAuthority(addresses, check.settings.directory).slice(0, mostAddresses)
  if (tried.length === 0) return withoutAddress(host, addresses, check.own)
  const findings = await Promise.all(
    tried.map(async (address): Promise<Finding> => {
      return vouched.includes(address)
        ? { address, kind: 'vouched' }
        : { address, ...(await probe(host, address, check)) }
    }),
  )
  check.signal.throwIfAborted()
  return obstacleIn(host, findings, check.own)
}
