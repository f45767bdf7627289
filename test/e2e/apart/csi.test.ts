// Volumes of a storage driver on real machines: the driver runs in Pods with the mounts and rights that charts give
// theirs. A daemon is killed while a volume is in use; a Pod moves to another machine and finds its data; nothing stays
// mounted.
import { deepEqual, equal, match } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CSINode } from '../../../node/objects/generated/storage-v1.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { driverManifests, driverName, volumeManifests } from '../../support/csi/manifests.ts'
import { CsiStore } from '../../support/csi/store.ts'
import { eventually } from '../../support/eventually.ts'

const diskUser = (nodeName: string, claim: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: disk-user }
spec:
  nodeName: ${nodeName}
  terminationGracePeriodSeconds: 1
  containers:
  - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, "echo precious > /dev/xvda; exec sleep 1000000"], volumeDevices: [{ name: data, devicePath: /dev/xvda }] }
  volumes:
  - { name: data, persistentVolumeClaim: { claimName: ${claim} } }
`

const user = (name: string, nodeName: string, claim: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  nodeName: ${nodeName}
  terminationGracePeriodSeconds: 1
  containers:
  - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, "date >> /data/log; exec sleep 1000000"], volumeMounts: [{ name: data, mountPath: /data }] }
  volumes:
  - { name: data, persistentVolumeClaim: { claimName: ${claim} } }
`

describe('e2e / volumes of storage drivers', function () {
  this.timeout(90_000)
  let cluster: TestCluster
  let store: CsiStore

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up()
    store = new CsiStore(join(cluster.home, 'storage'))
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })
  /** The same with a disk of the machine that somebody has made a volume of by hand. */
  const usesLocalDisk = async (nodeName: string): Promise<void> => {
    store.save({ id: 'spare', name: 'spare', capacityBytes: 8 * 1024 * 1024 })
    const path = (await cluster.must('losetup', '--find', '--show', store.image('spare'))).trim()
    try {
      await cluster.apply(
        volumeManifests('spare', 'Block', {
          local: { path },
          nodeAffinity: {
            required: {
              nodeSelectorTerms: [
                { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [nodeName] }] },
              ],
            },
          },
        }),
      )
      await cluster.apply(diskUser(nodeName, 'spare'))
      await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/disk-user', '--timeout=30s'])
      await eventually('what it wrote to be on the disk', () =>
        readFileSync(store.image('spare'), 'utf8').startsWith('precious'),
      )
      await cluster.kubectl.ok(['delete', 'pod', 'disk-user', '--timeout=30s'])
    } finally {
      await cluster.must('losetup', '-d', path)
    }
  }
  const mountsOf = async (name: string, volume: string): Promise<number> =>
    (await cluster.inside(name, 'cat', '/proc/1/mounts'))
      .split('\n')
      .filter((line) => line.includes(`/${volume}/`) && line.includes('kubernetes.io')).length

  it('are mounted by a driver in a Pod, outlive the daemon, and go where their Pod goes', async () => {
    const [first = '', second = ''] = cluster.names
    const startMs = performance.now()
    await cluster.apply(driverManifests(join(cluster.home, 'storage')))
    await eventually(
      'the drivers to be known',
      async () =>
        (await cluster.get<{ readonly items: readonly CSINode[] }>('csinodes')).items.filter(
          ({ spec }) => spec.drivers?.some(({ name }) => name === driverName) === true,
        ).length === cluster.names.length,
      40_000,
    )
    report('a storage driver on all machines', startMs)

    store.save({ id: 'books', name: 'books', capacityBytes: 8 * 1024 * 1024 })
    await cluster.apply(volumeManifests('books'))
    const podMs = performance.now()
    await cluster.apply(user('reader', first, 'books'))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/reader', '--timeout=30s'])
    report('a Pod with a volume of the driver', podMs)
    match(readFileSync(join(store.content('books'), 'log'), 'utf8'), /\d/)

    await cluster.local.killDaemon(first)
    await cluster.member(first)
    equal(
      await cluster.kubectl.ok(['exec', 'reader', '--', 'sh', '-c', 'echo again >> /data/log; tail -1 /data/log']),
      'again\n',
    )
    await cluster.kubectl.ok(['delete', 'pod', 'reader', '--timeout=30s'])
    equal(await mountsOf(first, 'books'), 0)
    deepEqual(
      store
        .calls()
        .filter(({ method }) => /Stage|Publish|Unstage|Unpublish/.test(method))
        .map(({ method }) => method),
      ['NodeStageVolume', 'NodePublishVolume', 'NodeUnpublishVolume', 'NodeUnstageVolume'],
    )

    await cluster.apply(user('writer', second, 'books'))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/writer', '--timeout=30s'])
    match(await cluster.kubectl.ok(['exec', 'writer', '--', 'cat', '/data/log']), /again/)
    await cluster.kubectl.ok(['delete', 'pod', 'writer', '--timeout=30s'])
    report('all that with volumes of a driver', startMs)
  })

  it('are handed to containers as devices if they have no file system', async () => {
    const [first = ''] = cluster.names
    store.save({ id: 'disk', name: 'disk', capacityBytes: 8 * 1024 * 1024 })
    await cluster.apply(volumeManifests('disk', 'Block'))
    await cluster.apply(diskUser(first, 'disk'))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/disk-user', '--timeout=30s'])
    await eventually('what it wrote to be in the volume', () =>
      readFileSync(store.image('disk'), 'utf8').startsWith('precious'),
    )
    await cluster.kubectl.ok(['delete', 'pod', 'disk-user', '--timeout=30s'])
    await usesLocalDisk(first)
    deepEqual(
      store
        .calls()
        .filter(({ method }) => /Unstage|Unpublish/.test(method))
        .slice(-2)
        .map(({ method, request }) => [method, request['volumeId']]),
      [
        ['NodeUnpublishVolume', 'disk'],
        ['NodeUnstageVolume', 'disk'],
      ],
    )
  })
})
