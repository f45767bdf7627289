// Volumes of a CSI driver with all controllers and the scheduler on the fake API: from a bound Pod to an attached
// volume, and to another Node when the first one is gone. The driver's attacher is a few lines; what a kubelet says in
// its Node's status the tests write.
import { deepEqual, equal } from 'node:assert/strict'
import type { Event, Node, PersistentVolumeClaim, Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { CSIDriver, VolumeAttachment } from '../../../../node/objects/generated/storage-v1.ts'
import { attachedName } from '../../../../node/objects/volumes/attachments.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const driver = 'disk.example.com'
const finalizer = 'external-attacher/disk-example-com'
const attachmentPath = '/apis/storage.k8s.io/v1/volumeattachments'
const claimPath = '/api/v1/namespaces/default/persistentvolumeclaims'
const podPath = '/api/v1/namespaces/default/pods'
const inUse = attachedName({ driver, volumeHandle: 'h1' })

describe('controllers / attach detach / controller', () => {
  let plane: ControlPlane
  const attachments = (): VolumeAttachment[] => plane.api.all<VolumeAttachment>(attachmentPath)
  const places = (): readonly string[] =>
    attachments().map(
      ({ spec, metadata }) => `${spec.nodeName}${metadata.deletionTimestamp === undefined ? '' : ' ending'}`,
    )
  const listed = (name: string): readonly string[] =>
    (plane.api.get<Node>(`/api/v1/nodes/${name}`)?.status?.volumesAttached ?? []).map((one) => one.name)
  const told = (reason: string): readonly string[] =>
    plane.api
      .all<Event>('/api/v1/events')
      .filter((event) => event.reason === reason)
      .map((event) => event.message ?? '')
  const uses = (name: string, volumes: readonly string[]): void =>
    plane.api.change(`/api/v1/nodes/${name}`, (old: Node) => ({
      ...old,
      status: { ...old.status, volumesInUse: volumes },
    }))
  const addPod = (name: string, nodeName: string): void => {
    plane.api.put(podPath, {
      metadata: { name, namespace: 'default' },
      spec: {
        nodeName,
        containers: [{ name: 'c', image: 'i' }],
        volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }],
      },
    } as never)
  }
  /** What a driver's attacher does. */
  const attacher = async (): Promise<void> => {
    for (let round = 0; round < 3; round++) {
      await plane.run()
      for (const { metadata, status } of attachments()) {
        const path = `${attachmentPath}/${metadata.name}`
        if (metadata.deletionTimestamp !== undefined) plane.api.remove(path)
        else if (status?.attached !== true)
          plane.api.change(path, (old: VolumeAttachment) => ({
            ...old,
            metadata: { ...old.metadata, finalizers: [finalizer] },
            status: { attached: true },
          }))
      }
    }
    await plane.run()
  }

  beforeEach(async () => {
    plane = new ControlPlane()
    for (const name of ['a', 'b']) plane.addNode(name)
    plane.api.put(
      '/api/v1/persistentvolumes',
      makeVolume('pv', {
        storageClassName: 'disk',
        persistentVolumeReclaimPolicy: 'Retain',
        csi: { driver, volumeHandle: 'h1' },
      }) as never,
    )
    plane.api.put(claimPath, makeClaim({ storageClassName: 'disk', volumeName: 'pv' }) as never)
    await plane.start()
    await plane.run()
    equal(plane.api.get<PersistentVolumeClaim>(`${claimPath}/data`)?.status?.phase, 'Bound')
  })

  afterEach(() => plane.stop())

  it('a volume follows its Pod: attached, listed, used, let go, detached', async () => {
    addPod('web', 'a')
    await plane.run()
    deepEqual([places(), listed('a')], [['a'], []])
    await attacher()
    deepEqual(
      [listed('a'), told('SuccessfulAttachVolume')],
      [[inUse], ['AttachVolume.Attach succeeded for volume "pv" ']],
    )
    uses('a', [inUse])
    plane.api.remove(`${podPath}/web`)
    await attacher()
    deepEqual([places(), listed('a')], [['a'], [inUse]])
    uses('a', [])
    await plane.run()
    deepEqual([places(), listed('a')], [['a ending'], []])
    await attacher()
    deepEqual(attachments(), [])
  })

  it('wherever it crashes between two writes, the volume arrives', async () => {
    addPod('web', 'a')
    for (let writes = 0; writes < 6; writes++) {
      plane.api.breakAfter(writes % 3)
      await plane.run()
      await plane.stop()
      plane.api.repair()
      await plane.start()
      await attacher()
    }
    deepEqual([places(), listed('a')], [['a'], [inUse]])
    const writes = plane.api.writes.length
    await plane.stop()
    await plane.start()
    await plane.run()
    deepEqual(plane.api.writes.slice(writes), [])
  })

  it('two Nodes that want it at the same moment: one has it, the other says why it waits', async () => {
    addPod('one', 'a')
    addPod('two', 'b')
    await attacher()
    equal(attachments().length, 1)
    equal(told('FailedAttachVolume').length, 1)
    equal(
      told('FailedAttachVolume')[0]?.startsWith('Multi-Attach error for volume "pv" Volume is already used by pod(s) '),
      true,
    )
    const [loser, winner] = places()[0] === 'a' ? ['b', 'one'] : ['a', 'two']
    plane.api.remove(`${podPath}/${winner}`)
    await attacher()
    deepEqual(places(), [loser])
  })

  it('from a Node that is gone it goes as soon as the lease there is over', async () => {
    addPod('web', 'a')
    await attacher()
    uses('a', [inUse])
    plane.membership.set('a', 'dead')
    addPod('next', 'b')
    await attacher()
    deepEqual(places(), ['a'])
    plane.api.remove(`${podPath}/web`)
    await attacher()
    deepEqual(places(), ['a'])
    plane.takeover.over.add('a')
    plane.clock.advance(250)
    await attacher()
    deepEqual([places(), listed('a'), listed('b')], [['b'], [], [inUse]])
  })

  it('a Node that comes back while the leader is asked keeps it', async () => {
    addPod('web', 'a')
    await attacher()
    uses('a', [inUse])
    plane.membership.set('a', 'dead')
    await attacher()
    plane.takeover.over.add('a')
    // The Pod was replaced, and the same one comes again: the kubelet reports before anybody has written.
    let wasAsked = false
    plane.takeover.asked = () => {
      if (wasAsked) return
      wasAsked = true
      plane.membership.set('a', 'alive')
      plane.api.change('/api/v1/nodes/a', (old: Node) => ({
        ...old,
        spec: {},
        status: { ...old.status, conditions: [{ type: 'Ready', status: 'True' }] },
      }))
    }
    plane.api.remove(`${podPath}/web`)
    await plane.run()
    deepEqual([wasAsked, places(), listed('a')], [true, ['a'], [inUse]])
  })

  it('drivers that attach nothing get no attachment, whenever they say so', async () => {
    addPod('web', 'a')
    await plane.run()
    equal(attachments().length, 1)
    plane.api.put('/apis/storage.k8s.io/v1/csidrivers', {
      metadata: { name: driver },
      spec: { attachRequired: false },
    } satisfies CSIDriver as never)
    await plane.run()
    equal(attachments().length, 0)
  })

  it('a Pod that has ended needs nothing', async () => {
    addPod('web', 'a')
    await attacher()
    plane.api.change(`${podPath}/web`, (old: Pod) => ({ ...old, status: { phase: 'Succeeded' } }))
    await attacher()
    deepEqual(attachments(), [])
  })
})
