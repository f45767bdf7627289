// What a machine's network sees of Pods and endpoints when its kubelet and the stored state disagree.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { ownPreferredAfterQuorumMs } from '../../../../node/client/limits.ts'
import { LocalInformers } from '../../../../node/client/local/local-informers.ts'
import { loneStart } from '../../../../node/client/local/lone-start.ts'
import { PodReports } from '../../../../node/client/local/pod-reports.ts'
import { endpointSlices, nodes, pods, services } from '../../../../node/client/resource-types.ts'
import { slicesByService } from '../../../../node/client/slices-by-service.ts'
import { servingBackends } from '../../../../node/network/proxy/model.ts'
import type { Pod, Service } from '../../../../node/objects/generated/core-v1.ts'
import { retainedAnnotation, retainedValue } from '../../../../node/objects/pods/retention.ts'
import { managerLabel, projectLabel } from '../../../../node/objects/pods/projects.ts'
import {
  endpointsIn,
  managedBy,
  managedByLabel,
  serviceNameLabel,
} from '../../../../node/objects/services/endpoints.ts'
import { HandLease } from '../../../support/controllers/control-plane.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'

const own = 'spec.nodeName=n1'
const metadata = { namespace: 'default', name: 'web', uid: 'u1', resourceVersion: '1', labels: { app: 'web' } }
const service: Service = { metadata, spec: { selector: { app: 'web' }, ports: [{ port: 80, targetPort: 'http' }] } }
const pod: Pod = {
  metadata,
  spec: { nodeName: 'n1', containers: [{ name: 'main', ports: [{ name: 'http', containerPort: 8080 }] }] },
}
const [old, current, remote] = ['10.244.0.2', '10.244.0.9', '10.244.1.2']

describe('client / local informers', () => {
  let stored: Informers
  let api: FakeApi
  let local: LocalInformers
  let reports: PodReports
  let version = 1

  function storeSlice(isReady: boolean, manager = managedBy): void {
    const labels = { [serviceNameLabel]: 'web', [managedByLabel]: manager }
    stored.of(endpointSlices).assume({
      metadata: { ...metadata, labels, resourceVersion: String(++version) },
      addressType: 'IPv4',
      ports: [{ port: 8080 }],
      endpoints: [
        { addresses: [old], conditions: { ready: isReady }, targetRef: { uid: 'u1' } },
        { addresses: [remote] },
      ],
    })
  }

  function storePod(changes: Pod['metadata']): void {
    stored.of(pods, own).assume({ ...pod, metadata: { ...metadata, ...changes, resourceVersion: String(++version) } })
  }

  function report(ready: 'True' | 'False', isEnding = false): void {
    reports.set('u1', { pod, isEnding, status: { podIP: current, conditions: [{ type: 'Ready', status: ready }] } })
  }

  function backends(): readonly string[] {
    const input = { slicesOf: slicesByService(local), members: [], self: 'n1', nodeByAddress: new Map() }
    return servingBackends(service, { port: 80 }, input).map(({ address }) => address)
  }

  const podAddresses = () =>
    local
      .of(pods, own)
      .cache.list()
      .map(({ status }) => status?.podIP)

  beforeEach(() => {
    api = new FakeApi()
    stored = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    reports = new PodReports()
    storeSlice(true)
    local = new LocalInformers(stored, reports, 'n1')
    stored.of(services).assume(service)
    storePod({})
  })

  it('shows what is stored until the kubelet reports, and then its address and readiness', () => {
    deepEqual(backends(), [old, remote])
    report('False')
    deepEqual(backends(), [remote])
    report('True')
    storeSlice(false)
    deepEqual([backends(), podAddresses()], [[current, remote], [current]])
  })

  it('a retained Pod that is ready serves its machine alone, until it loses the mark', () => {
    storePod({ annotations: { [retainedAnnotation]: retainedValue(pod, 'until-return') } })
    report('False')
    deepEqual(backends(), [remote])
    report('True')
    deepEqual(backends(), [current])
    storePod({})
    deepEqual(backends(), [current, remote])
  })

  it('never shows a listener half a change', () => {
    const seen = new Set<string>()
    local.of(endpointSlices).onChange(() => seen.add(backends().join()))
    report('True')
    deepEqual([...seen], [`${old},${remote}`, `${current},${remote}`])
  })

  for (const [how, remove] of [
    ['is being deleted', () => storePod({ deletionTimestamp: '2026-01-01T00:00:00Z' })],
    ['is gone from the API', () => stored.of(pods, own).assumeDeleted('default/web', 'u1')],
  ] as const) {
    it(`a Pod that ${how} serves until its kubelet ends it, and policies know it beyond that`, () => {
      report('True')
      remove()
      deepEqual(backends(), [current, remote])
      report('True', true)
      deepEqual([backends(), podAddresses()], [[remote], [current]])
    })
  }

  it('keeps nothing of what is gone', () => {
    report('True')
    stored.of(pods, own).assumeDeleted('default/web', 'u1')
    stored.of(endpointSlices).assumeDeleted('default/web', 'u1')
    reports.set('u1', undefined)
    deepEqual([local.of(endpointSlices).cache.list(), podAddresses()], [[], []])
  })

  it('gives own endpoints the hints of a project, once the zone is known', () => {
    const labels = { [managerLabel]: 'shoal', [projectLabel]: 'shop' }
    stored.of(services).assume({ ...service, metadata: { ...metadata, labels, resourceVersion: '2' } })
    report('True')
    const zone = { 'topology.kubernetes.io/zone': 'home' }
    stored.of(nodes).assume({ metadata: { name: 'n1', resourceVersion: '1', labels: zone } })
    const hints = local
      .of(endpointSlices)
      .cache.list()
      .flatMap(endpointsIn)
      .flatMap((endpoint) => endpoint.hints ?? [])
    deepEqual(hints, [{ forZones: [{ name: 'home' }] }])
  })

  it('after a start without a quorum, own ready endpoints come first until a while after its return', async () => {
    const lease = new HandLease()
    await loneStart(local, lease).start()
    lease.set(0)
    report('False')
    deepEqual(backends(), [remote])
    report('True')
    api.clock.advance(ownPreferredAfterQuorumMs)
    lease.set(Number.MAX_SAFE_INTEGER)
    deepEqual(backends(), [current])
    api.clock.advance(ownPreferredAfterQuorumMs)
    deepEqual(backends(), [current, remote])
  })

  it('follows the stored labels', () => {
    report('True')
    storeSlice(false)
    storePod({ labels: { app: 'other' } })
    deepEqual(backends(), [remote])
  })

  it('leaves slices of other writers alone', () => {
    storeSlice(true, 'a-person')
    report('False')
    deepEqual(backends(), [old, remote])
  })
})
