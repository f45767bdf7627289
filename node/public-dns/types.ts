// What the controller needs of a DNS provider.
import type { ProviderFault } from './errors.ts'

/** One record. Names are lower case and without the final dot, addresses are canonical, and texts have no quotes. */
export interface DnsRecord {
  readonly name: string
  readonly type: 'A' | 'AAAA' | 'CNAME' | 'MX' | 'TXT'
  /** Of an MX record, only the server's name. */
  readonly value: string
  /** Only on records that were read. */
  readonly ttlSeconds?: number | undefined
  /** The value as the provider spells it. */
  readonly content?: string | undefined
}

/** A record of any type, including those that Shoal never uses. */
export interface ZoneRecord extends Omit<DnsRecord, 'type'> {
  readonly type: string
}

/** One step of an update. */
export interface Change {
  readonly action: 'add' | 'delete'
  readonly record: DnsRecord
}

/** One zone at a provider. Both methods reject with `providerFailed` if the zone as a whole is unavailable. */
export interface Zone {
  /** At least the records with exactly these names. Wildcards are not expanded. */
  read(names: readonly string[]): Promise<readonly DnsRecord[]>
  /**
   * Applies the changes of each update in order, up to its first failure, and reads them back. Returns the fault of
   * each update. If another record has changed, it rejects at once with the reason `RecordsChanged`.
   */
  apply(updates: readonly (readonly Change[])[]): Promise<readonly (ProviderFault | undefined)[]>
}
