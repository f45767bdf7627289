// The CRI client against a private containerd, and the fake against the same contract.
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { Server, ServerCredentials } from '@grpc/grpc-js'
import { criRuntime } from '../../../../node/kubelet/runtime/cri.ts'
import { runtimeError } from '../../../../node/kubelet/errors.ts'
import type { Runtime } from '../../../../node/kubelet/runtime/types.ts'
import { containerConfig, runtimeContract, sandboxConfig } from '../../../contract/runtime.ts'
import { startContainerd } from '../../../support/kubelet/containerd.ts'
import type { TestContainerd } from '../../../support/kubelet/containerd.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

const image = 'docker.io/library/busybox:latest'
const same = (bytes: Buffer): Buffer => bytes

describe('kubelet / runtime / fake', () => {
  runtimeContract(() => {
    const runtime = new FakeRuntime(new ManualClock())
    runtime.addImage(image)
    return Promise.resolve({ runtime, image, logDirectory: '/nowhere', cgroup: '/none', isReal: false })
  }, () => Promise.resolve())
})

describe('kubelet / runtime / cri on containerd', () => {
  let containerd: TestContainerd
  let runtime: Runtime
  runtimeContract(async () => {
    containerd = await startContainerd(['busybox'])
    runtime = criRuntime(containerd.endpoint)
    return { runtime, image, logDirectory: join(containerd.folder, 'logs'), cgroup: containerd.cgroup, isReal: true }
  }, async () => {
    runtime.close()
    await containerd.stop()
  })

  it('tells of the start and the exit of a container, and not of a command in it', async () => {
    const events: (string | undefined)[] = []
    void runtime.watch?.((exitedId) => events.push(exitedId))
    const config = sandboxConfig('uid-w', join(containerd.folder, 'logs/w'), `${containerd.cgroup}/uid-w`)
    const sandbox = await runtime.runSandbox(config, '')
    const command = ['sh', '-c', 'until [ -e /end ]; do sleep 0.1; done; exit 3']
    const id = await runtime.createContainer(sandbox, containerConfig('uid-w', image, command), config)
    await runtime.startContainer(id)
    await runtime.execSync(id, ['true'], 30_000)
    await runtime.execSync(id, ['sh', '-c', '(sleep 1; touch /end) >/dev/null 2>&1 &'], 30_000)
    await eventually('the exit', async () => (await runtime.containerStatus(id)).state === 'exited', 30_000)
    await runtime.removeSandbox(sandbox)
    await eventually('the event of the sandbox', () => events.includes(sandbox), 30_000)
    deepEqual(events.filter((each) => each === id), [id])
    ok(events.includes(undefined))
  })
})

describe('kubelet / runtime / cri on a newer runtime than Debian has', () => {
  it('reads what its handlers can do, and asks for recursive read-only mounts', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-cri-'))
    const server = new Server()
    const asked: Buffer[] = []
    const raw = (name: string) => ({ path: `/runtime.v1.RuntimeService/${name}`, requestStream: false, responseStream: false, requestSerialize: same, requestDeserialize: same, responseSerialize: same, responseDeserialize: same })
    // By the numbers of the published api.proto: handlers are field 3, with a name (1) and features (2: 1 and 2).
    const status = Buffer.from([0x0a, 0x00, 0x1a, 0x06, 0x12, 0x04, 0x08, 0x01, 0x10, 0x01, 0x1a, 0x04, 0x0a, 0x02, 0x6b, 0x76])
    server.addService({ Status: raw('Status'), CreateContainer: raw('CreateContainer') }, {
      Status: (_: unknown, answer: (error: null, bytes: Buffer) => void) => answer(null, status),
      CreateContainer: ({ request }: { readonly request: Buffer }, answer: (error: null, bytes: Buffer) => void) => {
        asked.push(request)
        answer(null, Buffer.alloc(0))
      },
    })
    await new Promise((resolve, reject) => server.bindAsync(`unix:${join(folder, 'sock')}`, ServerCredentials.createInsecure(), (error) => (error === null ? resolve(undefined) : reject(error))))
    const runtime = criRuntime(join(folder, 'sock'))
    try {
      deepEqual((await runtime.status()).handlers, [
        { name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: true } }, { name: 'kv', features: { recursiveReadOnlyMounts: false, userNamespaces: false } },
      ])
      match(await runtime.watch?.(() => undefined) ?? '', /does not implement/)
      const mount = { containerPath: '/d', hostPath: '/h', readonly: true, propagation: 'PROPAGATION_PRIVATE', recursiveReadOnly: true } as const
      await runtime.createContainer('s', { ...containerConfig('uid', image, []), mounts: [mount] }, sandboxConfig('uid', '/none', '/none'))
      // Path and source, read-only (3), and all below read-only too (8). Private (5) is the default, and left out.
      match(asked[0]?.toString('hex') ?? '', /0a022f6412022f6818014001/)
    } finally {
      runtime.close()
      server.forceShutdown()
      rmSync(folder, { recursive: true })
    }
  })
})

describe('kubelet / runtime / cri without a runtime', () => {
  it('fails with the name of the call', async () => {
    const runtime = criRuntime('/nonexistent/containerd.sock')
    const error: unknown = await runtime.version().catch((caught: unknown) => caught)
    equal(runtimeError.is(error) && error.details.call, 'Version')
    runtime.close()
  })
  it('gives up what is under way when it is closed, and may be closed again', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-cri-'))
    const silent = createServer().listen(join(folder, 'sock'))
    const connected = once(silent, 'connection')
    const runtime = criRuntime(join(folder, 'sock'))
    const hook = runtime.execSync('id', ['hangs'], 86_400_000).catch((caught: unknown) => caught)
    const [socket] = await connected
    runtime.close()
    ok(runtimeError.is(await hook))
    runtime.close()
    socket.destroy()
    silent.close()
    rmSync(folder, { recursive: true })
  })
})
