// A zone at a hosted provider, reached through Lexicon. Credentials go to it on standard input, and are
// removed from whatever it reports.
import { readFile } from 'node:fs/promises'
import { findProgram } from '../../platform/files/find-program.ts'
import { machineAuthorities, machineProxyVariables } from '../../platform/outside/route.ts'
import { environmentWith, runCommand } from '../../platform/processes.ts'
import { killedStatus } from '../../platform/standing-shells.ts'
import { type ProviderFault, providerFailed } from '../errors.ts'
import type { DnsSettings } from '../model/settings.ts'
import { domainOf } from '../model/status.ts'
import type { Change, DnsRecord, Zone } from '../types.ts'
import { lexiconDriver } from './lexicon-driver.ts'
import { canonicalAddress, canonicalName } from './spelling.ts'

/** Lexicon is killed after this long. The next attempt continues where it stopped. */
const timeoutMs = 60_000
/** The provider's words are cut to this length. */
const maxDetailLength = 300

/** An exception in Python. */
export interface Failure {
  readonly kind: string
  readonly text: string
  readonly status?: number
  readonly retryAfter?: string | null
}

/** A record as Lexicon lists it. */
export type ListedRecord = Readonly<Record<'type' | 'name' | 'content' | 'ttl', string>>

interface DriverResponse {
  readonly failure?: Failure
  readonly failures?: readonly (Failure | null)[]
  readonly records?: readonly ListedRecord[]
}

function reasonOf({ kind, status, text }: Failure): ProviderFault['reason'] {
  if (status === 429) return 'RateLimited'
  if (status === 401 || status === 403 || kind === 'AuthenticationError') return 'CredentialsRefused'
  if (kind === 'ModuleNotFoundError' && text.includes("'lexicon'")) return 'LexiconMissing'
  return /Connect|Timeout|Proxy|SSL/.test(kind) ? 'ProviderUnreachable' : 'ProviderFailed'
}

/** The fault that an exception stands for. Providers put credentials into URLs and echo them in any encoding. */
export function faultOfFailure(failure: Failure, credentials: readonly string[]): ProviderFault {
  const { kind, text, status, retryAfter } = failure
  const spellings = credentials.flatMap((one) => (one === '' ? [] : [one, encodeURIComponent(one)]))
  const cleaned = spellings
    .toSorted((a, b) => b.length - a.length)
    .reduce((rest, spelling) => rest.replaceAll(spelling, '***'), text)
    .replace(/(?<=\?)\S+|(?<=\/\/)[^\s/]+(?=@)|[\w+/=%-]{24,}/g, '***')
    .replace(/ at 0x\w+/g, '')
    .replace(/[\s\p{Cc}]+/gu, ' ')
  const detail = `${status === undefined ? kind : `HTTP ${status}`}: ${cleaned}`.slice(0, maxDetailLength).trim()
  return { reason: reasonOf(failure), detail, retryAfterMs: Number(retryAfter) * 1_000 || undefined }
}

/** A listed record in the one spelling; undefined for other types. */
export function recordOfListed({ type, name, content, ttl }: ListedRecord, zone: string): DnsRecord | undefined {
  const plain = canonicalName(name).replace('\\052', '*')
  const absolute = domainOf(plain, [zone]) === undefined ? `${plain}.${zone}` : plain
  const common = { name: absolute.replace(/^@?\./, ''), content, ttlSeconds: Number(ttl) || undefined }
  if (type === 'A' || type === 'AAAA') return { ...common, type, value: canonicalAddress(content) }
  if (type === 'TXT') return { ...common, type, value: content.replace(/^"|"$/g, '') }
  const target = canonicalName(content.split(' ').at(-1) ?? '')
  if (type === 'MX') return { ...common, type, value: target }
  return ['CNAME', 'ALIAS', 'ANAME'].includes(type) ? { ...common, type: 'CNAME', value: target } : undefined
}

function argumentsOf({ action, record: { type, name, value, content = value } }: Change): readonly string[] {
  return [action, type, name, content]
}

/** The interpreter of the `lexicon` command has the library, whether apt or pipx has installed it. */
async function findPython(): Promise<string> {
  const command = findProgram(['lexicon'])
  const script = command === undefined ? '' : await readFile(command.path, 'utf8')
  const python = /^#!.*?(\S*python[\d.]*)\s/.exec(script)?.[1]
  if (python !== undefined) return python
  throw providerFailed.make({ reason: 'LexiconMissing', detail: 'no Python script named lexicon is in the PATH' })
}

/** Opens a zone. Each call starts one process. */
export function lexiconZone(zone: string, settings: DnsSettings, signal: AbortSignal): Zone {
  const { provider, token, ttlSeconds: ttl } = settings
  const options = { ...Object.fromEntries(settings.options), ...(token === '' ? {} : { auth_token: token }) }
  const faultOf = (failure: Failure): ProviderFault => faultOfFailure(failure, [token, ...settings.options.values()])

  async function call(request: object): Promise<DriverResponse> {
    const python = await findPython()
    const input = JSON.stringify({ ...request, provider, zone, ttl, options, authorities: machineAuthorities() })
    // Without a path, the list of public suffixes is not cached in a home directory.
    const env = { ...environmentWith({ TLDEXTRACT_CACHE_PATH: '' }), ...machineProxyVariables() }
    const { status, stdout } = await runCommand(python, ['-I', '-c', lexiconDriver], { input, env, timeoutMs, signal })
    signal.throwIfAborted()
    if (status === killedStatus) throw providerFailed.make({ reason: 'ProviderUnreachable', detail: 'timed out' })
    if (status !== 0) throw providerFailed.make({ reason: 'ProviderFailed', detail: `Lexicon exited with ${status}` })
    const response: DriverResponse = JSON.parse(stdout)
    if (response.failure !== undefined) throw providerFailed.make(faultOf(response.failure))
    return response
  }

  return {
    read: async () => {
      const { records = [] } = await call({})
      return records.flatMap((listed) => recordOfListed(listed, zone) ?? [])
    },
    apply: async (updates) => {
      const { failures = [] } = await call({ updates: updates.map((changes) => changes.map(argumentsOf)) })
      return failures.map((failure) => (failure === null ? undefined : faultOf(failure)))
    },
  }
}
