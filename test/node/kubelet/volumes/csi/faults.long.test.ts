// Storage drivers that fail, hang, die and come back, and daemons that are killed between any two steps. Needs root.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { unmountAll } from '../../../../../node/kubelet/volumes/mount-table.ts'
import { CsiBench } from '../../../../support/csi/bench.ts'
import { eventually } from '../../../../support/eventually.ts'

describe('kubelet / volumes / csi / faults', () => {
  let bench: CsiBench
  beforeEach(async () => {
    bench = await CsiBench.start()
    bench.addVolume('v1')
  })
  afterEach(() => bench.stop())
  const isClean = (): boolean =>
    readdirSync(join(bench.folder, 'kubelet/pods')).length === 0 &&
    !readFileSync('/proc/self/mounts', 'utf8').includes(bench.folder)

  it('a call that fails is told, and made again', async () => {
    const pod = bench.podOf('a', 'v1')
    bench.driver.store.order('NodeStageVolume', { kind: 'fail', times: 1 })
    const refusal =
      /MountVolume\.SetUp failed for volume "v1" : test\.csi refused NodeStageVolume: NodeStageVolume fails as ordered/
    await eventually('the refusal', () =>
      bench.look(pod).then(
        () => false,
        (error: unknown) => refusal.test(String(error)),
      ),
    )
    await bench.setUp(pod)
    bench.driver.store.order('NodeUnpublishVolume', { kind: 'fail', times: 1 })
    await rejects(bench.delete(pod), /refused NodeUnpublishVolume/)
    await bench.delete(pod)
    ok(isClean())
  })

  it("a driver that hangs holds up neither its Pod's worker nor other volumes, and a Pod that is deleted does not wait for it", async () => {
    bench.addVolume('v2')
    const [a, b] = [bench.podOf('a', 'v1'), bench.podOf('b', 'v2')]
    bench.driver.store.order('NodeStageVolume', { kind: 'hang', times: 1 })
    await rejects(bench.look(a), /test\.csi has not answered NodeStageVolume yet/)
    await bench.setUp(b)
    await rejects(bench.look(a), /test\.csi has not answered NodeStageVolume yet/)
    equal(bench.driver.store.calls('NodeStageVolume').length, 2)
    await bench.delete(a)
    await bench.delete(b)
    ok(isClean())
  })

  it('volumes of one Pod are set up side by side, each of them once', async () => {
    bench.addVolume('v2')
    bench.driver.store.order('NodeStageVolume', { kind: 'slow', ms: 600 })
    const claimed = (name: string, claimName: string) => ({ name, persistentVolumeClaim: { claimName } })
    const pod = bench.pod('a', [claimed('one', 'v1'), claimed('two', 'v2'), claimed('same', 'v1')])
    const paths = await bench.setUp(pod)
    deepEqual([[...paths.keys()], paths.get('same')], [['one', 'two', 'same'], paths.get('one')])
    const calls = bench.driver.store
      .calls()
      .filter(({ method }) => method === 'NodeStageVolume' || method === 'NodePublishVolume')
      .map(({ method }) => method)
    deepEqual(calls, ['NodeStageVolume', 'NodeStageVolume', 'NodePublishVolume', 'NodePublishVolume'])
    await bench.delete(pod)
    ok(isClean())
  })

  it('a driver that answers late has its Pod go on at once', async () => {
    const pod = bench.podOf('a', 'v1')
    bench.driver.store.order('NodePublishVolume', { kind: 'slow', ms: 1_500, times: 1 })
    await rejects(bench.look(pod), /has not answered NodePublishVolume yet/)
    await eventually('the Pod is woken', () => bench.woken.includes('a'))
    await bench.look(pod)
    deepEqual(bench.calls, ['NodeStageVolume', 'NodePublishVolume'])
  })

  for (const [method, kind] of [
    ['NodeStageVolume', 'die'],
    ['NodeStageVolume', 'die-after'],
    ['NodePublishVolume', 'die'],
    ['NodePublishVolume', 'die-after'],
  ] as const) {
    it(`a driver that dies ${kind === 'die' ? 'before' : 'after'} the work of ${method} is asked again when it is back`, async () => {
      const pod = bench.podOf('a', 'v1')
      bench.driver.store.order(method, { kind, times: 1 })
      await rejects(bench.look(pod), new RegExp(`test\\.csi (refused|has not answered) ${method}`))
      await bench.startDriver()
      writeFileSync(join((await bench.setUp(pod)).get('v1') ?? '', 'page'), 'kept')
      await bench.delete(pod)
      ok(isClean())
      equal(readFileSync(join(bench.driver.store.content('v1'), 'page'), 'utf8'), 'kept')
    })
  }

  it('a driver that is upgraded while its volumes are in use leaves them in use; what ends meanwhile waits for it', async () => {
    const pod = bench.podOf('a', 'v1')
    const path = (await bench.setUp(pod)).get('v1') ?? ''
    bench.driver.stop()
    await eventually('the driver is gone', () => bench.storage.drivers.get('test.csi') === undefined)
    equal((await bench.look(pod)).get('v1'), path)
    writeFileSync(join(path, 'page'), 'kept')
    await rejects(bench.delete(pod), /driver name test\.csi not found/)
    await rejects(bench.look(bench.podOf('b', 'v1')), /driver name test\.csi not found/)
    equal(readFileSync(join(path, 'page'), 'utf8'), 'kept')
    await bench.startDriver()
    deepEqual(bench.woken, ['a', 'b'])
    await bench.delete(pod)
    ok(isClean())
  })

  it('a volume that its storage has forgotten does not hold its Pod for ever', async () => {
    const pod = bench.podOf('a', 'v1')
    await bench.setUp(pod)
    bench.driver.store.order('NodeUnpublishVolume', { kind: 'fail', code: 5 })
    await rejects(bench.delete(pod), /refused NodeUnpublishVolume/)
    bench.driver.store.order('NodeUnpublishVolume', undefined)
    await bench.delete(pod)
    ok(isClean())
  })

  it('a new daemon takes down what the killed one has set up, whatever step it was at, and touches nothing else', async () => {
    const foreign = join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi/theirs/globalmount')
    mkdirSync(foreign, { recursive: true })
    const [a, b] = [bench.podOf('a', 'v1'), bench.podOf('b', 'v1')]
    await bench.setUp(b)
    for (const [method, kind] of [
      ['NodePublishVolume', 'hang'],
      ['NodePublishVolume', 'slow'],
    ] as const) {
      bench.driver.store.order(method, { kind, ms: 1_200, times: 1 })
      await rejects(bench.look(a), /has not answered/)
      await bench.restart()
      // The driver may still be at work for the daemon that was killed, and refuses until it is done.
      await eventually('its volumes are taken down', () =>
        bench.delete(a).then(
          () => true,
          () => false,
        ),
      )
      equal(existsSync(join(bench.folder, 'kubelet/pods/a')), false)
    }
    equal(bench.driver.store.calls('NodeUnstageVolume').length, 0)
    await bench.restart()
    const calls = bench.calls.length
    await bench.setUp(b)
    equal(bench.calls.length, calls, 'what is there needs no driver')
    await bench.delete(b)
    ok(isClean())
    equal(existsSync(foreign), true)
  })

  it('what somebody has unmounted by hand is mounted again, and no Pod writes to the folder behind it', async () => {
    await bench.setUp(bench.podOf('a', 'v1'))
    await unmountAll(bench.folder)
    const pod = bench.podOf('b', 'v1')
    writeFileSync(join((await bench.setUp(pod)).get('v1') ?? '', 'page'), 'kept')
    equal(readFileSync(join(bench.driver.store.content('v1'), 'page'), 'utf8'), 'kept')
    await bench.delete(pod)
    await bench.delete(bench.podOf('a', 'v1'))
    ok(isClean())
  })

  it('what a machine has not kept when it lost its power is made anew', async () => {
    const pod = bench.podOf('a', 'v1')
    const path = (await bench.setUp(pod)).get('v1') ?? ''
    await unmountAll(bench.folder)
    const [home = ''] = readdirSync(join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi'))
    for (const folder of [join(path, '..'), join(bench.folder, 'kubelet/plugins/kubernetes.io/csi/test.csi', home)])
      writeFileSync(join(folder, 'vol_data.json'), '')
    await bench.restart()
    await bench.setUp(pod)
    await bench.delete(pod)
    ok(isClean())
  })

  it('a driver whose mounts nobody else sees is found out', async () => {
    bench.driver.store.order('NodePublishVolume', { kind: 'lie' })
    const pod = bench.podOf('a', 'v1')
    await rejects(
      bench.look(pod),
      /reports that the volume is ready, but nothing is mounted at .*mountPropagation Bidirectional/,
    )
    await bench.delete(pod)
    match(bench.calls.join(), /NodeUnpublishVolume/)
  })
})
