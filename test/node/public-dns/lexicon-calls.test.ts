// A call of Lexicon changes one record, and leaves the TTL of the owner's records as it is.
import { deepEqual, equal } from 'node:assert/strict'
import { readDnsSettings } from '../../../node/public-dns/model/settings.ts'
import { callFor } from '../../../node/public-dns/providers/lexicon-calls.ts'
import type { Change, DnsRecord } from '../../../node/public-dns/types.ts'

const zone = 'example.org'
const spf: DnsRecord = { name: zone, type: 'TXT', value: 'v=spf1 -all', ttlSeconds: 3600 }
const address: DnsRecord = { name: zone, type: 'A', value: '192.0.2.1', ttlSeconds: 300 }
const another: DnsRecord = { ...address, value: '192.0.2.2' }
const call = (action: Change['action'], record: DnsRecord, provider = 'route53') =>
  callFor({ action, record }, [spf, address], zone, { ...readDnsSettings(undefined), provider })

describe('public DNS / calls of Lexicon', () => {
  it('deletes a record by its position and with its own TTL', () => {
    deepEqual(call('delete', address), { call: 'delete', index: 1, ttl: 300 })
  })

  it('makes no call whose result the zone has already', () => {
    deepEqual([call('delete', another), call('add', address)], [undefined, undefined])
  })

  it('adds a text with the TTL of its set, and an address with the configured one', () => {
    equal(call('add', { ...spf, value: 'test' })?.ttl, 3600)
    deepEqual(call('add', another), { call: 'add', record: ['A', zone, another.value], ttl: 60 })
  })

  it('spells a name as its provider does', () => {
    for (const [provider, name, spelled] of [
      ['route53', `*.${zone}`, `\\052.${zone}`],
      ['digitalocean', `*.${zone}`, `*.${zone}`],
      ['cloudflare', zone, zone],
    ] as const)
      deepEqual(call('add', { ...another, name }, provider), {
        call: 'add',
        record: ['A', spelled, another.value],
        ttl: 60,
      })
  })
})
