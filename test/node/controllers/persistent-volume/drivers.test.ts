// Claims of a class that a CSI driver's own programs serve, with all controllers and the scheduler on the fake API:
// made for the Node that was chosen, bound, attached, grown, and deleted by the driver. What a kubelet says in its
// Node's status the tests write.
import { deepEqual, equal } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '../../../../node/client/client.ts'
import type {
  Event,
  Node,
  PersistentVolume,
  PersistentVolumeClaim,
  Pod,
} from '../../../../node/objects/generated/core-v1.ts'
import type { CSINode, VolumeAttachment } from '../../../../node/objects/generated/storage-v1.ts'
import { attachedName } from '../../../../node/objects/volumes/attachments.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { Sidecars } from '../../../support/csi/sidecars.ts'
import { CsiStore } from '../../../support/csi/store.ts'
import { makeClaim, makeClass } from '../../../support/volumes/volume-fixtures.ts'

const driver = 'disk.example.com'
const claimPath = '/api/v1/namespaces/default/persistentvolumeclaims/data'
const podPath = '/api/v1/namespaces/default/pods'

describe('controllers / persistent volume / drivers', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-sidecars-'))
  const store = new CsiStore(folder)
  let plane: ControlPlane
  let sidecars: Sidecars
  const claim = (): PersistentVolumeClaim | undefined => plane.api.get(claimPath)
  const [volumes, attachments] = [
    (): PersistentVolume[] => plane.api.all('/api/v1/persistentvolumes'),
    (): VolumeAttachment[] => plane.api.all('/apis/storage.k8s.io/v1/volumeattachments'),
  ]
  const nodeOf = (name: string): string => plane.api.get<Pod>(`${podPath}/${name}`)?.spec?.nodeName ?? ''
  const rounds = async (count: number): Promise<void> => {
    for (let round = 0; round < count; round++) await plane.run()
  }
  const addPod = (name: string): void => {
    plane.api.put(podPath, {
      metadata: { name, namespace: 'default' },
      spec: {
        containers: [{ name: 'c', image: 'i' }],
        volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
      },
    } as never)
  }

  beforeEach(async () => {
    plane = new ControlPlane()
    for (const name of ['a', 'b']) {
      plane.addNode(name)
      plane.api.put('/apis/storage.k8s.io/v1/csinodes', {
        metadata: { name },
        spec: { drivers: [{ name: driver, nodeID: `id-${name}` }] },
      } satisfies CSINode as never)
    }
    plane.api.put(
      '/apis/storage.k8s.io/v1/storageclasses',
      makeClass({ metadata: { name: 'disk' }, provisioner: driver, allowVolumeExpansion: true }) as never,
    )
    plane.api.put('/api/v1/namespaces/default/persistentvolumeclaims', makeClaim({ storageClassName: 'disk' }) as never)
    await plane.start()
    sidecars = new Sidecars({ client: createClient(plane.api), clock: plane.clock, store, driver })
    const started = sidecars.start()
    await plane.run()
    await started
  })
  afterEach(async () => {
    await sidecars.stop()
    await plane.stop()
  })
  after(() => rmSync(folder, { recursive: true }))

  it('a claim waits for its Pod, is bound to what the driver made, and reaches the Node with it', async () => {
    await rounds(3)
    deepEqual([claim()?.status?.phase, claim()?.metadata.annotations, volumes()], ['Pending', undefined, []])
    addPod('web')
    await rounds(6)
    const { annotations } = claim()?.metadata ?? {}
    equal(annotations?.['volume.kubernetes.io/selected-node'], nodeOf('web'))
    deepEqual(
      ['volume.kubernetes.io/storage-provisioner', 'volume.beta.kubernetes.io/storage-provisioner'].map(
        (name) => annotations?.[name],
      ),
      [driver, driver],
    )
    deepEqual([claim()?.status?.phase, volumes()[0]?.status?.phase], ['Bound', 'Bound'])
    deepEqual(store.attached(volumes()[0]?.spec?.csi?.volumeHandle ?? ''), [`id-${nodeOf('web')}`])
    equal(
      plane.api.all<Event>('/api/v1/events').some(({ reason }) => reason === 'ExternalProvisioning'),
      true,
    )
  })

  it('it grows when the driver says so, and the claim when its Node does', async () => {
    addPod('web')
    await rounds(6)
    plane.api.change(claimPath, (old: PersistentVolumeClaim) => ({
      ...old,
      spec: { ...old.spec, resources: { requests: { storage: '2Gi' } } },
    }))
    await rounds(4)
    deepEqual(
      [volumes()[0]?.spec?.capacity, claim()?.status?.capacity, claim()?.status?.conditions?.map((one) => one.type)],
      [{ storage: '2Gi' }, { storage: '1Gi' }, ['FileSystemResizePending']],
    )
  })

  it('once nobody needs it, it is detached and then deleted by the driver', async () => {
    addPod('web')
    await rounds(6)
    const csi = volumes()[0]?.spec?.csi
    const path = `/api/v1/nodes/${nodeOf('web')}`
    const uses = (names: readonly string[]): void =>
      plane.api.change(path, (old: Node) => ({ ...old, status: { ...old.status, volumesInUse: names } }))
    uses(csi === undefined ? [] : [attachedName(csi)])
    plane.api.remove(`${podPath}/web`)
    await createClient(plane.api).transport.send({ method: 'DELETE', path: claimPath })
    await rounds(4)
    deepEqual([claim(), volumes().map((one) => one.status?.phase), attachments().length], [undefined, ['Released'], 1])
    uses([])
    await rounds(6)
    deepEqual([volumes(), attachments(), store.volumes()], [[], [], []])
  })
})
