// An API server of a cluster with ranges of its own: what it gives out, what it refuses, and which range of Pods a
// guest may take.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import type { Transport } from '../../../node/client/types.ts'
import { numberIn, objectsIn, stringIn, stringsIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { apiAddressOf, dnsAddressOf } from '../../../node/objects/services/fixed-addresses.ts'
import { endOfTurn } from '../../../node/platform/turn.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'

const ranges = { pods: '172.24.4.0/22', services: '172.20.9.0/24', nodePorts: { first: 20_000, last: 20_009 } }
const [services, nodes] = ['/api/v1/namespaces/default/services', '/api/v1/nodes']

describe('apiserver / ranges', function () {
  this.timeout(30_000)
  let api: ApiFixture
  const send = async (
    method: 'GET' | 'POST' | 'PUT',
    path: string,
    body?: JsonObject,
    transport: Transport = api.transport(),
  ): Promise<JsonObject> => {
    const answer = await transport.send({ method, path, ...(body === undefined ? {} : { body }) })
    return JSON.parse(JSON.stringify(answer))
  }
  beforeEach(async () => {
    api = await ApiFixture.withRanges(ranges)
  })
  afterEach(() => api.stop())

  it('the API has the first address of the range of Services, and DNS the tenth', async () => {
    equal(stringIn(await send('GET', `${services}/kubernetes`), 'spec', 'clusterIP'), '172.20.9.1')
    deepEqual(
      [apiAddressOf('10.96.0.0/16'), dnsAddressOf('10.96.0.0/16'), dnsAddressOf(ranges.services)],
      ['10.96.0.1', '10.96.0.10', '172.20.9.10'],
    )
  })

  it('Services get addresses and ports within the ranges, and a refusal names them', async () => {
    const make = (spec: JsonObject): Promise<JsonObject> =>
      send('POST', services, {
        metadata: { generateName: 's' },
        spec: { type: 'NodePort', ports: [{ port: 80 }], ...spec },
      })
    const made = await make({})
    match(
      `${stringIn(made, 'spec', 'clusterIP')} ${numberIn(objectsIn(made, 'spec', 'ports')[0], 'nodePort')}`,
      /^172\.20\.9\.\d+ 2000\d$/,
    )
    await rejects(make({ clusterIP: '10.96.0.50' }), /The range of valid IPs is 172\.20\.9\.0\/24/)
    await rejects(make({ ports: [{ port: 80, nodePort: 30_080 }] }), /The range of valid ports is 20000-20009/)
  })

  it('an address pool keeps clear of these ranges, and of no others', async () => {
    const make = (address: string): Promise<JsonObject> =>
      send('POST', '/apis/shoal.dev/v1alpha1/addresspools', {
        metadata: { generateName: 'p' },
        spec: { addresses: [address] },
      })
    await rejects(make('172.24.5.0/28'), /must not overlap the network of Pods, 172\.24\.4\.0\/22/)
    await rejects(make('172.20.9.7'), /must not overlap the network of Services, 172\.20\.9\.0\/24/)
    await make('10.244.0.0/28')
    await make('10.96.0.0/28')
  })

  it('Nodes that are made at the same moment all get one, and few have to choose again', async () => {
    const large = await ApiFixture.start()
    const { agreed } = large
    const commit = agreed.commit.bind(agreed)
    agreed.commit = (transaction) => endOfTurn().then(() => commit(transaction))
    const names = Array.from({ length: 40 }, (_, number) => `n${number}`)
    const before = agreed.commits
    try {
      const made = await Promise.all(
        names.map((name) => send('POST', nodes, { metadata: { name } }, large.transport())),
      )
      equal(new Set(made.map((node) => stringIn(node, 'spec', 'podCIDR'))).size, names.length)
      ok(agreed.commits - before <= 2 * names.length)
    } finally {
      await large.stop()
    }
  })

  it('each Node gets a /24 until none is left', async () => {
    const make = async (name: string): Promise<readonly string[]> =>
      stringsIn(await send('POST', nodes, { metadata: { name } }), 'spec', 'podCIDRs')
    for (const third of [4, 5, 6, 7])
      deepEqual(await make(`n${third}`), [`172.24.${third}.0/24`, `fd00:10:244:240${third}::/64`])
    await rejects(make('last'), /172\.24\.4\.0\/22/)
  })

  it("a guest's Node has a free /24 of the range of Pods, or none", async () => {
    await send('POST', nodes, { metadata: { name: 'peer' } })
    api.guests.add('guest')
    const guest = api.server.transport({ name: 'system:node:guest', groups: ['system:nodes', 'system:authenticated'] })
    const make = (spec: JsonObject): Promise<JsonObject> =>
      send('POST', nodes, { metadata: { name: 'guest' }, spec }, guest)
    const refusal = /can only have a free \/24 of 172\.24\.4\.0\/22/
    const [taken, free] = ['172.24.4.0/24', '172.24.6.0/24']
    for (const podCIDR of [
      taken,
      '172.24.4.0/22',
      '172.24.4.128/25',
      '172.24.4.1/24',
      '172.24.4.0/024',
      '::ffff:172.24.4.0/24',
      '10.244.1.0/24',
      '0.0.0.0/0',
    ]) {
      await rejects(make({ podCIDR }), refusal, podCIDR)
    }
    await rejects(make({ podCIDRs: [taken] }), refusal)
    await rejects(make({ podCIDR: taken, podCIDRs: [free] }), refusal)
    await rejects(make({ podCIDRs: [free, 'fd00:10:244:2405::/64'] }), refusal)
    await make({ podCIDR: free })
    const change = (spec: JsonObject, subresource = ''): Promise<JsonObject> =>
      send('PUT', `${nodes}/guest${subresource}`, { metadata: { name: 'guest' }, spec }, guest)
    await rejects(change({ podCIDR: taken, podCIDRs: [free] }), refusal)
    for (const kept of [await change({}), await change({ podCIDR: free }), await change({ podCIDR: taken }, '/status')])
      equal(stringIn(kept, 'spec', 'podCIDR'), free)
  })
})
