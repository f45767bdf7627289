// When the publisher writes to a zone, what it has stored by then, and what stops it. The zones are in memory.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { configMaps } from '../../../node/client/resource-types.ts'
import { type ProviderFault, providerFailed } from '../../../node/public-dns/errors.ts'
import { maxHostChangesPerMinute, providerBackOff, recheckMs, resyncMs } from '../../../node/public-dns/limits.ts'
import { type DnsSettings, readDnsSettings } from '../../../node/public-dns/model/settings.ts'
import { type Challenge, type DnsStatus, type HostEntry, readDnsStatus } from '../../../node/public-dns/model/status.ts'
import { isSameRecord } from '../../../node/public-dns/providers/read-back.ts'
import { Publisher } from '../../../node/public-dns/publisher.ts'
import { StatusDraft } from '../../../node/public-dns/store.ts'
import type { Change, DnsRecord, Zone } from '../../../node/public-dns/types.ts'
import { FakeApi } from '../../support/api/fake-api.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const [own, foreign] = ['198.51.100.1', '192.0.2.9']
const host = 'app.example.org'
const pending: HostEntry = { host, namespace: 'shop', scope: 'public', state: 'pending', addresses: [] }
const marker: DnsRecord = { name: `_shoal.${host}`, type: 'TXT', value: 'shoal-v1-cluster=one' }
const foreignRecord: DnsRecord = { name: host, type: 'A', value: foreign }
const refusal: ProviderFault = { reason: 'ProviderFailed', detail: 'refused' }

describe('public DNS / publisher', () => {
  const clock = new ManualClock()
  let api: FakeApi
  let informers: Informers
  let openDraft: (cluster: string) => StatusDraft
  let draft: StatusDraft
  let publisher: Publisher
  let settings: DnsSettings
  let records: readonly DnsRecord[]
  let faultOf: (change: Change) => ProviderFault | undefined
  /** The names that the provider was asked to write. */
  let written: Set<string>
  let storedAtWrite: DnsStatus | undefined

  const stored = () => readDnsStatus(api.get('/api/v1/namespaces/kube-system/configmaps/shoal-dns'))

  function update(zone: string, changes: readonly Change[]): ProviderFault | undefined {
    for (const change of changes) {
      const { action, record } = change
      ok(record.name.endsWith(zone), `${record.name} is written to ${zone}`)
      written.add(record.name)
      const fault = faultOf(change)
      if (fault?.reason === 'RecordsChanged') throw providerFailed.make(fault)
      if (fault !== undefined) return fault
      records = action === 'add' ? [...records, record] : records.filter((other) => !isSameRecord(other, record))
    }
    return undefined
  }

  const openZone = (zone: string): Zone => ({
    read: async () => records.filter(({ name }) => name.endsWith(zone)),
    apply: async (updates) => {
      storedAtWrite = stored()
      return updates.map((changes) => update(zone, changes))
    },
  })

  function publish(challenges: readonly Challenge[] = []): Promise<number> {
    clock.advance(resyncMs)
    written = new Set()
    return publisher.publish({ settings, draft, challenges, version: '1', openZone })
  }

  beforeEach(() => {
    api = new FakeApi()
    const client = createClient(api)
    informers = new Informers({ client, clock, logger: silentLogger })
    const informer = informers.of(configMaps)
    openDraft = (cluster) => new StatusDraft(client, informer, cluster)
    draft = openDraft('one')
    draft.set({
      verifiedRevision: '',
      hosts: [pending],
      nodes: [{ name: 'a', public: [own], private: [], state: 'serving', sinceMs: 0, outages: 0 }],
    })
    publisher = new Publisher(clock)
    settings = { ...readDnsSettings(undefined), domains: ['example.org', 'sub.example.net'], zones: ['example.net'] }
    records = []
    faultOf = () => undefined
  })
  afterEach(() => informers.stop())

  it('stores each address before it adds or deletes it, and writes only once', async () => {
    records = [foreignRecord, { ...marker, value: 'shoal-v1-cluster=two' }]
    draft.set({ hosts: [{ ...pending, adopt: true }] })
    await publish()
    deepEqual([storedAtWrite?.hosts[0]?.addresses, stored()?.hosts[0]?.addresses], [[own, foreign], [own]])
    records = [...records, foreignRecord]
    await publish()
    deepEqual([written.size, stored()?.writes, stored()?.hosts[0]?.problem?.reason], [0, 1, 'DnsForeignRecord'])
  })

  it('writes neither hosts nor test records without a quorum', async () => {
    api.send = () => Promise.reject(new Error('no quorum'))
    for (const revision of ['', 'new']) {
      settings = { ...settings, revision }
      await rejects(publish(), /no quorum/)
      equal(written.size, 0)
    }
  })

  it('remembers the addresses of a host whose update has failed, and goes on with the others', async () => {
    draft.set({ hosts: [pending, { ...pending, host: 'www.example.org' }] })
    faultOf = ({ record }) => (record.name === host ? refusal : undefined)
    await publish()
    deepEqual(
      stored()?.hosts.map(({ state, addresses }) => [state, ...addresses]),
      [
        ['pending', own],
        ['managed', own],
      ],
    )
  })

  it('limits the new hosts of a minute, and counts no failover and no host that it leaves alone', async () => {
    const added = Array.from({ length: maxHostChangesPerMinute + 1 }, (_, n) => ({
      ...pending,
      host: `n${n}.example.org`,
    }))
    records = [marker, foreignRecord, { ...foreignRecord, name: 'taken.example.org' }]
    draft.set({
      hosts: [
        { ...pending, host: 'taken.example.org' },
        ...added,
        { ...pending, state: 'managed', addresses: [foreign] },
      ],
    })
    await publish()
    equal(records.filter(({ value }) => value === own).length, maxHostChangesPerMinute + 1)
  })

  it('removes the marker of a host that opts out only if it has published it', async () => {
    for (const addresses of [[], [own]]) {
      records = [marker]
      draft.set({ hosts: [{ ...pending, scope: 'none', addresses }] })
      await publish()
      equal(written.size, addresses.length)
    }
  })

  it('adds a challenge once, and deletes only that very value', async () => {
    const first = { name: '_acme-challenge.example.org', type: 'TXT', value: 'one' } as const
    const second = { ...first, value: 'two' }
    const others = [
      { ...first, value: 'of somebody else' },
      { ...first, name: 'example.org' },
    ]
    records = [...others, second]
    draft.set({ hosts: [], challenges: [first, second].map((one) => ({ ...one, isPublished: false })) })
    await publish([first, second])
    deepEqual(records, [...others, second, first])
    await publish([first, second])
    equal(stored()?.writes, 1)
    await publish([second])
    deepEqual(
      [records, stored()?.challenges],
      [[...others, second], [{ name: second.name, value: 'two', isPublished: true }]],
    )
  })

  it('tries new settings on test records first, and leaves none', async () => {
    settings = { ...settings, revision: 'new' }
    await publish()
    deepEqual(
      [...written],
      [
        '_shoal-check.example.org',
        '*.shoal-check.example.org',
        'example.org',
        '_shoal-check.sub.example.net',
        '*.shoal-check.sub.example.net',
      ],
    )
    deepEqual([records, stored()?.warnings], [[], []])
    await publish()
    ok(written.has(host))
  })

  it('touches no real name at a provider that cannot delete one of two values', async () => {
    settings = { ...settings, revision: 'new' }
    faultOf = ({ action }) => (action === 'delete' ? refusal : undefined)
    await publish()
    await publish()
    deepEqual([...written], ['_shoal-check.example.org', '_shoal-check.sub.example.net'])
  })

  it('only warns of a key that may write no addresses', async () => {
    settings = { ...settings, revision: 'new' }
    faultOf = ({ record }) => (record.type === 'A' ? refusal : undefined)
    await publish()
    await publish()
    deepEqual([stored()?.verifiedRevision, stored()?.warnings?.length], ['new', 4])
  })

  it('stops all writes once other records have changed, also on the next node', async () => {
    faultOf = () => ({ reason: 'RecordsChanged', detail: 'example.org MX' })
    await publish()
    match(stored()?.alarm?.detail ?? '', /MX/)
    publisher = new Publisher(clock)
    await publish()
    equal(written.size, 0)
  })

  it('tries again soon only after a failure', async () => {
    const waitMs = () => publisher.publish({ settings, draft, challenges: [], version: '1', openZone })
    draft.set({ hosts: [pending, { ...pending, host: 'www.example.org' }] })
    faultOf = ({ record }) => (record.name === host ? refusal : undefined)
    const firstWaitMs = await publish()
    ok(firstWaitMs <= providerBackOff.firstMs)
    ok((await waitMs()) <= providerBackOff.firstMs)
    faultOf = () => undefined
    await publish()
    equal(await waitMs(), recheckMs)
  })

  it('owns no records by the status of another cluster', async () => {
    await publish()
    informers.start()
    await informers.whenSynced()
    deepEqual([openDraft('one').status.hosts.length, openDraft('two').status.hosts.length], [1, 0])
  })
})
