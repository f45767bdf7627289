// Containers that do not stay up, through the whole kubelet: however they fail, they back off as in Kubernetes (at
// once, 10 s, 20 s).
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { ContainerStatus, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const first = (pod: Pod | undefined): ContainerStatus | undefined =>
  pod?.status?.initContainerStatuses?.[0] ?? pod?.status?.containerStatuses?.[0]
const noProgram = 'exec: "/app": stat /app: no such file or directory'

describe('kubelet / pod / crashes', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())

  async function backsOff(): Promise<void> {
    for (const [restarts, wait] of [
      [1, '10s'],
      [2, '20s'],
    ] as const) {
      await bench.until(
        `the wait of ${wait}`,
        'web',
        (pod) => first(pod)?.state?.waiting?.message?.startsWith(`back-off ${wait} `) === true,
        500,
      )
      const status = first(await bench.pod('web'))
      deepEqual([status?.state?.waiting?.reason, status?.restartCount], ['CrashLoopBackOff', restarts])
    }
    ok((await bench.events()).some((each) => each.startsWith('BackOff Back-off restarting failed container')))
  }

  it('a container whose program is missing backs off, and says how it ended', async () => {
    bench.runtime.failures.set('startContainer', noProgram)
    await bench.create('web')
    await backsOff()
    match(first(await bench.pod('web'))?.lastState?.terminated?.message ?? '', /no such file/)
  })

  it('so does an init container', async () => {
    bench.runtime.failures.set('startContainer', noProgram)
    await bench.create('web', { initContainers: [named('first')] })
    await backsOff()
  })

  it('and one whose postStart hook fails', async () => {
    bench.runtime.exec = () => Promise.resolve({ stdout: new Uint8Array(), stderr: new Uint8Array(), exitCode: 1 })
    await bench.create('web', {
      containers: [named('main', { lifecycle: { postStart: { exec: { command: ['false'] } } } })],
    })
    await backsOff()
  })

  it('waits no longer than its machine allows', async () => {
    await bench.stop()
    bench = new KubeletBench({ maxRestartDelaySeconds: 2 })
    await bench.start()
    bench.runtime.failures.set('startContainer', noProgram)
    await bench.create('web')
    await bench.until(
      'the wait',
      'web',
      (pod) => first(pod)?.state?.waiting?.message?.startsWith('back-off 2s ') === true,
      100,
    )
  })

  it('one that may not start again has ended, though its Pod goes on', async () => {
    const start = bench.runtime.startContainer.bind(bench.runtime)
    bench.runtime.failures.set('startContainer', noProgram)
    bench.runtime.startContainer = (id) => start(id).finally(() => bench.runtime.failures.clear())
    await bench.create('web', { restartPolicy: 'Never', containers: [named('broken'), named('main')] })
    await bench.until(
      'its end',
      'web',
      (pod) => first(pod)?.state?.terminated?.reason === 'StartError' && pod?.status?.phase === 'Running',
    )
    equal(first(await bench.pod('web'))?.restartCount, 0)
  })
})
