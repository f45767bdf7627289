// A whole kubelet on a machine that counts as short however much it has.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'

describe('kubelet / eviction / pressure', () => {
  const evictionHard: string[] = []
  let bench: KubeletBench
  beforeEach(async () => {
    evictionHard.length = 0
    bench = new KubeletBench({ evictionHard, rootless: false, cgroupParent: '/shoal-never-made' })
    await bench.start()
  })
  afterEach(() => bench.stop())
  const hasPressure = (status: string): Promise<unknown> =>
    eventually(`DiskPressure ${status}`, async () => {
      bench.clock.advance(5_000)
      return (await bench.node())?.status?.conditions?.find(({ type }) => type === 'DiskPressure')?.status === status
    })

  it('evicts who helps, refuses newcomers, tells of it all, and takes Pods again after the transition period', async () => {
    for (const name of ['greedy', 'modest']) await bench.create(name)
    for (const name of ['greedy', 'modest']) await bench.ready(name)
    const id = (await bench.pod('greedy'))?.status?.containerStatuses?.[0]?.containerID?.split('://')[1] ?? ''
    bench.runtime.layers.set(id, 300 * 1024 ** 2)
    evictionHard.push('nodefs.available<100%')
    await hasPressure('True')
    await bench.until('its end', 'greedy', (pod) => pod?.status?.phase === 'Failed')
    const { status } = (await bench.pod('greedy')) ?? {}
    match(
      `${status?.reason}: ${status?.message}`,
      /^Evicted: The node was low on resource: ephemeral-storage\. .* Container main was using 30\d+[KM]i, request is 0/,
    )
    equal(status?.conditions?.find(({ type }) => type === 'DisruptionTarget')?.reason, 'TerminationByKubelet')

    await bench.create('late')
    await bench.until(
      'its refusal',
      'late',
      (pod) => pod?.status?.message === 'Pod was rejected: The node had condition: [DiskPressure]. ',
    )
    evictionHard.length = 0
    const relievedMs = bench.clock.bootMs()
    await hasPressure('False')
    ok(bench.clock.bootMs() - relievedMs >= 290_000)
    await bench.create('later')
    for (const name of ['later', 'modest']) await bench.ready(name)
    const told = [
      'NodeHasDiskPressure Node n1 status is now: NodeHasDiskPressure',
      'EvictionThresholdMet Attempting to reclaim ephemeral-storage',
      'NodeHasNoDiskPressure Node n1 status is now: NodeHasNoDiskPressure',
    ]
    const events = await bench.events()
    deepEqual(
      told.filter((each) => !events.includes(each)),
      [],
    )
  })
  it('without control groups it evicts for memory by what the processes of a Pod hold', async () => {
    await bench.stop()
    bench = new KubeletBench({ evictionHard })
    await bench.start()
    await bench.create('large')
    await bench.ready('large')
    evictionHard.push('memory.available<100%')
    await bench.until('its end', 'large', (pod) => pod?.status?.phase === 'Failed', 500)
    match(
      (await bench.pod('large'))?.status?.message ?? '',
      /^The node was low on resource: memory\. .* Container main was using/,
    )
  })
  it('a new daemon that finds the disk short keeps the Pods that run', async () => {
    await bench.create('old')
    await bench.ready('old')
    evictionHard.push('nodefs.available<100%')
    await bench.restart()
    await hasPressure('True')
    await bench.ready('old')
    deepEqual(
      (await bench.events()).filter((each) => each.startsWith('Evicted')),
      [],
    )
  })
})
