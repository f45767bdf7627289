// On a real node: a database is stopped only for a successor that can start, and never runs beside that successor.
import { deepEqual, doesNotMatch, equal, match, notEqual } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder, writeFiles } from '../../support/projects/folders.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
const log = '/var/lib/postgresql/data/log'

describe('e2e / sites / successors', function () {
  this.timeout(400_000)
  const folder = projectFolder({})
  let cluster: TestCluster

  /** It ignores SIGTERM, so it writes until its grace period is over. */
  function compose(name: string, changes: object = {}): void {
    const service = {
      image: 'busybox',
      restart: 'always',
      stop_grace_period: '3s',
      command: ['sh', '-c', `while :; do echo ${name} >> ${log}; sleep 0.2; done`],
      volumes: ['/var/lib/shop-db:/var/lib/postgresql/data'],
      deploy: { placement: { constraints: ['node.hostname==peer-1'] } },
    }
    writeFiles(folder, JSON.stringify({ services: { [name]: { ...service, ...changes } } }))
  }

  async function shoal(line: string, status = 0, kubeconfig = cluster.kubeconfig): Promise<string> {
    const environment = { ...process.env, SHOAL_HOME: join(folder, '../home'), KUBECONFIG: kubeconfig }
    const result = await run('env', ['-C', folder, launcher, ...line.split(' ')], environment, undefined, 200_000)
    const printed = result.stderr + result.stdout
    process.stdout.write(`${line}\n${printed}`.replaceAll(/^(?=.)/gm, '        '))
    equal(result.status, status, printed)
    return printed
  }
  const kubectl = async (line: string): Promise<string> =>
    (await cluster.kubectl.ok(['-n', 'shop', ...line.split(' ')])).trim()
  const podNames = (): Promise<string> => kubectl('get pods -o name')

  async function refused(line: string, reason: RegExp, kubeconfig?: string): Promise<void> {
    const before = await podNames()
    const printed = await shoal(line, 1, kubeconfig)
    match(printed, /nothing was stopped/)
    match(printed, reason)
    equal(await podNames(), before)
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    compose('db')
    await shoal('deploy')
  })
  after(() => cluster?.purge())

  it('renames it and undoes that with one writer at a time', async () => {
    compose('pg')
    await shoal('deploy --yes')
    match(await shoal('undo deployment/db -n shop --yes --force', 1), /runs a database on the same files/)
    await shoal('undo --yes')
    await kubectl('rollout status deployment/db')
    deepEqual((await kubectl(`exec deployment/db -- uniq ${log}`)).split('\n'), ['db', 'pg', 'db'])
  })

  it('keeps it running on a cordoned node, also for a user who cannot see nodes', async () => {
    await kubectl('create serviceaccount ci')
    await kubectl('create rolebinding ci --clusterrole=edit --serviceaccount=shop:ci')
    const config = JSON.parse(await kubectl('config view --minify --flatten -o json'))
    config.users[0].user = { token: await kubectl('create token ci') }
    const limited = join(folder, '../limited')
    writeFileSync(limited, JSON.stringify(config))
    compose('db', { environment: { VERSION: '2' } })
    doesNotMatch(await shoal('deploy', 0, limited), /pulling|stops before/)
    compose('db', { environment: { VERSION: '3' } })
    // Undo reverts the last change of a person, not that of a service account.
    await shoal('deploy')
    compose('db', { environment: { VERSION: '4' } })
    await kubectl('cordon peer-1')
    for (const line of ['deploy', 'restart', 'rollback', 'undo deployment/db -n shop --yes'])
      await refused(line, /were unschedulable/)
    await refused('deploy', /were unschedulable/, limited)
    await kubectl('uncordon peer-1')
    await eventually('the taint to go', async () => (await kubectl('get nodes -o jsonpath={..taints}')) === '')
  })

  it('pulls a new image first, and keeps it running if that fails', async () => {
    compose('db', { image: '127.0.0.1:1/missing' })
    await refused('deploy --timeout 20', /its image cannot be pulled/)
    const before = await podNames()
    compose('db', { image: 'nginx' })
    match(await shoal('deploy'), /pulling its image before the old container stops/)
    notEqual(await podNames(), before)
    doesNotMatch(await podNames(), /trial/)
  })
})
