// Snapshots with all controllers and the scheduler on the fake API: from a VolumeSnapshot to its copy, to a claim that
// begins with it, and to the end. The kubelet's part, copying folders, is two lines here.
import { deepEqual, equal } from 'node:assert/strict'
import type { PersistentVolume, PersistentVolumeClaim } from '../../../../node/objects/generated/core-v1.ts'
import type { VolumeSnapshot, VolumeSnapshotContent } from '../../../../node/objects/volumes/snapshots.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { makeClaim, makeUser, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'

const group = '/apis/snapshot.storage.k8s.io/v1'
const snapshotPath = `${group}/namespaces/default/volumesnapshots`
const claimPath = '/api/v1/namespaces/default/persistentvolumeclaims'
const volumePath = '/api/v1/persistentvolumes'

describe('controllers / volume snapshot', () => {
  let plane: ControlPlane
  const snapshot = (name = 'before'): VolumeSnapshot | undefined =>
    plane.api.get<VolumeSnapshot>(`${snapshotPath}/${name}`)
  const contents = (): readonly VolumeSnapshotContent[] =>
    plane.api.all<VolumeSnapshotContent>(`${group}/volumesnapshotcontents`)
  const copies = (): readonly PersistentVolume[] =>
    plane.api
      .all<PersistentVolume>(volumePath)
      .filter(({ metadata }) => metadata.annotations?.['shoal.dev/copy-of'] !== undefined)
  const copyFolders = async (): Promise<void> => {
    for (const { metadata } of copies())
      plane.api.change(`${volumePath}/${metadata.name}`, (old: PersistentVolume) => ({
        ...old,
        metadata: {
          ...old.metadata,
          annotations: { ...old.metadata.annotations, 'shoal.dev/copied-at': '2026-01-02T03:04:05Z' },
        },
      }))
    await plane.run()
  }
  const take = async (name = 'before', spec: object = {}): Promise<void> => {
    plane.api.put(snapshotPath, {
      metadata: { name, namespace: 'default' },
      spec: { source: { persistentVolumeClaimName: 'data' }, ...spec },
    } as never)
    await plane.run()
  }
  beforeEach(async () => {
    plane = new ControlPlane()
    plane.api.put('/api/v1/namespaces', {
      metadata: { name: 'kube-system' },
      spec: { finalizers: ['kubernetes'] },
      status: { phase: 'Active' },
    } as never)
    for (const name of ['a', 'b', 'c']) plane.addNode(name)
    plane.api.put(`${group}/volumesnapshotclasses`, {
      metadata: { name: 'local-path' },
      driver: 'shoal.dev/local-path',
      deletionPolicy: 'Delete',
    } as never)
    plane.api.put(
      claimPath,
      makeClaim(
        { volumeName: 'v' },
        { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
        { phase: 'Bound' },
      ) as never,
    )
    const uid = plane.api.get<PersistentVolumeClaim>(`${claimPath}/data`)?.metadata.uid
    const claimRef = { namespace: 'default', name: 'data', uid }
    plane.api.put(
      volumePath,
      makeVolume(
        'v',
        { claimRef, nodeAffinity: onNode('b'), local: { path: '/volumes/v' } },
        { annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' } },
        { phase: 'Bound' },
      ) as never,
    )
    await plane.start()
  })
  afterEach(() => plane.stop())

  it('is a copy on the peer that has the volume, and ready when that is complete', async () => {
    await take('before', { volumeSnapshotClassName: 'local-path' })
    const [copy] = copies()
    deepEqual(
      [copy?.metadata.annotations?.['shoal.dev/copy-of'], copy?.spec?.nodeAffinity, copy?.spec?.local?.path],
      ['v', onNode('b'), `/volumes/${copy?.metadata.name}`],
    )
    deepEqual(
      [snapshot()?.status?.readyToUse, snapshot()?.status?.boundVolumeSnapshotContentName],
      [false, contents()[0]?.metadata.name],
    )
    await copyFolders()
    deepEqual(snapshot()?.status, {
      boundVolumeSnapshotContentName: contents()[0]?.metadata.name,
      readyToUse: true,
      creationTime: '2026-01-02T03:04:05Z',
      restoreSize: String(1024 ** 3),
    })
  })
  it('a claim begins with it, on the same peer, whatever Node its Pod would get', async () => {
    await take()
    plane.api.put(claimPath, {
      ...makeClaim({ dataSource: { apiGroup: 'snapshot.storage.k8s.io', kind: 'VolumeSnapshot', name: 'before' } }),
      metadata: { name: 'again', namespace: 'default' },
    } as never)
    plane.api.put('/api/v1/namespaces/default/pods', makeUser('again') as never)
    await plane.runKubelets()
    equal(plane.pods()[0]?.spec?.nodeName, undefined)
    await copyFolders()
    plane.clock.advance(10_000)
    await plane.runKubelets()
    const claim = plane.api.get<PersistentVolumeClaim>(`${claimPath}/again`)
    const volume = plane.api.get<PersistentVolume>(`${volumePath}/${claim?.spec?.volumeName}`)
    deepEqual(
      [
        claim?.status?.phase,
        volume?.metadata.annotations?.['shoal.dev/copy-of'],
        volume?.metadata.annotations?.['shoal.dev/copied-at'],
      ],
      ['Bound', contents()[0]?.status?.snapshotHandle, undefined],
    )
    equal(plane.pods()[0]?.spec?.nodeName, 'b')
  })
  it('goes with its copy, also when the controllers stop meanwhile', async () => {
    await take()
    await copyFolders()
    await plane.stop()
    plane.api.remove(`${snapshotPath}/before`)
    await plane.start()
    equal(contents().length, 0)
    deepEqual(
      copies().map(({ metadata }) => metadata.deletionTimestamp !== undefined),
      [true],
    )
  })
  it('says what is wrong, and leaves those of other drivers to them', async () => {
    plane.api.put(`${group}/volumesnapshotclasses`, {
      metadata: { name: 'ceph' },
      driver: 'rbd.csi.ceph.com',
      deletionPolicy: 'Delete',
    } as never)
    await take('theirs', { volumeSnapshotClassName: 'ceph' })
    await take('unknown', { volumeSnapshotClassName: 'none' })
    await take('missing', { volumeSnapshotClassName: 'local-path', source: { persistentVolumeClaimName: 'none' } })
    deepEqual(
      ['theirs', 'unknown', 'missing'].map((name) => snapshot(name)?.status?.error?.message),
      [undefined, 'there is no VolumeSnapshotClass none', 'the claim none does not exist'],
    )
    equal(contents().length, 0)
  })
  it('does not bind to the content of another snapshot, whatever its namespace', async () => {
    await take()
    await copyFolders()
    const name = contents()[0]?.metadata.name
    for (const metadata of [
      { namespace: 'default', name: 'other' },
      { namespace: 'kube-system', name: 'before' },
    ]) {
      const path = `${group}/namespaces/${metadata.namespace}/volumesnapshots`
      const other = { metadata, spec: { source: { volumeSnapshotContentName: name } } }
      plane.api.put(path, other)
      await plane.run()
      const status = plane.api.get<VolumeSnapshot>(`${path}/${metadata.name}`)?.status
      deepEqual(
        [status?.readyToUse, status?.error?.message],
        [false, `the content ${name} belongs to another snapshot`],
      )
    }
  })

  describe('beside the CSI snapshot controller', () => {
    const message = 'Failed for want of a class'
    const reportError = async (): Promise<void> => {
      plane.api.change(`${snapshotPath}/before`, (old: VolumeSnapshot) => ({
        ...old,
        status: { ...old.status, error: { message } },
      }))
      await plane.run()
    }

    it('removes the finalizer that is left to the driver, and no other', async () => {
      await take()
      await copyFolders()
      const added = ['snapshot.storage.kubernetes.io/volumesnapshotcontent-bound-protection', 'example.com/keep']
      plane.api.change(
        `${group}/volumesnapshotcontents/${contents()[0]?.metadata.name}`,
        (old: VolumeSnapshotContent) => ({
          ...old,
          metadata: { ...old.metadata, finalizers: [...(old.metadata.finalizers ?? []), ...added] },
        }),
      )
      plane.api.remove(`${snapshotPath}/before`)
      await plane.run()
      deepEqual(contents()[0]?.metadata.finalizers, ['example.com/keep'])
    })
    it('sets the class when that controller misses it, and clears the error', async () => {
      await take()
      await copyFolders()
      equal(snapshot()?.spec.volumeSnapshotClassName, undefined)
      await reportError()
      equal(snapshot()?.spec.volumeSnapshotClassName, 'local-path')
      deepEqual([snapshot()?.status?.readyToUse, snapshot()?.status?.error], [true, undefined])
    })
    it('keeps an error that would come back because there is no class', async () => {
      plane.api.remove(`${group}/volumesnapshotclasses/local-path`)
      await take()
      await copyFolders()
      await reportError()
      deepEqual([snapshot()?.spec.volumeSnapshotClassName, snapshot()?.status?.error], [undefined, { message }])
    })
    it('does not replace its error with our own', async () => {
      await take('before', { volumeSnapshotClassName: 'none' })
      await reportError()
      equal(snapshot()?.status?.error?.message, message)
    })
  })
})
