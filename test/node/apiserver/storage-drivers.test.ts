// What the programs beside a storage driver write, in the forms in which the public provisioner, attacher and resizer
// send it: patches of three kinds, finalizers and statuses of their own, and a claim without its chosen Node.
import { deepEqual, rejects } from 'node:assert/strict'
import type { ApiObject, ApiRequest } from '../../../node/client/types.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../node/objects/generated/core-v1.ts'
import type { VolumeAttachment } from '../../../node/objects/generated/storage-v1.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'

const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const volumes = '/api/v1/persistentvolumes'
const attachments = '/apis/storage.k8s.io/v1/volumeattachments'

describe('apiserver / storage drivers', () => {
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
  })
  after(() => fixture.stop())

  const send = async <T extends ApiObject>(
    method: ApiRequest['method'],
    path: string,
    body?: unknown,
    kind = 'merge-patch',
  ): Promise<T> =>
    (await fixture.transport().send({
      method,
      path,
      body,
      contentType: method === 'PATCH' ? `application/${kind}+json` : 'application/json',
    })) as T
  const condition = (type: string): object => ({
    type,
    status: 'True',
    lastProbeTime: null,
    lastTransitionTime: '2026-01-01T00:00:00Z',
  })

  it('an attacher keeps the volume and the attachment until it has detached', async () => {
    const made = await send<PersistentVolume>('POST', volumes, {
      metadata: { name: 'pv', finalizers: ['external-provisioner.volume.kubernetes.io/finalizer'] },
      spec: {
        accessModes: ['ReadWriteOnce'],
        capacity: { storage: '1Gi' },
        csi: { driver: 'disk.example.com', volumeHandle: 'h' },
      },
    })
    const { finalizers } = made.metadata
    deepEqual(finalizers, ['external-provisioner.volume.kubernetes.io/finalizer', 'kubernetes.io/pv-protection'])
    const kept = await send<PersistentVolume>(
      'PATCH',
      `${volumes}/pv`,
      [
        { op: 'test', path: '/metadata/finalizers', value: finalizers },
        { op: 'add', path: '/metadata/finalizers/-', value: 'external-attacher/disk-example-com' },
      ],
      'json-patch',
    )
    deepEqual(kept.metadata.finalizers, [...(finalizers ?? []), 'external-attacher/disk-example-com'])

    const {
      metadata: { resourceVersion },
      status,
    } = await send<VolumeAttachment>('POST', attachments, {
      metadata: { name: 'one' },
      spec: { attacher: 'disk.example.com', nodeName: 'n', source: { persistentVolumeName: 'pv' } },
    })
    deepEqual(status, { attached: false })
    await send('PATCH', `${attachments}/one`, {
      metadata: {
        resourceVersion,
        finalizers: ['external-attacher/disk-example-com'],
        annotations: { 'csi.alpha.kubernetes.io/node-id': 'i' },
      },
    })
    const attached = { attached: true, attachmentMetadata: { device: '/dev/x' } }
    deepEqual(
      (await send<VolumeAttachment>('PATCH', `${attachments}/one/status`, { status: attached })).status,
      attached,
    )
    const ending = await send<VolumeAttachment>('DELETE', `${attachments}/one`)
    deepEqual([ending.metadata.deletionTimestamp !== undefined, ending.status], [true, attached])
    await send('PATCH', `${attachments}/one`, { metadata: { finalizers: null } })
    await rejects(send('GET', `${attachments}/one`), /not found/)
  })

  it('a provisioner gives back a Node, and a resizer tells how far the claim has grown', async () => {
    await send('POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'disk' },
      provisioner: 'disk.example.com',
      allowVolumeExpansion: true,
    })
    const claim = await send<PersistentVolumeClaim>('POST', claims, {
      metadata: { name: 'data', annotations: { 'volume.kubernetes.io/selected-node': 'n' } },
      spec: { storageClassName: 'disk', accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    })
    deepEqual(
      (
        await send<PersistentVolumeClaim>('PUT', `${claims}/data`, {
          ...claim,
          metadata: { ...claim.metadata, annotations: {} },
        })
      ).metadata.annotations,
      undefined,
    )

    await send('PATCH', `${claims}/data/status`, { status: { phase: 'Bound', capacity: { storage: '1Gi' } } })
    await send('PATCH', `${claims}/data`, { spec: { resources: { requests: { storage: '2Gi' } } } })
    const resized = (status: object): Promise<PersistentVolumeClaim> =>
      send('PATCH', `${claims}/data/status`, { status }, 'strategic-merge-patch')
    await resized({
      allocatedResources: { storage: '2Gi' },
      allocatedResourceStatuses: { storage: 'ControllerResizeInProgress' },
      conditions: [condition('Resizing')],
    })
    const pending = await resized({
      allocatedResourceStatuses: { storage: 'NodeResizePending' },
      conditions: [condition('FileSystemResizePending'), { $patch: 'delete', type: 'Resizing' }],
    })
    deepEqual(
      [pending.status?.conditions?.map(({ type }) => type), pending.status?.capacity],
      [['FileSystemResizePending'], { storage: '1Gi' }],
    )
    const done = await resized({
      allocatedResourceStatuses: null,
      capacity: { storage: '2Gi' },
      conditions: [{ $patch: 'delete', type: 'FileSystemResizePending' }],
    })
    deepEqual(
      [done.status?.conditions, done.status?.capacity, done.status?.allocatedResourceStatuses],
      [undefined, { storage: '2Gi' }, undefined],
    )
    await rejects(
      send('PATCH', `${claims}/data`, { spec: { resources: { requests: { storage: '1Gi' } } } }),
      /field can not be less than status.capacity/,
    )
  })
})
