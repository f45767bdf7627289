// VolumeAttributesClasses as the controllers treat them: in binding, in a claim's status, and when one is deleted.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Event, Node, PersistentVolumeClaim } from '../../../../node/objects/generated/core-v1.ts'
import type { VolumeAttributesClass } from '../../../../node/objects/generated/storage-v1.ts'
import { volumesDirectory } from '../../../../node/objects/volumes/annotations.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

const classes = '/apis/storage.k8s.io/v1/volumeattributesclasses'
const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const volumes = '/api/v1/persistentvolumes'

describe('controllers / volume attributes', () => {
  let plane: ControlPlane
  beforeEach(async () => {
    plane = new ControlPlane()
    await plane.start()
  })
  afterEach(() => plane.stop())

  const claim = (): PersistentVolumeClaim | undefined => plane.api.get(`${claims}/data`)
  const told = (): string =>
    plane.api
      .all<Event>('/api/v1/namespaces/default/events')
      .map(({ reason, message }) => `${reason}: ${message}`)
      .join('\n')

  it('binds a claim to a volume of its class only, says which it has, and keeps the class while either names it', async () => {
    const metadata = { name: 'gold', finalizers: ['kubernetes.io/vac-protection'] }
    plane.api.put<VolumeAttributesClass>(classes, { metadata, driverName: 'test.csi', parameters: { iops: '9000' } })
    const source = { storageClassName: '', csi: { driver: 'test.csi', volumeHandle: 'a' } }
    plane.api.put(volumes, makeVolume('a-plain', source))
    plane.api.put(volumes, makeVolume('b-gold', { ...source, volumeAttributesClassName: 'gold' }))
    plane.api.put(claims, makeClaim({ storageClassName: '', volumeAttributesClassName: 'gold' }))
    await plane.run()
    deepEqual([claim()?.spec?.volumeName, claim()?.status?.currentVolumeAttributesClassName], ['b-gold', 'gold'])
    await plane.api.send({ method: 'DELETE', path: `${classes}/gold` })
    plane.api.remove(`${claims}/data`)
    await plane.run()
    equal(plane.api.get<VolumeAttributesClass>(`${classes}/gold`)?.metadata.name, 'gold')
    plane.api.remove(`${volumes}/b-gold`)
    await plane.run()
    equal(plane.api.get(`${classes}/gold`), undefined)
  })

  it('gives a local-path claim its volume, and warns that the class has no effect', async () => {
    plane.addNode('a')
    plane.api.change('/api/v1/nodes/a', (node: Node) => ({
      ...node,
      metadata: { ...node.metadata, annotations: { [volumesDirectory]: '/volumes' } },
    }))
    plane.api.put('/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'local-path' },
      provisioner: 'shoal.dev/local-path',
    })
    plane.api.put(claims, makeClaim({ volumeAttributesClassName: 'gold' }))
    await plane.run()
    deepEqual([claim()?.status?.phase, claim()?.status?.currentVolumeAttributesClassName], ['Bound', undefined])
    match(told(), /VolumeModifyFailed: the VolumeAttributesClass "gold" has no effect/)
  })

  it('says that nobody will change a volume that has no driver', async () => {
    plane.api.put(volumes, makeVolume('a', { storageClassName: '' }))
    plane.api.put(claims, makeClaim({ storageClassName: '' }))
    await plane.run()
    plane.api.change(`${claims}/data`, (bound: PersistentVolumeClaim) => ({
      ...bound,
      spec: { ...bound.spec, volumeAttributesClassName: 'gold' },
    }))
    await plane.run()
    match(told(), /VolumeModifyFailed: the VolumeAttributesClass "gold" has no effect/)
  })
})
