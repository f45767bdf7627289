// What requests name: containers, logs, sandboxes, and the words for what is not there.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import type { ContainerState, Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { LogOptions } from '../../../../node/kubelet/logs/reader.ts'
import { Targets } from '../../../../node/kubelet/server/targets.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { ended, makeContainer, makePod } from '../../../support/kubelet/pod-fixtures.ts'

const options: LogOptions = { follow: false, tailLines: undefined, sinceMs: undefined, timestamps: false, limitBytes: undefined }

describe('kubelet / server / targets', () => {
  let clock: ManualClock
  let runtime: FakeRuntime
  let targets: Targets
  let pod: Pod
  beforeEach(() => {
    pod = makePod()
    clock = new ManualClock()
    runtime = new FakeRuntime(clock)
    targets = new Targets({ clock, runtime, pods: () => [pod], logFolder: () => '/logs/web' })
  })
  const log = (previous: boolean): ReturnType<Targets['log']> => targets.log({ kind: 'containerLogs', namespace: 'default', pod: 'web', container: 'main', previous, options })

  it('finds the newest log, and the one before', async () => {
    runtime.containers.set('a', ended(1, 0, { id: 'a' }))
    runtime.containers.set('b', makeContainer({ id: 'b', attempt: 1 }))
    const newest = await log(false)
    equal(newest.path, '/logs/web/main/1.log')
    equal(await newest.isRunning(), true)
    const previous = await log(true)
    equal(previous.path, '/logs/web/main/0.log')
    equal(await previous.isRunning(), false)
  })
  it('asks the runtime once a second whether a followed container still runs', async () => {
    runtime.containers.set('a', makeContainer({ id: 'a' }))
    const source = await log(false)
    equal(await source.isRunning(), true)
    runtime.containers.set('a', ended(1, 0, { id: 'a' }))
    clock.advance(999)
    equal(await source.isRunning(), true)
    clock.advance(1)
    equal(await source.isRunning(), false)
    equal(await source.isRunning(), false)
  })
  const inState = (state: ContainerState): void => {
    pod = makePod({}, {}, { containerStatuses: [{ name: 'main', state, image: '', imageID: '', ready: false, restartCount: 1 }] })
  }
  it('takes the last end for the previous one while the container waits to start again', async () => {
    runtime.containers.set('a', ended(1, 20_000, { id: 'a' }))
    runtime.containers.set('b', ended(1, 0, { id: 'b', attempt: 1 }))
    inState({ waiting: { reason: 'CrashLoopBackOff' } })
    deepEqual([(await log(true)).path, (await log(false)).path], ['/logs/web/main/1.log', '/logs/web/main/1.log'])
    inState({ terminated: { exitCode: 1 } })
    equal((await log(true)).path, '/logs/web/main/0.log')
    runtime.containers.delete('a')
    await rejects(log(true), /previous terminated container "main" in pod "web" not found/)
  })
  it('says that a container waits to start, and for what, or that it has been removed', async () => {
    await rejects(log(false), /container "main" in pod "web" is waiting to start: ContainerCreating/)
    inState({ waiting: { reason: 'ImagePullBackOff' } })
    await rejects(log(false), /waiting to start: trying and failing to pull image/)
    inState({ terminated: { exitCode: 137, containerID: 'containerd://a' } })
    await rejects(log(false), /unable to retrieve container logs for containerd:\/\/a/)
  })
  it('finds running containers and sandboxes only', async () => {
    const exec = { kind: 'exec', namespace: 'default', pod: 'web', container: 'main', command: [], streams: { stdin: false, stdout: true, stderr: true, tty: false } } as const
    await rejects(targets.stream(exec), /container not found \("main"\)/)
    runtime.containers.set('b', makeContainer({ id: 'b' }))
    equal(await targets.stream(exec), 'http://127.0.0.1:1/exec/b')
    await rejects(targets.stream({ kind: 'portForward', namespace: 'default', pod: 'web', ports: [80] }), /the sandbox of pod "web" is not running/)
  })
})
