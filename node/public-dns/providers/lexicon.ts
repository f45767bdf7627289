// A zone at a hosted provider, reached through Lexicon. Credentials go to it on standard input, and are
// removed from whatever it reports.
import { readFile } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { Dialogue } from '../../platform/dialogue.ts'
import { findProgram } from '../../platform/files/find-program.ts'
import { machineAuthorities, machineProxyVariables } from '../../platform/outside/route.ts'
import { environmentWith } from '../../platform/processes.ts'
import { isOlder } from '../../programs/model/versions.ts'
import { type ProviderFault, providerFailed } from '../errors.ts'
import { minimumLexicon } from '../model/lexicon.ts'
import type { DnsSettings } from '../model/settings.ts'
import { domainOf } from '../model/status.ts'
import type { Change, DnsRecord, Zone, ZoneRecord } from '../types.ts'
import { callFor } from './lexicon-calls.ts'
import { lexiconDriver } from './lexicon-driver.ts'
import { CheckedWrites, type ZoneWriter } from './read-back.ts'
import { canonicalAddress, canonicalName } from './spelling.ts'

/** The limit for one call of Lexicon, and for starting the updates of a batch. The next attempt does the rest. */
const timeoutMs = 60_000
const timedOut: ProviderFault = { reason: 'ProviderUnreachable', detail: 'timed out' }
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
  readonly version?: string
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

function commonOf({ name, content, ttl }: ListedRecord, zone: string): Omit<ZoneRecord, 'type' | 'value'> {
  const plain = canonicalName(name).replace('\\052', '*')
  const absolute = domainOf(plain, [zone]) === undefined ? `${plain}.${zone}` : plain
  return { name: absolute.replace(/^@?\./, ''), content, ttlSeconds: Number(ttl) || undefined }
}

/** A listed record in the one spelling; undefined for other types. */
export function recordOfListed(listed: ListedRecord, zone: string): DnsRecord | undefined {
  const { type, content } = listed
  const common = commonOf(listed, zone)
  if (type === 'A' || type === 'AAAA') return { ...common, type, value: canonicalAddress(content) }
  if (type === 'TXT') return { ...common, type, value: content.replace(/^"|"$/g, '') }
  const target = canonicalName(content.split(' ').at(-1) ?? '')
  if (type === 'MX') return { ...common, type, value: target }
  return ['CNAME', 'ALIAS', 'ANAME'].includes(type) ? { ...common, type: 'CNAME', value: target } : undefined
}

const anyRecordOf = (listed: ListedRecord, zone: string): ZoneRecord =>
  recordOfListed(listed, zone) ?? { ...commonOf(listed, zone), type: listed.type, value: listed.content }

/** The interpreter of the `lexicon` command has the library, whether apt or pipx has installed it. */
async function findPython(): Promise<string> {
  const command = findProgram(['lexicon'])
  const script = command === undefined ? '' : await readFile(command.path, 'utf8')
  const python = /^#!.*?(\S*python[\d.]*)\s/.exec(script)?.[1]
  if (python !== undefined) return python
  throw providerFailed.make({ reason: 'LexiconMissing', detail: 'no Python script named lexicon is in the PATH' })
}

/** One process of lexicon-driver.ts. */
class Driver implements ZoneWriter {
  readonly #dialogue: Dialogue
  readonly #zone: string
  readonly #settings: DnsSettings
  readonly #signal: AbortSignal

  constructor(python: string, zone: string, settings: DnsSettings, signal: AbortSignal) {
    // Without a path, the list of public suffixes is not cached in a home directory.
    const env = { ...environmentWith({ TLDEXTRACT_CACHE_PATH: '' }), ...machineProxyVariables() }
    this.#dialogue = new Dialogue({ file: python, args: ['-I', '-c', lexiconDriver], mark: /(?<=\})\n/, env })
    this.#zone = zone
    this.#settings = settings
    this.#signal = signal
  }

  /** The version comes first, so that no token is sent to a retired address. */
  async start(): Promise<void> {
    const { provider } = this.#settings
    const { version } = await this.#must({ call: 'prepare', authorities: machineAuthorities() })
    const minimum = minimumLexicon.get(provider)
    if (minimum !== undefined && isOlder(version, minimum))
      throw providerFailed.make({ reason: 'LexiconTooOld', detail: `${provider} needs ${minimum}, found ${version}` })
    await this.#connect()
  }

  close(): void {
    this.#dialogue.close()
  }

  async read(): Promise<readonly ListedRecord[]> {
    return (await this.#must({ call: 'list' })).records ?? []
  }

  async list(): Promise<readonly ZoneRecord[]> {
    return (await this.read()).map((listed) => anyRecordOf(listed, this.#zone))
  }

  /** Lexicon makes one change at a time. */
  async write([change]: readonly Change[], listed: readonly ZoneRecord[]): Promise<ProviderFault | undefined> {
    const call = change && callFor(change, listed, this.#zone, this.#settings)
    if (call === undefined) return undefined
    const { failure } = await this.#ask(call)
    if (failure?.status === 401 || failure?.status === 429) throw providerFailed.make(this.#faultOf(failure))
    return failure && this.#faultOf(failure)
  }

  async pause(ms: number): Promise<void> {
    await delay(ms, undefined, { signal: this.#signal })
    await this.#connect()
  }

  async #connect(): Promise<void> {
    const { provider, token, ttlSeconds: ttl } = this.#settings
    const options = { ...Object.fromEntries(this.#settings.options), ...(token === '' ? {} : { auth_token: token }) }
    await this.#must({ call: 'connect', provider, zone: this.#zone, ttl, options })
  }

  #faultOf(failure: Failure): ProviderFault {
    return faultOfFailure(failure, [this.#settings.token, ...this.#settings.options.values()])
  }

  async #ask(request: object): Promise<DriverResponse> {
    const timeout = AbortSignal.timeout(timeoutMs)
    const signal = AbortSignal.any([this.#signal, timeout])
    this.#signal.throwIfAborted()
    const { kind, text } = await this.#dialogue.ask(`${JSON.stringify(request)}\n`, undefined, signal)
    this.#signal.throwIfAborted()
    // Python may print warnings before it runs the driver.
    if (kind === 'answer') return JSON.parse(text.slice(text.lastIndexOf('\n') + 1))
    throw providerFailed.make(timeout.aborted ? timedOut : { reason: 'ProviderFailed', detail: 'Lexicon has exited' })
  }

  async #must(request: object): Promise<DriverResponse> {
    const response = await this.#ask(request)
    if (response.failure !== undefined) throw providerFailed.make(this.#faultOf(response.failure))
    return response
  }
}

async function applyAll(driver: Driver, updates: readonly (readonly Change[])[]): ReturnType<Zone['apply']> {
  const writes = new CheckedWrites(driver, updates.flat())
  const timeout = AbortSignal.timeout(timeoutMs)
  const faults: (ProviderFault | undefined)[] = []
  for (const changes of updates) {
    let fault = timeout.aborted ? timedOut : undefined
    for (const change of changes) fault ??= await writes.write([change])
    faults.push(fault)
  }
  return faults
}

/** Opens a zone. Each call starts one process. */
export function lexiconZone(zone: string, settings: DnsSettings, signal: AbortSignal): Zone {
  async function withDriver<T>(use: (driver: Driver) => Promise<T>): Promise<T> {
    const driver = new Driver(await findPython(), zone, settings, signal)
    try {
      await driver.start()
      return await use(driver)
    } finally {
      driver.close()
    }
  }

  return {
    read: () => withDriver(async (driver) => (await driver.read()).flatMap((one) => recordOfListed(one, zone) ?? [])),
    apply: (updates) => withDriver((driver) => applyAll(driver, updates)),
  }
}
