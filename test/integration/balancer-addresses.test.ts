// Services that were written for MetalLB, kube-vip or k3s's ServiceLB, against the real API server and controllers: the
// addresses that they get, and what kubectl tells of them beforehand.
import { doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { addressPools, events, nodes, services } from '../../node/client/resource-types.ts'
import type { Service, ServiceSpec } from '../../node/objects/generated/core-v1.ts'
import { addressAnnotations } from '../../node/objects/services/address-requests.ts'
import { addressesOf } from '../../node/objects/services/load-balancer.ts'
import { sharedAddressesLevel } from '../../protocol/base/levels.ts'
import { eventually } from '../support/eventually.ts'
import { DeployBench } from '../support/projects/deploy-bench.ts'

type Annotations = { readonly [key: string]: string }

const pin = 'metallb.io/loadBalancerIPs'
const share = { 'metallb.universe.tf/allow-shared-ip': 'dns' }
const udp = { ports: [{ port: 53, protocol: 'UDP' }] }
const nodeAddress = '198.51.100.1'

const balancer = (name: string, annotations: Annotations, spec: Partial<ServiceSpec> = {}): Service => ({
  apiVersion: 'v1',
  kind: 'Service',
  metadata: { name, namespace: 'default', annotations },
  spec: { type: 'LoadBalancer', ports: [{ port: 53 }], ...spec },
})

describe('load balancer addresses', function () {
  this.timeout(120_000)
  let bench: DeployBench

  const create = (...all: readonly Service[]): Promise<Service[]> =>
    Promise.all(all.map((service) => bench.client.resource(services).create(service)))
  const remove = (name: string): Promise<unknown> => bench.client.resource(services).delete(name, 'default')
  const held = async (name: string): Promise<string> =>
    addressesOf(await bench.client.resource(services).get(name, 'default')).join()
  const gets = (name: string, addresses: string): Promise<boolean> =>
    eventually(`${name} with "${addresses}"`, async () => (await held(name)) === addresses, 30_000)
  const given = (name: string): Promise<string> =>
    eventually(`an address for ${name}`, async () => (await held(name)) || undefined, 30_000)

  async function waits(name: string, reason: RegExp): Promise<void> {
    const isTold = async (): Promise<boolean> =>
      (await bench.client.resource(events).list({ namespace: 'default' })).items.some(
        ({ involvedObject, message = '' }) => involvedObject.name === name && reason.test(message),
      )
    await eventually(`${reason} for ${name}`, isTold, 30_000)
    equal(await held(name), '')
  }

  async function warnings(service: Service, ...flags: readonly string[]): Promise<string> {
    const args = ['apply', '--dry-run=server', '--validate=false', ...flags, '-f', '-']
    const { status, stderr } = await bench.api.kubectl.run(args, JSON.stringify(service))
    equal(status, 0, stderr)
    return stderr
  }

  before(async () => {
    bench = await DeployBench.start()
    const addresses = [{ type: 'InternalIP', address: nodeAddress }]
    await bench.client.resource(nodes).create({ metadata: { name: 'one' }, status: { addresses } })
    match(await warnings(balancer('rented', {})), /There is no address pool.*shoal.dev\/on-peers=true/)
    const spec = { addresses: ['192.0.2.1-192.0.2.99', '2001:db8::/120'] }
    await bench.client.resource(addressPools).create({ metadata: { name: 'lan' }, spec })
  })
  after(() => bench.stop())

  it('gives the address of each annotation, also of both families, and follows a change', async () => {
    for (const [at, key] of addressAnnotations.entries()) {
      await create(balancer(`pinned-${at}`, { [key]: `192.0.2.5${at}` }))
      await gets(`pinned-${at}`, `192.0.2.5${at}`)
    }
    await create(balancer('dual', { [pin]: '2001:DB8:0::7, 192.0.2.57' }, { ipFamilyPolicy: 'RequireDualStack' }))
    await gets('dual', '192.0.2.57,2001:db8::7')
    const metadata = { annotations: { [pin]: '192.0.2.58' } }
    await bench.client.resource(services).patch('pinned-0', 'default', { metadata })
    await gets('pinned-0', '192.0.2.58')
  })

  it('gives no other than the one asked for, and says why beforehand and afterwards', async () => {
    const cases: readonly (readonly [Service, RegExp])[] = [
      [balancer('outside', { [pin]: '203.0.113.1' }), /loadBalancerIPs is in no address pool/],
      [balancer('typo', { [pin]: '192.0.2' }), /is no usable address/],
      [balancer('dhcp', { 'kube-vip.io/loadbalancerIPs': '0.0.0.0' }), /is no usable address/],
      [balancer('family', { [pin]: '192.0.2.60,2001:db8::60' }), /spec.ipFamilies does not have/],
      [balancer('twice', { [pin]: '192.0.2.61' }, { loadBalancerIP: '192.0.2.62' }), /one address of each family/],
      [balancer('node', {}, { loadBalancerIP: nodeAddress }), /belongs to the node one.*shoal.dev\/on-peers=true/],
    ]
    for (const [service, reason] of cases) {
      match(await warnings(service), reason)
      await create(service)
      await waits(service.metadata.name ?? '', reason)
    }
  })

  it('shares an address, and keeps it from others until its last Service is gone', async () => {
    const address = '192.0.2.70'
    await create(balancer('tcp', { ...share, [pin]: address }))
    await gets('tcp', address)
    const second = balancer('udp', { 'metallb.io/allow-shared-ip': 'dns' }, { ...udp, loadBalancerIP: address })
    equal(await warnings(second), '')
    await create(second, balancer('stranger', { [pin]: address }, { ports: [{ port: 80 }] }))
    await gets('udp', address)
    await waits('stranger', /give both Services the annotation metallb.io\/allow-shared-ip/)
    await remove('tcp')
    await waits('stranger', /belongs to the Service default\/udp/)
    equal(await held('udp'), address)
    await remove('udp')
    await gets('stranger', address)
  })

  it('shares among Services that come at once: by a key alone, and by the annotation of kube-vip', async () => {
    const key = { 'metallb.io/allow-shared-ip': 'any' }
    const vip = { 'kube-vip.io/loadbalancerIPs': '192.0.2.71' }
    await create(balancer('any-tcp', key), balancer('any-udp', key, udp))
    await create(balancer('vip-tcp', vip), balancer('vip-udp', vip, udp))
    await gets('any-udp', await given('any-tcp'))
    await gets('vip-tcp', '192.0.2.71')
    await gets('vip-udp', '192.0.2.71')
    const abroad = balancer('abroad', key, { ports: [{ port: 80 }] })
    await create({ ...abroad, metadata: { ...abroad.metadata, namespace: 'kube-public' } })
    const address = await eventually('its address', async () => {
      return addressesOf(await bench.client.resource(services).get('abroad', 'kube-public'))[0]
    })
    notEqual(address, await held('any-tcp'))
  })

  it('takes the address from the later Service while the two conflict', async () => {
    const annotations = { 'metallb.io/allow-shared-ip': 'edit', [pin]: '192.0.2.72' }
    await create(balancer('z-first', annotations))
    await given('z-first')
    await create(balancer('a-later', annotations, udp))
    await given('a-later')
    match(await warnings(balancer('z-first', { ...annotations, 'metallb.io/allow-shared-ip': 'new' })), /loses the/)
    const change = (ports: ServiceSpec['ports']): Promise<Service> =>
      bench.client.resource(services).patch('z-first', 'default', { spec: { ports } })
    await change(udp.ports)
    await waits('a-later', /remove the port 53\/UDP/)
    equal(await held('z-first'), '192.0.2.72')
    await change([{ port: 53, protocol: 'TCP' }])
    await gets('a-later', '192.0.2.72')
  })

  it('warns of an address that an exported Service loses, and deletes it in spite of its finalizer', async () => {
    const plain = balancer('exported', {})
    const metadata = { ...plain.metadata, finalizers: ['service.kubernetes.io/load-balancer-cleanup'] }
    const exported = { ...plain, metadata, status: { loadBalancer: { ingress: [{ ip: nodeAddress }] } } }
    for (const flags of [[], ['--server-side']])
      match(await warnings(exported, ...flags), /had 198.51.100.1.*spec.loadBalancerIP.*shoal.dev\/on-peers=true/)
    const annotations = { 'shoal.dev/on-peers': 'true' }
    equal(await warnings({ ...exported, metadata: { ...metadata, annotations } }), '')
    match(await warnings(balancer('both', { ...annotations, [pin]: '192.0.2.9' })), /loadBalancerIPs has no effect/)
    await create(exported)
    await bench.api.kubectl.ok(['delete', 'service', 'exported', '--timeout=30s'])
  })

  it('warns while some nodes may not know the annotations', async () => {
    const service = balancer('early', { [pin]: '192.0.2.80' })
    doesNotMatch(await warnings(service), /upgraded/)
    bench.api.featureLevel = sharedAddressesLevel - 1
    match(await warnings(service), /until all nodes are upgraded/)
  })
})
