// Volumes of a Pod on real folders: made, refreshed, mounted, taken down. Memory volumes need root.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { copyWithData } from '../../../../node/copies/api.ts'
import type { PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { TokenKeeper } from '../../../../node/kubelet/volumes/tokens.ts'
import { Volumes } from '../../../../node/kubelet/volumes/volumes.ts'
import type { VolumeContext } from '../../../../node/kubelet/volumes/types.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

describe('kubelet / volumes', () => {
  let folder: string
  let volumes: Volumes
  let tokens: TokenKeeper
  let text = 'one'
  const context: VolumeContext = {
    podAddresses: [], hostAddresses: [], allocatable: {}, signal: new AbortController().signal,
    objects: { configMap: (name) => (name === 'cm' ? { metadata: { name }, data: { k: text } } : undefined), secret: () => undefined, claim: () => undefined, volume: () => undefined },
  }
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-volumes-'))
    const api = new FakeApi()
    tokens = new TokenKeeper({ transport: api, clock: api.clock })
    volumes = new Volumes({ copyWithData, transport: api, clock: api.clock, metrics: noMetrics, tokens, node: () => undefined }, { podsDirectory: join(folder, 'pods'), volumesDirectory: join(folder, 'claimed'), volatileDirectory: join(folder, 'volatile') })
  })
  afterEach(async () => {
    await volumes.tearDown('uid-1')
    rmSync(folder, { recursive: true, force: true })
  })
  const setUp = (list: PodSpec['volumes'], spec: Partial<PodSpec> = {}): Promise<ReadonlyMap<string, string>> => volumes.setUp(makePod({ ...spec, volumes: list }), context)

  it('has the last token after a reboot at which nobody signs one, until the Pod has ended', async () => {
    const list = [{ name: 'access', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }]
    for (const token of ['first', 'renewed']) {
      tokens.token = () => Promise.resolve(token)
      await setUp(list)
    }
    rmSync(join(folder, 'volatile'), { recursive: true })
    tokens.token = () => Promise.reject(new Error('no signer'))
    equal(readFileSync(join((await setUp(list)).get('access') ?? '', 'token'), 'utf8'), 'renewed')
    await volumes.free('uid-1')
    await rejects(setUp(list), /no signer/)
  })
  it('makes empty folders that every user may write', async () => {
    const path = (await setUp([{ name: 'data', emptyDir: {} }])).get('data') ?? ''
    equal(statSync(path).mode & 0o7777, 0o777)
  })
  it('gives them to the Pod\'s group', async () => {
    const path = (await setUp([{ name: 'data', emptyDir: {} }], { securityContext: { fsGroup: 1234 } })).get('data') ?? ''
    deepEqual([statSync(path).gid, statSync(path).mode & 0o7777], [1234, 0o2777])
  })
  it('mounts memory once, within its limit', async () => {
    const list = [{ name: 'mem', emptyDir: { medium: 'Memory', sizeLimit: '2Mi' } }]
    const path = (await setUp(list)).get('mem') ?? ''
    equal(statSync(path).mode & 0o7777, 0o1777)
    chmodSync(path, 0o700)
    await setUp(list)
    equal(statSync(path).mode & 0o777, 0o700)
    const mounts = readFileSync('/proc/self/mounts', 'utf8').split('\n').filter((line) => line.includes(path))
    deepEqual([mounts.length, mounts[0]?.includes('size=2048k')], [1, true])
  })
  it('knows its mounts again though a link leads to its folder', async () => {
    mkdirSync(join(folder, 'disk'))
    symlinkSync('disk', join(folder, 'pods'))
    const list = [{ name: 'mem', emptyDir: { medium: 'Memory' } }]
    const count = (): number => readFileSync('/proc/self/mounts', 'utf8').split('\n').filter((line) => line.includes(join(folder, 'disk'))).length
    await setUp(list)
    await setUp(list)
    const mounted = count()
    await volumes.tearDown('uid-1')
    deepEqual([mounted, count()], [1, 0])
  })
  it('refreshes what is made of objects', async () => {
    const list = [{ name: 'c', configMap: { name: 'cm' } }]
    const path = (await setUp(list)).get('c') ?? ''
    equal(readFileSync(join(path, 'k'), 'utf8'), 'one')
    text = 'two'
    await setUp(list)
    equal(readFileSync(join(path, 'k'), 'utf8'), 'two')
  })
  it('refreshes the others when one can no longer be made', async () => {
    const list = [{ name: 'gone', configMap: { name: 'gone' } }, { name: 'c', configMap: { name: 'cm' } }]
    text = 'three'
    await rejects(setUp(list), /gone/)
    equal(readFileSync(join(folder, 'volatile/uid-1/c/k'), 'utf8'), 'three')
  })
  it('names all that failed, whatever went wrong', async () => {
    mkdirSync(join(folder, 'pods'))
    writeFileSync(join(folder, 'pods/uid-1'), 'in the way')
    const failed = setUp([{ name: 'gone', configMap: { name: 'gone' } }, { name: 'c', configMap: { name: 'cm' } }, { name: 'e', emptyDir: {} }])
    await rejects(failed, /^ShoalError: MountVolume\.SetUp failed for volume "gone" : configmap "gone" not found; MountVolume\.SetUp failed for volume "e" : ENOTDIR/)
    rmSync(join(folder, 'pods'), { recursive: true })
  })
  it('gives the volume of a claim to the Pod\'s group once, and mounts it read-only when the claim is used so', async () => {
    const claim = makeClaim({ volumeName: 'pv' }, { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } }, { phase: 'Bound' })
    const volume = makeVolume('pv', { claimRef: { namespace: 'default', name: 'data', uid: 'c1' } }, { annotations: { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' } })
    const list = [{ name: 'v', persistentVolumeClaim: { claimName: 'data', readOnly: true } }]
    const pod = makePod({ volumes: list, securityContext: { fsGroup: 1234 } })
    const withClaim = { ...context, objects: { ...context.objects, claim: () => claim, volume: () => volume } }
    const paths = await volumes.setUp(pod, withClaim)
    const path = paths.get('v') ?? ''
    deepEqual([path, statSync(path).gid, statSync(path).mode & 0o7777], [join(folder, 'claimed', 'pv'), 1234, 0o2777])
    chownSync(path, 0, 0)
    await volumes.setUp(pod, withClaim)
    equal(statSync(path).gid, 0)
    const [mount] = await volumes.mounts(pod, named('main', { volumeMounts: [{ name: 'v', mountPath: '/d' }] }), paths, new Map())
    deepEqual([mount?.readonly, mount?.hostPath], [true, path])
    await volumes.tearDown('uid-1')
    equal(existsSync(path), true)
  })
  it('mounts them where the container wants', async () => {
    const paths = await setUp([{ name: 'data', emptyDir: {} }])
    const container = named('main', { volumeMounts: [{ name: 'data', mountPath: '/d', readOnly: true, mountPropagation: 'HostToContainer' }] })
    deepEqual(await volumes.mounts(makePod(), container, paths, new Map()), [{ containerPath: '/d', hostPath: paths.get('data'), readonly: true, propagation: 'PROPAGATION_HOST_TO_CONTAINER' }])
    await rejects(volumes.mounts(makePod(), named('main', { volumeMounts: [{ name: 'none', mountPath: '/d' }] }), paths, new Map()), { message: 'cannot find volume "none" to mount into container "main"' })
  })
  it('hands devices to containers that ask for them, read-only where the claim is used so', () => {
    const container = named('main', { volumeDevices: [{ name: 'disk', devicePath: '/dev/xvda' }] })
    const devices = (readOnly: boolean): unknown => volumes.devices(makePod({ volumes: [{ name: 'disk', persistentVolumeClaim: { claimName: 'c', readOnly } }] }), container, new Map([['disk', '/dev/loop0']]))
    deepEqual(devices(false), [{ containerPath: '/dev/xvda', hostPath: '/dev/loop0', permissions: 'mrw' }])
    deepEqual(devices(true), [{ containerPath: '/dev/xvda', hostPath: '/dev/loop0', permissions: 'r' }])
    throws(() => volumes.devices(makePod(), container, new Map()), { message: 'cannot find volume "disk" to pass into container "main"' })
  })
  it('lets no container write where the daemon writes', async () => {
    const list: PodSpec['volumes'] = [{ name: 'c', configMap: {} }, { name: 's', secret: {} }, { name: 'd', downwardAPI: {} }, { name: 'p', projected: {} }, { name: 'e', emptyDir: {} }]
    const container = named('main', { volumeMounts: list.map(({ name }) => ({ name, mountPath: `/${name}` })) })
    const mounts = await volumes.mounts(makePod({ volumes: list }), container, new Map(list.map(({ name }) => [name, folder])), new Map())
    deepEqual(mounts.map((each) => each.readonly), [true, true, true, true, false])
  })
  it('mounts an inline volume read-only if its source says so', async () => {
    const list = [{ name: 'c', csi: { driver: 'd', readOnly: true } }, { name: 'n', nfs: { server: 's', path: '/', readOnly: true } }]
    const container = named('main', { volumeMounts: list.map(({ name }) => ({ name, mountPath: `/${name}` })) })
    const mounts = await volumes.mounts(makePod({ volumes: list }), container, new Map(list.map(({ name }) => [name, folder])), new Map())
    deepEqual(mounts.map((each) => each.readonly), [true, true])
  })
  it('refuses kinds that it does not know, by name', async () => {
    await rejects(setUp([{ name: 'v', flocker: {} }]), /kind flocker are not supported/)
    await rejects(setUp([{ name: 'v', emptyDir: { medium: 'HugePages-2Mi' } }]), /an emptyDir in HugePages-2Mi is not supported/)
  })
  it('removes nothing as long as something stays mounted, and says what and why', async () => {
    const kept = join(folder, 'kept')
    mkdirSync(join(kept, 'part'), { recursive: true })
    writeFileSync(join(kept, 'part', 'data'), 'precious')
    const paths = await setUp([{ name: 'v', hostPath: { path: kept } }])
    await volumes.mounts(makePod(), named('main', { volumeMounts: [{ name: 'v', mountPath: '/d', subPath: 'part' }] }), paths, new Map())
    const own = join(folder, 'pods/uid-1')
    writeFileSync(join(own, 'volume-subpaths/v/main/beside'), '')
    const programs = process.env['PATH']
    mkdirSync(join(folder, 'bin'))
    writeFileSync(join(folder, 'bin/umount'), '#!/bin/sh\necho "umount: $4: target is busy." >&2\nexit 32\n', { mode: 0o755 })
    process.env['PATH'] = join(folder, 'bin')
    try {
      for (const end of [volumes.free('uid-1'), volumes.tearDown('uid-1')]) await rejects(end, /still mounted at .*volume-subpaths\/v\/main\/0: .*target is busy/)
    } finally {
      process.env['PATH'] = programs
    }
    deepEqual([existsSync(join(own, 'volume-subpaths/v/main/beside')), readFileSync(join(own, 'volume-subpaths/v/main/0/data'), 'utf8')], [true, 'precious'])
    await volumes.tearDown('uid-1')
    deepEqual([readFileSync(join(kept, 'part', 'data'), 'utf8'), existsSync(own)], ['precious', false])
  })
  it('takes everything down', async () => {
    await setUp([{ name: 'mem', emptyDir: { medium: 'Memory' } }, { name: 'c', configMap: { name: 'cm' } }])
    await volumes.tearDown('uid-1')
    deepEqual([existsSync(join(folder, 'pods/uid-1')), existsSync(join(folder, 'volatile/uid-1'))], [false, false])
  })
})
