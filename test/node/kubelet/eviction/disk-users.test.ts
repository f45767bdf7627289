// What Pods have written, measured on real folders.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { layerFolders } from '../../../../node/kubelet/eviction/disk-use.ts'
import { DiskUsers } from '../../../../node/kubelet/eviction/disk-users.ts'
import type { Reading } from '../../../../node/kubelet/eviction/signals.ts'
import { podUidLabel } from '../../../../node/kubelet/spec/configs.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makeContainer, makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const mebi = 1024 ** 2
const work = 'a/volumes/kubernetes.io~empty-dir/work'

describe('kubelet / eviction / disk users', () => {
  let folder: string
  let gone: string[]
  let clock: ManualClock
  const layers = new Map<string, number>()
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-disk-users-'))
    gone = []
    clock = new ManualClock()
    layers.clear()
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))
  const write = (path: string, bytes: number): void => {
    mkdirSync(dirname(join(folder, path)), { recursive: true })
    writeFileSync(join(folder, path), Buffer.alloc(bytes, path))
  }
  const usersOf = (pods: readonly Pod[], measured = (): void => undefined): DiskUsers =>
    new DiskUsers({
      clock,
      writableLayers: () => {
        measured()
        return Promise.resolve(layers)
      },
      containers: () =>
        Promise.resolve(
          pods.map(({ metadata: { uid = '' } }) =>
            makeContainer({ id: `${uid}-main`, labels: { [podUidLabel]: uid } }),
          ),
        ),
      podDirectory: (uid) => join(folder, uid),
      logFolder: (pod) => join(folder, 'logs', pod.metadata.uid ?? ''),
      claimFolders: () => [{ podUid: 'a', claim: 'data', path: join(folder, 'claim') }],
      ended: () => [],
      removeContainer: () => Promise.reject(new Error('no Pod has ended')),
      running: {
        list: () => pods,
        evict: (pod, { signal, isDisruption }) => gone.push(`${pod.metadata.uid} ${signal} ${isDisruption}`),
      },
    })
  const disk = (available: number): Reading => ({
    signal: 'nodefs.available',
    capacity: 100 * mebi,
    available,
    threshold: mebi,
    folder,
  })

  it('ends those that have outgrown a limit, in a volume or beside, but for critical ones', async () => {
    const containers = [named('main', { resources: { limits: { 'ephemeral-storage': '1Mi' } } })]
    const pods = [
      makePod({ volumes: [{ name: 'work', emptyDir: { sizeLimit: '1Mi' } }] }, { uid: 'a' }),
      makePod({ containers }, { uid: 'b' }),
      makePod({ containers, priority: 2_000_000_000 }, { uid: 'critical' }),
    ]
    write(`${work}/file`, mebi / 2)
    layers.set('b-main', mebi / 2).set('critical-main', 9 * mebi)
    await usersOf(pods).enforceLimits()
    equal(gone.length, 0)
    write(`${work}/file`, 2 * mebi)
    write('logs/b/main/0.log', mebi)
    await usersOf(pods).enforceLimits()
    deepEqual(gone, ['a emptydirfs.limit false', 'b ephemeralpodfs.limit false'])
  })
  it('measures less often where that takes long', async () => {
    let measures = 0
    const users = usersOf(
      [makePod({ volumes: [{ name: 'work', emptyDir: { sizeLimit: '1Mi' } }] }, { uid: 'a' })],
      () => {
        measures++
        clock.advance(2_000)
      },
    )
    for (let looks = 0; looks < 7; looks++) {
      await users.enforceLimits()
      clock.advance(10_000)
    }
    equal(measures, 2)
  })
  it('counts inodes, and only what lies on the disk that is short', async () => {
    const pods = [makePod({ volumes: [{ name: 'work', emptyDir: {} }] }, { uid: 'a' })]
    for (const name of ['1', '2', '3']) write(`${work}/${name}`, 0)
    const inodes = async (on: string): Promise<number | undefined> =>
      (await usersOf(pods).charges(pods, { ...disk(0), signal: 'nodefs.inodesFree', folder: on }))[0]?.used
    deepEqual([await inodes(folder), await inodes('/proc')], [4, 0])
  })
  it('charges a claim with what it has gained since the disk last had room', async () => {
    const pods = [makePod({}, { uid: 'a' })]
    const users = usersOf(pods)
    const charged = async (): Promise<number> =>
      Math.round(((await users.charges(pods, disk(0)))[0]?.used ?? NaN) / mebi)
    write('claim/old', 2 * mebi)
    await users.noteClaims([disk(50 * mebi)])
    equal(await charged(), 0)
    write('claim/new', mebi)
    clock.advance(3_600_000)
    await users.noteClaims([disk(1.5 * mebi)])
    equal(await charged(), 1)
    await users.noteClaims([disk(50 * mebi)])
    equal(await charged(), 0)
  })
  it('does not take a claim that could not be measured for an empty one', async () => {
    const pods = [makePod({}, { uid: 'a' })]
    const users = usersOf(pods)
    write('claim/old', 2 * mebi)
    const programs = process.env['PATH']
    // Like a `du` whose time is over, one that is not found says nothing.
    process.env['PATH'] = join(folder, 'none')
    await users.noteClaims([disk(50 * mebi)]).finally(() => {
      process.env['PATH'] = programs
    })
    equal((await users.charges(pods, disk(0)))[0]?.used, 0)
  })
  it('finds the writable layers of containers among the mounts', () => {
    const id = 'ab'.repeat(32)
    const mounts = `30 1 8:1 / / rw - ext4 /dev/sda1 rw
91 30 0:52 / /run/containerd/io.containerd.runtime.v2.task/k8s.io/${id}/rootfs rw,relatime shared:40 - overlay overlay rw,lowerdir=/s/1/fs,upperdir=/s/7/fs,workdir=/s/7/work\n`
    deepEqual([...layerFolders(mounts)], [[id, '/s/7/fs']])
    ok(layerFolders('').size === 0)
  })
})
