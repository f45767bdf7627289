// Volumes of a storage driver at a real socket, with real mounts: set up, used, taken down. Needs root.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { sizeToGrowTo } from '../../../../../node/kubelet/volumes/csi/growth.ts'
import { unmountAll } from '../../../../../node/kubelet/volumes/mount-table.ts'
import { VolumeRooms } from '../../../../../node/kubelet/volumes/volume-rooms.ts'
import type { PersistentVolumeClaim } from '../../../../../node/objects/generated/core-v1.ts'
import type { CSIDriver } from '../../../../../node/objects/generated/storage-v1.ts'
import { systemClock } from '../../../../../node/platform/clock.ts'
import { CsiBench } from '../../../../support/csi/bench.ts'
import { eventually } from '../../../../support/eventually.ts'

describe('kubelet / volumes / csi / volumes', () => {
  let bench: CsiBench
  afterEach(() => bench.stop())
  const driverPath = '/apis/storage.k8s.io/v1/csidrivers/test.csi'
  const failsWith = (uid: string, reason: RegExp): Promise<unknown> =>
    eventually(`the Pod is told ${reason}`, () =>
      bench.look(bench.podOf(uid, 'v1')).then(
        () => false,
        (error: unknown) => reason.test(String(error)),
      ),
    )

  it('stages a volume once, publishes it for each Pod, and takes all that down with the last one', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    const [a, b] = [bench.podOf('a', 'v1'), bench.podOf('b', 'v1')]
    const path = (await bench.setUp(a)).get('v1') ?? ''
    equal(path, join(bench.folder, 'kubelet/pods/a/volumes/kubernetes.io~csi/pv-v1/mount'))
    writeFileSync(join(path, 'page'), 'kept')
    equal(readFileSync(join((await bench.setUp(b)).get('v1') ?? '', 'page'), 'utf8'), 'kept')
    await bench.setUp(a)
    deepEqual(bench.calls, ['NodeStageVolume', 'NodePublishVolume', 'NodePublishVolume'])
    await bench.delete(a)
    await bench.delete(b)
    await bench.delete(b)
    deepEqual(bench.calls.slice(3), ['NodeUnpublishVolume', 'NodeUnpublishVolume', 'NodeUnstageVolume'])
    deepEqual(
      [
        readdirSync(join(bench.folder, 'kubelet/pods')),
        readdirSync(join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi')),
      ],
      [[], []],
    )
    equal(readFileSync(join(bench.driver.store.content('v1'), 'page'), 'utf8'), 'kept')
  })

  it('keeps what it knows where drivers and people look for it', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    const path = (await bench.setUp(bench.podOf('a', 'v1'))).get('v1') ?? ''
    const own = JSON.parse(readFileSync(join(path, '../vol_data.json'), 'utf8'))
    deepEqual([own.driverName, own.volumeHandle, own.specVolID, own.nodeName], ['test.csi', 'v1', 'pv-v1', 'n1'])
    const [home = ''] = readdirSync(join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi'))
    // sha256 of the handle.
    equal(home, '3bfc269594ef649228e9a74bab00f042efc91d5acc6fbee31a382e80d42388fe')
    ok(existsSync(join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi', home, 'globalmount')))
  })

  it('does without staging where the driver does', async () => {
    bench = await CsiBench.start({ isStaging: false })
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    await bench.setUp(pod)
    await bench.delete(pod)
    deepEqual(bench.calls, ['NodePublishVolume', 'NodeUnpublishVolume'])
    equal(bench.driver.store.calls('NodePublishVolume')[0]?.request['stagingTargetPath'], '')
  })

  it('says in words that the driver is missing, or does not serve such volumes', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1', {}, { driver: 'other.csi' })
    await rejects(
      bench.look(bench.podOf('a', 'v1')),
      /driver name other\.csi not found in the list of registered CSI drivers/,
    )
    const inline = bench.pod('b', [{ name: 'x', csi: { driver: 'test.csi' } }])
    await rejects(
      bench.look(inline),
      /volume mode "Ephemeral" not supported by driver test\.csi \(only supports \["Persistent"\]\)/,
    )
    deepEqual(bench.calls, [])
    await bench.delete(inline)
  })

  it('makes inline volumes for one Pod, and tells the driver for whom, with tokens', async () => {
    bench = await CsiBench.start(
      {},
      {
        volumeLifecycleModes: ['Ephemeral'],
        podInfoOnMount: true,
        tokenRequests: [{ audience: 'bank', expirationSeconds: 3600 }],
      },
    )
    bench.api.put('/api/v1/namespaces/default/secrets', {
      metadata: { name: 'login' },
      data: { user: Buffer.from('me').toString('base64') },
    } as never)
    const pod = bench.pod('a', [
      {
        name: 'x',
        csi: { driver: 'test.csi', volumeAttributes: { size: '1' }, nodePublishSecretRef: { name: 'login' } },
      },
    ])
    await bench.setUp(pod)
    const request = bench.driver.store.calls('NodePublishVolume')[0]?.request
    const context = request?.['volumeContext'] as { [name: string]: string }
    const tokens = JSON.parse(context['csi.storage.k8s.io/serviceAccount.tokens'] ?? '{}')
    deepEqual(
      [request?.['secrets'], Object.keys(tokens), Object.keys(tokens.bank)],
      [{ user: 'me' }, ['bank'], ['token', 'expirationTimestamp']],
    )
    deepEqual(
      { ...context, 'csi.storage.k8s.io/serviceAccount.tokens': '' },
      {
        size: '1',
        'csi.storage.k8s.io/pod.name': 'pod-a',
        'csi.storage.k8s.io/pod.namespace': 'default',
        'csi.storage.k8s.io/pod.uid': 'a',
        'csi.storage.k8s.io/serviceAccount.name': 'web',
        'csi.storage.k8s.io/ephemeral': 'true',
        'csi.storage.k8s.io/serviceAccount.tokens': '',
      },
    )
    await bench.delete(pod)
    deepEqual([bench.calls, bench.driver.store.volumes()], [['NodePublishVolume', 'NodeUnpublishVolume'], []])
  })

  it('hands tokens over as secrets to a driver that asks for that', async () => {
    bench = await CsiBench.start(
      {},
      { attachRequired: false, tokenRequests: [{ audience: 'bank' }], serviceAccountTokenInSecrets: true },
    )
    bench.addVolume('v1')
    await bench.setUp(bench.podOf('a', 'v1'))
    const request = bench.driver.store.calls('NodePublishVolume')[0]?.request
    match(JSON.stringify(request?.['secrets']), /serviceAccount\.tokens.*bank/)
    deepEqual(request?.['volumeContext'], {})
  })

  it('ends a Pod for whose volume the machine has no room, if the limit of its driver changes', async () => {
    bench = await CsiBench.start({ needsAttachment: true }, { nodeAllocatableUpdatePeriodSeconds: 3600 })
    bench.addVolume('v1')
    const name = 'csi-' + createHash('sha256').update('v1test.csin1').digest('hex')
    const status = { attached: false, attachError: { message: 'no slot', errorCode: 8 } }
    bench.api.put('/apis/storage.k8s.io/v1/volumeattachments', {
      metadata: { name },
      spec: { attacher: 'test.csi', nodeName: 'n1', source: {} },
      status,
    })
    await rejects(bench.look(bench.podOf('a', 'v1')))
    await eventually('the Pod is refused', () => bench.refused.includes('a VolumeAttachmentLimitExceeded'))
  })

  it('says in the claim that a file system can never grow so far, and asks no more', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    await bench.setUp(pod)
    const path = '/api/v1/namespaces/default/persistentvolumeclaims/v1'
    bench.driver.store.order('NodeExpandVolume', { kind: 'fail', code: 11, times: 9 })
    bench.expand('v1', '16Mi')
    const claim = await eventually('the claim says so', async () => {
      await bench.look(pod)
      const found = bench.api.get<PersistentVolumeClaim>(path)
      return found?.status?.allocatedResourceStatuses?.['storage'] === 'NodeResizeInfeasible' ? found : undefined
    })
    deepEqual(
      claim.status?.conditions?.map(({ type }) => type),
      ['NodeResizeError'],
    )
    equal(sizeToGrowTo(claim, bench.api.get('/api/v1/persistentvolumes/pv-v1')), undefined)
  })

  it('retries an expansion that the driver refuses, until the claim asks for another size', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    const stateAfterLook = async (): Promise<string | undefined> => {
      await bench.setUp(bench.podOf('a', 'v1'))
      return bench.claim('v1')?.status?.allocatedResourceStatuses?.['storage']
    }
    bench.driver.store.order('NodeExpandVolume', { kind: 'fail', code: 7 })
    bench.expand('v1', '16Mi')
    await eventually(
      'it is retried',
      async () => (await stateAfterLook()) === 'NodeResizeInProgress' && bench.events.length > 2,
    )
    equal(bench.claim('v1')?.status?.conditions?.[0]?.type, 'NodeResizeError')
    bench.request('v1', '12Mi')
    await eventually('the node gives up', async () => (await stateAfterLook()) === 'NodeResizeInfeasible')
  })

  for (const [codes, isUnstaged] of [
    [[3], false],
    [[4], true],
    [[4, 3], true],
  ] as const) {
    it(`${isUnstaged ? 'unstages' : 'does not unstage'} after staging failed with ${codes.join(', ')}`, async () => {
      bench = await CsiBench.start()
      bench.addVolume('v1')
      for (const code of codes) {
        bench.driver.store.order('NodeStageVolume', { kind: 'fail', code })
        await failsWith('a', /refused NodeStageVolume/)
      }
      await bench.volumes.tearDown('a')
      equal(bench.calls.includes('NodeUnstageVolume'), isUnstaged)
    })
  }

  it('keeps a Pod whose volume cannot be unstaged only while it is mounted, and finishes later', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    await bench.setUp(bench.podOf('a', 'v1'))
    bench.driver.store.order('NodeUnstageVolume', { kind: 'fail', times: 3 })
    await rejects(bench.volumes.tearDown('a'), /refused NodeUnstageVolume/)
    await unmountAll(bench.folder)
    await bench.volumes.tearDown('a')
    await bench.restart()
    await rejects(bench.volumes.tearDown('a-unstage'), /refused NodeUnstageVolume/)
    deepEqual(readdirSync(join(bench.folder, 'kubelet/pods')), ['a-unstage'])
    await bench.volumes.tearDown('a-unstage')
    deepEqual(readdirSync(join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi')), [])
  })

  it('stops waiting for an attachment when the driver declares that it needs none', async () => {
    bench = await CsiBench.start({}, {})
    bench.addVolume('v1')
    await failsWith('a', /not attached to this node yet/)
    bench.api.change(driverPath, (driver: CSIDriver) => ({ ...driver, spec: { attachRequired: false } }))
    await bench.setUp(bench.podOf('a', 'v1'))
    await eventually('the attachment is released', () => bench.node?.status?.volumesInUse === undefined)
  })

  it('does not load the API while a volume waits for its attachment', async () => {
    bench = await CsiBench.start({}, {})
    bench.addVolume('v1')
    await failsWith('a', /not attached to this node yet/)
    const paths: string[] = []
    const send = bench.api.send.bind(bench.api)
    bench.api.send = (request) => {
      paths.push(request.path)
      return send(request)
    }
    const startMs = performance.now()
    await eventually('the CSIDriver is read twice', () => paths.filter((path) => path === driverPath).length >= 2)
    ok(performance.now() - startMs > 1_500, `${paths.length} requests came without a pause`)
  })

  it('accepts a plain folder only from a driver that is annotated for that', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    bench.driver.store.order('NodePublishVolume', { kind: 'lie' })
    const target = join(bench.folder, 'kubelet/pods/a/volumes/kubernetes.io~csi/pv-v1/mount')
    mkdirSync(target, { recursive: true })
    await failsWith('a', /nothing is mounted/)
    const annotations = { 'shoal.dev/allow-unmounted': 'true' }
    bench.api.change(driverPath, (driver: CSIDriver) => ({ ...driver, metadata: { ...driver.metadata, annotations } }))
    equal((await bench.setUp(bench.podOf('a', 'v1'))).get('v1'), target)
    await failsWith('without-folder', /nothing is mounted/)
  })

  it('gives a ReadWriteOncePod volume to one Pod at a time, also after a restart', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1', { accessModes: ['ReadWriteOncePod'] })
    await bench.setUp(bench.podOf('a', 'v1'))
    await bench.restart()
    await failsWith('b', /already in use by another pod/)
    await bench.setUp(bench.podOf('a', 'v1'))
    await bench.volumes.free('a')
    await bench.setUp(bench.podOf('b', 'v1'))
  })

  it('publishes a volume again and again for drivers that want new tokens, without waiting for them', async () => {
    bench = await CsiBench.start(
      {},
      { attachRequired: false, requiresRepublish: true, tokenRequests: [{ audience: '' }] },
    )
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    const path = (await bench.setUp(pod)).get('v1')
    const published = (): number => bench.driver.store.calls('NodePublishVolume').length
    await eventually('it is published once more', () => published() === 2)
    bench.driver.store.order('NodePublishVolume', { kind: 'fail', times: 1 })
    // The kubelet looks again and again; a look does nothing while the last one is still at it.
    const look = async (): Promise<void> => equal((await bench.look(pod)).get('v1'), path)
    await eventually('the Pod hears that it failed', async () => {
      await look()
      return bench.events.some((event) => event.startsWith('Warning FailedMount test.csi refused NodePublishVolume'))
    })
    const before = published()
    await eventually('it is tried again', async () => {
      await look()
      return published() > before
    })
    match(
      JSON.stringify(bench.driver.store.calls('NodePublishVolume').at(-1)?.request['volumeContext']),
      /serviceAccount\.tokens.*expirationTimestamp/,
    )
    await bench.delete(pod)
  })

  it('waits until the volume is attached, says so, and hands over what the attacher says', async () => {
    bench = await CsiBench.start({ needsAttachment: true }, {})
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    await rejects(bench.look(pod), /the volume is not attached to this node yet/)
    deepEqual(bench.node?.status?.volumesInUse, ['kubernetes.io/csi/test.csi^v1'])
    const name = 'csi-' + createHash('sha256').update('v1test.csin1').digest('hex')
    bench.api.put('/apis/storage.k8s.io/v1/volumeattachments', {
      metadata: { name },
      spec: { attacher: 'test.csi', nodeName: 'n1', source: {} },
      status: { attached: false, attachError: { message: 'no slot' } },
    } as never)
    await rejects(bench.look(pod), /cannot be attached to this node: no slot/)
    bench.driver.store.attach('v1', 'node-1', true)
    bench.api.change(`/apis/storage.k8s.io/v1/volumeattachments/${name}`, (one: object) => ({
      ...one,
      status: { attached: true, attachmentMetadata: { attachedTo: 'node-1' } },
    }))
    bench.api.change('/api/v1/nodes/n1', (node: { status: object }) => ({
      ...node,
      status: { ...node.status, volumesAttached: [{ name: 'kubernetes.io/csi/test.csi^v1', devicePath: '' }] },
    }))
    await eventually('the Pod is told that the volume is there', () => bench.woken.includes('a'))
    await bench.look(pod)
    await bench.restart()
    deepEqual(bench.node?.status?.volumesInUse, ['kubernetes.io/csi/test.csi^v1'])
    await bench.delete(pod)
    await bench.storage.look()
    deepEqual([bench.node?.status?.volumesInUse ?? [], bench.calls.at(-1)], [[], 'NodeUnstageVolume'])
  })

  it("gives the volume to the Pod's group as the driver has declared, or leaves that to it", async () => {
    const groupOf = async (
      declared: string | undefined,
      nodeCapabilities: readonly number[] = [],
      fsType = 'ext4',
    ): Promise<readonly unknown[]> => {
      bench = await CsiBench.start({ nodeCapabilities }, { attachRequired: false, fsGroupPolicy: declared })
      bench.addVolume('v1', {}, { fsType })
      const pod = bench.pod('a', [{ name: 'v1', persistentVolumeClaim: { claimName: 'v1' } }], {
        securityContext: { fsGroup: 1234 },
      })
      const { gid } = statSync((await bench.setUp(pod)).get('v1') ?? '')
      const capability = bench.driver.store.calls('NodePublishVolume')[0]?.request['volumeCapability'] as {
        readonly mount: { readonly volumeMountGroup: string }
      }
      await bench.stop()
      return [gid, capability.mount.volumeMountGroup]
    }
    deepEqual(await groupOf(undefined), [1234, ''])
    deepEqual(await groupOf(undefined, [], ''), [0, ''])
    deepEqual(await groupOf('File', [], ''), [1234, ''])
    deepEqual(await groupOf('None'), [0, ''])
    deepEqual(await groupOf('File', [6]), [0, '1234'])
    bench = await CsiBench.start()
  })

  it('tells the room of a volume as its driver counts it', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    await bench.setUp(bench.podOf('a', 'v1'))
    const [stats] = await new VolumeRooms(systemClock()).ofAll(bench.volumes.ready())
    deepEqual(
      [stats?.podUid, stats?.name, stats?.claim, stats?.room.bytes, stats?.room.availableBytes],
      ['a', 'v1', { namespace: 'default', name: 'v1' }, 8 * 1024 * 1024, 8 * 1024 * 1024 - 4096],
    )
  })

  it('has the file system grow when its claim says so', async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
    const pod = bench.podOf('a', 'v1')
    await bench.setUp(pod)
    const claim = '/api/v1/namespaces/default/persistentvolumeclaims/v1'
    bench.api.change('/api/v1/persistentvolumes/pv-v1', (volume: { spec: object }) => ({
      ...volume,
      spec: { ...volume.spec, capacity: { storage: '16Mi' } },
    }))
    bench.api.change(claim, (one: { status: object }) => ({
      ...one,
      status: { ...one.status, conditions: [{ type: 'FileSystemResizePending', status: 'True' }] },
    }))
    await bench.look(pod)
    const { status } = await eventually('the claim has grown', () => {
      const found = bench.api.get<{ metadata: object; status: { capacity: { storage: string } } }>(claim)
      return found?.status.capacity.storage === '16Mi' ? found : undefined
    })
    deepEqual(status, { phase: 'Bound', capacity: { storage: '16Mi' }, conditions: [] })
    match(bench.events.join(), /Normal FileSystemResizeSuccessful/)
    deepEqual(bench.driver.store.calls('NodeExpandVolume')[0]?.request['capacityRange'], {
      requiredBytes: 16 * 1024 * 1024,
      limitBytes: 0,
    })
  })
})
