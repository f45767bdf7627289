// One project of a backup on a real node: as an isolated clone, on trial, and in place of production.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { printed } from '../../support/buckets/keepers.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const files = '/volume/state /folder/state /single'
const compose = (version: string, more = ''): string => `
x-common: &common { image: busybox, restart: always, stop_grace_period: 1s }
services:
  app:
    <<: *common
    command: [sh, -c, 'echo ${version} $$(cat ${files}) >> /volume/starts; exec httpd -f -p 80 -h /volume']
    ports: ['8099:80']
    volumes: ['data:/volume', '/var/lib/shop/folder:/folder', '/var/lib/shop/single:/single', '/var/lib/shop/media:/media:ro']
    healthcheck: { test: [CMD, test, -s, /single], interval: 1s }
  client: { <<: *common, command: [sleep, infinity] }
  ${more}
volumes: { data: {} }
`
const openPolicy = `
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: { name: open, namespace: shop-test }
spec: { podSelector: {}, policyTypes: [Ingress, Egress], ingress: [{}], egress: [{}] }
`

describe('e2e / restoring one project', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let place: readonly string[]
  const shoal = async (...args: readonly string[]) => printed(await cluster.shoal(...args))
  const restore = (...args: readonly string[]) => cluster.shoal('restore', ...place, '--namespace', 'shop', ...args)
  const onNode = (script: string) => cluster.inside('peer-1', 'sh', '-c', script)
  async function run(project: string, service: string, script: string): Promise<string> {
    await cluster.kubectl.ok(['rollout', 'status', '-n', project, `deployment/${service}`, '--timeout=120s'])
    return (await shoal('exec', '-p', project, service, 'sh', '-c', script)).trim()
  }
  const write = (project: string, text: string) => run(project, 'app', `echo ${text} | tee ${files}`)
  const read = (project: string) => run(project, 'app', `echo $(cat ${files})`)
  async function deploy(text: string): Promise<void> {
    writeFileSync(join(cluster.home, 'shop/compose.yaml'), text)
    await shoal('deploy', join(cluster.home, 'shop'))
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    for (const name of ['shop', 'backups']) mkdirSync(join(cluster.home, name))
    place = [join(cluster.home, 'backups'), '--passphrase-file', cluster.file('words', 'four words that nobody says')]
    await onNode('mkdir -p /var/lib/shop/media; echo first > /var/lib/shop/single')
    await deploy(compose('v1'))
    await write('shop', 'old')
    await shoal('backup', ...place, '--volumes', '--host-folders')
    await deploy(compose('v2', 'later: { <<: *common, command: [sleep, infinity] }'))
    await write('shop', 'new')
  })
  after(() => cluster.purge())

  it('starts a clone with data of its own, which a second run keeps', async () => {
    for (const name of ['', 'shop', 'default']) equal((await restore('--as', name, '--yes')).status === 0, false)
    printed(await restore('--as', 'shop-test'))
    equal(await read('shop-test'), 'old old old')
    await write('shop-test', 'test')
    printed(await restore('--as', 'shop-test'))
    deepEqual([await read('shop-test'), await read('shop')], ['test test test', 'new new new'])
    match((await cluster.shoal('deploy', join(cluster.home, 'shop'), '-p', 'shop-test')).stderr, /is an isolated clone/)
  })

  it('cuts the clone off, whatever its policies allow', async () => {
    await cluster.apply(openPolicy)
    const node = cluster.address('peer-1')
    const targets = {
      clone: 'app.shop-test 80',
      production: 'app.shop 80',
      published: `${node} 8099`,
      api: `${node} 6443`,
    }
    const probes = Object.entries(targets).map(([name, target]) => `nc -w 2 ${target} -e true && echo ${name};`)
    const script = `echo $(${probes.join(' ')})`
    equal(await run('shop', 'client', script), 'production published api')
    equal(await run('shop-test', 'client', script), 'clone')
  })

  it('keeps a clone from a pipe in a read-only host folder', async () => {
    await onNode('mkfifo /var/lib/shop/media/orders')
    await cluster.kubectl.ok(['delete', 'pods', '-n', 'shop-test', '-l', 'app.kubernetes.io/name=app'])
    const events = () => cluster.kubectl.ok(['get', 'events', '-n', 'shop-test'])
    await eventually('the refusal', async () => (await events()).includes('/media/orders'), 60_000)
    await onNode('rm /var/lib/shop/media/orders')
  })

  it('restores production to the earlier time, and sets its data aside', async () => {
    equal((await restore('--replace-data')).status === 0, false)
    equal(await read('shop'), 'new new new')
    const said = printed(await restore('--replace-data', '--at', '1s', '--yes'))
    equal(await run('shop', 'app', 'cat /volume/starts'), 'v1 first\nv1 old old old')
    doesNotMatch(await cluster.kubectl.ok(['get', 'deployments,quota', '-n', 'shop']), /later|shoal-restore/)
    match(
      await onNode('cat /var/lib/shop/*.shoal-before-*/folder/state /var/lib/shop/*.shoal-before-*/single'),
      /new\nnew/,
    )
    doesNotMatch(await shoal('undo', '--dry-run'), /shoal-restore-in-progress|persistentvolume/i)
    doesNotMatch(said + (await shoal('volume', 'list')) + (await shoal('status')), /shop\/machine/)
    doesNotMatch(await shoal('backups', 'files', ...place), /shop\/machine/)
    doesNotMatch((await cluster.shoal('why', '-n', 'shop')).stdout, /set aside|recovered/)
    doesNotMatch(await cluster.kubectl.ok(['get', '--raw', '/metrics']), /^shoal_volume_recovered.* 1$/m)
    const [, aside = ''] = /shop\/data: .* as the volume (\S+)/.exec(said) ?? []
    await shoal('volume', 'recover', 'shop/data', '--from', aside, '--yes')
    equal(await read('shop'), 'new old old')
    printed(await restore('--replace-data', '--yes'))
    equal(await read('shop'), 'old old old')
  })

  it('keeps the history across both restores, and rolls back to what was deployed after the backup', async () => {
    const actions = (await shoal('history', '-p', 'shop')).match(/deploy|restore to \S+Z/g)
    match(String(actions), /^deploy,deploy,restore to \S+,restore to \S+$/)
    await shoal('rollback', '2', '-p', 'shop')
    match(await run('shop', 'app', 'cat /volume/starts'), /v2 old old old$/)
  })

  it('starts the project in the trial, leaves nothing behind, and backs up no clone', async () => {
    await shoal('backup', ...place, '--every', '1d', '--volumes', '--host-folders', '--trial-start', 'shop')
    const ended = async () =>
      /trial restore: .*(last passed|FAILED)[^]*/.exec((await cluster.shoal('status')).stdout)?.[0]
    match(await eventually('the trial', ended, 300_000), /shop: last restored and started at/)
    doesNotMatch(await cluster.kubectl.ok(['get', 'namespaces,pv']), /shoal-trial/)
    match((await cluster.shoal('undeploy', 'shop-test', '--yes')).stderr, /--volumes as well/)
    equal((await cluster.shoal('undeploy', 'shop-test', '--volumes')).status, 2)
    await shoal('undeploy', 'shop-test', '--volumes', '--yes')
    doesNotMatch(await cluster.kubectl.ok(['get', 'namespaces']), /shop-test/)
    doesNotMatch(await shoal('restore', ...place, '--dry-run'), /shop-test/)
  })
})
