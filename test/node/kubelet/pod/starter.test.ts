// Starting containers on the fake runtime: what they get, and what is said when it cannot be.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { copyWithData } from '../../../../node/copies/api.ts'
import type { Container, Volume } from '../../../../node/objects/generated/core-v1.ts'
import { Images } from '../../../../node/kubelet/images/images.ts'
import { Starter } from '../../../../node/kubelet/pod/starter.ts'
import type { Waiting } from '../../../../node/kubelet/view.ts'
import type { StartFailure } from '../../../../node/kubelet/pod/starter.ts'
import { UserRanges } from '../../../../node/kubelet/user-ranges.ts'
import { TokenKeeper } from '../../../../node/kubelet/volumes/tokens.ts'
import { Volumes } from '../../../../node/kubelet/volumes/volumes.ts'
import { optionalInitAnnotation } from '../../../../node/objects/pods/optional-init.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ended, makePod, makeSandbox, makeView, named } from '../../../support/kubelet/pod-fixtures.ts'
import { ordinaryMachine } from '../../../support/ordinary.ts'

describe('kubelet / pod / starter', () => {
  let folder: string
  let api: FakeApi
  let runtime: FakeRuntime
  let starter: Starter
  let events: string[]
  let archived: string[]
  let held: Waiting | undefined
  let unprotected: string | undefined
  let isUnified: boolean
  let isRehearsal: boolean
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-starter-'))
    events = []
    archived = []
    held = undefined
    unprotected = undefined
    isUnified = false
    isRehearsal = false
    api = new FakeApi()
    runtime = new FakeRuntime(api.clock)
    runtime.addImage('docker.io/library/busybox:latest')
    runtime.sandboxes.set('s0', { ...makeSandbox(), address: '10.0.0.1' })
    const deps = { runtime, clock: api.clock, logger: silentLogger, transport: api }
    starter = new Starter({
      ...ordinaryMachine,
      nodeCredentials: () => Promise.resolve([]),
      ...deps,
      images: new Images(deps, { ctrPath: 'false', endpoint: '', archivesDirectory: join(folder, 'archives'), dataDirectory: folder }),
      volumes: new Volumes({ copyWithData, ...deps, metrics: noMetrics, tokens: new TokenKeeper(deps), node: () => undefined }, { podsDirectory: join(folder, 'pods'), volumesDirectory: join(folder, 'claimed'), volatileDirectory: join(folder, 'volatile') }),
      logs: {
        record: () => Promise.resolve(undefined),
        removeInstance: (path) => Promise.resolve(void archived.push(`now ${path}`)),
        removeInstanceLater: (path) => void archived.push(`later ${path}`),
        removePod: () => Promise.resolve(),
      },
      podCgroups: { bound: () => Promise.resolve() },
      cpuWeights: { sandboxStarted: (uid) => void events.push(`weighed ${uid}`) },
      userRanges: new UserRanges(join(folder, 'pods')),
      devices: { fit: () => Promise.resolve(undefined) },
      recorder: { event: (_, type, reason, text) => events.push(`${type} ${reason} ${text}`) },
      heldNow: () => held,
      startSlot: (run) => run(),
      isRehearsal: () => Promise.resolve(isRehearsal),
      admitPod: () => Promise.resolve(unprotected),
      machine: () => ({
        hostAddresses: ['192.168.0.1'], allocatable: {}, memoryBytes: 1024 ** 3, kernel: '6.12.0', clusterDomain: 'cluster.local', clusterDns: ['10.96.0.10'],
        resolver: () => Promise.resolve({ servers: [], searches: [], options: [] }), podLogDirectory: join(folder, 'logs'), cgroupParent: () => Promise.resolve('/shoal/kubepods'), cgroups: { isUnified, controllers: new Set(['cpu', 'memory']) },
      }),
    })
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))
  const start = (container: Container, volumes: readonly Volume[] = []): Promise<StartFailure | undefined> => starter.startContainer(
    makeView({ pod: makePod({ containers: [container], volumes }), sandboxes: [makeSandbox()], containers: [...runtime.containers.values()] }), 's0', 0,
    { kind: 'startContainer', target: { kind: 'app', container }, attempt: 2 }, new AbortController().signal)

  it('starts it with hosts file, termination message and limits, and tells so', async () => {
    equal(await start(named('main', { resources: { limits: { memory: '1Mi' } } })), undefined)
    const config = [...runtime.configs.values()][0]
    deepEqual(config?.mounts.map((each) => each.containerPath), ['/dev/termination-log', '/etc/hosts'])
    match(readFileSync(config?.mounts[1]?.hostPath ?? '', 'utf8'), /^10\.244\.0\.5\tweb$/m)
    deepEqual([config?.linux.resources?.memoryLimitInBytes, config?.metadata.attempt, config?.logPath], [1024 ** 2, 2, 'main/2.log'])
    deepEqual(events.map((each) => each.split(' ')[1]), ['Pulled', 'Created', 'Started'])
  })
  it('has the Pod weighed as soon as its sandbox runs', async () => {
    await starter.createSandbox(makePod(), 0)
    deepEqual(events, ['weighed uid-1'])
  })
  it('holds back during a rehearsal what no rule can cut off: the host network, and data elsewhere', async () => {
    const container = named('main', { volumeMounts: [{ name: 'data', mountPath: '/data' }] })
    const why = async (spec: object): Promise<string> => {
      const view = makeView({ pod: makePod({ containers: [container], ...spec }), sandboxes: [makeSandbox()] })
      const action = { kind: 'startContainer', target: { kind: 'app', container }, attempt: 0 } as const
      return (await starter.startContainer(view, 's0', 0, action, new AbortController().signal))?.waiting.message ?? ''
    }
    const volumes = [{ name: 'data', emptyDir: {} }]
    equal(await why({ volumes, hostNetwork: true }), '')
    doesNotMatch(await why({ volumes: [{ name: 'data', csi: { driver: 'disks' } }] }), /shoal promote/)
    isRehearsal = true
    match(await why({ volumes, hostNetwork: true }), /host network.*shoal promote/)
    match(await why({ volumes: [{ name: 'data', csi: { driver: 'disks' } }] }), /original cluster.*shoal promote/)
    runtime.containers.clear()
    equal(await why({ volumes }), '')
  })
  it('names variables whose bytes a runtime may replace', async () => {
    api.put('/api/v1/namespaces/default/secrets', { metadata: { name: 'keys' }, data: { raw: btoa('\xff\x80'), text: btoa('plain') } } as never)
    const env = ['raw', 'text'].map((key) => ({ name: key.toUpperCase(), valueFrom: { secretKeyRef: { name: 'keys', key } } }))
    equal(await start(named('main', { env })), undefined)
    deepEqual(events.filter((each) => each.startsWith('Warning')), ['Warning InvalidEnvironmentVariableValues The values of RAW are not UTF-8, and most container runtimes replace such bytes: mount the Secret as a volume'])
  })
  it('has the kernel end a whole container that is out of memory, where it can choose', async () => {
    for (isUnified of [false, true]) await start(named('main'))
    deepEqual([...runtime.configs.values()].map((config) => config.linux.resources?.unified), [undefined, { 'memory.oom.group': '1' }])
  })
  it('lets every user write the termination message', async () => {
    const mask = process.umask(0o077)
    try {
      await start(named('main'))
    } finally {
      process.umask(mask)
    }
    equal(statSync([...runtime.configs.values()][0]?.mounts[0]?.hostPath ?? '').mode & 0o777, 0o666)
  })
  it('starts nothing that is held back meanwhile', async () => {
    held = { reason: 'NoLease', message: 'over' }
    deepEqual(await start(named('main')), { waiting: held, retryAtMs: undefined })
    ok(!runtime.calls.some((call) => call.startsWith('startContainer')))
  })
  it('starts nothing that its network policies do not protect yet, and says why', async () => {
    unprotected = 'nft failed: no room'
    const message = 'Network policies of the Pod are not in force: nft failed: no room'
    deepEqual(await start(named('main')), { waiting: { reason: 'ContainerCreating', message }, retryAtMs: undefined })
    deepEqual([events, runtime.containers.size], [[`Warning FailedNetworkPolicy ${message}`], 0])
    unprotected = undefined
    equal(await start(named('main')), undefined)
  })
  it('waits for the log archive only if the path of the log may be used again', async () => {
    for (const [id, state] of [['stuck', 'created'], ['last', 'exited'], ['old', 'exited']] as const)
      runtime.containers.set(id, ended(1, 1000, { id, state, logPath: id }))
    equal(await start(named('main')), undefined)
    deepEqual(archived, ['now stuck', 'later old'])
  })
  it('removes what is in the way, and keeps the last end', async () => {
    for (const attempt of [0, 1]) runtime.containers.set(`old${attempt}`, ended(1, 1000 - attempt, { id: `old${attempt}`, attempt }))
    const view = makeView({ sandboxes: [makeSandbox()], containers: [...runtime.containers.values()].reverse() })
    await starter.startContainer(view, 's0', 0, { kind: 'startContainer', target: { kind: 'app', container: named('main') }, attempt: 2 }, new AbortController().signal)
    deepEqual([...runtime.containers.values()].map((each) => each.attempt), [1, 2])
  })
  it('tells of no failure when an optional init container lacks its program', async () => {
    const container = named('wait')
    const usual = makePod({ initContainers: [container] })
    const pod = { ...usual, metadata: { ...usual.metadata, annotations: { [optionalInitAnnotation]: 'wait' } } }
    runtime.failures.set('startContainer', 'exec: "/bin/sh": stat /bin/sh: no such file or directory')
    const action = { kind: 'startContainer', target: { kind: 'init', container }, attempt: 0 } as const
    equal(await starter.startContainer(makeView({ pod, sandboxes: [makeSandbox()] }), 's0', 0, action, new AbortController().signal), undefined)
    deepEqual(events.filter((each) => each.startsWith('Warning')), [])
  })
  it('says what is missing or wrong', async () => {
    const reason = async (container: Container): Promise<string | undefined> => (await start(container))?.waiting.reason
    equal(await reason(named('main', { env: [{ name: 'A', valueFrom: { secretKeyRef: { name: 'none', key: 'k' } } }] })), 'CreateContainerConfigError')
    equal(await reason(named('main', { image: 'absent:1', imagePullPolicy: 'Never' })), 'ErrImageNeverPull')
    equal(await reason(named('main', { image: 'Busybox' })), 'InvalidImageName')
    match(events.at(-1) ?? '', /^Warning InspectFailed Failed to apply default image tag "Busybox"/)
    runtime.failures.set('startContainer', 'exec: "nope": not found')
    equal(await reason(named('main')), 'RunContainerError')
    runtime.failures.set('createContainer', 'full')
    equal(await reason(named('main')), 'CreateContainerError')
  })
  it('says which volumes cannot be had, and which part of one', async () => {
    const volumeMounts = [{ name: 'work', mountPath: '/work', subPathExpr: 'of/$(NOBODY)' }]
    const unmounted = await start(named('main', { volumeMounts }), [{ name: 'work', configMap: { name: 'none' } }, { name: 'unused', secret: { secretName: 'none' } }])
    const message = 'MountVolume.SetUp failed for volume "work" : configmap "none" not found'
    deepEqual([unmounted?.waiting, events], [{ reason: 'ContainerCreating', message }, [`Warning FailedMount ${message}`]])
    const partly = await start(named('main', { volumeMounts }), [{ name: 'work', emptyDir: {} }])
    deepEqual([partly?.waiting, events.at(-1)], [{ reason: 'CreateContainerConfigError', message: 'missing value for NOBODY' }, 'Warning Failed Error: missing value for NOBODY'])
  })
  it('fails what its postStart hook refuses', async () => {
    runtime.exec = () => Promise.resolve({ stdout: new Uint8Array(), stderr: Buffer.from('no'), exitCode: 1 })
    const failure = await start(named('main', { lifecycle: { postStart: { exec: { command: ['x'] } } } }))
    equal(failure?.waiting.reason, 'PostStartHookError')
    equal(runtime.calls.at(-1)?.startsWith('stopContainer main'), true)
  })
})
