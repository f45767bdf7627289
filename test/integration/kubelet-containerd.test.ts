// The kubelet on a real containerd: real images, real containers, real mounts; the API is the fake one.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { mock } from 'node:test'
import { silentLogger } from '../../node/base/logger.ts'
import { noMetrics } from '../../node/base/metrics.ts'
import { copyWithData } from '../../node/copies/api.ts'
import { createKubelet } from '../../node/kubelet/kubelet.ts'
import { criRuntime } from '../../node/kubelet/runtime/cri.ts'
import type { Runtime } from '../../node/kubelet/runtime/types.ts'
import type { Kubelet } from '../../node/kubelet/types.ts'
import { nextAddresses, preferAddress } from '../../node/network/overlay/cni.ts'
import type { Node, Pod, PodSpec } from '../../node/objects/generated/core-v1.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { seededRandom } from '../../protocol/base/random.ts'
import { startContainerd, testImage } from '../support/kubelet/containerd.ts'
import type { TestContainerd } from '../support/kubelet/containerd.ts'
import { HandLease, HandTakeover } from '../support/controllers/control-plane.ts'
import { TestDevicePlugin } from '../support/devices/device-plugin.ts'
import { eventually } from '../support/eventually.ts'
import { FakeApi } from '../support/api/fake-api.ts'
import { testOptions } from '../support/kubelet/kubelet-bench.ts'
import { testCertificates } from '../support/identity/test-certificates.ts'
import type { TestCertificates } from '../support/identity/test-certificates.ts'
import { ordinaryMachine } from '../support/ordinary.ts'


interface Answer {
  readonly status: number
  readonly text: string
}

describe('integration / kubelet on containerd', function () {
  this.timeout(60_000)
  let containerd: TestContainerd
  let runtime: Runtime
  let kubelet: Kubelet
  let certificates: TestCertificates
  const api = new FakeApi()
  const ipam = (): string => join(containerd.folder, 'ipam')
  const podCidrs = ['10.244.9.0/24']

  const make = (): Kubelet => createKubelet({
    ...ordinaryMachine,
    copyWithData,
    nextAddresses: (wanted, avoided) => nextAddresses(ipam(), podCidrs, wanted, avoided),
    preferAddress: (address) => preferAddress(ipam(), podCidrs, address),
    lease: new HandLease(), takeover: new HandTakeover(), transport: api, volumeTransport: api, runtime, clock: systemClock(), logger: silentLogger, metrics: noMetrics, random: seededRandom(1),
    endpointsWithdrawn: () => Promise.resolve(), rulesInForce: () => Promise.resolve(), waitEndpointOut: () => Promise.resolve(true), networkReady: () => true,
  }, { ...testOptions(containerd.folder), criEndpoint: containerd.endpoint, rootless: containerd.rootless, cgroupParent: containerd.cgroup, certificates: certificates.server, listenAddress: '127.0.0.1' })

  before(async () => {
    certificates = await testCertificates()
    containerd = await startContainerd(['busybox'])
    runtime = criRuntime(containerd.endpoint)
    kubelet = make()
    await kubelet.start()
  })
  /** Their servers would keep the process. */
  const plugins: TestDevicePlugin[] = []
  afterEach(() => Promise.all(plugins.splice(0).map((plugin) => plugin.stop())))
  after(async () => {
    await kubelet.stop()
    runtime.close()
    await containerd.stop()
  })

  const create = async (name: string, spec: Partial<PodSpec>): Promise<void> => {
    const body = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' }, spec: { nodeName: 'n1', restartPolicy: 'Always', terminationGracePeriodSeconds: 5, ...spec } }
    await api.send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body })
  }
  const put = (resource: string, name: string, data: object): Promise<unknown> =>
    api.send({ method: 'POST', path: `/api/v1/namespaces/default/${resource}`, body: { metadata: { name, namespace: 'default' }, data } })
  const pod = async (name: string): Promise<Pod | undefined> => await api.send({ method: 'GET', path: `/api/v1/namespaces/default/pods/${name}` }).catch(() => undefined) as Pod | undefined
  const until = (what: string, name: string, holds: (found: Pod) => boolean): Promise<Pod> => eventually(what, async () => {
    const found = await pod(name)
    return found !== undefined && holds(found) ? found : undefined
  }, 20_000)
  const isReady = (found: Pod): boolean => found.status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true
  const ask = (path: string, client = certificates.root): Promise<Answer> => new Promise((resolve, reject) => {
    const outgoing = request({ host: '127.0.0.1', port: kubelet.port(), path, ...client, agent: false }, (response) => {
      const chunks: Buffer[] = []
      response.on('data', (chunk: Buffer) => chunks.push(chunk))
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString() }))
    })
    outgoing.on('error', reject)
    outgoing.end()
  })
  const sleeper = ['sh', '-c', 'trap "exit 0" TERM; echo up; while :; do sleep 0.1; done']

  it('makes a Pod with its image present ready', async () => {
    await create('quick', { containers: [{ name: 'main', image: 'busybox', command: sleeper }] })
    await until('ready', 'quick', isReady)
  })

  it('measures an idle container, stops listing it, and notices its crash', async () => {
    await create('idle', { restartPolicy: 'Never', containers: [{ name: 'main', image: 'busybox', command: sleeper }] })
    await until('ready', 'idle', isReady)
    using stubs = new DisposableStack()
    stubs.defer(() => mock.restoreAll())
    const [lists, stats] = [mock.method(runtime, 'listContainers'), mock.method(runtime, 'listContainerStats')]
    const figures = /^container_memory_working_set_bytes\{[^}]*pod="idle"[^}]*\} [1-9]/m
    const isMeasured = async () => figures.test((await ask('/metrics/resource')).text)
    // Without root, figures are sums of processes. Unlike a daemon, this kubelet is not in the runtime's PID namespace.
    if (!containerd.rootless) await eventually('its figures', isMeasured, 30_000)
    await eventually('an empty list', () => lists.mock.calls.some((call) => call.arguments[0] === 'none'), 30_000)
    equal(stats.mock.callCount(), 0)
    const [container] = await runtime.listContainers((await pod('idle'))?.metadata.uid)
    containerd.exec('sh', '-c', `kill -KILL ${await runtime.containerPid(container?.id ?? '')}`)
    await until('the crash', 'idle', (found) => found.status?.phase === 'Failed')
    await api.send({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/idle', body: {} })
    await eventually('it is gone', async () => await pod('idle') === undefined)
  })

  it('loads an image for a Pod that waits for it', async () => {
    await create('web', { containers: [{ name: 'web', image: 'nginx', imagePullPolicy: 'Never' }] })
    await until('the reason', 'web', (found) => found.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'ErrImageNeverPull')
    await kubelet.loadImage(await testImage('nginx'))
    const address = (await until('ready', 'web', isReady)).status?.podIP ?? ''
    match(containerd.exec(process.execPath, '-e', `fetch('http://${address}/').then(async (response) => console.log(await response.text()))`), /Welcome to nginx!/)
  })

  it('gives containers their volumes, environment, names and messages', async () => {
    await put('configmaps', 'cm', { a: 'from map', b: 'only b' })
    await put('secrets', 'sec', { pass: btoa('geheim') })
    const script = 'cat /cm/a /one/b /sec/pass /data/x /up/labels; echo $A; stat -c %a /sec/..data/pass; hostname; echo because > /dev/termination-log; exit 3'
    const data = { name: 'data', mountPath: '/data' }
    await create('job', {
      restartPolicy: 'Never',
      initContainers: [{ name: 'first', image: 'busybox', command: ['sh', '-c', 'echo init > /data/x'], volumeMounts: [data] }],
      containers: [{
        name: 'main', image: 'busybox', command: ['sh', '-c', script], env: [{ name: 'A', valueFrom: { configMapKeyRef: { name: 'cm', key: 'a' } } }],
        volumeMounts: [data, { name: 'cm', mountPath: '/cm' }, { name: 'cm', mountPath: '/one/b', subPath: 'b' }, { name: 'sec', mountPath: '/sec' }, { name: 'up', mountPath: '/up' }],
      }],
      volumes: [
        { name: 'data', emptyDir: { medium: 'Memory', sizeLimit: '1Mi' } }, { name: 'cm', configMap: { name: 'cm' } }, { name: 'sec', secret: { secretName: 'sec', defaultMode: 0o400 } },
        { name: 'up', downwardAPI: { items: [{ path: 'labels', fieldRef: { fieldPath: 'metadata.name' } }] } },
      ],
    })
    const ended = (await until('the end', 'job', (found) => found.status?.phase === 'Failed')).status?.containerStatuses?.[0]?.state?.terminated
    deepEqual([ended?.exitCode, ended?.message], [3, 'because\n'])
    const log = await ask('/containerLogs/default/job/main')
    equal(log.text, 'from maponly bgeheiminit\njobfrom map\n400\njob\n')
    equal((await ask('/containerLogs/default/job/main?tailLines=2')).text, '400\njob\n')
  })

  it('makes read-only also what is mounted below a volume, if the runtime can', async () => {
    const outer = join(containerd.folder, 'outer')
    mkdirSync(join(outer, 'inner'), { recursive: true })
    execFileSync('mount', ['-t', 'tmpfs', 'tmpfs', join(outer, 'inner')])
    const canRecurse = Number.parseInt((await runtime.version()).version) >= 2
    const modes = ['Disabled', 'IfPossible', 'Enabled'] as const
    for (const mode of modes) {
      await create(`mount-${mode.toLowerCase()}`, {
        restartPolicy: 'Never', volumes: [{ name: 'outer', hostPath: { path: outer } }],
        containers: [{
          name: 'main', image: 'busybox', command: ['sh', '-c', `touch /outer/${mode} /outer/inner/${mode}; exit 0`],
          volumeMounts: [{ name: 'outer', mountPath: '/outer', readOnly: true, recursiveReadOnly: mode }],
        }],
      })
    }
    const done = await Promise.all(modes.map(async (mode) => {
      const { status } = await until('the end or a refusal', `mount-${mode.toLowerCase()}`, (found) => found.status?.phase === 'Succeeded' || found.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CreateContainerConfigError')
      return status?.containerStatuses?.[0]?.state?.waiting?.message ?? status?.containerStatuses?.[0]?.volumeMounts?.[0]?.recursiveReadOnly
    }))
    const refusal = 'failed to resolve recursive read-only mode: volume "outer" requested recursive read-only mode, but it is not supported by the runtime'
    deepEqual(done, canRecurse ? ['Disabled', 'Enabled', 'Enabled'] : ['Disabled', 'Disabled', refusal])
    deepEqual([readdirSync(outer), readdirSync(join(outer, 'inner')).toSorted()], [['inner'], canRecurse ? ['Disabled'] : ['Disabled', 'IfPossible']])
    const node = await api.send({ method: 'GET', path: '/api/v1/nodes/n1' }) as Node
    deepEqual(node.status?.runtimeHandlers?.map(({ name, features }) => [name, features?.recursiveReadOnlyMounts]), canRecurse ? [['', true], ...(containerd.rootless ? [] : [['nvidia', false]]), ['runc', true]] : undefined)
    for (const mode of modes) await api.send({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/mount-${mode.toLowerCase()}`, body: {} })
  })

  /** With control groups v2 the files have other names; an ordinary user has none. */
  const hasGroups = (): boolean => !containerd.rootless && existsSync('/sys/fs/cgroup/memory')

  it('sets limits in control groups', async () => {
    const limits = { memory: '64Mi', cpu: '500m' }
    await create('limited', { containers: [{ name: 'main', image: 'busybox', command: sleeper, resources: { limits, requests: limits } }] })
    await until('ready', 'limited', isReady)
    const [container] = (await runtime.listContainers((await pod('limited'))?.metadata.uid))
    const path = `/sys/fs/cgroup/memory${containerd.cgroup}/guaranteed/pod${(await pod('limited'))?.metadata.uid}/${container?.id}/memory.limit_in_bytes`
    if (hasGroups()) equal(readFileSync(path, 'utf8').trim(), String(64 * 1024 * 1024))
  })

  it('gives containers their devices, and those that the runtime knows by name if it does', async () => {
    const folder = join(containerd.folder, 'data/device-plugins')
    const plugin = new TestDevicePlugin(folder, 'example.com/real', ['zero'])
    plugins.push(plugin)
    plugin.fittings = ([id]) => ({ envs: { DEVICE: id }, devices: [{ containerPath: '/dev/mine', hostPath: `/dev/${id}`, permissions: 'r' }], mounts: [{ containerPath: '/plugin', hostPath: folder, readOnly: true }] })
    await plugin.start()
    const named = new TestDevicePlugin(folder, 'example.com/named', ['full'])
    plugins.push(named)
    named.fittings = ([id]) => ({ cdiDevices: [{ name: `example.com/named=${id}` }] })
    await named.start()
    // Without root a device that the runtime adds by itself keeps its path.
    const node = containerd.rootless ? { path: '/dev/kmsg' } : { path: '/dev/named', hostPath: '/dev/full' }
    const edits = { deviceNodes: [node], env: ['NAMED=yes'] }
    containerd.exec('sh', '-c', `mkdir -p /run/cdi /var/run && echo '${JSON.stringify({ cdiVersion: '0.5.0', kind: 'example.com/named', devices: [{ name: 'full', containerEdits: edits }] })}' > /var/run/cdi/example.json`)
    await eventually('the Node has them', async () => {
      const { allocatable } = (await api.send({ method: 'GET', path: '/api/v1/nodes/n1' }) as Node).status ?? {}
      return allocatable?.['example.com/real'] === '1' && allocatable['example.com/named'] === '1'
    })
    const look = 'echo $DEVICE $NAMED; head -c 2 /dev/mine | wc -c; test -e /plugin/kubelet.sock && echo mounted; test -c ' + node.path + ' && echo named; exit 0'
    const container = (resource: string): PodSpec['containers'][number] => ({ name: 'main', image: 'busybox', command: ['sh', '-c', look], resources: { limits: { [resource]: '1' } } })
    await create('with-device', { restartPolicy: 'Never', containers: [container('example.com/real')] })
    await create('with-name', { restartPolicy: 'Never', containers: [container('example.com/named')] })
    await until('the end', 'with-device', (found) => found.status?.phase === 'Succeeded')
    equal((await ask('/containerLogs/default/with-device/main')).text, 'zero\n2\nmounted\n')
    if (await runtime.knowsDeviceNames()) {
      await until('the end', 'with-name', (found) => found.status?.phase === 'Succeeded')
      match((await ask('/containerLogs/default/with-name/main')).text, /yes\n[^]*named\n/)
    } else {
      await until('why not', 'with-name', (found) => found.status?.containerStatuses?.[0]?.state?.waiting?.reason === 'CreateContainerConfigError')
    }
    for (const name of ['with-device', 'with-name']) await api.send({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}`, body: {} })
  })

  it('adopts running containers after a restart of the daemon', async () => {
    const before = await pod('quick')
    await kubelet.stop()
    kubelet = make()
    await kubelet.start()
    await until('still ready', 'quick', isReady)
    await create('later', { containers: [{ name: 'main', image: 'busybox', command: sleeper }] })
    await until('ready', 'later', isReady)
    equal((await pod('quick'))?.status?.containerStatuses?.[0]?.containerID, before?.status?.containerStatuses?.[0]?.containerID)
  })

  it('follows logs and lets only root in while the API server approves nobody', async () => {
    equal((await ask('/containerLogs/default/quick/main')).text, 'up\n')
    const links = join(containerd.folder, 'container-logs')
    const link = readdirSync(links).find((name) => name.startsWith('quick_default_main-')) ?? ''
    match(readFileSync(join(links, link), 'utf8'), / stdout F up\n$/)
    equal((await ask('/containerLogs/default/quick/none')).status, 404)
    equal((await ask('/healthz', certificates.user)).status, 403)
    equal((await ask('/healthz', certificates.admin)).status, 403)
    const following = ask('/containerLogs/default/quick/main?follow=true')
    await api.send({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/quick', body: {} })
    equal((await following).text, 'up\n')
    await eventually('it is gone', async () => await pod('quick') === undefined)
  })

  it('leaves no mount, folder or control group of a Pod behind', async () => {
    const groups = ['guaranteed', 'besteffort'].map((quality) => `/sys/fs/cgroup/memory${containerd.cgroup}/${quality}`)
    const groupsOfPods = (): readonly string[] => groups.flatMap((group) => existsSync(group) ? readdirSync(group).filter((name) => name.startsWith('pod')) : [])
    if (hasGroups()) ok(groupsOfPods().length >= 3)
    // One is deleted while nobody looks after it.
    await kubelet.stop()
    await api.send({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/later', body: { gracePeriodSeconds: 0 } })
    kubelet = make()
    await kubelet.start()
    for (const name of ['web', 'job', 'limited']) await api.send({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}`, body: {} })
    for (const name of ['web', 'job', 'limited', 'later']) await eventually(`${name} is gone`, async () => await pod(name) === undefined)
    await eventually('the runtime is empty', async () => (await runtime.listSandboxes()).length === 0)
    equal(readFileSync('/proc/self/mounts', 'utf8').includes(join(containerd.folder, 'data/pods')), false)
    await eventually('their control groups are gone', () => groupsOfPods().length === 0)
  })

  it('gives Pods their addresses back after a reboot, and new Pods others', async () => {
    const [returning, fresh] = [['old-1', 'old-2', 'old-3'], ['new-1', 'new-2']]
    const spec = { containers: [{ name: 'main', image: 'busybox', command: ['sleep', '1000'] }] }
    const addressesOf = (names: readonly string[], restarts: number): Promise<unknown[]> =>
      Promise.all(names.map(async (name) => {
        const runs = (found: Pod): boolean => found.status?.containerStatuses?.[0]?.restartCount === restarts
        return (await until(`${name} runs`, name, (found) => isReady(found) && runs(found))).status?.podIP
      }))
    for (const name of returning) await create(name, spec)
    const before = await addressesOf(returning, 0)
    await kubelet.stop()
    for (const { id } of await runtime.listSandboxes()) await runtime.stopSandbox(id)
    // Left to itself, the address manager would give a new Pod this address.
    preferAddress(ipam(), podCidrs, String(before[0]))
    for (const name of fresh) await create(name, spec)
    kubelet = make()
    await kubelet.start()
    deepEqual(await addressesOf(returning, 1), before)
    equal(new Set([...before, ...await addressesOf(fresh, 0)]).size, 5)
  })

  it('says what is wrong with an archive', async () => {
    const path = join(containerd.folder, 'bad.tar')
    writeFileSync(path, 'no archive')
    const error: unknown = await kubelet.loadImage(path).catch((caught: unknown) => caught)
    match(error instanceof Error ? error.message : '', /could not be loaded/)
  })
})
