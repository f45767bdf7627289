// Resizes in place through the whole kubelet, on a machine of two processors and 1 GiB.
import { deepEqual, equal, match } from 'node:assert/strict'
import type {
  Container,
  ContainerStatus,
  Pod,
  PodSpec,
  ResourceRequirements,
} from '../../../../node/objects/generated/core-v1.ts'
import { podCondition } from '../../../../node/objects/pods/lifecycle.ts'
import { resizeNotes } from '../../../../node/why/pod-wishes.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const size = (cpu: string, memory = '64Mi'): ResourceRequirements => ({
  requests: { cpu, memory },
  limits: { cpu, memory },
})
const sized = (cpu: string, fields: Partial<Container> = {}): Partial<PodSpec> => ({
  containers: [named('main', { resources: size(cpu), ...fields })],
})
const main = (pod: Pod | undefined): ContainerStatus | undefined => pod?.status?.containerStatuses?.[0]
const resizing = (pod: Pod | undefined): readonly string[] =>
  (pod?.status?.conditions ?? [])
    .filter(({ type }) => type.startsWith('PodResize'))
    .map(({ type, reason = '', observedGeneration }) => `${type} ${reason} ${observedGeneration}`)
const restartsForMemory = { resizePolicy: [{ resourceName: 'memory', restartPolicy: 'RestartContainer' }] }

describe('kubelet / resize / resizer', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench({
      rootless: false,
      cgroupParent: '/shoal-never-made',
      capacity: { cpu: '2', memory: '1Gi' },
    })
    await bench.start()
  })
  afterEach(() => bench.stop())

  const run = async (name: string, spec: Partial<PodSpec>): Promise<void> => {
    await bench.create(name, spec)
    await bench.ready(name)
  }
  const change = (name: string, spec: Partial<PodSpec>): Promise<unknown> =>
    bench.api.send({ method: 'PATCH', path: `/api/v1/namespaces/default/pods/${name}`, body: { spec } })
  const observed = async (name: string): Promise<Pod | undefined> => {
    await bench.until('the new generation', name, (pod) => pod?.status?.observedGeneration === pod?.metadata.generation)
    return bench.pod(name)
  }
  const resize = (name: string, spec: Partial<PodSpec>): Promise<Pod | undefined> =>
    change(name, spec).then(() => observed(name))
  const settled = (name: string, stepMs?: number): Promise<unknown> =>
    bench.until('the resize', name, (pod) => resizing(pod).length === 0, stepMs)
  const quotas = (): readonly (number | undefined)[] =>
    [...bench.runtime.updates.values()].map(({ cpuQuota }) => cpuQuota)
  const told = (start: string): Promise<unknown> =>
    eventually(start, async () => (await bench.events()).some((each) => each.startsWith(start)))
  const starts = (): number => bench.runtime.calls.filter((each) => each.startsWith('startContainer')).length

  it('changes a container that runs on, and says what is allocated and in force', async () => {
    await run('web', sized('500m'))
    const pod = await resize('web', sized('1'))
    deepEqual(
      [resizing(pod), main(pod)?.resources, main(pod)?.allocatedResources, pod?.status?.allocatedResources],
      [[], size('1'), size('1').requests, size('1').requests],
    )
    deepEqual(
      [quotas(), starts(), podCondition(pod ?? { metadata: {} }, 'Ready')?.observedGeneration],
      [[100_000], 1, 2],
    )
    await told('ResizeStarted Pod resize started: {"containers":[{"name":"main"')
    await told('ResizeCompleted')
  })

  it('restarts a container for the resource whose policy says so, each time at once, and for no other', async () => {
    await run('web', { ...sized('500m', restartsForMemory), restartPolicy: 'OnFailure' })
    await resize('web', sized('1', restartsForMemory))
    equal(starts(), 1)
    for (const [restarts, memory] of [
      [1, '128Mi'],
      [2, '32Mi'],
    ] as const) {
      await change('web', sized('1', { ...restartsForMemory, resources: size('1', memory) }))
      await bench.until(
        'the restart',
        'web',
        (pod) => {
          equal(main(pod)?.state?.terminated, undefined, 'the API would take that for its end')
          return main(pod)?.restartCount === restarts && main(pod)?.ready === true
        },
        0,
      )
    }
    deepEqual(
      [
        [...bench.runtime.configs.values()].at(-1)?.linux.resources?.memoryLimitInBytes,
        resizing(await bench.pod('web')),
      ],
      [32 * 1024 ** 2, []],
    )
  })

  it('does not take a container for done that an earlier daemon has stopped for its new size', async () => {
    const spec = (memory: string): Partial<PodSpec> => ({
      containers: ['main', 'done'].map((name) =>
        named(name, { ...restartsForMemory, resources: size('500m', memory) }),
      ),
    })
    await run('job', { ...spec('64Mi'), restartPolicy: 'OnFailure' })
    bench.runtime.endContainer('done', 0)
    await bench.until(
      'its end',
      'job',
      (pod) => pod?.status?.containerStatuses?.[1]?.state?.terminated !== undefined,
      200,
    )
    bench.runtime.failures.set('stopContainer', 'it takes its time')
    await resize('job', spec('128Mi'))
    await bench.restart(async () => {
      bench.runtime.failures.clear()
      bench.runtime.endContainer('main', 0)
    })
    await bench.until('the restart', 'job', (pod) => {
      equal(pod?.status?.phase, 'Running')
      return main(pod)?.restartCount === 1 && resizing(pod).length === 0
    })
    equal(starts(), 3)
  })

  it('resizes sidecars and an init container that runs, and starts later ones with their new size', async () => {
    const spec = (cpu: string): Partial<PodSpec> => ({
      ...sized(cpu),
      initContainers: [
        named('side', { restartPolicy: 'Always', resources: size(cpu) }),
        named('first', { resources: size(cpu) }),
      ],
    })
    await bench.create('web', spec('100m'))
    await bench.until(
      'the init container',
      'web',
      (pod) => pod?.status?.initContainerStatuses?.[1]?.state?.running !== undefined,
    )
    const pod = await resize('web', spec('200m'))
    deepEqual(
      [quotas(), pod?.status?.initContainerStatuses?.map(({ resources }) => resources)],
      [
        [20_000, 20_000],
        [size('200m'), size('200m')],
      ],
    )
    bench.runtime.endContainer('first', 0)
    await bench.ready('web')
    equal([...bench.runtime.configs.values()].at(-1)?.linux.resources?.cpuQuota, 20_000)
  })

  it('keeps the old size while the new one is infeasible, also for a container that starts again', async () => {
    await run('web', sized('500m'))
    const pod = await resize('web', sized('3'))
    deepEqual(
      [resizing(pod), main(pod)?.resources, main(pod)?.allocatedResources?.['cpu']],
      [['PodResizePending Infeasible 2'], size('500m'), '500m'],
    )
    match(
      resizeNotes(pod ?? { metadata: {} })[0]?.cause ?? '',
      /too small for the new size: Node didn't have enough capacity: cpu, requested: 3000, capacity: 2000$/,
    )
    bench.runtime.endContainer('main', 1)
    await bench.until('the restart', 'web', (each) => main(each)?.restartCount === 1, 200)
    equal([...bench.runtime.configs.values()].at(-1)?.linux.resources?.cpuQuota, 50_000)
    await run('other', sized('1500m'))
    deepEqual([resizing(await resize('web', sized('500m'))), quotas()], [[], []])
  })

  it('defers what does not fit now, across a restart of the daemon, and grants it when a Pod has gone', async () => {
    await run('web', sized('500m'))
    await run('other', sized('1'))
    const pod = await resize('web', sized('1500m'))
    deepEqual(resizing(pod), ['PodResizePending Deferred 2'])
    equal(
      pod?.status?.conditions?.[0]?.message,
      "Node didn't have enough resource: cpu, requested: 1500, used: 1000, capacity: 2000",
    )
    await bench.restart()
    await run('third', { containers: [named('main')] })
    deepEqual([resizing(await bench.pod('web')), quotas()], [['PodResizePending Deferred 2'], []])
    await bench.delete('other')
    await settled('web', 0)
    deepEqual([quotas(), starts()], [[150_000], 3])
    equal((await bench.events()).filter((each) => each.startsWith('ResizeDeferred')).length, 1)
  })

  it('gives room that comes free to the Pod of higher priority', async () => {
    for (const [name, priority] of [
      ['low', 0],
      ['high', 10],
    ] as const)
      await run(name, { ...sized('500m'), priority })
    await run('other', sized('1'))
    for (const name of ['low', 'high']) await resize(name, sized('1'))
    await resize('other', sized('500m'))
    await settled('high')
    deepEqual(resizing(await bench.pod('low')), ['PodResizePending Deferred 2'])
  })

  it('does not lower a limit of memory below what is in use, until it fits', async () => {
    await run('web', sized('500m'))
    const [id = ''] = bench.runtime.containers.keys()
    bench.runtime.counts.set(id, { cpuNanos: 1, memoryBytes: 40 * 1024 ** 2 })
    const pod = await resize('web', sized('500m', { resources: size('500m', '32Mi') }))
    deepEqual(
      [resizing(pod), main(pod)?.resources, main(pod)?.allocatedResources?.['memory'], quotas()],
      [['PodResizeInProgress Error 2'], size('500m'), '32Mi', []],
    )
    match(
      pod?.status?.conditions?.[0]?.message ?? '',
      /^cannot decrease memory limits: attempting to set container "main" memory limit \(33554432\) below current usage \(41943040\)$/,
    )
    await told('ResizeError')
    bench.runtime.counts.clear()
    await settled('web', 200)
    equal(bench.runtime.updates.get(id)?.memoryLimitInBytes, 32 * 1024 ** 2)
  })

  it('a new daemon carries out what was asked for meanwhile, and undoes what its predecessor had begun', async () => {
    await run('web', sized('500m'))
    await bench.restart(async () => void (await change('web', sized('1'))))
    deepEqual([resizing(await observed('web')), quotas()], [[], [100_000]])
    // The change takes effect, and its answer is lost.
    const update = bench.runtime.updateContainer.bind(bench.runtime)
    bench.runtime.updateContainer = async (id, resources) => {
      await update(id, resources)
      bench.runtime.failures.set('updateContainer', 'the connection broke')
      await update(id, resources)
    }
    deepEqual([resizing(await resize('web', sized('1500m'))), quotas()], [['PodResizeInProgress Error 3'], [150_000]])
    await bench.restart(async () => {
      bench.runtime.updateContainer = update
      bench.runtime.failures.clear()
      await change('web', sized('1'))
    })
    deepEqual([resizing(await observed('web')), quotas(), starts()], [[], [100_000], 1])
  })

  it('adopts a Pod of an earlier release without touching it, and can resize it', async () => {
    await run('web', sized('500m', restartsForMemory))
    await bench.restart(async () => {
      for (const [id, each] of bench.runtime.containers) {
        const { 'shoal.dev/spec-size': _, ...annotations } = each.annotations
        bench.runtime.containers.set(id, { ...each, annotations })
      }
      bench.api.change('/api/v1/namespaces/default/pods/web', (pod: Pod) => {
        const containerStatuses = pod.status?.containerStatuses?.map((each) => ({
          ...each,
          resources: undefined,
          allocatedResources: undefined,
        }))
        return { ...pod, status: { ...pod.status, containerStatuses } }
      })
      bench.runtime.calls.length = 0
    })
    await bench.until('its resources', 'web', (pod) => main(pod)?.resources !== undefined)
    const changes = (): readonly string[] => bench.runtime.calls.filter((each) => !each.startsWith('reopenLog'))
    deepEqual(changes(), [])
    await resize('web', sized('1', restartsForMemory))
    deepEqual(changes(), ['updateContainer main'])
  })

  it('starts no container of a Pod whose own limits cannot be set', async () => {
    await bench.create('web', { resources: size('1'), containers: [named('main')] })
    await bench.until(
      'the reason',
      'web',
      (pod) => main(pod)?.state?.waiting?.message === "the kernel rejected the Pod's limits: ENOENT",
    )
    equal(starts(), 0)
  })
})
