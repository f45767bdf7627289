// Reads and writes the status for one reconciliation. Each write names the version that it follows and is fenced like
// every write of a controller, so it succeeds only on the current peer, with a quorum and with current knowledge.
import type { Client } from '../client/client.ts'
import type { Informer } from '../client/informer.ts'
import { configMaps } from '../client/resource-types.ts'
import { isEqual } from '../objects/access.ts'
import type { ConfigMap } from '../objects/generated/core-v1.ts'
import { dnsKey, dnsLabel, dnsName, dnsNamespace, type DnsStatus, readDnsStatus, statusData } from './model/status.ts'

/** The status with the changes that are not yet stored. */
export class StatusDraft {
  #status: DnsStatus
  #stored: ConfigMap | undefined
  readonly #client: Client
  readonly #informer: Informer<ConfigMap>

  constructor(client: Client, informer: Informer<ConfigMap>, cluster: string) {
    this.#client = client
    this.#informer = informer
    this.#stored = informer.cache.get(dnsKey)
    const found = readDnsStatus(this.#stored)
    const blank = { revision: '', domains: [], writes: 0, nodes: [], hosts: [], challenges: [] }
    // A status that was copied from another cluster gives this one no records.
    this.#status = found?.cluster === cluster ? found : { version: 1, cluster, ...blank }
  }

  get status(): DnsStatus {
    return this.#status
  }

  /** Changes the draft only. */
  set(changes: Partial<DnsStatus>): void {
    this.#status = { ...this.#status, ...changes }
  }

  /** Stores the draft if it has changed. */
  async save(): Promise<void> {
    const data = statusData(this.#status)
    if (isEqual(readDnsStatus(this.#stored), readDnsStatus({ metadata: {}, data }))) return
    const api = this.#client.resource(configMaps)
    const metadata = { namespace: dnsNamespace, name: dnsName, labels: { [dnsLabel]: 'true' } }
    if (this.#stored === undefined) this.#stored = await api.create({ metadata, data })
    else this.#stored = await api.update({ ...this.#stored, data })
    this.#informer.assume(this.#stored)
  }

  /** Must succeed before each write to the provider. */
  async announceWrite(): Promise<void> {
    this.set({ writes: this.#status.writes + 1 })
    await this.save()
  }
}
