// kube-dns, the names of nodes and coredns-custom, from the objects to the answers of a server on the loopback.
import { deepEqual } from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import packet, { type Answer, type RecordType } from 'dns-packet'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { configMaps } from '../../../../node/client/resource-types.ts'
import { lookupBackend, useClusterDns } from '../../../../node/ingress/proxy/resolving.ts'
import { FollowedZone } from '../../../../node/network/dns/followed-zone.ts'
import { hostsOfNode, OuterNames } from '../../../../node/network/dns/outer-names.ts'
import { DnsServer } from '../../../../node/network/dns/server.ts'
import { codeMask } from '../../../../node/network/dns/upstreams.ts'
import { ZoneCopy } from '../../../../node/network/dns/zone-copy.ts'
import type { ConfigMap, Node, Service } from '../../../../node/objects/generated/core-v1.ts'
import { guestLabel } from '../../../../node/objects/guest-nodes.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'

const loopback = '127.0.0.55'
const system = '/api/v1/namespaces/kube-system'
const membership = { members: () => [], onChange: () => () => undefined }
const node = (name: string, address: string, labels = {}): Node => ({
  metadata: { name, labels },
  status: { addresses: [{ type: 'InternalIP', address }] },
})

describe('network / dns / outer names', () => {
  let api: FakeApi
  let informers: Informers
  let copy: ZoneCopy
  let server: DnsServer
  const endings: (() => unknown)[] = []

  beforeEach(async () => {
    api = new FakeApi()
    informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    copy = new ZoneCopy('a', 'cluster.local')
    server = new DnsServer(
      { view: () => copy, version: () => copy.version, clock: systemClock(), logger: silentLogger, metrics: noMetrics },
      { address: loopback, port: 0, upstreams: () => [] },
    )
    const zone = new FollowedZone({ informers, membership, customDns: informers.of(configMaps) }, 'a', '10.96.0.10')
    api.put('/api/v1/namespaces', { metadata: { name: 'kube-system' } })
    informers.start()
    await informers.whenSynced()
    endings.push(zone.follow((news) => copy.apply(news)))
    copy.apply(zone.whole())
    await server.start()
  })
  afterEach(() => Promise.all([server.stop(), informers.stop(), ...endings.splice(0).map((end) => end())]))

  /** The data of the answers, or `failed`: this node has no name servers. */
  async function lookUp(name: string, type: RecordType = 'A'): Promise<unknown> {
    await settle(12)
    const socket = createSocket('udp4')
    const query = packet.encode({ type: 'query', flags: packet.RECURSION_DESIRED, questions: [{ type, name }] })
    socket.send(query, server.port(), loopback)
    const [reply] = await once(socket, 'message')
    socket.close()
    const { flags = 0, answers = [] } = packet.decode(reply)
    return (flags & codeMask) === 0 ? answers.map((answer) => ('data' in answer ? answer.data : '')) : 'failed'
  }

  const putCustom = (text: string): unknown =>
    api.put<ConfigMap>(`${system}/configmaps`, { metadata: { name: 'coredns-custom' }, data: { 'a.override': text } })

  it('kube-dns leads to the DNS address, unless there is such a Service', async () => {
    const name = 'kube-dns.kube-system.svc.cluster.local'
    deepEqual(await lookUp(name), ['10.96.0.10'])
    api.put<Service>(`${system}/services`, { metadata: { name: 'kube-dns' }, spec: { clusterIP: '10.96.7.7' } })
    deepEqual(await lookUp(name), ['10.96.7.7'])
    api.remove(`${system}/services/kube-dns`)
    deepEqual(await lookUp(name), ['10.96.0.10'])
  })

  it('follows the names of nodes, except those of guests', async () => {
    api.put('/api/v1/nodes', node('a', '192.0.2.1'))
    api.put('/api/v1/nodes', node('bank.test', '192.0.2.2', { [guestLabel]: 'true' }))
    deepEqual([await lookUp('A'), await lookUp('a', 'AAAA'), await lookUp('bank.test')], [['192.0.2.1'], [], 'failed'])
    deepEqual(await lookUp('1.2.0.192.in-addr.arpa', 'PTR'), ['a'])
    api.change('/api/v1/nodes/a', (stored: Node) => ({ ...stored, status: node('a', '192.0.2.9').status }))
    deepEqual(await lookUp('a'), ['192.0.2.9'])
    api.remove('/api/v1/nodes/a')
    deepEqual(await lookUp('a'), 'failed')
  })

  it('has the custom hosts, also behind an ExternalName, until the ConfigMap is deleted', async () => {
    putCustom('hosts { 192.0.2.7 nas.lan }')
    const spec = { type: 'ExternalName', externalName: 'nas.lan' } as const
    api.put<Service>(`${system}/services`, { metadata: { name: 'nas' }, spec })
    deepEqual(await lookUp('nas.kube-system.svc.cluster.local'), ['nas.lan', '192.0.2.7'])
    api.remove(`${system}/configmaps/coredns-custom`)
    deepEqual(await lookUp('nas.lan'), 'failed')
  })

  it('the Ingress proxy finds custom hosts too, but none on the loopback', async () => {
    putCustom('hosts {\n192.0.2.7 nas.lan\n127.0.0.1 self.lan\n}')
    await settle(12)
    useClusterDns(`${loopback}:${server.port()}`)
    endings.push(() => useClusterDns(undefined))
    const dialled = (host: string): Promise<unknown> =>
      new Promise((resolve) => lookupBackend(host, {}, (error, address) => resolve(error?.message ?? address)))
    deepEqual(await dialled('nas.lan'), '192.0.2.7')
    deepEqual(await dialled('self.lan'), 'self.lan has no address that may be published')
  })

  it('keeps the custom hosts while a new daemon has not read the ConfigMap', async () => {
    putCustom('hosts { 192.0.2.7 nas.lan }')
    await settle(12)
    copy.apply(new FollowedZone({ informers, membership, customDns: informers.apart(configMaps, {}) }, 'a').whole())
    deepEqual(await lookUp('nas.lan'), ['192.0.2.7'])
  })

  it('forwards to the servers of the longest zone, and never to itself', async () => {
    const other = createSocket('udp4')
    endings.push(() => other.close())
    other.on('message', (message, from) => {
      const { id = 0, questions = [] } = packet.decode(message)
      const answers = questions.map(({ name }): Answer => ({ type: 'A', name, data: '192.0.2.8' }))
      other.send(packet.encode({ type: 'response', id, questions, answers }), from.port, from.address)
    })
    await once(other.bind(0, '127.0.0.56'), 'listening')
    await settle(12)
    const servers = [{ address: loopback, port: server.port() }, other.address()]
    const forwarders = new Map([
      ['lan', servers],
      ['closed.lan', []],
    ])
    const suspension = { nodes: new Set<string>(), odd: false }
    copy.apply({ isWhole: false, entries: [], namespaces: new Map(), suspension, custom: { hosts: [], forwarders } })
    deepEqual(
      [await lookUp('tv.LAN'), await lookUp('tv.closed.lan'), await lookUp('plan')],
      [['192.0.2.8'], 'failed', 'failed'],
    )
  })
})

describe('network / dns / outer names, without a server', () => {
  it('a node has only its InternalIPs', () => {
    const addresses = [
      { type: 'ExternalIP', address: '192.0.2.2' },
      { type: 'InternalIP', address: '192.0.2.1' },
    ]
    deepEqual(hostsOfNode({ metadata: { name: 'a' }, status: { addresses } }), [{ name: 'a', address: '192.0.2.1' }])
  })

  it('only a PTR query for a reverse name gets a pointer', () => {
    const names = new OuterNames([{ name: 'a', address: '192.0.2.1' }], { hosts: [], forwarders: new Map() })
    for (const [type, name, kind] of [
      ['PTR', '1.2.0.192.in-addr.arpa', 'found'],
      ['TXT', '1.2.0.192.in-addr.arpa', undefined],
      ['PTR', '1.2.0.192.example.test', undefined],
    ] as const) {
      deepEqual(names.answer({ name, type })?.kind, kind, `${type} ${name}`)
    }
  })

  it('the root zone takes every name, except those of a zone that is left to the node', () => {
    const servers = [{ address: '192.0.2.53', port: 53 }]
    const forwarders = new Map<string, typeof servers | 'node'>([
      ['', servers],
      ['lan', 'node'],
    ])
    const names = new OuterNames([], { hosts: [], forwarders })
    deepEqual([names.serversFor('example.test'), names.serversFor('tv.lan')], [servers, undefined])
  })
})
