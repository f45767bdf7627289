// Which nodes and hosts are published, and which records that changes.
import { deepEqual, equal, ok } from 'node:assert/strict'
import fc from 'fast-check'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { planHosts, type ServedHost } from '../../../node/public-dns/host-plan.ts'
import { maxHosts, maxNodes, outageMemoryMs } from '../../../node/public-dns/limits.ts'
import { type DnsSettings, readDnsSettings } from '../../../node/public-dns/model/settings.ts'
import { type HostEntry, type NodeEntry, servingAddresses } from '../../../node/public-dns/model/status.ts'
import { type DeclaredAddresses, planNodes, replaceableNodes } from '../../../node/public-dns/node-plan.ts'
import { planRecords } from '../../../node/public-dns/record-plan.ts'
import type { DnsRecord } from '../../../node/public-dns/types.ts'
import { nodeAt } from '../../support/public-dns/nodes.ts'

const [first, second, lan, elsewhere] = ['198.51.100.1', '198.51.100.2', '192.168.1.2', '192.0.2.9'] as const
const zone = 'example.org'
const host = 'app.example.org'
const pending: HostEntry = { host, namespace: 'shop', scope: 'public', state: 'pending', addresses: [] }
const managed: HostEntry = { ...pending, state: 'managed', addresses: [first, second] }

const entriesOf = (
  nodes: readonly Node[],
  before: readonly NodeEntry[] = [],
  nowMs = 0,
  declared?: DeclaredAddresses,
) => planNodes(before, { nodes, nowMs, needsLexicon: true, minimumLexicon: '3.24', declared: () => declared })
const pair = (isFirstReady: boolean, isSecondReady: boolean): readonly Node[] => [
  nodeAt('a', [first], isFirstReady),
  nodeAt('b', [second], isSecondReady),
]

describe('public DNS / nodes', () => {
  const published = (...nodes: readonly Node[]) => servingAddresses(entriesOf(nodes), 'public')
  const annotated = (annotations: Record<string, string>): Node => ({
    ...nodeAt('a', [first]),
    metadata: { name: 'a', annotations },
  })

  it('publishes LAN addresses only if no node is public, dead or alive', () => {
    deepEqual(published(nodeAt('box', [lan, '2001:db8::2'])), [lan])
    deepEqual(published(nodeAt('box', [lan]), nodeAt('a', [first], false)), [])
  })

  it('publishes global IPv6 addresses of nodes that are not behind NAT', () => {
    deepEqual(published(nodeAt('a', [first, '2001:db8::1']), nodeAt('b', [second, 'fd00::2'])), [
      first,
      '2001:db8::1',
      second,
    ])
    deepEqual(published(nodeAt('a', [first, lan, '2001:db8::1'])), [first])
  })

  it('keeps a declared address while its lookup fails, and leaves out a node that declares none', () => {
    const box = [nodeAt('box', [lan])]
    const [entry] = entriesOf(box, entriesOf(box, [], 0, { addresses: [first] }), 0, { failure: 'no response' })
    deepEqual([entry?.public, entry?.problem?.reason], [[first], 'UnknownAddress'])
    deepEqual(published(annotated({ 'shoal.dev/public-address': 'none' })), [])
  })

  it('a node that flaps waits longer each time, until it has been stable', () => {
    let entries = entriesOf(pair(true, true))
    let nowMs = 0
    const secondsUntilBack = (): number => {
      const fromMs = nowMs
      entries = entriesOf(pair(true, true), entriesOf(pair(true, false), entries, nowMs), nowMs)
      while (entries[1]?.state !== 'serving') entries = entriesOf(pair(true, true), entries, (nowMs += 10_000))
      return (nowMs - fromMs) / 1_000
    }
    deepEqual(Array.from({ length: 7 }, secondsUntilBack), [30, 60, 120, 240, 480, 900, 900])
    nowMs += outageMemoryMs
    equal(secondsUntilBack(), 30)
  })

  it('it does not wait if no other node serves', () => {
    const down = entriesOf(pair(true, false), entriesOf(pair(true, true)))
    deepEqual(servingAddresses(entriesOf(pair(false, true), down), 'public'), [second])
  })

  it('publishes a limited number, living ones first', () => {
    const many = Array.from({ length: 20 }, (_, index) => nodeAt(`n${index}`, [`198.51.100.${index}`], index > 2))
    equal(published(...many).length, maxNodes)
  })

  it('reports a node without Lexicon before it has to write', () => {
    const reasonOf = (programs: string) =>
      entriesOf([annotated({ 'shoal.dev/programs': programs })])[0]?.problem?.reason
    deepEqual(['v1,tar=1.34', 'v1,lexicon=installed'].map(reasonOf), ['LexiconMissing', undefined])
    deepEqual(['v1,lexicon=3.9.4', 'v1,lexicon=3.24.0'].map(reasonOf), ['LexiconTooOld', undefined])
  })

  it('a shutdown waits only for a node that is in a record and has a replacement', () => {
    const nodes = entriesOf(pair(true, false))
    deepEqual(replaceableNodes({ nodes, hosts: [managed] }), ['b'])
    deepEqual(replaceableNodes({ nodes, hosts: [{ ...managed, addresses: [first] }] }), [])
  })
})

describe('public DNS / hosts', () => {
  const served = (name: string, annotation?: string): ServedHost => ({
    host: name,
    namespace: 'shop',
    source: {},
    annotation,
  })

  it('refuses an unknown annotation and a name that DNS cannot hold', () => {
    const entries = planHosts([], [served(host, 'privat'), served(`${'x'.repeat(64)}.${zone}`)], [zone], 0)
    deepEqual(
      entries.map(({ scope, problem }) => `${scope} ${problem?.reason}`),
      ['none DnsInvalidAnnotation', 'none DnsNameTooLong'],
    )
  })

  it('beyond the limit, hosts that have records keep them', () => {
    const many = Array.from({ length: 2 * maxHosts }, (_, index) => served(`a${index}.${zone}`))
    const entries = planHosts([managed], [...many, served(host)], [zone], 0)
    equal(entries.filter(({ scope }) => scope !== 'none').length, maxHosts)
    equal(entries.find((entry) => entry.host === host)?.state, 'managed')
    ok(entries.some(({ problem }) => problem?.reason === 'DnsTooManyHosts'))
  })

  it('another namespace inherits neither a host nor its adoption', () => {
    const [entry] = planHosts([{ ...managed, namespace: 'blog', adopt: true }], [served(host)], [zone], 0)
    deepEqual([entry?.state, entry?.adopt], ['pending', undefined])
  })
})

describe('public DNS / records', () => {
  const marker: DnsRecord = { name: `_shoal.${host}`, type: 'TXT', value: 'shoal-v1-cluster=one' }
  const address = (value: string, name = host): DnsRecord => ({ name, type: 'A', value, ttlSeconds: 60 })

  function plan(
    entry: HostEntry,
    records: readonly DnsRecord[],
    changed: Partial<DnsSettings> = {},
    nodes = pair(true, true),
  ) {
    const settings = { ...readDnsSettings(undefined), domains: [zone], ...changed }
    return planRecords(entry, {
      cluster: 'one',
      zone,
      settings,
      records,
      hosts: [entry],
      nodes: entriesOf(nodes),
      nowMs: 0,
    })
  }

  const needConsent: readonly (readonly [string, readonly DnsRecord[], Partial<DnsSettings>])[] = [
    ['receives mail', [{ name: host, type: 'MX', value: 'mx.example.net' }], {}],
    ['is the mail server', [{ name: zone, type: 'MX', value: host }], {}],
    ['a wildcard points elsewhere', [address(elsewhere, `*.${zone}`)], {}],
    ['is reserved for another namespace', [], { assignments: new Map([[host, 'blog']]) }],
    ['is free, if only assigned ones are allowed', [], { allow: 'assigned' }],
  ]
  for (const [title, records, settings] of needConsent) {
    it(`needs an assignment for a name that ${title}`, () => {
      const { changes, after } = plan(pending, records, settings)
      deepEqual([changes, after.problem?.reason], [[], 'DnsNotAssigned'])
      equal(plan(pending, records, { ...settings, assignments: new Map([[host, 'shop']]) }).after.state, 'managed')
    })
  }

  it('lets go of a host whose addresses a person has replaced, or whose marker is gone', () => {
    for (const records of [[marker, address(elsewhere)], [address(first)]]) {
      const { changes, after } = plan(managed, records)
      deepEqual([changes, after.state], [[], 'unmanaged'])
    }
  })

  it('does not take a parent name out of a wildcard', () => {
    const [deep, wildcard] = [{ ...pending, host: `api.${host}` }, address(first, `*.${zone}`)]
    equal(plan(deep, [wildcard]).after.problem?.reason, 'DnsNotAssigned')
    equal(plan(deep, [wildcard, address(first)]).after.state, 'managed')
  })

  it('replaces a public address by one of the LAN only on request', () => {
    const [records, box] = [[marker, address(first)], [nodeAt('box', [lan])]]
    const { changes, after } = plan(managed, records, {}, box)
    deepEqual([changes, after.problem?.reason], [[], 'DnsNoPublicNode'])
    deepEqual(plan({ ...managed, adopt: true }, records, {}, box).after.addresses, [lan])
  })

  it('keeps the last A record beside an IPv6 address', () => {
    const nodes = [nodeAt('a', [first], false), nodeAt('b', ['2001:db8::2'])]
    deepEqual(plan(managed, [marker, address(first)], {}, nodes).after.addresses, ['2001:db8::2', first])
  })

  it('a host that opts out keeps its addresses', () => {
    deepEqual(plan({ ...managed, scope: 'none' }, [marker, address(first)]).changes, [
      { action: 'delete', record: marker },
    ])
  })

  it('never deletes the last address or one of somebody else, wherever it is interrupted', () => {
    const some = fc.subarray<string>([first, second, lan, elsewhere], { minLength: 1 })
    const property = fc.property(some, some, fc.boolean(), fc.boolean(), (present, added, isFirstUp, isSecondUp) => {
      const records = [marker, ...present.map((value) => address(value))]
      const left = new Set(present)
      for (const { action, record } of plan({ ...managed, addresses: added }, records, {}, pair(isFirstUp, isSecondUp))
        .changes) {
        if (action === 'add') left.add(record.value)
        else ok(added.includes(record.value) && left.delete(record.value) && left.size > 0)
      }
    })
    fc.assert(property, { seed: 1, numRuns: 500 })
  })
})
