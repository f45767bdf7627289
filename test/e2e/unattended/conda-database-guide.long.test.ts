// The guide "Maintain a database", typed as it stands, with real servers of PostgreSQL 17 and 18 on a real node.
import { deepEqual, doesNotMatch, equal, match, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { missingLines, pageBlocks, Shell } from '../../support/docs/start-page.ts'
import { eventually } from '../../support/eventually.ts'
import { postgresVersionImage } from '../../support/images/postgres-versions.ts'
import { projectFolder } from '../../support/projects/folders.ts'

const root = join(import.meta.dirname, '../../..')
const page = readFileSync(join(root, 'docs/databases.md'), 'utf8')
const yamlBlock = /^```yaml\n([^]*?)^```$/gm
const [oldFile = '', newFile = ''] = [...page.matchAll(yamlBlock)].map(([, body]) => body)
const blocks = pageBlocks(page.replaceAll(yamlBlock, ''))

/** The application, which the guide leaves out. */
const web = `services:
  web:
    image: postgres:17
    restart: always
    stop_grace_period: 1s
    command: [sleep, '99999']
    environment: { PGHOST: db, PGUSER: postgres, PGPASSWORD: "\${DB_PASSWORD:?}" }
    depends_on: [db]
`

describe('e2e / unattended / maintain a database', function () {
  this.timeout(400_000)
  this.bail(true)
  const folder = projectFolder({ '.env': 'DB_PASSWORD=old-secret\n', 'compose.override.yaml': web })
  const untyped = [...blocks]
  let cluster: TestCluster
  let shell: Shell
  /** The node's /var/lib, on a small disk of its own. */
  let disk: string

  const compose = (text: string): void => writeFileSync(join(folder, 'compose.yaml'), text)
  /** The shell's own input holds the commands that follow. */
  async function type(commands: string): Promise<string> {
    const output = await shell.run(`{\n${commands}\n} < /dev/null`)
    process.stdout.write(`${commands}\n${output}`.replaceAll(/^(?=.)/gm, '        '))
    return output
  }
  async function typeNextBlock(): Promise<string> {
    const block = required(untyped.shift(), 'a block of the guide')
    const output = await type(block.commands)
    deepEqual(missingLines(block, output), [])
    return output
  }
  const query = async (sql: string): Promise<string> =>
    (await type(`shoal exec web psql -Atq -c "${sql}"`)).replace(/^Cluster: .*/, '').trim()
  const state = (): Promise<string> =>
    query("select current_setting('server_version_num')::int / 10000, string_agg(item, ',') from orders")

  before(async () => {
    const images = [await postgresVersionImage(17), await postgresVersionImage(18)]
    const [home, device] = [freshHome(), join(folder, '../disk')]
    disk = join(home, 'm1/lib')
    mkdirSync(disk, { recursive: true })
    execFileSync('mkfs.ext4', ['-q', '-m', '0', device, '3G'])
    execFileSync('mount', ['-o', 'loop,noinit_itable', device, disk])
    process.env['SHOAL_EVICTION_PRESSURE_TRANSITION_SECONDS'] = '5'
    cluster = await TestCluster.upIn(home, '--peers', '1')
    const path = `${root}:${process.env['PATH']}`
    const environment = {
      ...process.env,
      PATH: path,
      SHOAL_HOME: join(folder, '../home'),
      KUBECONFIG: cluster.kubeconfig,
    }
    shell = new Shell('the laptop', 'bash', [], environment)
    for (const image of images) await type(`shoal image load ${image}`)
    compose(oldFile)
    doesNotMatch(await type(`cd ${folder}; shoal deploy`), /warning/)
    await query("create table orders as select 'tea' as item")
  })
  after(async () => {
    shell?.end()
    await cluster?.shoal('down')
    if (disk !== undefined) execFileSync('umount', ['--lazy', disk])
    await cluster?.purge()
  })

  it('refuses the new version on the old volume, at either target, and restarts nothing', async () => {
    const started = await query('select pg_postmaster_start_time()')
    for (const file of [oldFile.replace(':17', ':18'), newFile.replaceAll('data-18', 'data')]) {
      compose(file)
      await rejects(type('shoal deploy --yes'), /PostgreSQL 17, which PostgreSQL 18 cannot open[^]*databases\.md/)
    }
    equal(await query('select pg_postmaster_start_time()'), started)
  })

  it('upgrades', async () => {
    await typeNextBlock()
    compose(newFile)
    equal((await typeNextBlock()).match(/ERROR/g)?.length, 1)
    await query("insert into orders values ('cake')")
    equal(await state(), '18|tea,cake')
  })

  it('goes back', async () => {
    await typeNextBlock()
    compose(oldFile)
    equal(await state(), '17|tea')
  })

  it('changes the password, and says that a rollback locks the application out', async () => {
    match(await typeNextBlock(), /warning: db gets another POSTGRES_PASSWORD/)
    equal(await state(), '17|tea')
    const said = await type('shoal rollback')
    match(said, /web: this changes PGPASSWORD[^]*locked out/)
    doesNotMatch(said, /-secret/)
    await rejects(state(), /password authentication failed/)
    await type('shoal deploy --yes')
  })

  it('cleans the volume of a database that was evicted from a full disk', async () => {
    const isTainted = async (): Promise<boolean> =>
      (await cluster.kubectl.ok(['get', 'nodes', '-o', 'jsonpath={..taints}'])).includes('disk-pressure')
    const { bavail, bsize } = statfsSync(disk)
    execFileSync('fallocate', ['--length', String(bavail * bsize - 500 * 1024 ** 2), join(disk, 'other-files')])
    // The node must have measured the volume before it grows, or else it blames no service.
    const grow = 'dd if=/dev/zero bs=1M count=100 >> /var/lib/postgresql/data/old.dump'
    await type(`for step in 1 2 3 4; do sleep 5; shoal exec db sh -c '${grow}' || true; done`)
    await eventually('the eviction', async () => /Unschedulable/.test(await type('shoal ps db')), 60_000)
    await rejects(type('shoal exec db true'), /db is not running[^]*shoal run/)
    equal(await isTainted(), true)
    await typeNextBlock()
    await eventually('the end of the disk pressure', async () => !(await isTainted()), 360_000)
    await typeNextBlock()
    equal(await state(), '17|tea')
    deepEqual(untyped, [])
  })
})
