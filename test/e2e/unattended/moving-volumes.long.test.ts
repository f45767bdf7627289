// Volumes that move and come back in a real cluster with a guest, as people do it: by the command, by `kubectl drain`
// and by `shoal leave`. Each Pod appends a line to a file five times a second, and prints it once it is on disk.
import { deepEqual, equal, match, notEqual, ok } from 'node:assert/strict'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../node/objects/generated/core-v1.ts'
import { isUnfenced } from '../../../node/objects/volumes/fencing.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const patienceMs = 180_000
/** Its last line is written when it is told to end, so after every copy that was taken while it ran. */
const script = `trap 'echo "last $ID" >> /data/log; exit' TERM; echo "first $ID" >> /data/log; while :; do echo tick >> /data/log; sleep 0.2; done`

function workload(name: string, storageClassName: string, node: string, annotations: object = {}): string {
  const container = {
    name: 'c',
    image: 'busybox',
    command: ['sh', '-c', script],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    env: [{ name: 'ID', valueFrom: { fieldRef: { fieldPath: 'metadata.uid' } } }],
  }
  const claim = {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, annotations: { 'volume.kubernetes.io/selected-node': node, ...annotations } },
    spec: { storageClassName, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
  }
  const template = {
    metadata: { labels: { app: name } },
    spec: { containers: [container], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }] },
  }
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { selector: { matchLabels: { app: name } }, template },
  }
  return JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [claim, deployment] })
}

describe('e2e / unattended / volumes that move and come back', function () {
  this.timeout(600_000)
  this.bail(true)
  let cluster: TestCluster
  const guest = 'peer-4'

  async function shoalOn(peer: string, ...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args, '--data-dir', cluster.dataDirectory(peer))
    equal(status, 0, `shoal ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }
  const shoal = (...args: readonly string[]): Promise<string> => shoalOn('peer-1', ...args)
  const running = (name: string, notThis?: Pod): Promise<Pod> =>
    eventually(
      `a Pod of ${name}`,
      async () =>
        (await cluster.readyPods(`app=${name}`)).find(({ metadata }) => metadata.uid !== notThis?.metadata.uid),
      patienceMs,
    )
  const inPod = (pod: Pod, line: string): Promise<string> =>
    cluster.kubectl.ok(['exec', pod.metadata.name ?? '', '--', 'sh', '-c', line])
  const volumeOf = async (name: string): Promise<string> =>
    (await cluster.get<PersistentVolumeClaim>('pvc', name)).spec?.volumeName ?? ''
  const folder = (peer: string, volume: string): string => join(cluster.dataDirectory(peer), 'volumes', volume)
  const copiesOf = async (name: string): Promise<readonly { readonly id: string; readonly at: string }[]> =>
    JSON.parse(await shoal('volume', 'copies', `default/${name}`, '--json')).copies
  const copyAfter = (name: string, sinceMs: number) =>
    eventually(
      `a copy of ${name}`,
      async () => (await copiesOf(name)).find(({ at }) => Date.parse(at) > sinceMs),
      patienceMs,
    )

  /** Answers the Pod that goes on with all that the one before has written. */
  async function movedFrom(name: string, before: Pod): Promise<Pod> {
    const after = await running(name, before)
    notEqual(after.spec?.nodeName, before.spec?.nodeName)
    await eventually('its last line before the first of the next', async () =>
      (await inPod(after, 'cat /data/log')).includes(`last ${before.metadata.uid}\nfirst ${after.metadata.uid}\n`),
    )
    return after
  }

  before(async () => {
    cluster = await TestCluster.up('--guests', '1')
    await cluster.apply(workload('plain', 'local-path', 'peer-2'))
    await cluster.apply(workload('kept', 'copied', 'peer-2', { 'shoal.dev/copy-every': '10s' }))
  })
  after(() => cluster.purge())

  it('a volume that fills most of its disk moves too', async () => {
    const volumes = '/var/lib/shoal/volumes'
    await cluster.inside('peer-1', 'sh', '-c', `mkdir -p ${volumes} && mount -t tmpfs -o size=40m tmpfs ${volumes}`)
    await cluster.apply(workload('large', 'local-path', 'peer-1'))
    const before = await running('large')
    const sum = await inPod(before, 'head -c 25000000 /dev/urandom > /data/file; md5sum /data/file')
    match(await shoal('volume', 'move', 'default/large', '--to', 'peer-2'), /it could not be copied while its Pods ran/)
    equal(await inPod(await movedFrom('large', before), 'md5sum /data/file'), sum)
    await cluster.kubectl.ok(['delete', 'deployment/large', 'pvc/large'])
    await cluster.inside('peer-1', 'umount', '--lazy', volumes)
    // The disk is gone for good. Otherwise the node would wait for it, and take no volume.
    await cluster.inside('peer-1', 'rm', '-rf', `${volumes}-seen/mounts`)
  })

  it('a drain moves the volume that has copies, and leaves the other; with the annotation for reboots it moves nothing', async () => {
    const drain = ['drain', 'peer-2', '--ignore-daemonsets', '--timeout=140s']
    const [first, plainVolume, keptVolume] = [await running('kept'), await volumeOf('plain'), await volumeOf('kept')]
    await running('plain')
    await copyAfter('kept', 0)
    await cluster.kubectl.ok(['annotate', 'node', 'peer-2', 'shoal.dev/keep-volumes=true'])
    await cluster.kubectl.ok(drain)
    equal(await volumeOf('kept'), keptVolume)
    await cluster.kubectl.ok(['annotate', 'node', 'peer-2', 'shoal.dev/keep-volumes-'])
    await cluster.kubectl.ok(['uncordon', 'peer-2'])
    const before = await running('kept', first)
    await cluster.kubectl.ok(drain)
    notEqual(await volumeOf('kept'), keptVolume)
    equal(await volumeOf('plain'), plainVolume)
    await movedFrom('kept', before)
    await cluster.kubectl.ok(['uncordon', 'peer-2'])
    await eventually('the old folder is gone', () => !existsSync(folder('peer-2', keptVolume)), patienceMs)
  })

  it('a volume without copies moves to a guest by the command, and off it when the guest leaves', async () => {
    const before = await running('plain')
    await inPod(before, 'cd /data; mkdir -m 750 sub; echo odd > "sub/a b*"; ln -s nowhere link; ln "sub/a b*" hard')
    const listing = 'cd /data; stat -c "%N %a %u %h" sub sub/* link hard; cat hard'
    const files = await inPod(before, listing)
    match(
      await shoal('volume', 'move', 'default/plain', '--to', guest),
      /The volume has moved from peer-2 to peer-4, with all its data/,
    )
    const visiting = await movedFrom('plain', before)
    await shoalOn(guest, 'leave')
    equal(await inPod(await movedFrom('plain', visiting), listing), files)
  })

  it('goes back to an older copy while its machine lives', async () => {
    const before = await running('kept')
    const { id } = await copyAfter('kept', Date.now())
    await inPod(before, 'touch /data/mistake')
    const old = await volumeOf('kept')
    await shoal('volume', 'recover', 'default/kept', '--from', id, '--yes')
    equal(await inPod(await running('kept', before), 'ls /data'), 'log\n')
    await eventually('the old one is shown', async () => (await shoal('volume', 'list')).includes(old))
    await shoal('volume', 'discard', old, '--yes')
    await eventually('its folder is gone', () => !existsSync(folder(before.spec?.nodeName ?? '', old)), patienceMs)
  })

  it('comes back by itself from a machine that is cut off; what that has written since is there also after it has joined anew', async () => {
    if ((await running('kept')).spec?.nodeName !== 'peer-3')
      await shoal('volume', 'move', 'default/kept', '--to', 'peer-3')
    await cluster.kubectl.ok(['annotate', 'pvc', 'kept', 'shoal.dev/come-back-after=10s'])
    const [before, old] = [await running('kept'), await volumeOf('kept')]
    await eventually(
      'its Pod is fenced',
      async () => !isUnfenced(await cluster.get<PersistentVolume>('pv', old)),
      patienceMs,
    )
    await copyAfter('kept', Date.now())
    await cluster.local.setLink('peer-3', false)
    await cluster.inside('peer-3', 'touch', `/var/lib/shoal/volumes/${old}/newer`)
    const after = await running('kept', before)
    const written = (): string => readFileSync(join(folder('peer-3', old), 'log'), 'utf8')
    const last = written()
    equal(await inPod(after, 'ls /data'), 'log\n')
    await cluster.local.setLink('peer-3', true)
    await eventually('it is back', async () => !(await shoal('volume', 'list')).includes('(gone)'), patienceMs)
    await copyAfter('kept', Date.now())
    equal(written(), last, 'nothing runs there')
    equal((await cluster.get<PersistentVolume>('pv', old)).status?.phase, 'Released')
    await shoal('peer', 'remove', 'peer-3', '--force', '--keep-keys')
    await eventually(
      'it has heard of that',
      async () =>
        (await cluster.shoal('status', '--data-dir', cluster.dataDirectory('peer-3'))).stdout.includes('removed'),
      patienceMs,
    )
    await shoalOn('peer-3', 'leave')
    await eventually(
      'a fresh daemon',
      async () => (await cluster.local.daemonState('peer-3').catch(() => undefined))?.state === 'fresh',
      patienceMs,
    )
    await shoalOn('peer-3', 'join', (await shoal('token', 'create')).trim())
    await eventually(
      'its Node',
      async () =>
        (await cluster.kubectl.run(['wait', 'node/peer-3', '--for=condition=Ready', '--timeout=5s'])).status === 0,
      patienceMs,
    )
    const archive = join(cluster.home, 'aside.tar.gz')
    await shoal('volume', 'backup', old, archive)
    match(await cluster.must('tar', '-tzf', archive), /newer/)
    await shoal('volume', 'recover', 'default/kept', '--from', old, '--yes')
    equal(await inPod(await running('kept', after), 'ls /data'), 'log\nnewer\n')
  })

  it('a full peer that leaves hands over all its volumes', async () => {
    if ((await running('plain')).spec?.nodeName !== 'peer-3')
      await shoal('volume', 'move', 'default/plain', '--to', 'peer-3')
    const [plain, kept] = [await running('plain'), await running('kept')]
    deepEqual([plain.spec?.nodeName, kept.spec?.nodeName], ['peer-3', 'peer-3'])
    ok((await shoalOn('peer-3', 'leave')).includes('this node has left the cluster'))
    await movedFrom('plain', plain)
    await movedFrom('kept', kept)
  })
})
