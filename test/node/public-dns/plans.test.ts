// Which nodes and hosts are published, and which records that changes.
import { deepEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Node } from '../../../node/objects/generated/core-v1.ts'
import { planHosts, type ServedHost } from '../../../node/public-dns/host-plan.ts'
import { maxHosts, maxNodes, outageMemoryMs, unusedHostMs } from '../../../node/public-dns/limits.ts'
import { type DnsSettings, isAssigned, readDnsSettings } from '../../../node/public-dns/model/settings.ts'
import { type HostEntry, type NodeEntry, servingAddresses } from '../../../node/public-dns/model/status.ts'
import { type DeclaredAddresses, planNodes, replaceableNodes } from '../../../node/public-dns/node-plan.ts'
import { namesToRead, planRecords } from '../../../node/public-dns/record-plan.ts'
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

  it('remembers a host that is no longer served only while it has records in the domains', () => {
    const before = [managed, { ...pending, host: `new.${zone}` }, { ...managed, host: 'example.net' }]
    deepEqual(planHosts(before, [served('example.com')], [zone], 7), [
      { ...managed, adopt: undefined, unusedSinceMs: 7 },
    ])
    deepEqual(planHosts(before, [served(host)], [zone], 7), [{ ...managed, unusedSinceMs: undefined }])
  })

  it('plans a host anew when its annotation changes, unless it opts out and has no records', () => {
    const stateOf = (before: HostEntry, annotation: string) =>
      planHosts([before], [served(host, annotation)], [zone], 0)[0]?.state
    deepEqual(
      [stateOf(managed, 'private'), stateOf(managed, 'false'), stateOf(pending, 'false')],
      ['pending', 'pending', 'unmanaged'],
    )
  })

  it('does not report hosts that opt out as too many', () => {
    const many = Array.from({ length: maxHosts + 1 }, (_, index) => served(`a${index}.${zone}`, 'false'))
    ok(planHosts([], many, [zone], 0).every(({ problem }) => problem === undefined))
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
      hosts: [{ ...managed, host: `www.${zone}`, addresses: [elsewhere] }, entry],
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

  it('keeps it for a node with both kinds of address, and only until an IPv4 address serves', () => {
    const after = (...nodes: Node[]) => plan(managed, [marker, address(first)], {}, nodes).after.addresses
    const down = nodeAt('a', [first, '2001:db8::1'], false)
    deepEqual(after(down, nodeAt('b', ['2001:db8::2'])), ['2001:db8::2', first])
    deepEqual(after(down, nodeAt('b', [second, '2001:db8::2'])).toSorted(), [second, '2001:db8::2'])
  })

  it('does not take a LAN address beside a public one for the loss of all public ones', () => {
    const settings = { ...readDnsSettings(undefined), domains: [zone] }
    const nodes = entriesOf([nodeAt('b', [second])]).map((node) => ({ ...node, public: [lan, second] }))
    const records = [marker, address(first)]
    const world = { cluster: 'one', zone, settings, records, hosts: [managed], nodes, nowMs: 0 }
    equal(planRecords(managed, world).after.problem, undefined)
  })

  it('a host that opts out keeps its addresses', () => {
    deepEqual(plan({ ...managed, scope: 'none' }, [marker, address(first)]).changes, [
      { action: 'delete', record: marker },
    ])
  })

  it('never deletes the last address or one of somebody else, wherever it is interrupted', async () => {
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
    await fc.assert(property, { seed: 1, numRuns: 500 })
  })

  /** The changes in their order, then the state and the problem. */
  function outcome(...args: Parameters<typeof plan>): readonly string[] {
    const { changes, after } = plan(...args)
    const lines = changes.map(({ action, record }) => `${action} ${record.type} ${record.value}`)
    return [...lines, after.state, ...(after.problem === undefined ? [] : [after.problem.reason])]
  }
  const published = [marker, address(first), address(second)]
  const claiming = [`add TXT ${marker.value}`, `add A ${first}`, `add A ${second}`, 'managed']
  const alias = (value: string): DnsRecord => ({ name: host, type: 'CNAME', value })
  const mail: DnsRecord = { name: host, type: 'MX', value: 'mx.example.net' }
  const ofOtherCluster = { ...marker, value: 'shoal-v1-cluster=two' }

  it('an adoption replaces the records that are there, and none that are added later', () => {
    const adopting: HostEntry = { ...pending, adopt: true }
    const records = [ofOtherCluster, mail, alias('example.net'), address(elsewhere)]
    deepEqual(outcome(adopting, records), [
      `add TXT ${marker.value}`,
      `delete TXT ${ofOtherCluster.value}`,
      'delete CNAME example.net',
      `add A ${first}`,
      `add A ${second}`,
      `delete A ${elsewhere}`,
      'managed',
    ])
    deepEqual(outcome(plan(adopting, records).after, [...published, address(elsewhere)]), [
      'managed',
      'DnsForeignRecord',
    ])
  })

  it('an adoption that finds no node does not wait for later records', () => {
    for (const records of [published, [address(elsewhere)]])
      equal(plan({ ...managed, adopt: true }, records, {}, pair(false, false)).after.adopt, undefined)
  })

  it('leaves the records of people and of other clusters alone, and says whose they are', () => {
    deepEqual(outcome(managed, [ofOtherCluster, address(first)]), ['unmanaged', 'DnsOtherCluster'])
    deepEqual(outcome(pending, [address(first)]), ['unmanaged', 'DnsManualRecord'])
    deepEqual(outcome(pending, [alias(`www.${zone}`)]), ['unmanaged'])
    deepEqual(outcome(pending, [address(lan)], {}, [nodeAt('a', [first, lan])]), ['unmanaged', 'DnsManualRecord'])
    deepEqual(plan({ ...managed, addresses: [first] }, published).after.addresses, [first])
  })

  it('takes a free name, whatever else the zone has', () => {
    const others: readonly DnsRecord[] = [
      { ...ofOtherCluster, name: `_shoal.www.${zone}` },
      { ...marker, value: 'a note' },
      { name: host, type: 'TXT', value: 'v=spf1 -all' },
      { ...mail, name: zone },
      address(first, `*.${zone}`),
    ]
    deepEqual(outcome(pending, others), claiming)
    const deep = { ...pending, host: `api.${host}` }
    deepEqual(outcome(deep, []), claiming)
    deepEqual(outcome(deep, [address(first, `*.${host}`), address(elsewhere, `*.${zone}`)]), claiming)
  })

  it('takes a wildcard only by assignment, and nothing outside the domains', () => {
    deepEqual(outcome({ ...pending, host: `*.${zone}` }, []), ['unmanaged', 'DnsNotAssigned'])
    equal(isAssigned(host, 'shop', { ...readDnsSettings(undefined), assignments: new Map([[host, 'shop']]) }), false)
    deepEqual(
      new Set(namesToRead(host, zone)),
      new Set([zone, host, marker.name, `*.${zone}`, `_shoal-wildcard.${zone}`]),
    )
  })

  it('keeps its consent only while the host is managed and marked', () => {
    deepEqual(outcome(managed, [...published, mail]), ['managed'])
    deepEqual(outcome(managed, [mail]), ['unmanaged', 'DnsNotAssigned'])
    deepEqual(outcome(pending, [...published, mail]), ['unmanaged', 'DnsNotAssigned'])
  })

  it('follows the nodes, also when only the marker is left of an earlier setup', () => {
    for (const entry of [managed, pending])
      deepEqual(outcome(entry, published, {}, pair(true, false)), [`delete A ${second}`, 'managed'])
    deepEqual(outcome(managed, [marker, address(first)], {}, [nodeAt('b', ['2001:db8::2'])]), [
      'add AAAA 2001:db8::2',
      `delete A ${first}`,
      'managed',
    ])
  })

  it('publishes a LAN address if the host is private or has no public one', () => {
    const box = [nodeAt('box', [lan])]
    deepEqual(plan(pending, [], {}, box).after.addresses, [lan])
    deepEqual(plan({ ...managed, scope: 'private' }, published, {}, box).after.addresses, [lan])
  })

  it('changes nothing while no node serves', () => {
    const down = pair(false, false)
    deepEqual(outcome(managed, published, {}, down), ['managed'])
    deepEqual(outcome(pending, published, {}, down), ['pending', 'DnsNoAddress'])
    deepEqual(outcome(pending, [], {}, down), ['unmanaged', 'DnsNoAddress'])
  })

  it('deletes its own records of an unused host, once their time is over', () => {
    deepEqual(outcome({ ...managed, unusedSinceMs: 1 - unusedHostMs }, published), ['managed'])
    deepEqual(outcome({ ...managed, unusedSinceMs: -unusedHostMs }, [...published, address(elsewhere)]), [
      `delete A ${first}`,
      `delete A ${second}`,
      `delete TXT ${marker.value}`,
      'unmanaged',
    ])
  })

  it('corrects a TTL by RFC 2136, and reports it at other providers', () => {
    const records = [marker, address(first), { ...address(second), ttlSeconds: 61 }]
    deepEqual(outcome(managed, records, { provider: 'rfc2136' }), [`add A ${second}`, 'managed'])
    deepEqual(outcome(managed, records), ['managed', 'DnsLongTtl'])
  })
})
