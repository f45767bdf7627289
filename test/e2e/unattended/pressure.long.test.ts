// The other ways in which Pods press a small machine, each as fast as it can, and what a daemon with a larger reserve
// does to Pods that run.
import { equal, match, ok } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { eventually } from '../../support/eventually.ts'
import { mebi, patienceMs, small, SmallMachine } from './small-machine.ts'

const mounted = { volumeMounts: [{ name: 'work', mountPath: '/work' }] }
/** Takes every byte that comes free, too. */
const filling = (file: string): string => `while :; do dd if=/dev/zero bs=1M >> ${file} 2> /dev/null; sleep 0.1; done`

describe('e2e / a machine under every pressure', function () {
  this.timeout(4 * patienceMs)
  const machine = new SmallMachine()
  const kubectl = (...args: readonly string[]): Promise<string> => machine.cluster.kubectl.ok(args)

  before(async () => {
    await machine.start()
    await machine.run('quiet', 'exec sleep 9999')
    await machine.until('its start', 'quiet', isPodReady)
  })
  afterEach(async () => {
    await machine.hasRoom()
    await machine.tainted()
    await machine.runsOn('quiet')
    await machine.isUnharmed()
  })
  after(() => machine.stop())

  it('an emptyDir that is filled to the last byte', async () => {
    await machine.run('folder', filling('/work/file'), mounted, { volumes: [{ name: 'work', emptyDir: {} }] })
    match(await machine.evicted('folder'), /low on resource: ephemeral-storage/)
  })

  it('a writable layer that is filled to the last byte', async () => {
    await machine.run('layer', filling('/file'))
    match(
      await machine.evicted('layer'),
      /Container main was using \w+, request is 0, has larger consumption of ephemeral-storage/,
    )
  })

  it('a writable layer whose Pod ends by itself on the full disk', async () => {
    await machine.run('failed', 'exec dd if=/dev/zero of=/file bs=1M', {}, { restartPolicy: 'Never' })
    await machine.until('its end', 'failed', (pod) => pod.status?.phase === 'Failed')
    await machine.hasRoom()
    ok((await machine.pod('failed')).status?.containerStatuses?.[0]?.state?.terminated !== undefined)
  })

  it('a log that grows faster than it is rotated', async () => {
    await machine.run('log', 'exec yes $(head -c 8000 /dev/zero | tr "\\0" x)')
    match(
      await machine.evicted('log'),
      /Container main was using \w+, request is 0, has larger consumption of ephemeral-storage/,
    )
  })

  it('files without end', async () => {
    await machine.run(
      'files',
      'i=0; while :; do i=$((i + 1)); true > /work/$i || sleep 0.1; done 2> /dev/null',
      mounted,
      { volumes: [{ name: 'work', emptyDir: {} }] },
    )
    match(await machine.evicted('files'), /^The node was low on resource: inodes\. /)
  })

  it('a claim that is filled: its Pod goes, its data stays, and no Pod is taken until there is room', async () => {
    const claim = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'data' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    }
    await machine.cluster.apply(JSON.stringify(claim))
    await machine.run('claim', filling('/work/file'), mounted, {
      volumes: [{ name: 'work', persistentVolumeClaim: { claimName: 'data' } }],
    })
    match(await machine.evicted('claim'), /The volume of its claim data took \w+ of what was left, and is kept/)
    await machine.run('late', 'exec sleep 9999', {}, { nodeName: small.name })
    equal(await machine.evicted('late'), 'Pod was rejected: The node had condition: [DiskPressure]. ')
    await machine.runsOn('quiet')
    ok(
      Number(await machine.cluster.inside(small.name, 'sh', '-c', 'cat /var/lib/shoal/volumes/*/file | wc -c')) >
        200 * mebi,
    )
    await kubectl('delete', 'pod/claim', 'pvc/data', '--wait=false')
  })

  it('an emptyDir in memory, which no end of a process frees', async () => {
    await machine.run(
      'tmpfs',
      `${filling('/work/file')} & { dd if=/dev/zero bs=1M count=20; sleep 9999; } | tail`,
      mounted,
      { volumes: [{ name: 'work', emptyDir: { medium: 'Memory' } }] },
    )
    match(await machine.evicted('tmpfs'), /^The node was low on resource: memory\. /)
  })

  it('Pods that together take all process ids: the least important goes', async () => {
    await kubectl('create', 'priorityclass', 'high', '--value=10')
    const forks = (count: number): string => `(for i in $(seq ${count}); do sleep 9999 & done); exec sleep 9999`
    for (const [name, count, spec] of [
      ['low', 150, {}],
      ['high-1', 999, { priorityClassName: 'high' }],
      ['high-2', 999, { priorityClassName: 'high' }],
    ] as const) {
      await machine.run(name, forks(count), {}, spec)
      await machine.until('its start', name, isPodReady)
    }
    match(await machine.evicted('low'), /^The node was low on resource: pids\. Threshold quantity: 50, /)
    await machine.tainted()
    for (const name of ['high-1', 'high-2']) await machine.runsOn(name)
    await kubectl('delete', 'pod', 'high-1', 'high-2')
  })

  it('a fork bomb, which can still be deleted', async () => {
    await machine.run(
      'bomb',
      'bomb() { bomb | bomb & }; while :; do (bomb); sleep 0.1; done 2> /dev/null',
      {},
      { restartPolicy: 'Never' },
    )
    await machine.until('its start', 'bomb', (pod) => pod.status?.phase !== 'Pending')
    equal(await kubectl('exec', 'quiet', '--', 'sh', '-c', 'sleep 3; echo alive'), 'alive\n')
    await kubectl('delete', 'pod', 'bomb')
  })

  it('Pods that ran before anything was reserved keep their room', async () => {
    const podsGroup = `${machine.group}/kubepods`
    await machine.run(
      'large',
      'until [ -e /go ]; do sleep 0.2; done; { dd if=/dev/zero bs=1M count=430; touch /done; sleep 9999; } | tail',
    )
    const {
      metadata: { uid },
    } = await machine.until('its start', 'large', isPodReady)
    await machine.unwatch()
    await machine.cluster.whileDown(small.name, async () => {
      writeFileSync(machine.files.limitPath(podsGroup, 'memory'), String(2n ** 62n))
      await machine.cluster.inside(
        small.name,
        'sh',
        '-c',
        'for root in /run/containerd/*task/k8s.io/*/rootfs; do touch $root/go; done',
      )
      await eventually(
        'its growth',
        () => machine.files.held(`${podsGroup}/besteffort/pod${uid}`, 'memory') > 430 * mebi,
        patienceMs,
      )
    })
    await machine.cluster.member(small.name)
    ok(
      (await eventually('a bound', () => machine.files.headroom(podsGroup, 'memory')?.capacity, patienceMs)) >
        540 * mebi,
    )
    await machine.tainted()
    await machine.run('next', 'exec sleep 9999')
    await machine.until('its start', 'next', isPodReady)
    await machine.runsOn('large')
    await kubectl('delete', 'pod', 'large')
    await eventually('the usual bound', () => machine.files.limit(podsGroup, 'memory') === 473 * mebi, patienceMs)
    await machine.watch()
  })
})
