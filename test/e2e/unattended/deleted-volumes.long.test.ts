// Data that was deleted by mistake comes back in a real cluster: that of a project with copies, on a guest, under a
// StatefulSet that has begun empty already, and on a machine that is off. And kept folders make room on a disk that
// fills.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ClusterStatus } from '../../../node/base/control.ts'
import type { CopyStatus } from '../../../node/base/volume-status.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const guest = 'peer-4'
const patienceMs = 120_000

const database = (namespace: string, peer: string): string => `
apiVersion: v1
kind: Namespace
metadata: {name: ${namespace}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db, namespace: ${namespace}}
spec:
  selector: {matchLabels: {app: db}}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
  template:
    metadata: {labels: {app: db}}
    spec:
      nodeSelector: {kubernetes.io/hostname: ${peer}}
      tolerations: [{operator: Exists, effect: NoSchedule}]
      terminationGracePeriodSeconds: 1
      containers: [{name: db, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], volumeMounts: [{name: data, mountPath: /data}]}]
  volumeClaimTemplates:
  - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
`

const project = (line: string): string => `
services:
  web: { image: busybox, command: [sleep, infinity], stop_grace_period: 1s, volumes: ["files:/data"] }
volumes:
  files: { ${line} }
`

describe('e2e / unattended / deleted volumes', function () {
  this.timeout(400_000)
  let cluster: TestCluster

  before(async () => {
    cluster = await TestCluster.up('--peers', '3', '--guests', '1')
  })
  after(() => cluster?.purge())

  const shoal = async (...args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stdout + stderr)
    return stdout
  }
  const runs = (namespace: string, script: string, target = 'db-0'): Promise<unknown> =>
    eventually(
      `${script} in ${namespace}`,
      async () => {
        return (await cluster.kubectl.run(['exec', '-n', namespace, target, '--', 'sh', '-c', script])).status === 0
      },
      patienceMs,
    )
  const write = (namespace: string, target?: string): Promise<unknown> =>
    runs(namespace, `echo ${namespace} > /data/word`, target)
  const hasItsData = (namespace: string, target?: string): Promise<unknown> =>
    runs(namespace, `grep -q ${namespace} /data/word`, target)
  const says = (wanted: RegExp, ...args: readonly string[]): Promise<unknown> =>
    eventually(
      `${args.join(' ')} says ${wanted}`,
      async () => wanted.test((await cluster.shoal(...args)).stdout),
      patienceMs,
    )

  it('one line gives the volume of a project copies, and they go on after its removal was undone', async () => {
    const folder = join(cluster.home, 'blog')
    mkdirSync(folder)
    const deploy = (line: string): Promise<string> => {
      writeFileSync(join(folder, 'compose.yaml'), project(line))
      return shoal('deploy', '--file', join(folder, 'compose.yaml'))
    }
    const copied = (holds: (copy: CopyStatus) => boolean): Promise<unknown> =>
      eventually(
        'a copy',
        async () => {
          const { volumes }: ClusterStatus = JSON.parse(await shoal('status', '--json'))
          return volumes?.used.some(
            ({ claim, copy }) =>
              claim === 'blog/files' && copy !== undefined && copy.problems.length === 0 && holds(copy),
          )
        },
        patienceMs,
      )
    await deploy('')
    await write('blog', 'deploy/web')
    await deploy('x-shoal: { copies: 1, copy_every: 10s }')
    await copied(({ ageMs }) => ageMs !== undefined)
    await says(/blog\/files +peer-\d +\d+ kB +\d+s old +peer-\d/, 'doctor')
    match(await cluster.kubectl.ok(['get', '--raw', '/metrics']), /^shoal_volume_copy_overdue\{.*"files".*\} 0$/m)
    await shoal('undeploy', 'blog', '--volumes', '--yes', '--kubeconfig', cluster.kubeconfig)
    match(await shoal('undo', '--yes'), /PersistentVolumeClaim blog\/files \(with its data/)
    const undoneMs = Date.now()
    await hasItsData('blog', 'deploy/web')
    await copied(({ ageMs = Number.POSITIVE_INFINITY }) => ageMs < Date.now() - undoneMs - 5_000)
  })

  it('a guest keeps the data of a deleted namespace, until it is purged', async () => {
    await cluster.apply(database('far', guest))
    await write('far')
    await cluster.kubectl.ok(['delete', 'namespace', 'far'])
    match(await shoal('undo', '--yes'), new RegExp(`with its data, which ${guest} has kept`))
    await hasItsData('far')
    await cluster.kubectl.ok(['delete', 'namespace', 'far'])
    await says(/far\/data-db-0/, 'volume', 'deleted')
    await shoal('volume', 'purge', 'far/', '--yes')
    const search = (): Promise<string> =>
      cluster.inside(guest, 'sh', '-c', 'grep -rx far /var/lib/shoal/volumes || true')
    await eventually('it is off the disk', async () => (await search()).trim() === '', patienceMs)
  })

  it('a StatefulSet that has begun empty gets its data with --force', async () => {
    await cluster.apply(database('hasty', 'peer-2'))
    await write('hasty')
    await cluster.kubectl.ok(['delete', '-n', 'hasty', 'pvc/data-db-0', 'pod/db-0'])
    await runs('hasty', 'test ! -e /data/word')
    await says(/made again without its data, which is still kept/, 'undo', '--dry-run')
    await shoal('undo', '--yes', '--force')
    await hasItsData('hasty')
    await says(/set aside: 1 volume/, 'status')
  })

  it('a namespace that was deleted while its machine was off has its data when that is back', async () => {
    await cluster.apply(database('away', 'peer-3'))
    await write('away')
    await says(/away\/data-db-0 +peer-3 +\d+ kB/, 'status')
    await shoal('machine', 'kill', 'peer-3')
    await cluster.kubectl.ok(['delete', 'namespace', 'away'])
    match(await shoal('undo', '--yes'), /which is on peer-3: its Pods wait until that is back/)
    await shoal('machine', 'start', 'peer-3')
    await hasItsData('away')
  })

  it('a kept folder goes when its disk fills, and no Pod does', async () => {
    await cluster.inside('peer-1', 'sh', '-c', 'mount -t tmpfs -o size=20m tmpfs /var/lib/shoal/volumes')
    for (const namespace of ['old', 'new']) await cluster.apply(database(namespace, 'peer-1'))
    await runs('old', 'dd if=/dev/zero of=/data/big bs=1M count=9')
    await cluster.kubectl.ok(['delete', 'namespace', 'old'])
    await says(/old\/data-db-0/, 'volume', 'deleted')
    await runs('new', 'dd if=/dev/zero of=/data/big bs=1M count=9')
    await says(/^(?![^]*old\/data-db-0)/, 'volume', 'deleted')
    match(await shoal('undo', 'namespace/old', '--dry-run'), /peer-1 has not kept its data: it begins empty/)
    doesNotMatch(await cluster.kubectl.ok(['get', 'events', '-n', 'new']), /Evicted/)
    deepEqual(cluster.crashes(), [])
  })
})
