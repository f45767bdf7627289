// An image that was loaded into one containerd comes from there into another peer's, and nothing comes with it.
import { deepEqual, equal } from 'node:assert/strict'
import { copyFileSync, createWriteStream, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { Archives } from '../../node/kubelet/images/archives.ts'
import { isLoaded } from '../../node/kubelet/images/names.ts'
import { criRuntime } from '../../node/kubelet/runtime/cri.ts'
import type { Runtime } from '../../node/kubelet/runtime/types.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { startContainerd } from '../support/kubelet/containerd.ts'
import type { TestContainerd } from '../support/kubelet/containerd.ts'

const busybox = 'docker.io/library/busybox:latest'

describe('integration / images of peers', function () {
  this.timeout(60_000)
  let containerd: TestContainerd
  let runtime: Runtime
  let archives: Archives
  before(async () => {
    containerd = await startContainerd(['busybox'])
    runtime = criRuntime(containerd.endpoint)
    archives = new Archives(
      { runtime, clock: systemClock() },
      { ctrPath: 'ctr', endpoint: containerd.endpoint, archivesDirectory: join(containerd.folder, 'archives') },
    )
  })
  after(async () => {
    runtime.close()
    await containerd.stop()
  })
  const ctr = (...args: readonly string[]): string =>
    containerd.exec('ctr', '-a', containerd.endpoint, '-n', 'k8s.io', 'images', ...args)
  const names = (): readonly string[] =>
    ctr('list', '-q')
      .trim()
      .split('\n')
      .filter((name) => name.includes('busybox'))

  it('are loaded under the name that was asked for: a tag as on the other peer, a digest without any tag', async () => {
    const archive = join(containerd.folder, 'of-a-peer.tar')
    const id = (await archives.status(busybox))?.id
    const digest = ctr('list', `name==${busybox}`).match(/sha256:[0-9a-f]{64}/)?.[0]
    await pipeline(await archives.export(busybox), createWriteStream(archive))
    for (const name of [busybox, `docker.io/library/busybox@${digest}`]) {
      ctr('remove', '--sync', ...names())
      const copy = `${archive}.copy`
      copyFileSync(archive, copy)
      await archives.loadOne(copy, name)
      rmSync(copy)
      deepEqual(names(), [name])
      const image = await runtime.imageStatus(name)
      deepEqual([image?.id, image !== undefined && isLoaded(image)], [id, name === busybox])
    }
    equal((await archives.status(`docker.io/library/busybox:1@${digest}`))?.id, id)
  })
})
