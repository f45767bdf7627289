// What the kubelet tells its own machine's network while the API takes no writes.
import { deepEqual, equal } from 'node:assert/strict'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'

const readinessProbe = { exec: { command: ['check'] }, periodSeconds: 1, failureThreshold: 1 }

describe('kubelet / local reporter', () => {
  let bench: KubeletBench
  let pod: Pod
  let exitCode: number

  const isReady = (): boolean => isPodReady(bench.reporter.lastKnown(pod))
  const report = () => bench.reporter.reports.get(pod.metadata.uid)

  beforeEach(async () => {
    bench = new KubeletBench()
    exitCode = 1
    bench.runtime.exec = () => Promise.resolve({ stdout: new Uint8Array(), stderr: new Uint8Array(), exitCode })
    await bench.start()
    pod = await bench.create('web', { containers: [{ name: 'main', image: 'busybox', readinessProbe }] })
    await bench.until('it to run', 'web', (stored) => stored?.status?.phase === 'Running')
    bench.api.breakAfter(0)
    bench.lease.set(0)
    exitCode = 0
    await bench.until('it to be ready', 'web', isReady, 200)
  })
  afterEach(() => bench.stop())

  it('follows the readiness probe', async () => {
    exitCode = 1
    await bench.until('it to be unready', 'web', () => !isReady(), 200)
  })

  it('the next daemon knows that it is ready before any probe, though the stored status says otherwise', async () => {
    await bench.restart(() => Promise.resolve(bench.api.repair()))
    equal(isReady(), true)
    await eventually('its first report', () => report()?.pod !== undefined)
    equal(isReady(), true)
  })

  it('the status is written as soon as the lease is back', async () => {
    bench.api.repair()
    bench.lease.set(Number.MAX_SAFE_INTEGER)
    await bench.until('the write', 'web', (stored) => stored !== undefined && isPodReady(stored), 0)
  })

  it('reports the end of a deleted Pod, and then forgets it', async () => {
    const endings = new Set<boolean | undefined>()
    bench.reporter.reports.onChange(() => endings.add(report()?.isEnding))
    bench.api.repair()
    await bench.delete('web')
    await bench.until('its end', 'web', () => report() === undefined, 200)
    deepEqual([...endings].slice(-2), [true, undefined])
  })

  it('a Pod without a sandbox keeps its address until another Pod has it', () => {
    const address = '10.244.0.77'
    bench.reporter.report({ pod, addresses: [address] }, {})
    bench.reporter.report({ pod, addresses: [] }, {})
    equal(report()?.status.podIP, address)
    bench.reporter.report({ pod: { ...pod, metadata: { ...pod.metadata, uid: 'other' } }, addresses: [address] }, {})
    deepEqual(report()?.status.podIPs, [])
  })
})
