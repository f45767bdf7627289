// Administering a cluster from a laptop that has only a kubeconfig. The laptop's folder is hidden from the peers, so
// every file has to travel through the API.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { transportOptionsOf } from '../../../node/cli/kube-client.ts'
import { readKubeconfig } from '../../../node/cli/kubeconfig.ts'
import { ApiError } from '../../../node/client/errors.ts'
import { httpTransport } from '../../../node/client/http-transport.ts'
import { declaredRoutes, requestFor } from '../../support/cli/control-routes.ts'
import { type CommandResult, run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const launcher = join(import.meta.dirname, '../../../shoal')

const shop = `
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { storageClassName: local-path, accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Gi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: web, namespace: shop }
spec:
  selector: { matchLabels: { app: web } }
  template:
    metadata: { labels: { app: web } }
    spec:
      nodeSelector: { kubernetes.io/hostname: peer-2 }
      terminationGracePeriodSeconds: 0
      volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sleep, infinity]
        volumeMounts: [{ name: data, mountPath: /data }]
`

describe('e2e / laptop', function () {
  this.timeout(300_000)
  const home = mkdtempSync(join(tmpdir(), 'shoal-laptop-'))
  let cluster: TestCluster
  let checksum: string

  /** Types a line of the shell on the laptop. */
  function type(line: string): Promise<CommandResult> {
    const environment = { PATH: process.env['PATH'], HOME: home, SHOAL_HOME: join(home, 'shoal') }
    return run('sh', ['-ec', `cd; shoal() { "${launcher}" "$@"; }; ${line}`], environment)
  }

  async function succeeds(line: string): Promise<string> {
    const { status, stdout, stderr } = await type(line)
    equal(status, 0, `${line}\n${stdout}${stderr}`)
    return stdout
  }

  async function fails(line: string, why: RegExp): Promise<void> {
    const { status, stderr } = await type(line)
    match(stderr, why)
    equal(status, 1)
  }

  const inShop = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['-n', 'shop', ...args])
  const serverOf = (peer: string): string => `https://${cluster.address(peer)}:6443`

  async function inPod(script: string): Promise<string> {
    await inShop('rollout', 'status', 'deployment/web', '--timeout=90s')
    return inShop('exec', 'deployment/web', '--', 'sh', '-c', script)
  }

  before(async () => {
    cluster = await TestCluster.up()
    for (const name of cluster.names) await cluster.inside(name, 'mount', '-t', 'tmpfs', '-o', 'ro', 'tmpfs', home)
    mkdirSync(join(home, '.kube'))
    const { stdout } = await cluster.shoal('kubeconfig', '--peer', '1', '--server', serverOf('peer-1'))
    writeFileSync(join(home, '.kube/config'), stdout)
    writeFileSync(join(home, 'words'), 'four words that nobody says')
    await cluster.apply(shop)
    await succeeds('shoal audit setup; shoal user add ann --role cluster-admin > ann')
    checksum = await inPod('head -c 20000000 /dev/urandom > /data/file; md5sum /data/file')
  })
  after(async () => {
    await cluster?.purge()
    rmSync(home, { recursive: true })
  })

  it('shows the cluster, and names it before a change', async () => {
    match(await succeeds('shoal status; shoal volume list'), /peer-3[^]*shop\/data/)
    const { stdout, stderr } = await type('shoal token create')
    match(stdout, /^\S+\n$/)
    match(stderr, /^Cluster: shoal-\w+ \(https:.*:6443\)\n$/)
    match(await succeeds('shoal dashboard --no-open; shoal dashboard --no-open --kubeconfig ann'), /#token=[^]*#code=/)
    await fails('shoal leave', /SHOAL_ON_MACHINE_ONLY/)
  })

  it("refuses every route to view, edit and a namespace's admin", async () => {
    for (const role of ['view', 'edit', 'admin -n shop']) {
      await succeeds(`shoal user add bob --role ${role} > bob`)
      const transport = httpTransport(transportOptionsOf(await readKubeconfig(join(home, 'bob'))))
      await transport.send({ method: 'GET', path: '/api/v1/namespaces/shop/pods' })
      for (const route of declaredRoutes) {
        const answer = await transport.send(requestFor(route)).catch((error: unknown) => error)
        deepEqual([role, route, answer instanceof ApiError && answer.code], [role, route, 403])
      }
      await transport.close()
    }
    await fails('shoal backup --kubeconfig bob', /SHOAL_COMMAND_FORBIDDEN/)
  })

  it('gives a personal administrator no lasting credential', async () => {
    await fails('shoal kubeconfig --kubeconfig ann', /admin certificate/)
    await fails('shoal backup --keys --passphrase-file words --kubeconfig ann', /SHOAL_NEEDS_ADMIN_CERTIFICATE/)
    await fails('shoal token create --ttl 90000 --kubeconfig ann', /SHOAL_NEEDS_ADMIN_CERTIFICATE/)
  })

  it('knows who undid a change', async () => {
    await inShop('create', 'configmap', 'mistake')
    await succeeds('shoal undo --yes --kubeconfig ann')
    match(await succeeds('shoal diff'), /\bann\b.*shoal undo/)
  })

  it('loads an image', async () => {
    copyFileSync(join(cluster.home, 'images/busybox.tar'), join(home, 'image.tar'))
    equal((await succeeds('shoal image load - < image.tar')).match(/busybox/g)?.length, 3)
  })

  it('saves a volume, and restores it from a plain tar archive', async () => {
    await succeeds('shoal volume backup shop/data data.tar.gz; gunzip data.tar.gz')
    await inPod('rm /data/file')
    await fails('shoal volume restore shop/data data.tar --yes', /SHOAL_VOLUME_IN_USE/)
    await inShop('scale', 'deployment/web', '--replicas=0')
    await eventually('the Pod to end', async () => (await inShop('get', 'pods', '-o', 'name')) === '', 60_000)
    const restoreNoArchive = 'tail -c 3000000 data.tar | shoal volume restore shop/data - --yes'
    await eventually(
      'the volume to be free',
      async () => !/a Pod uses/.test((await type(restoreNoArchive)).stderr),
      60_000,
    )
    await fails(restoreNoArchive, /not in gzip format/)
    await succeeds('shoal volume restore shop/data data.tar --yes')
    await inShop('scale', 'deployment/web', '--replicas=1')
    equal(await inPod('md5sum /data/file'), checksum)
  })

  it('backs up with volumes into a folder of the laptop, and restores through another peer', async () => {
    match(
      await succeeds('mkdir backups; shoal backup backups --volumes --passphrase-file words'),
      /with the data of shop\/data/,
    )
    await inPod('rm /data/file')
    await cluster.kubectl.ok(['delete', 'namespace', 'shop', '--timeout=90s'])
    await eventually('the volume to go', async () => (await inShop('get', 'pv', '-o', 'name')) === '', 60_000)
    const asAnn = `--kubeconfig ann --server ${serverOf('peer-3')}`
    match(
      await succeeds(`shoal restore backups --namespace shop --passphrase-file words ${asAnn}`),
      /shop\/data has its data/,
    )
    equal(await inPod('md5sum /data/file'), checksum)
    match(await succeeds('shoal diff'), /\bann\b.*shoal restore/)
    const log = await succeeds('shoal audit log --json --since 1h')
    match(log, /control\/restore\?.*"username":"ann"/)
    doesNotMatch(log, /nobody.{1,3}says/)
  })

  it('does not remove the peer that issued its kubeconfig, and gets one from another', async () => {
    await fails('shoal peer remove peer-1 --force', /SHOAL_WOULD_LOCK_OUT/)
    await succeeds(`shoal kubeconfig --merge --server ${serverOf('peer-2')}`)
    await fails('shoal peer remove peer-1', /SHOAL_PEER_LIVES/)
  })

  it('reads without a quorum', async () => {
    await eventually(
      'three voters',
      async () => (await cluster.local.status()).peers.every(({ role }) => ['leader', 'voter'].includes(role)),
      60_000,
    )
    for (const name of cluster.others('peer-2')) await cluster.local.killMachine(name)
    await eventually('no leader', async () => /leader unknown/.test(await succeeds('shoal status')), 60_000)
    match((await type('shoal doctor')).stdout, /majority|quorum/)
    const readers = [
      'diff',
      'volume list',
      'token list',
      'upgrade --status',
      'dashboard --no-open',
      'backup',
      'volume backup shop/data',
    ]
    for (const line of readers) await succeeds(`shoal ${line}`)
    await fails('shoal kubeconfig', /majority|quorum/)
    await fails(`shoal status --server ${serverOf('peer-1')}`, /SHOAL_CLUSTER_OUT_OF_REACH/)
  })

  it('recovers the cluster, whose daemon restarts for that', async () => {
    match(await succeeds('shoal recover --alone --yes'), /peer-2 went on alone/)
    await eventually('peer-1 to be dead', async () => /peer-1 +\w+ +dead/.test(await succeeds('shoal status')), 60_000)
    match(await succeeds('shoal peer remove peer-1; shoal status'), /peer-1 is removed[^]*leader peer-2/)
  })
})
