// The pace of measuring and what it keeps: rates from the second measure on, by the runtime's counts or by processes.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { mock } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { silentLogger } from '../../../../node/base/logger.ts'
import { StatsCollector } from '../../../../node/kubelet/stats/collector.ts'
import { type GroupCounts, groupCounts } from '../../../../node/kubelet/stats/group-counts.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makeContainer, makePod } from '../../../support/kubelet/pod-fixtures.ts'

const labels = { 'io.kubernetes.pod.name': 'web', 'io.kubernetes.pod.namespace': 'default', 'io.kubernetes.pod.uid': 'u1', 'io.kubernetes.container.name': 'nginx' }

interface Started {
  readonly clock: ManualClock
  readonly runtime: FakeRuntime
  readonly collector: StatsCollector
}

/** The files of a group that has used so many seconds of CPU time, and has a working set of 30 bytes. */
const groupFiles = {
  'version 2': (group: string, seconds: number, processes: string) => ({
    [`${group}/cpu.stat`]: `usage_usec ${seconds * 1e6}\nuser_usec 1\n`,
    [`${group}/memory.current`]: '100\n',
    [`${group}/memory.stat`]: 'anon 20\ninactive_anon 5\ninactive_file 70\n',
    [`${group}/cgroup.procs`]: processes,
  }),
  'version 1': (group: string, seconds: number, processes: string) => ({
    [`cpuacct/${group}/cpuacct.usage`]: `${seconds * 1e9}\n`,
    [`memory/${group}/memory.usage_in_bytes`]: '100\n',
    [`memory/${group}/memory.stat`]: 'inactive_file 1\ntotal_inactive_file 70\n',
    [`memory/${group}/cgroup.procs`]: processes,
  }),
}

describe('kubelet / stats / collector', () => {
  const start = (rootless: boolean, groupCounts: GroupCounts = () => Promise.resolve(new Map())): Started => {
    const clock = new ManualClock()
    const runtime = new FakeRuntime(clock)
    runtime.containers.set('c1', makeContainer({ id: 'c1', state: 'running', labels }))
    const deps = { runtime, clock, logger: silentLogger, containers: () => runtime.listContainers(), groupCounts }
    return { clock, runtime, collector: new StatsCollector(deps, { nodeName: 'n1', rootless }) }
  }

  it('has rates from the second measure on, and forgets what has ended', async () => {
    const { clock, runtime, collector } = start(false)
    runtime.counts.set('c1', { cpuNanos: 1_000_000_000, memoryBytes: 10 })
    await collector.measure()
    deepEqual(collector.latest(), { nodeName: 'n1', node: undefined, containers: [], signals: [] })
    await clock.advance(5_000)
    runtime.counts.set('c1', { cpuNanos: 2_000_000_000, memoryBytes: 20 })
    await collector.measure()
    const [container] = collector.latest().containers
    deepEqual([container?.namespace, container?.pod, container?.name, container?.podUid], ['default', 'web', 'nginx', 'u1'])
    deepEqual([container?.usage.cpuNanoCores, container?.usage.memoryBytes, container?.usage.windowMs], [200_000_000, 20, 5_000])
    ok((collector.latest().node?.memoryBytes ?? 0) > 0)
    runtime.containers.clear()
    await clock.advance(5_000)
    await collector.measure()
    deepEqual(collector.latest().containers, [])
  })

  for (const [version, filesOf] of Object.entries(groupFiles)) {
    it(`reads groups of ${version} every 5 s, and asks the runtime only for containers without one`, async () => {
      using root = mkdtempDisposableSync(join(tmpdir(), 'shoal-groups-'))
      const write = (group: string, seconds: number, processes = '7\n'): void => {
        for (const [file, text] of Object.entries(filesOf(`pod/${group}`, seconds, processes))) {
          mkdirSync(dirname(join(root.path, file)), { recursive: true })
          writeFileSync(join(root.path, file), text)
        }
      }
      const pod = makePod()
      const deps = {
        clock: { wallMs: () => clock.wallMs() },
        pods: () => [{ ...pod, metadata: { ...pod.metadata, uid: 'u1' } }],
        groupOf: () => Promise.resolve('/pod'),
        machine: () => ({ cgroups: { isUnified: version === 'version 2' } }),
      }
      const { clock, runtime, collector } = start(false, groupCounts(deps, root.path))
      const listStats = mock.method(runtime, 'listContainerStats')
      const measure = mock.method(collector, 'measure')
      const figuresAfter = async (ms: number): Promise<readonly (readonly number[])[]> => {
        clock.advance(ms)
        await measure.mock.calls.at(-1)?.result
        await setImmediate()
        return collector.latest().containers.map(({ usage }) => [usage.cpuNanoCores / 1e9, usage.memoryBytes])
      }
      write('crio-c1.scope', 1)
      write('crio-conmon-c1.scope', 0)
      collector.start()
      deepEqual(await figuresAfter(0), [])
      write('crio-c1.scope', 6)
      deepEqual([await figuresAfter(5_000), listStats.mock.callCount()], [[[1, 30]], 0])
      // The group of a container in a virtual machine stays empty.
      write('c2', 0, '')
      runtime.containers.set('c2', makeContainer({ id: 'c2', state: 'running', labels }))
      runtime.counts.set('c2', { cpuNanos: 1, memoryBytes: 40 })
      await figuresAfter(5_000)
      deepEqual(await figuresAfter(5_000), [[0, 30], [0, 40]])
      await collector.stop()
    })
  }

  it('measures processes where there are no control groups', async () => {
    const { clock, collector } = start(true)
    await collector.measure()
    await clock.advance(5_000)
    await collector.measure()
    ok((collector.latest().containers[0]?.usage.memoryBytes ?? 0) > 1_000_000)
  })

  it('stops with its owner, twice as well as once', async () => {
    const { collector } = start(false)
    collector.start()
    collector.start()
    await collector.stop()
    await collector.stop()
    equal(collector.latest().containers.length, 0)
  })
})
