// Does what the authority will do, before it is asked: looks a name up, and fetches a challenge from each of its
// addresses. Only this cluster knows the answer. A failure here costs nothing, whereas the authority counts its own.
import { randomBytes } from 'node:crypto'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { request as requestByTls } from 'node:https'
import { isIP, SocketAddress } from 'node:net'
import { messageOf } from '../base/errors.ts'
import { ifMissing } from '../platform/failures.ts'
import type { AccountSettings } from './model/account.ts'
import { challengePrefix } from '../ingress/model/challenges.ts'
import { lookupTimeoutMs, mostAddresses, probeTimeoutMs } from './limits.ts'
import {
  failedLookup,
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
  readonly settings: Pick<AccountSettings, 'directory' | 'dnsServers' | 'publicAddresses'>
  readonly thumbprint: string
  /** The addresses of the cluster. */
  readonly own: readonly string[]
  readonly ports: ProxyPorts
  readonly signal: AbortSignal
  /** This machine's if absent. */
  readonly localDns?: LocalDns
}

/** The DNS servers to ask if the settings name none. */
interface LocalDns {
  /** Empty for those of /etc/resolv.conf. */
  readonly servers: readonly string[]
  /** The file in which systemd-resolved lists the servers that it forwards to. */
  readonly upstreamFile: string
}

const systemDns: LocalDns = { servers: [], upstreamFile: '/run/systemd/resolve/resolv.conf' }

const codeOf = (error: unknown): string =>
  error instanceof Error && 'code' in error ? String(error.code) : messageOf(error)

/** What DNS says about a name. */
interface Lookup {
  readonly addresses: readonly string[]
  /** The error code, if the A or the AAAA query failed. */
  readonly failure?: string | undefined
}

/** Queries these DNS servers, or the machine's own if the list is empty. */
async function query(name: string, servers: readonly string[], signal: AbortSignal): Promise<Lookup> {
  const resolver = new Resolver({ timeout: lookupTimeoutMs, tries: 2 })
  const cancel = (): void => resolver.cancel()
  signal.addEventListener('abort', cancel)
  try {
    if (servers.length > 0) resolver.setServers(servers)
    const answers = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)])
    const addresses = answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []))
    const codes = answers.flatMap((answer) => (answer.status === 'rejected' ? codeOf(answer.reason) : []))
    return { addresses: addresses.toSorted(), failure: codes.find((code) => !['ENOTFOUND', 'ENODATA'].includes(code)) }
  } catch (error) {
    return { addresses: [], failure: codeOf(error) }
  } finally {
    signal.removeEventListener('abort', cancel)
  }
}

/** Resolves a name as nearly as possible as the authority does, which does not see /etc/hosts. */
async function lookUp(name: string, { settings, signal, localDns = systemDns }: NameCheck): Promise<Lookup> {
  if (isIP(name) !== 0)
    return { addresses: [new SocketAddress({ address: name, family: isIP(name) === 6 ? 'ipv6' : 'ipv4' }).address] }
  if (settings.dnsServers.length > 0) return query(name, settings.dnsServers, signal)
  const local = await query(name, localDns.servers, signal)
  const isLocalOnly = local.addresses.length > 0 && triedByAuthority(local.addresses, settings.directory).length === 0
  if (!isLocalOnly) return local
  // systemd-resolved answers for /etc/hosts and for the machine's own name without asking DNS.
  const resolvConf = await readFile(localDns.upstreamFile, 'utf8').catch(ifMissing(''))
  const servers = resolvConf.match(/(?<=^nameserver )\S+/gm)
  if (servers === null) return local
  const upstream = await query(name, servers, signal)
  return upstream.addresses.length === 0 && upstream.failure !== undefined ? local : upstream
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
    // CDNs take a request without a user agent for a bot's.
    headers: { host, 'user-agent': 'shoal-name-check' },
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

/** Why the authority could not validate the name now; undefined if nothing is known to prevent it. */
export async function checkName(host: string, check: NameCheck): Promise<Obstacle | undefined> {
  const { addresses, failure } = await lookUp(host, check)
  const declared = await Promise.all(check.settings.publicAddresses.map((name) => lookUp(name, check)))
  check.signal.throwIfAborted()
  // One address family is enough for the authority, even if the query for the other fails.
  if (addresses.length === 0 && failure !== undefined) return failedLookup(host, failure)
  const vouched = declared.flatMap((lookup) => lookup.addresses)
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
