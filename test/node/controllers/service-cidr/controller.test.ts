// ServiceCIDRs and IPAddresses as the controllers keep them, in virtual time.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Node, Service } from '../../../../node/objects/generated/core-v1.ts'
import type { IPAddress, ServiceCIDR } from '../../../../node/objects/generated/networking-v1.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const cidrs = '/apis/networking.k8s.io/v1/servicecidrs'
const addresses = '/apis/networking.k8s.io/v1/ipaddresses'
const services = '/api/v1/namespaces/default/services'

describe('controllers / service CIDR', () => {
  let plane: ControlPlane
  beforeEach(() => {
    plane = new ControlPlane()
  })
  afterEach(() => plane.stop())

  const addService = (name: string, ...clusterIPs: readonly string[]): Service =>
    plane.api.put<Service>(services, { metadata: { name }, spec: { clusterIP: clusterIPs[0], clusterIPs } })
  const addCidr = (name: string, cidr: string): ServiceCIDR =>
    plane.api.put<ServiceCIDR>(cidrs, { metadata: { name }, spec: { cidrs: [cidr] } })
  const parents = (): readonly string[] =>
    plane.api
      .all<IPAddress>(addresses)
      .map(({ metadata, spec }) => `${metadata.name} ${spec?.parentRef.name}`)
      .sort()
  const readiness = (name: string): string => {
    const [condition] = plane.api.get<ServiceCIDR>(`${cidrs}/${name}`)?.status?.conditions ?? []
    return `${condition?.status} ${condition?.reason}: ${condition?.message}`
  }
  const pass = async (durationMs: number): Promise<void> => {
    await plane.run()
    plane.clock.advance(durationMs)
    await plane.run()
  }

  it("shows the cluster's own networks, and the addresses of Services that were there before", async () => {
    addService('dual', '10.96.3.1', 'fd00:10:96:0::301')
    addService('headless', 'None')
    await plane.start()
    deepEqual(plane.api.get<ServiceCIDR>(`${cidrs}/kubernetes`)?.spec?.cidrs, ['10.96.0.0/16', 'fd00:10:96::/112'])
    equal(readiness('kubernetes'), 'True : Kubernetes default Service CIDR is ready')
    deepEqual(parents(), ['10.96.3.1 dual', 'fd00:10:96::301 dual'])
  })

  it("follows Services, brings back what is deleted, and leaves others' addresses alone", async () => {
    await plane.start()
    plane.api.put<IPAddress>(addresses, {
      metadata: { name: '10.96.9.9' },
      spec: { parentRef: { resource: 'routers', name: 'mine' } },
    })
    addService('first', '10.96.3.1')
    addService('second', '10.96.3.2')
    await plane.run()
    plane.api.remove(`${services}/first`)
    addService('heir', '10.96.3.1')
    plane.api.remove(`${addresses}/10.96.3.2`)
    await plane.run()
    deepEqual(parents(), ['10.96.3.1 heir', '10.96.3.2 second', '10.96.9.9 mine'])
    plane.api.remove(`${services}/heir`)
    await plane.run()
    deepEqual(parents(), ['10.96.3.2 second', '10.96.9.9 mine'])
  })

  it('keeps a deleted one until its addresses are gone or covered by another', async () => {
    await plane.start()
    addCidr('more', '10.100.0.0/24')
    addService('web', '10.100.0.20')
    await plane.run()
    equal(readiness('more'), 'True : Kubernetes Service CIDR is ready')
    await plane.api.send({ method: 'DELETE', path: `${cidrs}/more` })
    await pass(60_000)
    match(readiness('more'), /^False Terminating: There are still IPAddresses/)
    addCidr('wider', '10.100.0.0/16')
    await plane.run()
    equal(plane.api.get(`${cidrs}/more`), undefined)
    await plane.api.send({ method: 'DELETE', path: `${cidrs}/wider` })
    plane.api.remove(`${services}/web`)
    await pass(5_000)
    equal(plane.api.get<ServiceCIDR>(`${cidrs}/wider`)?.metadata.name, 'wider')
    await pass(6_000)
    equal(plane.api.get(`${cidrs}/wider`), undefined)
  })

  it("gives out no more while a full peer's network lies in it", async () => {
    await plane.start()
    addCidr('more', '192.168.8.0/24')
    const annotations = { 'shoal.dev/networks': '192.168.8.7/24' }
    plane.api.put<Node>('/api/v1/nodes', {
      metadata: { name: 'guest', annotations, labels: { 'shoal.dev/guest': 'true' } },
    })
    await plane.run()
    match(readiness('more'), /^True/)
    plane.api.put<Node>('/api/v1/nodes', { metadata: { name: 'peer', annotations } })
    await plane.run()
    match(readiness('more'), /^False Overlapping: .*192\.168\.8\.7\/24, which is taken by the Node peer/)
    plane.api.remove('/api/v1/nodes/peer')
    await plane.run()
    match(readiness('more'), /^True/)
  })
})
