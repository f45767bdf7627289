// A real Pod that writes while its volume is taken as of one instant: what the instant holds, and that the Pod comes to
// no harm. An ordinary user can run it too, whose Pods are frozen by signals. With it, what users' files and names must
// not keep from working.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const files = 50
/** Appends a line to one file after the other. Its probe forgives no failure. */
const writer = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: v1
kind: Pod
metadata: { name: writer }
spec:
  terminationGracePeriodSeconds: 0
  containers:
  - name: main
    image: busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, 'touch "$(printf "/data/caf\\351")"; while :; do for i in $(seq ${files}); do echo >> /data/$i; done; done']
    livenessProbe: { exec: { command: ['true'] }, periodSeconds: 1, timeoutSeconds: 3, failureThreshold: 1 }
    volumeMounts: [{ name: data, mountPath: /data }]
  volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
`
const sleeper = (name: string, volume: string, more = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  terminationGracePeriodSeconds: 0
  ${more}
  containers: [{ name: a, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, '1000'], volumeMounts: [{ name: v, mountPath: /v }] }]
  volumes: [{ name: v, ${volume} }]
`
const snapshot = (name: string): string => `
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshot
metadata: { name: ${name} }
spec: { source: { persistentVolumeClaimName: data } }
`
const sizes = `for i in $(seq ${files}); do stat -c %s $i; done`

/** Of one instant, the first files are one line ahead of the others at most. */
function checkAgreed(output: string): void {
  const counts = output.trim().split('\n').map(Number)
  const isFalling = counts.every((count, at) => count <= (counts[at - 1] ?? count))
  ok(
    counts.length === files && isFalling && Math.max(...counts) - Math.min(...counts) <= 1,
    `not of one instant: ${counts.join(' ')}`,
  )
}

describe('e2e / a volume as of one instant', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let peer: string
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)
  const inside = (script: string): Promise<string> => cluster.inside(peer, 'sh', '-ec', script)
  const ready = (name: string): Promise<string> =>
    kubectl('wait', '--for=jsonpath={.status.readyToUse}=true', `volumesnapshot/${name}`, '--timeout=90s')
  const written = async (): Promise<number> => Number(await inside('stat -c %s /var/lib/shoal/volumes/pvc-*/1'))
  const frozen = (): Promise<unknown> =>
    eventually('the last pass', async () => (await inside('ls /run/held 2> /dev/null || true')) !== '', 60_000)

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    peer = cluster.names[0] ?? ''
    await cluster.apply(writer)
    await kubectl('wait', '--for=condition=Ready', 'pod/writer', '--timeout=90s')
    // On this machine the last pass lasts as long as the test wishes.
    await inside(`rsync=$(command -v rsync); cp "$rsync" /run/rsync.real; : > /run/rsync.slow; chmod +x /run/rsync.slow
      echo '#!/bin/sh
      while [ -s /run/shoal/warden/frozen ] && [ -e /run/hold ]; do touch /run/held; sleep 0.1; done
      exec /run/rsync.real "$@"' > /run/rsync.slow; mount --bind /run/rsync.slow "$rsync"`)
  })
  after(() => cluster?.purge())

  it('an archive is of one instant', async () => {
    const [folder, unpacked] = [join(cluster.home, 'archives'), join(cluster.home, 'unpacked')]
    for (const each of [folder, unpacked]) mkdirSync(each)
    equal((await cluster.shoal('volume', 'backup', 'default/data', folder)).status, 0)
    const [archive = ''] = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) =>
      name.endsWith('gz'),
    )
    checkAgreed(
      execFileSync('sh', ['-ec', `tar -xzf "$0"; ${sizes}`, join(folder, archive)], {
        cwd: unpacked,
        encoding: 'utf8',
      }),
    )
  })

  it('a long freeze fails no probe, a Pod that comes meanwhile starts after it, and the snapshot is of one instant', async () => {
    await inside('touch /run/hold')
    await cluster.apply(snapshot('slow'))
    await frozen()
    const [before, sinceMs] = [await written(), performance.now()]
    await cluster.apply(sleeper('second', 'persistentVolumeClaim: { claimName: data }'))
    await eventually('more time than a probe has', () => performance.now() - sinceMs > 4_500)
    equal(await written(), before)
    await inside('rm /run/hold; sleep 0.2; rm /run/held')
    await ready('slow')
    await kubectl('wait', '--for=condition=Ready', 'pod/second', '--timeout=60s')
    checkAgreed(await inside(`cd /var/lib/shoal/volumes/snap*; ${sizes}`))
    deepEqual(
      (
        await kubectl('get', 'events', '-A', '--field-selector=type=Warning', '-o', 'jsonpath={.items[*].reason}')
      ).match(/Unhealthy|NotOneInstant|Failed\b/g),
      null,
    )
  })

  it('a daemon that is killed during the freeze leaves the Pod running, and the next one makes the snapshot', async () => {
    await inside('touch /run/hold')
    await cluster.apply(snapshot('interrupted'))
    await frozen()
    const before = await written()
    await cluster.whileDown(peer, async () => {
      await eventually('the Pod to write again', async () => (await written()) > before)
      await inside('rm /run/hold')
    })
    await cluster.member(peer)
    await ready('interrupted')
    equal((await cluster.get<Pod>('pod', 'writer')).status?.containerStatuses?.[0]?.restartCount, 0)
  })

  it('a name that is not UTF-8 keeps no Pod with fsGroup from starting, and a server is never an option of mount', async () => {
    await cluster.apply(
      sleeper('group', 'persistentVolumeClaim: { claimName: data }', 'securityContext: { fsGroup: 2000 }'),
    )
    await cluster.apply(sleeper('dash', 'nfs: { server: -ofoo, path: /x }'))
    await kubectl('wait', '--for=condition=Ready', 'pod/group', '--timeout=60s')
    equal(await kubectl('exec', 'group', '--', 'sh', '-c', 'stat -c %g /v/caf*'), '2000\n')
    const waiting = await eventually(
      'its reason',
      async () => (await cluster.get<Pod>('pod', 'dash')).status?.containerStatuses?.[0]?.state?.waiting?.message,
    )
    match(waiting, /the NFS server "-ofoo" is neither a host name nor an address/)
    deepEqual(cluster.crashes(), [])
  })

  it('a machine of `shoal up` ends if it is killed during the freeze', async () => {
    await inside('rm -f /run/held; touch /run/hold')
    await cluster.apply(snapshot('never'))
    await frozen()
    await cluster.local.killMachine(peer)
    equal((await cluster.local.pids()).get(peer)?.pid, undefined)
  })
})
