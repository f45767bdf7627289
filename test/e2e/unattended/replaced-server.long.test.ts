// An owner's data while servers come and go: an old one leaves with a host folder that nothing uses any more, and a
// service that is pinned to a lost one is restored on another. Then its volume goes missing, and is deleted.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { printed } from '../../support/buckets/keepers.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const service = (volumes: string, node?: string): string => {
  const placement = node === undefined ? '' : `deploy: { placement: { constraints: [node.hostname == ${node}] } }`
  return `{ image: busybox, restart: always, stop_grace_period: 1s, command: [sleep, infinity], volumes: [${volumes}],
    ${placement} }`
}

describe('e2e / a server that is replaced', function () {
  this.timeout(400_000)
  const safe = mkdtempSync(join(tmpdir(), 'shoal-replaced-'))
  const place = [join(safe, 'backups'), '--passphrase-file', join(safe, 'words')]
  let cluster: TestCluster
  const shoal = async (...args: readonly string[]) => printed(await cluster.shoal(...args))
  const exec = async (project: string, script: string) =>
    (await shoal('exec', '-p', project, 'app', 'sh', '-c', script)).trim()
  function deploy(project: string, app: string, volumes = '{}') {
    mkdirSync(join(safe, project), { recursive: true })
    writeFileSync(join(safe, project, 'compose.yaml'), `{ services: { app: ${app} }, volumes: ${volumes} }`)
    return cluster.shoal('deploy', join(safe, project), '--yes')
  }

  before(async () => {
    mkdirSync(join(safe, 'backups'))
    writeFileSync(join(safe, 'words'), 'four words that nobody says')
    cluster = await TestCluster.up('--peers', '2')
  })
  after(async () => {
    await cluster.purge()
    rmSync(safe, { recursive: true })
  })

  it('keeps a node with a host folder that a stopped service needs, and lets it leave once none does', async () => {
    printed(await deploy('shop', service("'data:/data'", 'peer-2'), '{ data: {} }'))
    await exec('shop', 'echo teapot > /data/precious')
    await cluster.kubectl.ok(['cordon', 'peer-2'])
    printed(await deploy('blog', service("'/var/lib/blog-uploads:/uploads'")))
    await cluster.kubectl.ok(['uncordon', 'peer-2'])
    await exec('blog', 'touch /uploads/photo')
    await shoal('backup', ...place, '--volumes', '--host-folders')
    await shoal('stop', '-p', 'blog')
    match((await cluster.shoal('leave', '--peer', '1')).stderr, /blog-uploads \(host folder\)/)

    const changed = await deploy('blog', service(''))
    doesNotMatch(printed(changed) + changed.stderr, /volume delete/)
    const left = await cluster.shoal('leave', '--peer', '1')
    printed(left)
    match(left.stderr, /the host folder \/var\/lib\/blog-uploads stays on the disk of peer-1/)
  })

  it('names the lost node of a pinned service, and restores it with the flag that it offers', async () => {
    await cluster.purge()
    cluster = await TestCluster.up('--peers', '1')
    const restore = (...flags: readonly string[]) => cluster.shoal('restore', ...place, '--namespace', 'shop', ...flags)
    const offer = /shop\/app can run only on peer-2, which is not in this cluster.*`--node peer-2=peer-1`/
    for (const flag of ['--dry-run', '--yes']) {
      const { status, stdout } = await restore(flag)
      match(stdout, offer)
      equal(status, 1)
    }
    match(printed(await restore('--node', 'peer-2=peer-1', '--yes')), /shop\/app is pinned to peer-1 from now on/)
    equal(await exec('shop', 'cat /data/precious'), 'teapot')
    printed(await restore('--as', 'shop-test'))
    equal(await exec('shop-test', 'cat /data/precious'), 'teapot')
    await shoal('undeploy', 'shop-test', '--volumes', '--yes')
  })

  it('deletes no volume that is in use, and says that a folder is missing', async () => {
    match((await cluster.shoal('volume', 'delete', 'shop/data', '--yes')).stderr, /shop\/data is used by app-/)
    await shoal('stop', '-p', 'shop')
    const listed = (status: string) =>
      eventually(status, async () => (await shoal('volume', 'list')).includes(`shop/data   ${status}`), 150_000)
    await listed('Bound')
    const [{ volume }] = JSON.parse(await shoal('volume', 'list', '--json'))
    const folder = join(cluster.dataDirectory('peer-1'), 'volumes', volume)
    renameSync(folder, `${folder}.away`)
    await listed('Missing')
    match((await cluster.shoal('why')).stdout, /The folder of its volume is missing on peer-1/)
    renameSync(`${folder}.away`, folder)
    await listed('Bound')
  })

  it('deletes a volume with the command that a deployment names', async () => {
    const { stdout, stderr } = await deploy('shop', service(''))
    const [, command = ''] = /shoal (volume delete .*)/.exec(stdout + stderr) ?? []
    match(await shoal(...command.split(' '), '--yes'), /shop\/data is deleted/)
    match(await shoal('volume', 'list'), /There are no volumes/)
    await eventually('the volume to go', async () => (await cluster.kubectl.ok(['get', 'pv'])) === '', 60_000)
  })
})
