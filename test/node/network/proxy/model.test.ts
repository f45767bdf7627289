// The proxy's model: which endpoints are behind which address, and what soft membership may take away.
import { deepEqual, equal } from 'node:assert/strict'
import type { MemberView } from '../../../../node/base/views.ts'
import { type ProxyInput, ProxyModel, type Rule, servingBackends, suspension } from '../../../../node/network/proxy/model.ts'
import { changedRules, firstRules } from '../../../../node/network/proxy/rules.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import type { Pod, Service } from '../../../../node/objects/generated/core-v1.ts'
import { hostPortsOf } from '../../../../node/network/proxy/proxy.ts'
import type { EndpointSlice } from '../../../../node/objects/generated/discovery-v1.ts'

const member = (name: string, state: MemberView['state']): MemberView => ({ name, peerId: name, state, sinceMs: 0 })

const service: Service = {
  metadata: { name: 'web', namespace: 'default' },
  spec: { clusterIP: '10.96.0.80', clusterIPs: ['10.96.0.80'], ports: [{ name: 'http', port: 80, nodePort: 30080, protocol: 'TCP' }], type: 'NodePort' },
}

const slice = (endpoints: readonly { address: string; node: string; ready?: boolean; terminating?: boolean }[]): EndpointSlice => ({
  metadata: { name: 'web-1', namespace: 'default', labels: { 'kubernetes.io/service-name': 'web' } },
  addressType: 'IPv4',
  ports: [{ name: 'http', port: 8080, protocol: 'TCP' }],
  endpoints: endpoints.map((e) => ({
    addresses: [e.address],
    nodeName: e.node,
    conditions: { ready: e.ready ?? true, serving: true, terminating: e.terminating ?? false },
  })),
})

const input = (over: Partial<ProxyInput> & { slices?: readonly EndpointSlice[] }): ProxyInput => ({
  services: [service],
  slicesOf: () => over.slices ?? [slice([{ address: '10.244.1.2', node: 'a' }, { address: '10.244.2.2', node: 'b' }, { address: '10.244.3.2', node: 'c' }])],
  members: [],
  self: 'a',
  nodeByAddress: new Map(),
  hostPorts: [],
  ...over,
})

/** What a model without a past makes of it. */
const proxyModel = (now: ProxyInput): readonly Rule[] => new ProxyModel().next(now, [])

const backends = (over: Partial<ProxyInput> & { slices?: readonly EndpointSlice[] }, frontend = '10.96.0.80'): readonly string[] =>
  proxyModel(input(over)).find((rule) => rule.frontend.address === frontend)?.backends.map((b) => `${b.address}:${b.port}`) ?? []

describe('network / proxy / model', () => {
  it('leads the cluster address and the node port to the ready endpoints', () => {
    const all = ['10.244.1.2:8080', '10.244.2.2:8080', '10.244.3.2:8080']
    deepEqual(backends({}), all)
    deepEqual(backends({}, 'node'), all)
  })

  it('makes no rules for a Service that names another proxy', () => {
    const metadata = { ...service.metadata, labels: { 'service.kubernetes.io/service-proxy-name': 'other' } }
    deepEqual(proxyModel(input({ services: [{ ...service, metadata }] })), [])
  })

  it('leaves headless slices to Ingress', () => {
    const metadata = { labels: { 'service.kubernetes.io/headless': '' } }
    const slices = [{ ...slice([{ address: '10.244.1.2', node: 'a' }]), metadata }]
    deepEqual(backends({ slices }), [])
    deepEqual(servingBackends(service, { name: 'http', port: 80 }, input({ slices })), [{ address: '10.244.1.2', port: 8080 }])
  })
  it('takes a suspected peer out at once', () => {
    deepEqual(backends({ members: [member('b', 'suspect'), member('c', 'alive')] }), ['10.244.1.2:8080', '10.244.3.2:8080'])
  })
  it('fails open where a Service would have no endpoint left', () => {
    const slices = [slice([{ address: '10.244.2.2', node: 'b' }])]
    deepEqual(backends({ slices, members: [member('b', 'dead'), member('c', 'alive')] }), ['10.244.2.2:8080'])
  })
  it('a peer that suspects more than half of the others keeps to its own endpoints, and fails open where it has none', () => {
    const members = [member('b', 'suspect'), member('c', 'dead')]
    deepEqual(backends({ members }), ['10.244.1.2:8080'])
    const elsewhere = [slice([{ address: '10.244.2.2', node: 'b' }, { address: '10.244.4.2', node: 'd' }])]
    equal(backends({ members: [...members, member('d', 'alive')], slices: elsewhere }).length, 2)
  })
  it('believes the loss of the only other peer', () => {
    const { nodes, odd } = suspension([member('a', 'alive'), member('b', 'dead')], 'a')
    deepEqual([[...nodes], odd], [['b'], false])
  })
  it('keeps endpoints that are not ready out, and uses ending ones that still serve when nothing else is left', () => {
    deepEqual(backends({ slices: [slice([{ address: '10.244.1.2', node: 'a', ready: false }, { address: '10.244.2.2', node: 'b' }])] }), ['10.244.2.2:8080'])
    deepEqual(backends({ slices: [slice([{ address: '10.244.1.2', node: 'a', ready: false, terminating: true }])] }), ['10.244.1.2:8080'])
  })
  it('externalTrafficPolicy Local keeps to this machine, the cluster address does not', () => {
    const local: Service = { ...service, spec: { ...service.spec, externalTrafficPolicy: 'Local' } }
    deepEqual(backends({ services: [local] }, 'node'), ['10.244.1.2:8080'])
    equal(backends({ services: [local] }).length, 3)
  })
  it('externalTrafficPolicy Local is for clients outside: Pods and this machine reach every endpoint, at a peer without one as well', () => {
    const local: Service = { ...service, spec: { ...service.spec, type: 'LoadBalancer', externalTrafficPolicy: 'Local' }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.80' }] } } }
    const rules = proxyModel(input({ services: [local], self: 'd' })).filter(({ frontend }) => frontend.address !== '10.96.0.80')
    deepEqual(rules.map(({ frontend, backends: all }) => [frontend.address, frontend.inside ?? false, all.length]), [['192.0.2.80', false, 0], ['192.0.2.80', true, 3], ['node', false, 0], ['node', true, 3]])
  })
  it("leaves the address of somebody else's balancer alone that wants to see the traffic", () => {
    const frontendsWith = (ipMode?: string): readonly string[] =>
      proxyModel(input({ services: [{ ...service, spec: { ...service.spec, type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip: '192.0.2.80', ipMode }] } } }] })).map(({ frontend }) => frontend.address)
    deepEqual([frontendsWith('Proxy').includes('192.0.2.80'), frontendsWith('VIP').includes('192.0.2.80'), frontendsWith().includes('192.0.2.80')], [false, true, true])
  })
  it('finds the node of an endpoint that names none by its address', () => {
    const bare: EndpointSlice = { ...slice([]), endpoints: [{ addresses: ['192.0.2.2'] }, { addresses: ['192.0.2.3'] }] }
    deepEqual(backends({ slices: [bare], nodeByAddress: new Map([['192.0.2.2', 'b'], ['192.0.2.3', 'c']]), members: [member('b', 'dead'), member('c', 'alive')] }), ['192.0.2.3:8080'])
  })
  it('a Service of two families has rules for each, which lead to endpoints of that family', () => {
    const dual = { ...service, spec: { ...service.spec, type: 'NodePort', clusterIPs: ['10.96.0.80', 'fd00:10:96::80'], ipFamilies: ['IPv4', 'IPv6'], ports: [{ port: 80, nodePort: 30_080 }] } }
    const six: EndpointSlice = { ...slice([]), addressType: 'IPv6', endpoints: [{ addresses: ['fd00:10:244:1::2'], nodeName: 'a' }], ports: [{ port: 8080 }] }
    const four: EndpointSlice = { ...six, addressType: 'IPv4', endpoints: [{ addresses: ['10.244.1.2'], nodeName: 'a' }] }
    const rules = proxyModel(input({ services: [dual], slicesOf: () => [four, six] }))
    deepEqual(rules.map((one) => `${one.frontend.address} ${one.backends.map(({ address }) => address).join()}`), ['10.96.0.80 10.244.1.2', 'node 10.244.1.2', 'fd00:10:96::80 fd00:10:244:1::2', 'node6 fd00:10:244:1::2'])
  })
  it('an ExternalName Service has no rules, a host port has one', () => {
    const rules = proxyModel(input({ services: [{ ...service, spec: { ...service.spec, type: 'ExternalName' } }], hostPorts: [{ address: 'node', protocol: 'udp', hostPort: 5353, backend: { address: '10.244.1.9', port: 53 } }] }))
    deepEqual(rules, [{ frontend: { address: 'node', protocol: 'udp', port: 5353 }, backends: [{ address: '10.244.1.9', port: 53 }], stickySeconds: undefined }])
  })
  it('prefers endpoints for its own zone while there are some that live, and only where all are for one', () => {
    const base = slice([{ address: '10.244.1.2', node: 'a' }, { address: '10.244.2.2', node: 'b' }, { address: '10.244.3.2', node: 'c' }])
    const zones: readonly (string | undefined)[] = ['west', 'east', 'east']
    const meant = (wanted: readonly (string | undefined)[]): readonly EndpointSlice[] => [{ ...base, endpoints: (base.endpoints ?? []).map((one, at) => ({ ...one, hints: wanted[at] === undefined ? undefined : { forZones: [{ name: wanted[at] ?? '' }] } })) }]
    deepEqual(backends({ slices: meant(zones), zone: 'west' }), ['10.244.1.2:8080'])
    deepEqual(backends({ slices: meant(zones), zone: 'east' }), ['10.244.2.2:8080', '10.244.3.2:8080'])
    const members = [member('a', 'dead'), member('b', 'alive'), member('c', 'alive')]
    deepEqual(backends({ slices: meant(zones), zone: 'west', self: 'b', members }), ['10.244.2.2:8080', '10.244.3.2:8080'])
    equal(backends({ slices: meant(zones) }).length, 3)
    equal(backends({ slices: meant(zones), zone: 'north' }).length, 3)
    equal(backends({ slices: meant(['west', 'east', undefined]), zone: 'west' }).length, 3)
  })
  it('prefers endpoints for its own node, and then those for its zone', () => {
    const base = slice([{ address: '10.244.1.2', node: 'a' }, { address: '10.244.2.2', node: 'b' }, { address: '10.244.3.2', node: 'c' }])
    const endpoints = (base.endpoints ?? []).map((one) => ({ ...one, hints: { forNodes: [{ name: one.nodeName ?? '' }], forZones: [{ name: one.nodeName === 'a' ? 'west' : 'east' }] } }))
    const slices = [{ ...base, endpoints }]
    deepEqual(backends({ slices, self: 'b', zone: 'east' }), ['10.244.2.2:8080'])
    deepEqual(backends({ slices, self: 'd', zone: 'east' }), ['10.244.2.2:8080', '10.244.3.2:8080'])
    equal(backends({ slices, self: 'd' }).length, 3)
  })
  it('admits only the clients that the older annotation names, unless the field names others', () => {
    const metadata = { ...service.metadata, annotations: { 'service.beta.kubernetes.io/load-balancer-source-ranges': ' 192.0.2.7/32, 192.0.2.9/32' } }
    const sources = (loadBalancerSourceRanges: readonly string[]): unknown => {
      const balanced = { metadata, spec: { ...service.spec, loadBalancerSourceRanges }, status: { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } } }
      return new ProxyModel().next(input({ services: [balanced] }), []).find(({ frontend }) => frontend.address === '198.51.100.1')?.sources
    }
    deepEqual(sources([]), ['192.0.2.7', '192.0.2.9'])
    deepEqual(sources(['192.0.2.1/32']), ['192.0.2.1'])
  })
  it('admits its own LAN to a published port while an endpoint is in its site', () => {
    const metadata = { ...service.metadata, annotations: { 'shoal.dev/allow-site': 'true' } }
    const limited = { metadata, spec: { ...service.spec, loadBalancerSourceRanges: ['192.0.2.1/32'] } }
    const now = input({ services: [limited], slices: [slice([{ address: '10.244.2.2', node: 'b' }])], peerPorts: new Map([['80/tcp', 'default/web']]) })
    const model = new ProxyModel()
    const sources = (siteOfEndpoint: string): unknown => {
      const nodeOf: ProxyInput['nodeOf'] = (name) => ({ metadata: { annotations: { 'shoal.dev/zone': name === 'a' ? 'home' : siteOfEndpoint, 'shoal.dev/addresses': '192.168.1.2/24,198.51.100.1/24' } } })
      return model.next({ ...now, nodeOf }, []).find(({ frontend }) => frontend.address === 'node' && frontend.port === 80)?.sources
    }
    deepEqual(sources('home'), ['192.0.2.1', '192.168.1.0-192.168.1.255'])
    deepEqual(sources('shop'), ['192.0.2.1'])
  })
  it('a host port is open at the address that the Pod names, and at all when it names none', () => {
    const ports = [{ containerPort: 53, hostPort: 53, hostIP: '127.0.0.1', protocol: 'UDP' }, { containerPort: 80, hostPort: 8080, hostIP: '0.0.0.0' }, { containerPort: 81, hostPort: 8081 }, { containerPort: 82 }]
    const pod: Pod = { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', ports }] }, status: { phase: 'Running', podIP: '10.244.1.9' } }
    deepEqual(proxyModel(input({ services: [], hostPorts: hostPortsOf(pod, () => true) })).map(({ frontend, backends: [backend] }) => [frontend.address, frontend.protocol, frontend.port, backend?.port]), [
      ['127.0.0.1', 'udp', 53, 53], ['node', 'tcp', 8080, 80], ['node', 'tcp', 8081, 81],
    ])
    deepEqual(hostPortsOf({ ...pod, spec: { containers: [{ name: 'c', ports }], hostNetwork: true } }, () => true), [])
  })
  it('a host port is open at no address of somebody else, and at no text that is none', () => {
    const at = (hostIP: string): Pod => ({ metadata: { name: 'p' }, spec: { containers: [{ name: 'c', ports: [{ containerPort: 80, hostPort: 8080, hostIP }] }] }, status: { podIP: '10.244.1.9' } })
    const opened = (hostIP: string): readonly string[] => hostPortsOf(at(hostIP), (address) => address !== '198.51.100.7').map(({ address }) => address)
    deepEqual(['192.0.2.1', '198.51.100.7', '192.0.2.1 . tcp . 1 }\nflush ruleset\n', 'here', 'fd00::1'].map(opened), [['192.0.2.1'], [], [], [], []])
  })
  it('leads to no number that is no port', () => {
    const at = (port: number): EndpointSlice => ({ ...slice([{ address: '10.244.1.2', node: 'a' }]), ports: [{ name: 'http', port, protocol: 'TCP' }] })
    deepEqual(backends({ slices: [-1, 0, 65_535, 65_536].map(at) }), ['10.244.1.2:65535'])
  })
  it('writes IPv6 in the one form that nft reads, and leaves out what is of the other family', () => {
    const six: Service = { ...service, spec: { ...service.spec, ipFamilies: ['IPv6'], clusterIP: 'FD00:10:96::0.0.0.5', clusterIPs: ['FD00:10:96::0.0.0.5'] } }
    const slices = ['FD00::1.2.3.4', '::ffff:10.0.0.1', 'fd00::0102:0304'].map((address) => ({ ...slice([{ address, node: 'a' }]), addressType: 'IPv6' as const }))
    deepEqual(backends({ services: [six], slices }, 'fd00:10:96::5'), ['fd00::102:304:8080'])
  })
  it('remembers the rules of what has not changed, and makes the same ones as from nothing', () => {
    const model = new ProxyModel()
    const services = Array.from({ length: 6 }, (_, at): Service => ({ ...service, metadata: { name: `s${at}`, namespace: 'default' } }))
    const slices = new Map(services.map(({ metadata }) => [`default/${metadata.name}`, [slice([{ address: '10.244.1.2', node: 'a' }, { address: '10.244.2.2', node: 'b' }])]]))
    const random = seededRandom(7)
    let members = [member('b', 'alive'), member('c', 'alive')]
    let hostPorts: ProxyInput['hostPorts'] = []
    for (let turn = 0; turn < 200; turn++) {
      const at = random.integer(services.length)
      const metadata = services[at]?.metadata ?? {}
      const key = `default/${metadata.name}`
      switch (random.integer(5)) {
        case 0: members = [member('b', random.integer(2) === 0 ? 'suspect' : 'alive'), member('c', 'alive')]; break
        case 1: slices.set(key, [slice([{ address: `10.244.1.${random.integer(4)}`, node: 'a' }])]); break
        case 2: slices.set(key, []); break
        case 3: services[at] = { ...service, metadata, spec: { ...service.spec, type: random.integer(2) === 0 ? 'ExternalName' : 'NodePort' } }; break
        default: hostPorts = [{ address: 'node', protocol: 'tcp', hostPort: 1_000 + random.integer(9), backend: { address: '10.244.1.9', port: 1 } }]
      }
      const now = input({ services, members, hostPorts, slicesOf: (name) => slices.get(name) ?? [] })
      if (turn % 50 === 49) services.splice(at, 1)
      const touched = [{ key, service: services.find((one) => one.metadata === metadata) }]
      deepEqual(model.next(now, touched), proxyModel(now))
      const again = model.next(now, [])
      deepEqual(changedRules(firstRules(again), firstRules(model.next(now, []))).filter((rule) => rule.frontend.port < 1_000), [])
    }
  })
})

describe('network / proxy / model / annotations that are not honoured', () => {
  it('closes the address of a load balancer for one that limits its clients, and not its cluster IP', () => {
    const sources = (annotations: Record<string, string>): readonly unknown[] => {
      const balanced: Service = {
        metadata: { ...service.metadata, annotations },
        spec: { clusterIP: '10.96.0.80', ports: [{ name: 'http', port: 80 }], type: 'LoadBalancer' },
        status: { loadBalancer: { ingress: [{ ip: '198.51.100.1' }] } },
      }
      return proxyModel(input({ services: [balanced] })).map((rule) => rule.sources)
    }
    deepEqual(sources({ 'nginx.ingress.kubernetes.io/whitelist-source-range': '10.0.0.0/8' }), [undefined, []])
    deepEqual(sources({ 'kube-vip.io/serviceInterface': 'wg0' }), [undefined, []])
    deepEqual(sources({ 'kube-vip.io/serviceInterface': 'auto' }), [undefined, undefined])
  })
})
