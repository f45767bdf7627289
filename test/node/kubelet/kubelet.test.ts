// The whole kubelet on a fake API and runtime: Pods start, restart, end, are adopted and cleaned up.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { eventually } from '../../support/eventually.ts'
import { settle } from '../../support/api/fake-api.ts'
import { KubeletBench } from '../../support/kubelet/kubelet-bench.ts'

describe('kubelet', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())

  const starts = (): number => bench.runtime.calls.filter((each) => each.startsWith('startContainer')).length

  it('runs a Pod and shows it ready, with address and host', async () => {
    await bench.create('web')
    await bench.ready('web')
    const status = (await bench.pod('web'))?.status
    deepEqual([status?.phase, status?.hostIP, status?.podIP?.startsWith('10.244.0.')], ['Running', '192.168.1.1', true])
  })

  it('leaves Pods of other nodes alone', async () => {
    await bench.create('other', { nodeName: 'n2' })
    await bench.create('web')
    await bench.ready('web')
    equal((await bench.pod('other'))?.status, undefined)
  })

  it('waits for the Pod network, and says so', async () => {
    bench.networkReady = false
    await bench.create('web')
    const waiting = 'network is not ready: the Pod network of this node is not set up yet'
    await bench.until('a status that tells why', 'web', (pod) => pod?.status?.phase === 'Pending' && pod.status.containerStatuses?.[0]?.state?.waiting?.message === waiting)
    equal(bench.runtime.sandboxes.size, 0)
    await eventually('the event', async () => (await bench.events()).includes(`NetworkNotReady ${waiting}`))
    bench.networkReady = true
    await bench.ready('web')
    deepEqual((await bench.events()).filter((each) => each.startsWith('NetworkNotReady')).length, 1)
  })

  it('tells what keeps the sandbox from being made', async () => {
    bench.runtime.failures.set('runSandbox', 'no address left')
    await bench.create('web')
    await bench.until('a status that tells why', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.message === 'Failed to create pod sandbox: no address left')
    bench.runtime.failures.clear()
    await bench.ready('web')
  })

  it('restarts a crashed container at once, then after ten seconds', async () => {
    await bench.create('web')
    await bench.ready('web')
    bench.runtime.endContainer('main', 1)
    await bench.until('the first restart', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1 && pod.status.containerStatuses[0].ready)
    bench.runtime.endContainer('main', 1)
    await bench.until('the back-off', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CrashLoopBackOff')
    equal(starts(), 2)
    bench.clock.advance(10_000)
    await bench.until('the second restart', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 2)
  })

  it('says at once that a Pod is ready which others called unready while they did not hear of this peer', async () => {
    await bench.create('web')
    await bench.ready('web')
    const wrong = { type: 'Ready', status: 'False', reason: 'NodeNotReady' }
    bench.api.change('/api/v1/namespaces/default/pods/web', (pod: Pod) => ({ ...pod, status: { ...pod.status, conditions: [wrong] } }))
    equal((await bench.pod('web'))?.status?.conditions?.[0]?.status, 'False')
    await bench.ready('web')
  })

  it('tries a corrected image at once', async () => {
    bench.runtime.failures.set('pullImage', 'connection refused')
    await bench.create('web', { containers: [{ name: 'main', image: 'wrong:1' }] })
    await bench.until('the back-off', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'ImagePullBackOff', 100)
    bench.runtime.failures.clear()
    const nowMs = bench.clock.bootMs()
    bench.api.change('/api/v1/namespaces/default/pods/web', (pod: Pod) => ({ ...pod, spec: { ...pod.spec, containers: [{ name: 'main', image: 'right:1' }] } }))
    await bench.ready('web')
    ok(bench.clock.bootMs() - nowMs < 5_000)
  })

  it('rests when a container that is not to start again could not be started', async () => {
    bench.runtime.failures.set('startContainer', 'exec: "misspelt": executable file not found in $PATH')
    await bench.create('once', { restartPolicy: 'Never' })
    await bench.until('the end', 'once', (pod) => pod?.status?.phase === 'Failed')
    let looks = 0
    const list = bench.runtime.listContainers.bind(bench.runtime)
    bench.runtime.listContainers = (podUid) => {
      looks++
      return list(podUid)
    }
    for (let turn = 0; turn < 100; turn++) {
      bench.clock.advance(100)
      await settle(2)
    }
    ok(looks < 30, `${looks} looks in 10 s`)
  })

  it('says which image is missing, and starts as soon as it is loaded', async () => {
    bench.runtime.failures.set('pullImage', 'connection refused')
    await bench.create('web', { containers: [{ name: 'main', image: 'absent:1' }] })
    await bench.until('the pull error', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'ErrImagePull', 5)
    await bench.until('the back-off', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'ImagePullBackOff', 100)
    bench.runtime.addImage('docker.io/library/absent:1')
    bench.clock.advance(10_000)
    await bench.ready('web')
  })

  it('ends a Pod: endpoints first, then the container, then the object', async () => {
    await bench.create('web')
    await bench.ready('web')
    await bench.delete('web')
    await bench.until('the end', 'web', (pod) => pod === undefined)
    await eventually('nothing is left', () => bench.runtime.sandboxes.size === 0 && bench.runtime.containers.size === 0)
    const order = bench.runtime.calls.filter((each) => /^(withdrawn|stopContainer|stopSandbox|removeSandbox)/.test(each)).map((each) => each.split(' ')[0])
    deepEqual(order, ['withdrawn', 'stopContainer', 'removeSandbox'])
    equal(bench.withdrawn.length, 1)
  })

  it('adopts what runs after a restart of the daemon', async () => {
    await bench.create('web')
    await bench.ready('web')
    await bench.restart()
    bench.clock.advance(2_000)
    await bench.ready('web')
    equal(starts(), 1)
    equal(bench.runtime.sandboxes.size, 1)
  })

  it('ends what was deleted while the daemon was away, once no rules of its last life lead there', async () => {
    await bench.create('web')
    await bench.create('stays')
    await bench.ready('web')
    await bench.ready('stays')
    const rules = Promise.withResolvers<void>()
    bench.rules = rules.promise
    await bench.restart(() => bench.delete('web', 0))
    await eventually('the orphan is found', () => {
      bench.clock.advance(200)
      return bench.askedForRules
    })
    equal(bench.runtime.sandboxes.size, 2)
    rules.resolve()
    await eventually('the orphan is gone', () => {
      bench.clock.advance(200)
      return [...bench.runtime.sandboxes.values()].every((each) => each.podName === 'stays')
    })
    equal(bench.runtime.sandboxes.size, 1)
  })

  it('leaves its folder to what still runs of a Pod that was deleted meanwhile', async () => {
    const { uid = '' } = (await bench.create('web')).metadata
    await bench.ready('web')
    const seen = join(bench.folder, 'data/observed-version')
    let before = ''
    await bench.restart(async () => {
      before = readFileSync(seen, 'utf8')
      await bench.delete('web', 0)
      await bench.create('newer')
    })
    // The clock stands: the runtime has not been listed yet.
    await eventually('the first housekeeping is over', () => readFileSync(seen, 'utf8') !== before)
    ok(existsSync(join(bench.folder, 'data/pods', uid)))
  })

  it('starts its Pods again after a reboot, without being told by anyone', async () => {
    await bench.create('web')
    await bench.ready('web')
    const known = (await bench.pod('web'))?.status?.podIP
    ok(known !== undefined && !bench.runtime.calls.some((call) => call.startsWith('prefer ')))
    await bench.restart(async () => {
      for (const id of bench.runtime.sandboxes.keys()) await bench.runtime.stopSandbox(id)
    })
    await bench.until('the restart', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === 1 && pod.status.containerStatuses[0].ready)
    // With the address that the others know of, since nobody may be there to hear of a new one.
    ok(bench.runtime.calls.includes(`prefer ${known}`))
  })

  it('removes folders of Pods that are gone, and remembers how far it has seen', async () => {
    await bench.create('web')
    await bench.ready('web')
    const uid = (await bench.pod('web'))?.metadata.uid ?? ''
    ok(existsSync(join(bench.folder, 'data/pods', uid)))
    await bench.delete('web')
    await bench.until('the end', 'web', (pod) => pod === undefined)
    await eventually('the folder is gone', () => !existsSync(join(bench.folder, 'data/pods', uid)))
    await bench.kubelet.stop()
    ok(existsSync(join(bench.folder, 'data/observed-version')))
  })

  it('has those end that fill the disk though nothing can be written, nor images be listed', async () => {
    mkdirSync(join(bench.folder, 'data/observed-version.new'))
    bench.runtime.listImages = () => Promise.reject(new RangeError('not now'))
    const containers = [{ name: 'main', image: 'busybox', volumeMounts: [{ name: 'work', mountPath: '/work' }] }]
    const { uid = '' } = (await bench.create('greedy', { containers, volumes: [{ name: 'work', emptyDir: { sizeLimit: '64Ki' } }] })).metadata
    await bench.until('it runs', 'greedy', (pod) => pod?.status?.phase === 'Running')
    writeFileSync(join(bench.folder, 'data/pods', uid, 'volumes/kubernetes.io~empty-dir/work/file'), Buffer.alloc(100_000))
    await bench.until('its end', 'greedy', (pod) => pod?.status?.reason === 'Evicted', 1_000)
  })

  it('stops twice', async () => {
    await bench.kubelet.stop()
    await bench.kubelet.stop()
  })
})
