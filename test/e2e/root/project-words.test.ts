// A compose project on one real node, through its usual failures and each way to go back. No command speaks of Pods,
// claims or namespaces, and a command that is the wrong one names the right one.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kubernetesWords } from '../../support/cli/kubernetes-words.ts'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { Disks } from '../../support/clusters/disks.ts'
import { eventually } from '../../support/eventually.ts'

const service = { image: 'busybox', restart: 'always', stop_grace_period: '1s', command: ['sleep', '9999'] }
const app = { ...service, volumes: ['data:/data'] }

describe('e2e / words for a project', function () {
  this.timeout(180_000)
  const home = freshHome()
  const disks = new Disks(home)
  const [folder, backups] = [join(home, 'shop'), join(home, 'backups')]
  let cluster: TestCluster

  before(async () => {
    await disks.add('peer-1', 2_048)
    cluster = await TestCluster.upIn(home, '--peers', '1')
    for (const path of [folder, backups]) mkdirSync(path)
  })
  after(() => disks.purge(cluster))

  /** Runs a command line, checks its words and its exit status, and returns all that it printed. */
  async function shoal(line: string, wanted = 0): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...line.split(' '))
    const said = stdout + stderr
    const unwanted = said.split('\n').filter((one) => kubernetesWords(one).length > 0)
    deepEqual(unwanted, [], `shoal ${line}:\n${said}`)
    equal(status, wanted, `shoal ${line}:\n${said}`)
    return said
  }

  function deploy(services: object, flags = '', wanted = 0): Promise<string> {
    writeFileSync(join(folder, 'compose.yaml'), JSON.stringify({ services, volumes: { data: {} } }))
    return shoal(`deploy ${folder}${flags}`, wanted)
  }

  it('a project that works', async () => {
    const services = { app, web: { ...service, deploy: { replicas: 2 } } }
    match(await deploy(services, ' --diff'), /^\+ volume\/data$/m)
    match(await deploy(services), /web: ready, 2 containers/)
    for (const line of ['ps', 'logs', 'history', 'restart web']) await shoal(`${line} -p shop`)
    for (const verb of ['exec', 'run --rm']) match(await shoal(`${verb} -p shop app echo hello`), /^hello$/m)
    match(await shoal('why shop'), /^Nothing in it is in trouble \(\d containers\)/)
    match(await shoal('why app -n shop'), /^All its containers are healthy/)
    match(await shoal('volume list'), /^VOLUME .*\nshop\/data /)
    match(await shoal('volume copies shop/data'), /x-shoal: \{ copies: 2 \}/)
    await deploy({ app })
    await shoal('rollback -p shop')
  })

  it('a service that crashes, lacks its image, or fits no node', async () => {
    const fails = (bad: object): Promise<string> =>
      deploy({ app, bad: { ...service, ...bad } }, ' --timeout 5 --no-rollback', 1)
    match(await fails({ command: ['sh', '-c', 'echo boom; exit 3'] }), /Container bad-\S+:\n.*status 3[^]*boom/)
    for (const line of ['why', 'why shop'])
      deepEqual((await shoal(line)).match(/^\S.* in shop:$/gm), ['Service bad in shop:'])
    match((await cluster.shoal('why', '--json')).stdout, /0 of 1 Pod is Ready/)
    await shoal('exec -p shop bad true', 1)

    match(await fails({ image: '127.0.0.1:1/missing:1' }), /cannot be pulled/)
    const large = { resources: { reservations: { memory: '9000G' } } }
    match(await fails({ deploy: large }), /No node can take it[^]*deploy\.resources\.reservations/)
    const elsewhere = { placement: { constraints: ['node.hostname == far'] } }
    match(await fails({ deploy: elsewhere }), /node\.hostname == far[^]*deploy\.placement\.constraints/)
    await shoal('ps -p shop')
    match(await deploy({ app: { ...app, deploy: elsewhere } }, '', 1), /nothing was stopped/)
    await deploy({ app })
  })

  it('backups, and the wrong way to go back', async () => {
    const sealed = `--passphrase-file ${cluster.file('phrase', 'only for this test')}`
    await shoal(`backup ${backups} --volumes ${sealed}`)
    match(await shoal(`restore ${backups} --namespace shop ${sealed}`), /keeps its data.*--replace-data/)
    await shoal(`restore ${backups} --namespace shop --replace-data --yes ${sealed}`)
    await shoal('volume list')

    const archive = join(home, 'data.tar.gz')
    await shoal(`volume backup shop/data ${archive}`)
    match(await shoal(`restore ${archive}`, 2), /shoal volume restore PROJECT\/VOLUME/)
    match(await shoal(`volume restore shop/data ${backups} --yes`, 2), /--replace-data/)
    match(await shoal(`volume restore shop/data ${archive} --yes`, 1), /`shoal stop`/)
    await shoal('stop -p shop')
    match(await shoal('why shop'), /stopped by `shoal stop`/)
    match(await shoal('volume revert shop/data', 1), /shoal volume recover PROJECT\/VOLUME/)
    await shoal(`volume restore shop/data ${archive} --yes`)
    await shoal('volume revert shop/data')
    await shoal('start -p shop')
    match(await shoal('volume recover shop/data --yes', 1), /--replace-data/)
    match(await shoal('volume recover shop/gone --yes', 1), /: shoal undo$/m)
    match(await shoal('rollback 99 -p shop', 1), /--replace-data/)
    match(await shoal('undo 1', 1), /: shoal rollback$/m)
    match(await shoal('recover', 1), /shoal volume recover PROJECT\/VOLUME/)
  })

  it('a disk that is full', async () => {
    await deploy({ app })
    const { bavail, bsize } = statfsSync(disks.path('peer-1'))
    const filler = join(disks.path('peer-1'), 'filler')
    await cluster.must('fallocate', '--length', String(bavail * bsize - 400 * 2 ** 20), filler)
    try {
      // The eviction may end this command too, so its status does not count.
      await cluster.shoal(...'exec -p shop app dd if=/dev/zero of=/data/export bs=1M count=300'.split(' '))
      await eventually('the full disk', async () => /disk is nearly full/.test(await shoal('why -n shop')), 60_000)
      match(await shoal('restart -p shop app', 1), /nothing was stopped|1 node has a disk that is nearly full/)
      for (const line of ['why shop', 'why']) match(await shoal(line), /^Node peer-1:\n.*evicts containers/)
      for (const line of ['ps -a -p shop', 'volume list']) await shoal(line)
    } finally {
      rmSync(filler)
    }
  })

  it('the end of a project', async () => {
    await shoal('undeploy shop')
    await shoal('undeploy shop --volumes --yes')
    match(await shoal('volume deleted'), /shop\/data/)
    match(await shoal('rollback -p nothing', 1), /: shoal undo$/m)
  })
})
