// Remembers the addresses of the receivers, for when the node's resolver fails. That resolver may run in the cluster,
// and its outage must be reported too. No other resolver is asked. The idea is that of RFC 8767.
import type { LookupAddress } from 'node:dns'
import { readFile } from 'node:fs/promises'
import { isIP, type LookupFunction } from 'node:net'
import { type Clock, withTimeout } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../objects/access.ts'
import { ifMissing } from '../platform/failures.ts'
import { writeFileAtomic } from '../platform/files/atomic-write.ts'
import { bareHost } from '../platform/outside/proxy-settings.ts'
import { jsonIn } from './history-file.ts'
import { knownAddresses as limits } from './model/limits.ts'
import type { ReceiverSettings } from './model/receivers.ts'

/** The last answer for a host, as it is stored. */
interface Known {
  readonly host: string
  readonly addresses: readonly string[]
  readonly atMs: number
}

/** What the memory needs. */
export interface KnownAddressesDeps {
  readonly file: string
  readonly clock: Clock
  readonly logger: Logger
  /** Asks the machine's resolver. */
  readonly resolve: (host: string) => Promise<readonly LookupAddress[]>
}

/** A damaged file counts as none. */
async function readKnown(file: string): Promise<Map<string, Known>> {
  const bytes = await readFile(file).catch(ifMissing(undefined))
  const stored = bytes === undefined ? [] : objectsIn(jsonIn(bytes), 'hosts')
  const all = stored.map((one) => ({
    host: stringIn(one, 'host'),
    addresses: stringsIn(one, 'addresses').filter((address) => isIP(address) !== 0),
    atMs: numberIn(one, 'atMs') ?? 0,
  }))
  return new Map(all.map((one) => [one.host, one]))
}

function hostsOf(receivers: readonly ReceiverSettings[]): ReadonlySet<string> {
  const urls = receivers.flatMap(({ url }) => URL.parse(url) ?? [])
  // Only the hosts of HTTP URLs are in lower case already.
  const hosts = urls.map((url) => bareHost(url).toLowerCase())
  return new Set(hosts.filter((host) => host !== '' && isIP(host) === 0))
}

/** See the head of this file. */
export class KnownAddresses {
  readonly #deps: KnownAddressesDeps
  #known = new Map<string, Known>()
  /** When each host is looked up next, by the boot clock. */
  readonly #dueMs = new Map<string, number>()
  readonly #loading: Promise<void>
  #savedText = this.#text()
  #isRefreshing = false

  constructor(deps: KnownAddressesDeps) {
    this.#deps = deps
    this.#loading = this.#load().catch((error: unknown) => {
      deps.logger.warn('the addresses of receivers could not be read', { error })
    })
  }

  /** For `net.connect`. The resolver's answer counts if it has one in time. */
  readonly lookup: LookupFunction = (host, { all }, done) => {
    this.#addressesOf(host).then(
      (found) => (all === true ? done(null, [...found]) : done(null, found[0]?.address ?? '', found[0]?.family)),
      (error: Error) => done(error, []),
    )
  }

  /** Looks up the hosts that are due, and forgets those of removed receivers. Rejects if the file cannot be written. */
  async refresh(receivers: readonly ReceiverSettings[]): Promise<void> {
    if (this.#isRefreshing) return
    this.#isRefreshing = true
    try {
      const hosts = hostsOf(receivers)
      await this.#loading
      for (const host of [...this.#known.keys(), ...this.#dueMs.keys()]) if (!hosts.has(host)) this.#forget(host)
      // One at a time: a lookup that hangs holds a thread of the pool.
      for (const host of hosts) await this.#learnIfDue(host)
      await this.#save()
    } finally {
      this.#isRefreshing = false
    }
  }

  async #load(): Promise<void> {
    this.#known = await readKnown(this.#deps.file)
    this.#savedText = this.#text()
  }

  async #save(): Promise<void> {
    const text = this.#text()
    if (text !== this.#savedText) await writeFileAtomic(this.#deps.file, text, { mode: 0o600, flush: true })
    this.#savedText = text
  }

  #text(): string {
    return JSON.stringify({ hosts: [...this.#known.values()] })
  }

  #forget(host: string): void {
    this.#known.delete(host)
    this.#dueMs.delete(host)
  }

  async #learnIfDue(host: string): Promise<void> {
    const { clock, resolve } = this.#deps
    if (clock.bootMs() < (this.#dueMs.get(host) ?? 0)) return
    // A delivery reports the failure, if it comes to one.
    const addresses = (await resolve(host).catch(() => [])).map(({ address }) => address)
    if (addresses.length > 0) this.#known.set(host, { host, addresses, atMs: clock.wallMs() })
    this.#dueMs.set(host, clock.bootMs() + (addresses.length > 0 ? limits.refreshMs : limits.retryMs))
  }

  /** Any failure counts: with some modules in nsswitch.conf, a resolver that is down looks like an unknown name. */
  async #addressesOf(host: string): Promise<readonly LookupAddress[]> {
    const { clock, resolve } = this.#deps
    // A disk that hangs has to be reported too.
    await withTimeout(clock, limits.patienceMs, this.#loading, undefined)
    const known = this.#known.get(host.toLowerCase().replace(/\.$/, ''))
    if (known === undefined || known.addresses.length === 0) return resolve(host)
    if (clock.wallMs() - known.atMs > limits.maxAgeMs) return resolve(host)
    const last = known.addresses.map((address) => ({ address, family: isIP(address) }))
    const answer = resolve(host).catch(() => last)
    return withTimeout(clock, limits.patienceMs, answer, last)
  }
}
