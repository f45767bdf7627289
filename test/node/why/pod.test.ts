// Why containers do not stay up, of Pods and events as the real kubelet writes them, at every moment of a loop of
// restarts.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import type { Container, Pod } from '../../../node/objects/generated/core-v1.ts'
import { severityOf } from '../../../node/why/answer.ts'
import type { Cause } from '../../../node/why/answer.ts'
import type { Item } from '../../../node/why/kinds.ts'
import { whyPod } from '../../../node/why/pod.ts'
import { World } from '../../../node/why/world.ts'
import type { Query } from '../../../node/why/world.ts'
import { KubeletBench } from '../../support/kubelet/kubelet-bench.ts'

const main: Container = { name: 'main', image: 'busybox' }
const textOf = (causes: readonly Cause[]): string =>
  causes.map(({ cause, figures = [], remedy }) => [cause, ...figures, remedy].join(' | ')).join('\n')
const restartsOf = (pod: Pod | undefined): number => pod?.status?.containerStatuses?.[0]?.restartCount ?? 0

describe('why / pod', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())

  const read = ({ kind, name }: Query): readonly Item[] =>
    bench.api
      .all<Item>(`${kind.root}/${kind.resource}`)
      .filter(({ metadata }) => name === undefined || metadata.name === name)
  const causesOf = (pod: Pod | undefined): readonly Cause[] =>
    pod === undefined ? [] : whyPod(pod, new World({ read, kindOf: () => undefined }, bench.clock.wallMs())).causes
  const failProbes = (exitCode: number): void => {
    bench.runtime.exec = () => Promise.resolve({ stdout: new Uint8Array(), stderr: Buffer.from('stuck'), exitCode })
  }

  it('a container that its probe ends with status 0: the probe is named at every moment, also when events are dropped', async () => {
    failProbes(1)
    await bench.create('probed', {
      containers: [{ ...main, livenessProbe: { periodSeconds: 3, failureThreshold: 3, exec: { command: ['check'] } } }],
    })
    const states = new Set<string>()
    await bench.until(
      'it is restarted five times',
      'probed',
      (pod) => {
        if (restartsOf(pod) === 0) return false
        states.add(Object.keys(pod?.status?.containerStatuses?.[0]?.state ?? {}).join())
        match(
          textOf(causesOf(pod)),
          /^Container main fails its probe and is therefore restarted, \d times? so far: Liveness probe failed: stuck \| Its livenessProbe runs `check` every 3 s/,
        )
        equal(severityOf(causesOf(pod)), 'broken')
        return restartsOf(pod) === 5
      },
      1_000,
    )
    deepEqual([states.has('running'), states.has('waiting')], [true, true])

    failProbes(0)
    await bench.until(
      'it has outlasted its earlier runs',
      'probed',
      (pod) => severityOf(causesOf(pod)) === 'note',
      5_000,
    )
    match(textOf(causesOf(await bench.pod('probed'))), /runs again, and was restarted \d+ s ago/)
    await bench.until('that is long ago', 'probed', (pod) => causesOf(pod).length === 0, 60_000)
  })

  it('the probe of one container is not blamed for the end of another', async () => {
    failProbes(1)
    await bench.create('two', {
      containers: [
        { ...main, livenessProbe: { periodSeconds: 1, failureThreshold: 1, exec: { command: ['check'] } } },
        { name: 'short', image: 'busybox' },
      ],
    })
    await bench.until('main is restarted', 'two', (pod) => restartsOf(pod) > 0, 200)
    for (const round of [1, 2]) {
      await bench.until(
        `short runs, round ${round}`,
        'two',
        () => [...bench.runtime.containers.values()].some(({ name, state }) => name === 'short' && state === 'running'),
        200,
      )
      bench.runtime.endContainer('short', 0)
    }
    await bench.until(
      'both are told',
      'two',
      (pod) =>
        /Container short does not stay up: it ended with status 0.*must keep running/.test(textOf(causesOf(pod))),
      200,
    )
    doesNotMatch(textOf(causesOf(await bench.pod('two'))), /short fails its probe/)
  })

  it('a command that the image does not have', async () => {
    const said =
      'failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: exec: "/app": stat /app: no such file or directory: unknown'
    bench.runtime.failures.set('startContainer', said)
    await bench.create('no-command', { containers: [{ ...main, command: ['/app'] }] })
    await bench.until('it says so', 'no-command', (pod) =>
      textOf(causesOf(pod)).startsWith(
        'Container main cannot be started: its image has no program /app | Correct its command',
      ),
    )
  })

  it('an init container that the others wait for, which is trouble once it lasts', async () => {
    await bench.create('waits', { initContainers: [{ name: 'wait-for-db', image: 'busybox' }] })
    await bench.until(
      'it says so',
      'waits',
      (pod) => textOf(causesOf(pod)) === 'Init container wait-for-db still runs, and the others wait for it | ',
    )
    equal(severityOf(causesOf(await bench.pod('waits'))), 'waiting')
    await bench.until('it has lasted', 'waits', (pod) => severityOf(causesOf(pod)) === 'broken', 60_000)
  })
})
