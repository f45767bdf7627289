// Restart policies and rules of single containers, through the whole kubelet.
import { deepEqual, equal } from 'node:assert/strict'
import { restartsAfter } from '../../../../node/kubelet/pod/restart-rules.ts'
import type { Container, ContainerStatus, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../../node/objects/pods/lifecycle.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const rule = (action: string, operator: string, ...values: readonly number[]): Partial<Container> => ({
  restartPolicy: 'Never',
  restartPolicyRules: [{ action, exitCodes: { operator, values } }],
})
const statuses = (pod: Pod | undefined): readonly ContainerStatus[] => [
  ...(pod?.status?.initContainerStatuses ?? []),
  ...(pod?.status?.containerStatuses ?? []),
]
const status = (pod: Pod | undefined, name: string): ContainerStatus | undefined =>
  statuses(pod).find((each) => each.name === name)
const restartingAll = (pod: Pod | undefined): string | undefined =>
  pod?.status?.conditions?.find(({ type }) => type === 'AllContainersRestarting')?.status

describe('kubelet / pod / restart rules', () => {
  it('asks the rules, then the policy of the container, then that of the Pod', () => {
    const after = (restartPolicy: string, fields: Partial<Container>): readonly boolean[] =>
      [0, 1, 42].map((exitCode) =>
        restartsAfter(makePod({ restartPolicy }), { kind: 'app', container: named('a', fields) }, exitCode),
      )
    deepEqual(after('OnFailure', {}), [false, true, true])
    deepEqual(after('Never', { restartPolicy: 'Always' }), [true, true, true])
    deepEqual(after('Always', rule('Restart', 'In', 42)), [false, false, true])
    deepEqual(after('Never', rule('Restart', 'NotIn', 0, 42)), [false, true, false])
  })
})

describe('kubelet / pod / restart rules / in the kubelet', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())

  const runs = (name: string, restarts: number, stepMs = 200): Promise<unknown> =>
    bench.until(
      `run ${restarts} of ${name}`,
      'web',
      (pod) => status(pod, name)?.state?.running !== undefined && status(pod, name)?.restartCount === restarts,
      stepMs,
    )
  const phase = (wanted: string): Promise<unknown> =>
    bench.until(wanted, 'web', (pod) => pod?.status?.phase === wanted, 200)

  it('restarts a container of a Pod that never restarts for the status that a rule names, and for no other', async () => {
    await bench.create('web', { restartPolicy: 'Never', containers: [named('main', rule('Restart', 'In', 42))] })
    await runs('main', 0)
    bench.runtime.endContainer('main', 42)
    await runs('main', 1)
    bench.runtime.endContainer('main', 1)
    await phase('Failed')
  })

  it('fails a Pod that restarts always when an init container fails that is tried once', async () => {
    await bench.create('web', { initContainers: [named('once', { restartPolicy: 'Never' })] })
    await runs('once', 0)
    bench.runtime.endContainer('once', 1)
    await phase('Failed')
  })

  async function runAll(): Promise<void> {
    const preStop = { exec: { command: ['never'] } }
    await bench.create('web', {
      restartPolicy: 'Never',
      initContainers: [named('side', { restartPolicy: 'Always', lifecycle: { preStop } }), named('first')],
      containers: [named('main', rule('RestartAllContainers', 'In', 42)), named('short')],
    })
    await runs('first', 0)
    bench.runtime.endContainer('first', 0)
    await bench.ready('web')
  }

  it('restarts all containers from the first on in the same sandbox, also those that had succeeded, and without hooks', async () => {
    await runAll()
    bench.runtime.exec = () => Promise.reject(new Error('a hook was run'))
    bench.runtime.endContainer('short', 0)
    bench.runtime.endContainer('main', 42)
    await runs('first', 1)
    const between = await bench.pod('web')
    deepEqual(
      [
        between?.status?.phase,
        status(between, 'short')?.state?.waiting?.reason,
        status(between, 'main')?.lastState?.terminated?.exitCode,
      ],
      ['Running', 'RestartingAllContainers', 42],
    )
    equal(isPodReady(between ?? { metadata: {} }), false)
    bench.runtime.endContainer('first', 0)
    await bench.ready('web')
    const pod = await bench.pod('web')
    deepEqual(
      [statuses(pod).map(({ restartCount }) => restartCount), restartingAll(pod), bench.runtime.sandboxes.size],
      [[1, 1, 1, 1], 'False', 1],
    )
    bench.runtime.exec = () => Promise.resolve({ stdout: new Uint8Array(), stderr: new Uint8Array(), exitCode: 0 })
    for (const name of ['main', 'short']) bench.runtime.endContainer(name, 0)
    await phase('Succeeded')
  })

  it('a sidecar calls for that when it ends by itself, and not when it is stopped because its Pod is done', async () => {
    await bench.create('web', {
      restartPolicy: 'Never',
      initContainers: [named('side', { ...rule('RestartAllContainers', 'In', 0), restartPolicy: 'Always' })],
    })
    await runs('main', 0)
    bench.runtime.endContainer('side', 0)
    await runs('main', 1)
    bench.runtime.endContainer('main', 0)
    await phase('Succeeded')
    equal(status(await bench.pod('web'), 'side')?.restartCount, 1)
  })

  it('goes on with that in a new daemon, and backs off if it comes again', async () => {
    await runAll()
    await bench.restart(async () => bench.runtime.endContainer('main', 42))
    await runs('first', 1)
    await bench.restart(async () => bench.runtime.endContainer('first', 0))
    await runs('main', 1)
    bench.runtime.endContainer('main', 42)
    await bench.until(
      'the wait',
      'web',
      (pod) => status(pod, 'main')?.state?.waiting?.reason === 'CrashLoopBackOff',
      100,
    )
    equal(restartingAll(await bench.pod('web')), 'True')
    await runs('first', 2, 1_000)
  })
})
