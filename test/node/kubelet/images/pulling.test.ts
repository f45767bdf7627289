// Pulls by a real containerd from a registry that wants to know who asks.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { spawn } from 'node:child_process'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { silentLogger } from '../../../../node/base/logger.ts'
import { Images } from '../../../../node/kubelet/images/images.ts'
import type { ImageResult } from '../../../../node/kubelet/images/images.ts'
import { isLoaded } from '../../../../node/kubelet/images/names.ts'
import { criRuntime } from '../../../../node/kubelet/runtime/cri.ts'
import type { PullCredentials } from '../../../../node/kubelet/images/pull-rights.ts'
import type { Runtime } from '../../../../node/kubelet/runtime/types.ts'
import { startContainerd, testImage } from '../../../support/kubelet/containerd.ts'
import type { TestContainerd } from '../../../support/kubelet/containerd.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const image = 'localhost:5000/team/app:1'
/** Its letters have to reach the registry as UTF-8. */
const password = 'Pässwörd→'

const archivesDirectory = join(tmpdir(), `shoal-archives-${process.pid}`)

describe('kubelet / images / pulling', function () {
  this.timeout(60_000)
  let containerd: TestContainerd
  let registry: ChildProcess
  let runtime: Runtime
  before(async () => {
    containerd = await startContainerd([])
    registry = spawn('nsenter', ['-t', String(containerd.initPid), '-n', process.execPath, 'test/support/images/registry.ts', await testImage('busybox'), '5000', 'jo', password], { stdio: ['ignore', 'pipe', 'inherit'] })
    if (registry.stdout !== null) await once(registry.stdout, 'data')
    runtime = criRuntime(containerd.endpoint)
  })
  after(async () => {
    rmSync(archivesDirectory, { recursive: true, force: true })
    runtime.close()
    registry.kill()
    await containerd.stop()
  })
  // Each with a memory of its own: a refusal would hold the next one back.
  const pullAs = (name: string, credentials: readonly PullCredentials[]): Promise<ImageResult> =>
    new Images({ runtime, clock: new ManualClock(), logger: silentLogger }, { ctrPath: 'false', endpoint: '', archivesDirectory, dataDirectory: archivesDirectory }).ensure('uid-1', { image: name }, credentials, () => undefined)
  const pull = (...credentials: readonly PullCredentials[]): Promise<ImageResult> => pullAs(image, credentials)

  it('are refused without credentials, and with the wrong ones', async () => {
    for (const credentials of [[], [{ username: 'jo', password: 'guessed' }]]) {
      const result = await pull(...credentials)
      ok(!result.ok)
      equal(result.reason, 'ErrImagePull')
      match(result.message, /authorization failed|401|pull access denied/)
    }
  })
  it('are seen to arrive', async () => {
    equal(await runtime.arrivedBytes(), undefined)
    const sender = spawn('ctr', ['-a', containerd.endpoint, '-n', 'k8s.io', 'content', 'ingest', 'half'], { stdio: ['pipe', 'ignore', 'inherit'] })
    // It is killed before it has read all.
    sender.stdin.on('error', () => undefined)
    sender.stdin.write(Buffer.alloc(5_000_000))
    await eventually('the first bytes', async () => (await runtime.arrivedBytes() ?? 0) >= 1_000_000)
    sender.kill()
    await once(sender, 'exit')
  })
  it('take the credentials that fit, and the image knows where it came from', async () => {
    const result = await pull({ username: 'jo', password: 'guessed' }, { username: 'jo', password })
    ok(result.ok)
    deepEqual([result.pulled, result.image.tags, isLoaded(result.image)], [true, [image], false])
    await runtime.removeImage(result.image.id)
    equal(await runtime.imageStatus(image), undefined)
  })
  it('are asked of each Pod that has not shown the Secret with which the image came', async () => {
    const own = { username: 'jo', password, secretUid: 'uid-of-secret' }
    const first = await pull(own)
    ok(first.ok && first.pulled)
    for (const credentials of [[], [{ username: 'jo', password: 'guessed', secretUid: 'other' }]]) equal((await pull(...credentials)).ok, false)
    equal((await pullAs(first.image.digests[0] ?? '', [])).ok, false)
    const again = await pull({ ...own, secretUid: 'a copy in another namespace' })
    ok(again.ok && !again.pulled)
    await runtime.removeImage(first.image.id)
  })
  it('go to a mirror, with the headers that it wants', async () => {
    const mirror = 'host."http://127.0.0.1:5000"'
    const hosts = `[${mirror}]\ncapabilities = ["pull", "resolve"]\n[${mirror}.header]\nauthorization = "Basic ${Buffer.from(`jo:${password}`).toString('base64')}"\n`
    containerd.exec('sh', '-c', `mount -t tmpfs mirrors /etc/containerd && mkdir -p /etc/containerd/certs.d/reg.example && printf '%s' '${hosts}' > /etc/containerd/certs.d/reg.example/hosts.toml`)
    const result = await pullAs('reg.example/team/app:1', [])
    ok(result.ok, JSON.stringify(result))
    deepEqual(result.image.tags, ['reg.example/team/app:1'])
  })
})
