// Addresses and ports that are given out: never twice, never reserved ones, and an error when the range is used up.
import assert from 'node:assert/strict'
import { earlierNetwork } from '../../../../node/base/cluster-network.ts'
import { objectIn, objectsIn, stringIn, stringsIn } from '../../../../node/objects/access.ts'
import { allocateAddress, allocateNodePort } from '../../../../node/resources/networking/allocation.ts'
import { allocationExhausted, allocationRefused } from '../../../../node/resources/errors.ts'
import { nodes } from '../../../../node/resources/node.ts'
import { services } from '../../../../node/resources/networking/service.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import type { StrategyContext } from '../../../../node/resources/types.ts'

const context: StrategyContext = { nowMs: 0, operation: 'create', subresource: '', random: { uid: () => '0badcafe', suffix: () => 'x' } }

describe('resources / allocation', () => {
  it('gives out every node port once and then says that none is left', () => {
    const taken = new Set<string>()
    for (let count = 0; count < 2768; count += 1) taken.add(`nodeports/${allocateNodePort('f', 0, (key) => taken.has(key), count * 7919)}`)
    assert.equal(taken.size, 2768)
    assert.throws(() => allocateNodePort('f', 0, (key) => taken.has(key), 1), allocationExhausted.is)
  })

  it('the port for health checks is a node port, also one that is asked for', () => {
    const asked = (healthCheckNodePort: number, old?: JsonObject): JsonObject => {
      const service = services.defaults({ metadata: { name: 's' }, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', healthCheckNodePort, ports: [{ port: 80, nodePort: 30080 }] } })
      return services.allocate?.(services.prepare(service, old, context), old, (key) => key === 'nodeports/30100', context) ?? {}
    }
    for (const port of [22, 443, 70_000, 30_080, 30_100]) assert.throws(() => asked(port), allocationRefused.is, String(port))
    const given = asked(30_090)
    assert.equal(objectIn(given, 'spec').healthCheckNodePort, 30_090)
    assert.equal(objectIn(asked(30_090, given), 'spec').healthCheckNodePort, 30_090)
  })

  it('never draws a reserved address', () => {
    for (let seed = 0; seed < 1000; seed += 1) assert.match(allocateAddress('', () => false, seed), /^10\.96\.(?!0\.)\d+\.\d+$/)
    assert.equal(allocateAddress('10.96.0.10', () => false, 0), '10.96.0.10')
    assert.throws(() => allocateAddress('10.97.0.1', () => false, 0), allocationRefused.is)
    assert.throws(() => allocateAddress('10.96.0.0', () => false, 0), allocationRefused.is)
  })

  it('gives a Service an address of each family that it has, and takes the second one back when asked to', () => {
    const update: StrategyContext = { ...context, operation: 'update' }
    const write = (spec: JsonObject, old?: JsonObject, isTaken: (key: string) => boolean = () => false): JsonObject => {
      const now = old === undefined ? context : update
      const given = services.prepare(services.defaults({ metadata: { name: 's' }, spec: { ports: [{ port: 80 }], ...spec } }), old, now)
      const stored = services.allocate?.(given, old, isTaken, now) ?? {}
      assert.deepEqual(services.validate(stored, old, now), [])
      return stored
    }
    const addresses = (service: JsonObject): unknown => objectIn(service, 'spec').clusterIPs
    const single = write({})
    const dual = write({ ipFamilyPolicy: 'PreferDualStack' }, single)
    const [first, second = ''] = stringsIn(dual, 'spec', 'clusterIPs')
    assert.equal(first, stringIn(single, 'spec', 'clusterIP'))
    assert.match(second, /^fd00:10:96::[0-9a-f]{3,4}$/)
    assert.deepEqual(stringsIn(dual, 'spec', 'ipFamilies'), ['IPv4', 'IPv6'])
    assert.deepEqual(services.allocations?.(dual).map(({ key }) => key), [`clusterips/${first}`, `clusterips/${second}`])
    assert.deepEqual(addresses(write({ clusterIP: first ?? '' }, dual)), [first, second])
    assert.deepEqual(addresses(write({ ipFamilyPolicy: 'SingleStack' }, dual)), [first])
    assert.match(stringIn(write({ ipFamilies: ['IPv6'] }), 'spec', 'clusterIP'), /^fd00:10:96::/)
    assert.match(stringIn(write({ ipFamilyPolicy: 'RequireDualStack', clusterIP: 'fd00:10:96::5' }), 'spec', 'clusterIPs', '1'), /^$/)
    assert.deepEqual(stringsIn(write({ ipFamilyPolicy: 'RequireDualStack', clusterIP: 'fd00:10:96::5' }), 'spec', 'ipFamilies'), ['IPv6', 'IPv4'])
    assert.throws(() => write({ clusterIP: 'fd00:10:96:0::5' }, undefined, (key) => key === 'clusterips/fd00:10:96::5'), allocationRefused.is)
    assert.throws(() => write({ clusterIP: 'fd00::5' }), allocationRefused.is)
    // One that prefers two and was made when there was one family keeps it until it is changed.
    const old = { ...single, spec: { ...objectIn(single, 'spec'), ipFamilyPolicy: 'PreferDualStack' } }
    assert.deepEqual(addresses(write({ ipFamilyPolicy: 'PreferDualStack', selector: { app: 'x' } }, old)), [first])
  })

  it('says what is wrong with families and addresses that do not fit', () => {
    const problems = (spec: JsonObject, old?: JsonObject): readonly string[] => {
      const service = services.prepare(services.defaults({ metadata: { name: 's' }, spec: { ports: [{ port: 80 }], ...spec } }), old, context)
      return services.validate(service, old, context).map(({ field }) => field)
    }
    const old = { metadata: { name: 's' }, spec: { type: 'ClusterIP', clusterIP: '10.96.1.1', clusterIPs: ['10.96.1.1', 'fd00:10:96::101'], ipFamilies: ['IPv4', 'IPv6'], ipFamilyPolicy: 'RequireDualStack' } }
    assert.deepEqual(problems({ ipFamilyPolicy: 'SingleStack', ipFamilies: ['IPv4', 'IPv6'] }), ['spec.ipFamilyPolicy'])
    assert.deepEqual(problems({ clusterIP: '10.96.1.1', clusterIPs: ['10.96.1.1', 'fd00:10:96::102'] }, old), ['spec.clusterIPs[1]'])
    assert.deepEqual(problems({ clusterIP: '10.96.1.1', clusterIPs: ['10.96.1.1'] }, old), ['spec.ipFamilyPolicy'])
  })

  it('gives a load balancer an address and ports, keeps them at an update, and gives the ports back with the type', () => {
    const given = services.defaults({ metadata: { name: 's' }, spec: { type: 'LoadBalancer', ports: [{ name: 'a', port: 80 }, { name: 'b', port: 81 }] } })
    const stored = services.allocate?.(services.prepare(given, undefined, context), undefined, () => false, context) ?? {}
    const keys = services.allocations?.(stored).map((allocation) => allocation.key) ?? []
    assert.equal(new Set(keys).size, 3)
    const plain: JsonObject = { metadata: { name: 's' }, spec: { type: 'LoadBalancer', ports: [{ name: 'a', port: 80 }, { name: 'b', port: 81 }] } }
    const update: StrategyContext = { ...context, operation: 'update' }
    const again = services.prepare(services.defaults(plain), stored, update)
    assert.deepEqual(again.spec, stored.spec)
    const cluster = services.prepare(services.defaults({ ...plain, spec: { ...objectIn(plain, 'spec'), type: 'ClusterIP' } }), stored, update)
    assert.ok(objectsIn(cluster, 'spec', 'ports').every((port) => port.nodePort === undefined))
    assert.equal(stringIn(cluster, 'spec', 'clusterIP'), stringIn(stored, 'spec', 'clusterIP'))
  })

  it('one port of a Service has one node port for all its protocols, drawn or asked for, and different ports never share one', () => {
    const nodePorts = (...ports: readonly JsonObject[]): readonly unknown[] => {
      const service = { metadata: { name: 's' }, spec: { type: 'NodePort', clusterIP: '10.96.0.50', clusterIPs: ['10.96.0.50'], ports } }
      return objectsIn(services.allocate?.(service, undefined, () => false, context) ?? {}, 'spec', 'ports').map((port) => port.nodePort)
    }
    const [tcp, udp] = [{ name: 'tcp', port: 53, protocol: 'TCP' }, { name: 'udp', port: 53, protocol: 'UDP' }]
    const [first, second] = nodePorts(tcp, udp)
    assert.ok(first !== undefined && first === second)
    assert.deepEqual(nodePorts({ ...tcp, nodePort: 30053 }, { ...udp, nodePort: 30053 }), [30053, 30053])
    assert.deepEqual(nodePorts(tcp, { ...udp, nodePort: 30053 }), [30053, 30053])
    assert.deepEqual(nodePorts({ ...tcp, nodePort: 30053 }, { ...udp, nodePort: 30054 }), [30053, 30054])
    assert.throws(() => nodePorts({ ...tcp, nodePort: 30053 }, { ...udp, port: 54, nodePort: 30053 }), allocationRefused.is)
  })

  it('gives out a /24 of Services but its first 16 addresses and its last one', () => {
    const ranges = { ...earlierNetwork, services: '192.168.7.0/24' }
    const taken = new Set<string>()
    const draw = (seed: number): string => allocateAddress('', (key) => taken.has(key), seed, 'IPv4', ranges)
    for (let count = 0; count < 239; count += 1) taken.add(`clusterips/${draw(count * 7919)}`)
    assert.deepEqual(taken, new Set(Array.from({ length: 239 }, (_, at) => `clusterips/192.168.7.${16 + at}`)))
    assert.throws(() => draw(1), allocationExhausted.is)
  })

  it('goes on in further networks when its own is full, and leaves the addresses of the API and of DNS out', () => {
    const ranges = { ...earlierNetwork, services: '192.168.7.0/24' }
    const taken = new Set(Array.from({ length: 239 }, (_, at) => `clusterips/192.168.7.${16 + at}`))
    const draw = (seed: number): string => allocateAddress('', (key) => taken.has(key), seed, 'IPv4', ranges, ['fd00:7::/64', '192.168.7.8/29', '10.9.0.0/30'])
    const drawn = Array.from({ length: 7 }, (_, count) => {
      const address = draw(count * 7919)
      taken.add(`clusterips/${address}`)
      return address
    })
    assert.deepEqual(new Set(drawn), new Set([...[9, 11, 12, 13, 14].map((last) => `192.168.7.${last}`), '10.9.0.1', '10.9.0.2']))
    assert.throws(() => draw(1), allocationExhausted.is)
    assert.match(allocateAddress('', (key) => key.includes('fd00:10:96:'), 1, 'IPv6', ranges, ['fd00:7::/64']), /^fd00:7::/)
  })

  it('finds an address in a half-full /12 by a few questions', () => {
    const ranges = { ...earlierNetwork, services: '172.16.0.0/12' }
    for (let seed = 0; seed < 200; seed += 1) {
      let asked = 0
      const isTaken = (key: string): boolean => {
        asked += 1
        return Number(key.split('.')[1]) < 24
      }
      assert.match(allocateAddress('', isTaken, seed * 104_729, 'IPv4', ranges), /^172\.(2[4-9]|3[01])\./)
      assert.ok(asked <= 32, `seed ${seed}`)
    }
  })

  it('gives each node the first free range', () => {
    const taken = new Set(['podcidrs/10.244.0.0/24', 'podcidrs/10.244.1.0/24'])
    const node = nodes.allocate?.({ metadata: { name: 'n' } }, undefined, (key) => taken.has(key), context) ?? {}
    assert.deepEqual(node.spec, { podCIDR: '10.244.2.0/24', podCIDRs: ['10.244.2.0/24', 'fd00:10:244:2::/64'] })
    assert.deepEqual(nodes.allocations?.(node), [{ key: 'podcidrs/10.244.2.0/24' }, { key: 'podcidrs/fd00:10:244:2::/64' }])
    assert.throws(() => nodes.allocate?.({ metadata: { name: 'n' } }, undefined, () => true, context), allocationExhausted.is)
  })
})
