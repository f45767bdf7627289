// Pods that leak, fork and fill the disk of a small machine: each is stopped, a quiet neighbour runs on, and the peer
// comes to no harm. pressure.long.test.ts has the other ways to fill a disk.
import { equal, match, ok } from 'node:assert/strict'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { eventually } from '../../support/eventually.ts'
import { mebi, patienceMs, small, SmallMachine } from './small-machine.ts'

/** They come whatever the test before has left the Node with. */
const tolerant = { tolerations: [{ operator: 'Exists' }] }
/** It stops short of the kernel's bound, so that a slow kubelet is in time too. */
const leak = '{ dd if=/dev/zero bs=1M count=425; sleep 9999; } | tail'

describe('e2e / a machine under pressure', function () {
  this.timeout(3 * patienceMs)
  const machine = new SmallMachine()

  before(async () => {
    await machine.start()
    await machine.run('quiet', 'exec sleep 9999')
    await machine.until('its start', 'quiet', isPodReady)
  })
  afterEach(async () => {
    await machine.runsOn('quiet')
    await machine.isUnharmed()
  })
  after(() => machine.stop())

  it('holds memory and processes back from Pods', async () => {
    equal((await machine.node()).status?.allocatable?.['memory'], '412Mi')
    equal(machine.files.limit(`${machine.group}/kubepods`, 'memory'), 473 * mebi)
    equal(machine.files.limit(`${machine.group}/kubepods`, 'pids'), 750)
  })

  it('a Pod that forks without end stops at its own limit', async () => {
    await machine.run('forks', '(while :; do sleep 9999 & done); exec sleep 9999')
    const {
      metadata: { uid },
    } = await machine.until('its start', 'forks', isPodReady)
    await eventually(
      'the refusal',
      async () => (await machine.cluster.kubectl.ok(['logs', 'forks'])).includes("can't fork"),
      patienceMs,
    )
    const held = machine.files.held(`${machine.group}/kubepods/besteffort/pod${uid}`, 'pids')
    ok(held > 250 && held <= 300, `it has ${held} processes`)
    equal(await machine.cluster.kubectl.ok(['exec', 'quiet', '--', 'echo', 'alive']), 'alive\n')
  })

  it('the kernel ends a leak that is too fast for an eviction, and nothing else', async () => {
    await machine.run('gushes', 'exec tail /dev/zero', {}, { restartPolicy: 'Never' })
    const { status } = await machine.until('its end', 'gushes', (pod) => pod.status?.phase === 'Failed')
    // A look may have caught it just before.
    match(`${status?.reason} ${status?.containerStatuses?.[0]?.state?.terminated?.reason}`, /Evicted|OOMKilled/)
    await machine.runsOn('forks')
    await machine.cluster.kubectl.ok(['delete', 'pod', 'forks', '--wait=false'])
  })

  it('a Pod that leaks is evicted', async () => {
    await machine.run('leaks', leak, { resources: { requests: { memory: '32Mi' } } }, tolerant)
    match(
      await machine.evicted('leaks'),
      /^The node was low on resource: memory\. Threshold quantity: 61Mi, available: \w+\. Container main was using \w+, request is 32Mi, has larger consumption of memory\. $/,
    )
    equal(
      (await machine.pod('leaks')).status?.conditions?.find(({ type }) => type === 'DisruptionTarget')?.reason,
      'TerminationByKubelet',
    )
  })

  it('a critical one is not, and everybody names the cause', async () => {
    await machine.run('critical', leak, {}, { ...tolerant, priorityClassName: 'system-cluster-critical' })
    await machine.until('its start', 'critical', isPodReady)
    for (const words of [['status'], ['doctor'], ['why', `node/${small.name}`]]) {
      await eventually(
        `the cause in ${words[0]}`,
        async () => /less\s+than\s+61Mi/.test((await machine.cluster.shoal(...words)).stdout),
        patienceMs,
      )
    }
    await machine.tainted('memory-pressure')
    await machine.runsOn('critical')
    await machine.cluster.kubectl.ok(['delete', 'pod', 'critical', '--wait=false'])
  })

  it('a Pod that fills the disk is evicted, and what it wrote goes', async () => {
    const fill =
      "until [ $(df -m /work | tail -1 | awk '{ print $(NF-2) }') -lt 45 ]; do dd if=/dev/zero bs=1M count=16 >> /work/file; done; exec sleep 9999"
    await machine.run(
      'fills',
      fill,
      { volumeMounts: [{ name: 'work', mountPath: '/work' }] },
      { ...tolerant, volumes: [{ name: 'work', emptyDir: {} }] },
    )
    match(
      await machine.evicted('fills'),
      /^The node was low on resource: ephemeral-storage\. Threshold quantity: \d+Mi, available: /,
    )
    await machine.hasRoom()
  })
})
