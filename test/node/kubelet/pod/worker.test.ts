// The worker of one Pod through the whole kubelet: probes, hooks, sidecars, jobs, changes on the way.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { mock } from 'node:test'
import { createClient } from '../../../../node/client/client.ts'
import { pods } from '../../../../node/client/resource-types.ts'
import type { PodSpec, PodStatus, Probe } from '../../../../node/objects/generated/core-v1.ts'
import { eventually } from '../../../support/eventually.ts'
import { KubeletBench } from '../../../support/kubelet/kubelet-bench.ts'
import { named } from '../../../support/kubelet/pod-fixtures.ts'

const encode = (text: string): Uint8Array => new TextEncoder().encode(text)
const result = (exitCode: number, output = ''): { stdout: Uint8Array; stderr: Uint8Array; exitCode: number } => ({ stdout: encode(output), stderr: encode(''), exitCode })

describe('kubelet / pod / worker', () => {
  let bench: KubeletBench
  beforeEach(async () => {
    bench = new KubeletBench()
    await bench.start()
  })
  afterEach(() => bench.stop())
  const calls = (): readonly string[] => bench.runtime.calls

  it('is ready only when the readiness probe passes', async () => {
    let isOpen = false
    bench.runtime.exec = () => Promise.resolve(result(isOpen ? 0 : 1))
    await bench.create('web', { containers: [named('main', { readinessProbe: { exec: { command: ['check'] }, periodSeconds: 1 } })] })
    await bench.until('it runs', 'web', (pod) => pod?.status?.phase === 'Running')
    equal((await bench.pod('web'))?.status?.containerStatuses?.[0]?.ready, false)
    isOpen = true
    await bench.ready('web')
    isOpen = false
    await bench.until('it is out', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.ready === false, 200)
  })

  it('reports a failed readiness probe while the runtime hangs', async () => {
    let isOpen = true
    bench.runtime.exec = () => Promise.resolve(result(isOpen ? 0 : 1))
    const readinessProbe = { exec: { command: ['check'] }, periodSeconds: 1 }
    await bench.create('web', { containers: [named('main', { readinessProbe })] })
    await bench.ready('web')
    const list = bench.runtime.listSandboxes.bind(bench.runtime)
    const resumed = Promise.withResolvers<void>()
    bench.runtime.listSandboxes = (podUid) => resumed.promise.then(() => list(podUid))
    isOpen = false
    try {
      await bench.until('it is out', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.ready === false, 200)
    } finally {
      resumed.resolve()
    }
  })

  it('looks at the runtime once a step, and not again for what it has done itself', async () => {
    const list = bench.runtime.listSandboxes.bind(bench.runtime)
    let looks = 0
    let listings = 0
    bench.runtime.listSandboxes = (podUid) => {
      if (podUid === undefined) listings++
      else looks++
      return list(podUid)
    }
    await bench.create('web')
    await bench.until('it runs', 'web', (pod) => pod?.status?.phase === 'Running', 0)
    const before = listings
    await bench.until('two more listings', 'web', () => listings > before + 1, 200)
    // Before the sandbox, before the container, and after it.
    equal(looks, 3)
  })

  it('asks the runtime at few of its resyncs, and still notices a crash', async () => {
    await bench.create('web', { restartPolicy: 'Never' })
    await bench.ready('web')
    const list = mock.method(bench.runtime, 'listSandboxes')
    const looks = (): number => list.mock.calls.filter((call) => call.arguments[0] !== undefined).length
    const beganMs = bench.clock.bootMs()
    await bench.until('a look', 'web', () => looks() > 0, 10_000)
    ok(bench.clock.bootMs() - beganMs >= 270_000)
    bench.runtime.endContainer('main', 1)
    await bench.until('it has failed', 'web', (pod) => pod?.status?.phase === 'Failed')
  })

  it('stays ready while a container gets another image, unless that takes long', async () => {
    await bench.create('web')
    await bench.ready('web')
    const start = bench.runtime.startContainer.bind(bench.runtime)
    const mayStart = Promise.withResolvers<void>()
    let isStarting = false
    bench.runtime.startContainer = (id) => {
      isStarting = true
      return mayStart.promise.then(() => start(id))
    }
    try {
      await createClient(bench.api).resource(pods).patch('web', 'default', { spec: { containers: [named('main', { image: 'other:2' })] } })
      await bench.until('the new container', 'web', () => isStarting, 0)
      equal((await bench.pod('web'))?.status?.containerStatuses?.[0]?.ready, true)
      await bench.until('it is out', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.ready === false, 200)
    } finally {
      mayStart.resolve()
    }
    await bench.ready('web')
  })

  it('restarts what fails its liveness probe, and tells why', async () => {
    bench.runtime.exec = () => Promise.resolve(result(1, 'dead'))
    await bench.create('web', { containers: [named('main', { livenessProbe: { exec: { command: ['check'] }, periodSeconds: 1, failureThreshold: 2 } })] })
    await bench.until('the restart', 'web', (pod) => (pod?.status?.containerStatuses?.[0]?.restartCount ?? 0) >= 1, 200)
    ok(calls().some((each) => each.startsWith('stopContainer main')))
  })

  it('takes a container out of service though another one takes long to end', async () => {
    let isWell = true
    bench.runtime.exec = () => Promise.resolve(result(isWell ? 0 : 1))
    const check = (failureThreshold: number): Probe => ({ exec: { command: ['check'] }, periodSeconds: 1, failureThreshold })
    await bench.create('web', { containers: [named('main', { livenessProbe: check(1) }), named('other', { readinessProbe: check(5) })] })
    await bench.ready('web')
    const stop = bench.runtime.stopContainer.bind(bench.runtime)
    const graceful = Promise.withResolvers<void>()
    bench.runtime.stopContainer = (id, graceSeconds) => graceful.promise.then(() => stop(id, graceSeconds))
    isWell = false
    await bench.until('it is out', 'web', (pod) => pod?.status?.containerStatuses?.[1]?.ready === false, 200).finally(graceful.resolve)
  })

  it('does not take a job for complete that was stopped by its liveness probe and ended with success', async () => {
    let isAlive = false
    bench.runtime.exec = () => Promise.resolve(result(isAlive ? 0 : 1))
    await bench.create('job', { restartPolicy: 'OnFailure', containers: [named('main', { livenessProbe: { exec: { command: ['check'] }, periodSeconds: 1, failureThreshold: 1 } })] })
    await bench.until('the end or the restart', 'job', (pod) => pod?.status?.phase === 'Succeeded' || pod?.status?.containerStatuses?.[0]?.restartCount === 1, 200)
    isAlive = true
    await bench.ready('job')
  })

  it('gives a container the grace of the probe that failed', async () => {
    bench.runtime.exec = (_, command) => Promise.resolve(result(command[0] === 'alive' ? 0 : 1))
    const startupProbe = { exec: { command: ['started'] }, periodSeconds: 1, failureThreshold: 2, terminationGracePeriodSeconds: 3 }
    const livenessProbe = { exec: { command: ['alive'] }, terminationGracePeriodSeconds: 60 }
    await bench.create('web', { containers: [named('main', { startupProbe, livenessProbe })] })
    await bench.until('the restart', 'web', (pod) => (pod?.status?.containerStatuses?.[0]?.restartCount ?? 0) >= 1, 200)
    equal(calls().find((each) => each.startsWith('stopContainer main')), 'stopContainer main 3')
  })

  it('runs init containers first and shows how a job ends', async () => {
    await bench.create('job', { restartPolicy: 'Never', initContainers: [named('first')], containers: [named('main')] })
    await bench.until('the init container', 'job', (pod) => pod?.status?.initContainerStatuses?.[0]?.state?.running !== undefined)
    bench.runtime.endContainer('first', 0)
    await bench.ready('job')
    bench.runtime.endContainer('main', 0)
    await bench.until('the end', 'job', (pod) => pod?.status?.phase === 'Succeeded')
    deepEqual(calls().filter((each) => each.startsWith('startContainer')), ['startContainer first', 'startContainer main'])
  })

  it('makes mounts read-only with all below where the runtime can, and says what it did', async () => {
    const spec = (recursiveReadOnly: string): Partial<PodSpec> => ({ volumes: [{ name: 'd', emptyDir: {} }], containers: [named('main', { volumeMounts: [{ name: 'd', mountPath: '/d', readOnly: true, recursiveReadOnly }] })] })
    const done = async (name: string): Promise<unknown> => (await bench.pod(name))?.status?.containerStatuses?.[0]?.volumeMounts?.[0]?.recursiveReadOnly
    await bench.create('must', spec('Enabled'))
    const message = 'failed to resolve recursive read-only mode: volume "d" requested recursive read-only mode, but it is not supported by the runtime'
    await bench.until('the reason', 'must', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.message === message)
    await bench.create('may', spec('IfPossible'))
    await bench.ready('may')
    equal(await done('may'), 'Disabled')
    bench.runtime.handlers = [{ name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: false } }]
    await bench.until('it runs', 'must', (pod) => pod?.status?.phase === 'Running', 500)
    deepEqual([await done('must'), await done('may')], ['Enabled', 'Disabled'])
  })

  it('runs hooks, and ends sidecars last', async () => {
    const commands: string[] = []
    bench.runtime.exec = (_, command) => {
      commands.push(command.join(' '))
      return Promise.resolve(result(0))
    }
    await bench.create('web', {
      initContainers: [named('side', { restartPolicy: 'Always' })],
      containers: [named('main', { lifecycle: { postStart: { exec: { command: ['hello'] } }, preStop: { exec: { command: ['bye'] } } } })],
    })
    await bench.ready('web')
    await bench.delete('web')
    await bench.until('the end', 'web', (pod) => pod === undefined)
    deepEqual(commands, ['hello', 'bye'])
    deepEqual(calls().filter((each) => each.startsWith('stopContainer')).map((each) => each.split(' ')[1]), ['main', 'side'])
  })

  it('starts an ephemeral container once, beside one that it looks into, though the Pod has not got through its init containers', async () => {
    await bench.create('stuck', { initContainers: [named('first')] })
    await bench.until('the init container', 'stuck', (pod) => pod?.status?.initContainerStatuses?.[0]?.state?.running !== undefined)
    const target = [...bench.runtime.containers.values()][0]?.id
    await bench.api.send({
      method: 'PATCH', path: '/api/v1/namespaces/default/pods/stuck', contentType: 'application/merge-patch+json',
      body: { spec: { ephemeralContainers: [{ name: 'debugger', image: 'busybox', targetContainerName: 'first' }] } },
    })
    await bench.until('the debugger', 'stuck', (pod) => pod?.status?.ephemeralContainerStatuses?.[0]?.state?.running !== undefined)
    deepEqual([...bench.runtime.configs.values()].at(-1)?.linux.securityContext.namespaceOptions, { network: 'POD', pid: 'TARGET', ipc: 'POD', targetId: target })
    bench.runtime.endContainer('debugger', 0)
    bench.runtime.endContainer('first', 0)
    await bench.ready('stuck')
    deepEqual(calls().filter((each) => each.startsWith('startContainer')), ['startContainer first', 'startContainer debugger', 'startContainer main'])
  })

  it('restarts a container whose image was changed', async () => {
    await bench.create('web')
    await bench.ready('web')
    bench.runtime.addImage('docker.io/library/busybox:2')
    await bench.api.send({ method: 'PATCH', path: '/api/v1/namespaces/default/pods/web', contentType: 'application/merge-patch+json', body: { spec: { containers: [{ name: 'main', image: 'busybox:2' }] } } })
    await bench.until('the new image', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.image === 'sha256:docker.io/library/busybox:2')
  })

  it('waits for a config map and starts when it comes', async () => {
    await bench.create('web', { containers: [named('main', { env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'cm', key: 'k' } } }] })] })
    await bench.until('the reason', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CreateContainerConfigError')
    equal((await bench.pod('web'))?.status?.containerStatuses?.[0]?.state?.waiting?.message, 'configmap "cm" not found')
    await bench.api.send({ method: 'POST', path: '/api/v1/namespaces/default/configmaps', body: { metadata: { name: 'cm', namespace: 'default' }, data: { k: 'v' } } })
    await bench.ready('web')
    deepEqual([...bench.runtime.configs.values()].at(-1)?.envs.find((each) => each.key === 'A'), { key: 'A', value: 'v' })
  })

  it('leaves the Pod of a runtime class to the handler of the class, once that is there', async () => {
    await bench.create('web', { runtimeClassName: 'safe' })
    const events = async (): Promise<string> => JSON.stringify(await bench.api.send({ method: 'GET', path: '/api/v1/namespaces/default/events' }))
    await eventually('the reason', async () => (await events()).includes('RuntimeClass \\"safe\\" not found'))
    ok(!calls().some((each) => each.startsWith('runSandbox')))
    await bench.api.send({ method: 'POST', path: '/apis/node.k8s.io/v1/runtimeclasses', body: { metadata: { name: 'safe' }, handler: 'runsc' } })
    await bench.until('running', 'web', (pod) => pod?.status?.phase === 'Running', 200)
    ok(calls().includes('runSandbox web by runsc'))
  })

  it('refreshes volumes though an old sandbox cannot be removed', async () => {
    const configMap = '/api/v1/namespaces/default/configmaps'
    await bench.api.send({ method: 'POST', path: configMap, body: { metadata: { name: 'cm', namespace: 'default' }, data: { k: 'old' } } })
    const { uid = '' } = (await bench.create('web', { volumes: [{ name: 'c', configMap: { name: 'cm' } }], containers: [named('main', { volumeMounts: [{ name: 'c', mountPath: '/c' }] })] })).metadata
    await bench.ready('web')
    bench.runtime.failures.set('removeSandbox', 'its network does not let go')
    // The first one is empty when the second one has gone too: one ended container is kept.
    for (const restarts of [1, 2]) {
      for (const id of bench.runtime.sandboxes.keys()) await bench.runtime.stopSandbox(id)
      await bench.until('the restart', 'web', (pod) => pod?.status?.containerStatuses?.[0]?.restartCount === restarts && pod.status.containerStatuses[0].ready)
    }
    await bench.until('the attempt', 'web', () => calls().includes('removeSandbox sandbox-0'))
    await bench.api.send({ method: 'PATCH', path: `${configMap}/cm`, contentType: 'application/merge-patch+json', body: { data: { k: 'new' } } })
    await bench.until('the new text', 'web', () => readFileSync(join(bench.folder, 'volatile', uid, 'c/k'), 'utf8') === 'new', 1_000)
  })

  it('tries a sandbox that could not be made again, ever more slowly', async () => {
    bench.runtime.failures.set('runSandbox', 'no network')
    await bench.create('web')
    await bench.until('three attempts', 'web', () => calls().filter((each) => each.startsWith('runSandbox')).length >= 3, 100)
    bench.runtime.failures.delete('runSandbox')
    await bench.until('ready', 'web', (pod) => pod?.status?.phase === 'Running', 200)
  })

  it('ends what is left of a Pod that has come to its end as politely as one that was deleted', async () => {
    await bench.create('job', { restartPolicy: 'Never', terminationGracePeriodSeconds: 7, initContainers: [named('side', { restartPolicy: 'Always' })], containers: [named('main')] })
    await bench.ready('job')
    let phase: string | undefined
    const stop = bench.runtime.stopContainer.bind(bench.runtime)
    bench.runtime.stopContainer = async (id, graceSeconds) => {
      phase = (await bench.pod('job'))?.status?.phase
      await stop(id, graceSeconds)
    }
    bench.runtime.endContainer('main', 0)
    await bench.until('the end', 'job', (pod) => pod?.status?.phase === 'Succeeded')
    deepEqual([phase, calls().filter((each) => each.startsWith('stop')).slice(0, 2)], ['Running', ['stopContainer side 7', 'stopSandbox sandbox-0']])
    await bench.create('late', { activeDeadlineSeconds: 5, terminationGracePeriodSeconds: 9 })
    await bench.until('the deadline', 'late', (pod) => pod?.status?.phase === 'Failed', 200)
    equal((await bench.pod('late'))?.status?.reason, 'DeadlineExceeded')
    ok(calls().includes('stopContainer main 9'))
  })

  it('frees the volumes of a Pod that has ended, and keeps its last words', async () => {
    await bench.create('job', { restartPolicy: 'Never', volumes: [{ name: 'work', emptyDir: {} }], containers: [named('main', { volumeMounts: [{ name: 'work', mountPath: '/work' }] })] })
    await bench.ready('job')
    const [message, work] = ['/dev/termination-log', '/work'].map((path) => [...bench.runtime.configs.values()][0]?.mounts.find((mount) => mount.containerPath === path)?.hostPath ?? '')
    bench.runtime.endContainer('main', 0)
    await bench.until('the end', 'job', () => !existsSync(work ?? ''))
    equal(existsSync(message ?? ''), true)
  })

  it('frees all that an evicted Pod has written, and still tells how it ended, after a restart too', async () => {
    const pod = await bench.create('greedy', { volumes: [{ name: 'work', emptyDir: { sizeLimit: '64Ki' } }], containers: [named('main', { volumeMounts: [{ name: 'work', mountPath: '/work' }] })] })
    await bench.ready('greedy')
    const work = [...bench.runtime.configs.values()][0]?.mounts.find((mount) => mount.containerPath === '/work')?.hostPath ?? ''
    const logs = join(bench.folder, 'logs', `default_greedy_${pod.metadata.uid}`, 'main')
    mkdirSync(logs, { recursive: true })
    for (const name of ['0.log', '0.log.1']) writeFileSync(join(logs, name), 'words')
    writeFileSync(join(work, 'file'), Buffer.alloc(100_000))
    await bench.until('room', 'greedy', () => bench.runtime.containers.size === 0 && !existsSync(work) && readdirSync(logs).length === 0, 1_000)
    const told = (status: PodStatus | undefined): readonly unknown[] => [status?.phase, status?.reason, status?.containerStatuses?.[0]?.state?.terminated?.exitCode]
    await bench.until('its end', 'greedy', (each) => each?.status?.phase === 'Failed')
    await bench.restart()
    // By the time that another Pod is ready, the new daemon has looked at this one.
    await bench.create('next')
    await bench.ready('next')
    deepEqual(told((await bench.pod('greedy'))?.status), ['Failed', 'Evicted', 0])
  })

  it('does not let a pull or a hook that hangs hold up the end', async () => {
    const ended = (name: string): Promise<unknown> => bench.until(`the end of ${name}`, name, (pod) => pod === undefined)
    let asked = false
    const hang = (): Promise<never> => {
      asked = true
      return new Promise(() => undefined)
    }
    bench.runtime.pullImage = hang
    await bench.create('pulls', { containers: [named('main', { image: 'huge:1' })] })
    await bench.until('the pull', 'pulls', () => asked)
    await bench.delete('pulls')
    await ended('pulls')
    asked = false
    bench.runtime.exec = hang
    await bench.create('hangs', { containers: [named('main', { lifecycle: { postStart: { exec: { command: ['wait'] } } } })] })
    await bench.until('the hook', 'hangs', () => asked)
    await bench.delete('hangs')
    await ended('hangs')
    equal(bench.runtime.containers.size, 0)
  })

  it('leaves no timer behind when the daemon stops during a hook: it would keep the process', async () => {
    const lifecycle = { postStart: { exec: { command: ['hangs'] } } }
    bench.runtime.exec = (_, command) => (command[0] === 'hangs' ? new Promise(() => undefined) : Promise.resolve(result(0)))
    await bench.create('web', { containers: [named('main', { lifecycle, readinessProbe: { exec: { command: ['check'] } } })] })
    await eventually('the hook runs', () => {
      bench.clock.advance(20)
      return Promise.resolve(calls().some((each) => each.startsWith('startContainer main')))
    })
    await bench.kubelet.stop()
    equal(bench.clock.pending, 0)
  })

  it('ends at once what was deleted by force', async () => {
    await bench.create('web')
    await bench.ready('web')
    await bench.delete('web', 0)
    await bench.until('nothing runs', 'web', () => bench.runtime.containers.size === 0)
    ok(calls().some((each) => /^stopContainer main [12]$/.test(each)))
  })
})
