// Endpoints that a person writes for a Service without a selector: on the fake API, as slices that proxies and DNS read, for as
// long as both are there. Behaviour is that of Kubernetes concepts, EndpointSlice mirroring.
import { deepEqual, equal } from 'node:assert/strict'
import type { Endpoints } from '../../../../node/objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../../../node/objects/generated/discovery-v1.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

const services = '/api/v1/namespaces/default/services'
const endpoints = '/api/v1/namespaces/default/endpoints'
const database: Endpoints = {
  metadata: { name: 'database', labels: { team: 'x' }, annotations: { note: 'y', 'kubectl.kubernetes.io/last-applied-configuration': '{}' } },
  subsets: [{ addresses: [{ ip: '192.0.2.7' }], notReadyAddresses: [{ ip: '192.0.2.8' }], ports: [{ port: 5432, protocol: 'TCP' }] }],
}

describe('controllers / endpoints / mirror', () => {
  let plane: ControlPlane
  const slices = (): readonly EndpointSlice[] => plane.api.all<EndpointSlice>('/apis/discovery.k8s.io/v1/endpointslices')
  const served = (): readonly unknown[] => slices().map((slice) => [slice.endpoints?.map((one) => [one.addresses[0], one.conditions?.ready]), slice.ports?.map((port) => port.port)])

  beforeEach(async () => {
    plane = new ControlPlane()
    await plane.start()
    plane.api.put(services, { metadata: { name: 'database' }, spec: { clusterIP: '10.96.0.9', ports: [{ port: 5432, protocol: 'TCP' }] } } as never)
    plane.api.put(endpoints, database as never)
    await plane.run()
  })
  afterEach(() => plane.stop())

  it('writes them down as slices of the Service', () => {
    deepEqual(served(), [[[['192.0.2.7', true], ['192.0.2.8', false]], [5432]]])
    const [slice] = slices()
    deepEqual(slice?.metadata.labels, { team: 'x', 'kubernetes.io/service-name': 'database', 'endpointslice.kubernetes.io/managed-by': 'endpointslicemirroring-controller.k8s.io' })
    deepEqual(slice?.metadata.annotations, { note: 'y' })
    deepEqual(slice?.metadata.ownerReferences?.map((owner) => [owner.kind, owner.name]), [['Endpoints', 'database']])
  })

  it('follows a change in the same slice, and another port with a new one', async () => {
    const name = slices()[0]?.metadata.name
    plane.api.change(`${endpoints}/database`, (old: Endpoints) => ({ ...old, subsets: [{ addresses: [{ ip: '192.0.2.9' }], ports: [{ port: 5432, protocol: 'TCP' }] }] }))
    await plane.run()
    deepEqual([slices()[0]?.metadata.name, served()], [name, [[[['192.0.2.9', true]], [5432]]]])
    plane.api.change(`${endpoints}/database`, (old: Endpoints) => ({ ...old, subsets: [{ addresses: [{ ip: '192.0.2.9' }], ports: [{ port: 5433, protocol: 'TCP' }] }] }))
    await plane.run()
    deepEqual(served(), [[[['192.0.2.9', true]], [5433]]])
  })

  it('takes them away with the Endpoints, with the Service, and when they ask not to be mirrored', async () => {
    plane.api.change(`${endpoints}/database`, (old: Endpoints) => ({ ...old, metadata: { ...old.metadata, labels: { 'endpointslice.kubernetes.io/skip-mirror': 'true' } } }))
    await plane.run()
    equal(slices().length, 0)
    plane.api.change(`${endpoints}/database`, (old: Endpoints) => ({ ...old, metadata: { ...old.metadata, labels: {} } }))
    await plane.run()
    equal(slices().length, 1)
    plane.api.remove(`${services}/database`)
    await plane.run()
    equal(slices().length, 0)
  })

  it('leaves Services with a selector to their Pods', async () => {
    plane.api.put(services, { metadata: { name: 'web' }, spec: { clusterIP: '10.96.0.8', selector: { app: 'web' }, ports: [{ port: 80, protocol: 'TCP' }] } } as never)
    await plane.run()
    deepEqual(slices().filter((slice) => slice.metadata.labels?.['kubernetes.io/service-name'] === 'web').map((slice) => slice.metadata.labels?.['endpointslice.kubernetes.io/managed-by']), ['endpointslice-controller.k8s.io'])
  })
})
