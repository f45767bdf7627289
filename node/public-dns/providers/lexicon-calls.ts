// Decides how Lexicon is called for one change. Its providers disagree on names, ids and TTLs. Pure.
import type { DnsSettings } from '../model/settings.ts'
import type { Change, ZoneRecord } from '../types.ts'
import { isSameRecord, isSameSet } from './read-back.ts'

/** A write of lexicon-driver.ts. `index` is a position in its latest listing. */
export type WriteCall = { readonly ttl: number | string } & (
  | { readonly call: 'add'; readonly record: readonly [type: string, name: string, content: string] }
  | { readonly call: 'delete'; readonly index: number }
)

/** Their APIs call the bare domain `@`, but Lexicon would send an empty name. */
const providersWithAt = ['digitalocean', 'hetzner', 'namecheap']

function spelledFor(provider: string, name: string, zone: string): string {
  // Lexicon finds an existing set only by the name under which Route 53 lists it.
  if (provider === 'route53') return name.replace('*', '\\052')
  return name === zone && providersWithAt.includes(provider) ? `@.${zone}` : name
}

/** Lexicon sends its TTL with every write, and some providers apply it to the whole set. */
function ttlFor({ action, record }: Change, listed: readonly ZoneRecord[], settings: DnsSettings): WriteCall['ttl'] {
  const sibling = listed.find((one) => isSameSet(one, record))
  if (sibling === undefined) return settings.ttlSeconds
  // Hetzner refuses any TTL but that of the set. If that is the zone's default, "0" makes Lexicon send none.
  if (settings.provider === 'hetzner') return sibling.ttlSeconds ?? '0'
  // Route 53 deletes a set only if the TTL matches, and the other TXT values may be the owner's.
  const keepsTtl = action === 'delete' || record.type === 'TXT'
  return (keepsTtl ? sibling.ttlSeconds : undefined) ?? settings.ttlSeconds
}

/** The call for a change; undefined if the zone already has its result. */
export function callFor(
  change: Change,
  listed: readonly ZoneRecord[],
  zone: string,
  settings: DnsSettings,
): WriteCall | undefined {
  const { type, name, value } = change.record
  const index = listed.findIndex((one) => isSameRecord(one, change.record))
  const ttl = ttlFor(change, listed, settings)
  if (change.action === 'delete') return index < 0 ? undefined : { call: 'delete', index, ttl }
  return index < 0 ? { call: 'add', record: [type, spelledFor(settings.provider, name, zone), value], ttl } : undefined
}
