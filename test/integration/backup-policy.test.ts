// The backup policy from the command line to the files, on one real peer: each setting stays until its flag changes it.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { copyFileSync, createReadStream, rmSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { backupName, madeMs } from '../../node/backup/places/names.ts'
import { headIn } from '../../node/backup/places/rollback.ts'
import { fieldsIn } from '../../node/backup/state/scheduled.ts'
import { secrets } from '../../node/client/resource-types.ts'
import { putJson } from '../../node/peer/records.ts'
import { BucketServer } from '../support/buckets/bucket-server.ts'
import { pinnedTo, project } from '../node/backup/folders/fixtures.ts'
import { eventually } from '../support/eventually.ts'
import { NodeBench } from './guards/benches/node.ts'
import { withSchedule } from './guards/benches/schedule.ts'
import { backupsIn } from './guards/table/state.ts'

const phrase = 'correct horse battery staple'

describe('backup policy', function () {
  this.timeout(120_000)
  const node = new NodeBench()
  let list: () => readonly string[]
  let to = ''
  let count = 0
  before(() => node.start())
  after(() => node.stop())
  beforeEach(async () => {
    await node.users.shoal('backup', '--every', 'never')
    list = backupsIn(node, `nas-${++count}`)
    to = join(node.users.folder, `nas-${count}`)
  })

  async function run(line: string): Promise<{ readonly status: number; readonly text: string }> {
    const words = line.split(' ')
    const command = words.splice(0, words[0] === 'backups' ? 2 : 1).join(' ')
    const { status, out, err } = await withSchedule(node, () => node.users.run(command, words, 'root'))
    return { status, text: [...err, ...out].join('\n') }
  }
  async function shoal(line: string): Promise<string> {
    const { status, text } = await run(line)
    equal(status, 0, text)
    return text
  }
  async function stored(): Promise<{ readonly [name: string]: string }> {
    const secret = await node.client.resource(secrets).get('shoal-backup', 'kube-system')
    return fieldsIn({ data: secret.data ?? {} })
  }

  it('keeps every setting whose flag is left out, and removes one only with its --no- flag', async () => {
    const data = '--volumes --host-folders --exclude /srv/films --allow-live --trial-start shop'
    const kept = '--keep 90 --keep-daily 7 --keep-weekly 4 --keep-monthly 12 --keep-yearly 2 --keep-removed 30d'
    await shoal(`backup ${to} --every 1d --at 3:30 --time-zone Asia/Tokyo ${kept} ${data} --passphrase-file passphrase`)
    const first = await stored()
    equal(Object.keys(first).length, 16)
    match(await shoal(`backup ${to} --every 12h`), /objects, volumes and host folders .* keep the last 90, 7 daily/)
    match(await shoal('backup --every 6h'), /\. A backup is made now\./)
    await shoal('backups policy --keep-daily 14')
    deepEqual(await stored(), { ...first, every: '6h', 'keep-daily': '14' })

    const shown = await shoal('backups policy')
    match(shown, /Schedule: +every 6h at 3:30 Asia\/Tokyo\n.*host folders\nExcluded: +\/srv\/films/)
    doesNotMatch(shown + (await shoal('backups policy --json')), /horse/)

    const removed = '--no-at --no-host-folders --no-exclude --no-allow-live --no-trial-start'
    match(await shoal(`backups policy ${removed}`), /No longer excluded: \/srv\/films/)
    equal((await run('backups policy --no-seal')).status, 2)
    match(await shoal('backups policy --no-volumes --no-seal'), /Later backups leave out built or loaded images/)
    const left = Object.keys(await stored()).filter((name) => !name.startsWith('keep'))
    deepEqual(left.toSorted(), ['every', 'time-zone', 'to'])
  })

  it('changes nothing for a mistake, or in a dry run', async () => {
    match((await run('backup --now')).text, /SHOAL_NO_BACKUP_POLICY/)
    match((await run('backups policy --keep 3')).text, /SHOAL_NO_BACKUP_POLICY/)
    await shoal(`backup ${to} --every 1d --at 03:00 --seal --passphrase-file passphrase`)
    const before = await stored()
    writeFileSync(join(node.users.folder, 'empty'), '')
    const mistakes = ['--at 24:00', '--at=', '--every 7h', '--time-zone Mars', '--keep 0', '--keep-daily x', '--to=']
    for (const flags of [...mistakes, '--keep-removed soon', '--host-folders', '--passphrase-file empty'])
      equal((await run(`backups policy ${flags}`)).status, 2, flags)
    for (const line of ['backup --now --keep 1', `backup ${to} --now`, 'backup --no-volumes', 'backup --at 03:00'])
      equal((await run(line)).status, 2, line)
    match(await shoal('backups policy --keep 1 --dry-run'), /retention was the last 30.*\n.*would save.* the last 1\./)
    deepEqual(await stored(), before)
  })

  it('backs up now without a passphrase, applies the retention, and fails if the backup does', async () => {
    await shoal(`backup ${to} --every 1d --keep 1 --keep-monthly 2 --volumes --passphrase-file passphrase`)
    const [first = ''] = list()
    const firstMs = madeMs(first) ?? 0
    const aged = (days: number) =>
      join(to, backupName(node.self.peer.identity.file.cluster, firstMs - days * 86_400_000))
    for (const days of [40, 80]) copyFileSync(first, aged(days))
    await eventually('the next second', () => Date.now() > firstMs + 2_000)
    const said = await shoal('backup --now')
    const [older, newest = '', ...others] = list().toSorted()
    deepEqual([older, others], [aged(40), []])
    ok(newest !== first && said.includes(`${basename(newest)} is there`), said)
    equal((await stored())['passphrase'], phrase)

    rmSync(to, { recursive: true })
    const { status, text } = await run('backup --now')
    equal(status, 1)
    match(text, /the backup failed: cannot list files/)
  })

  it('marks a single backup as incomplete if it lacks a host folder that the policy has not given up', async () => {
    const [deployment = {}] = Object.values(project('default', ['/srv/uploads'], [], pinnedTo('ant')))
    const key = '/registry/apps/deployments/default/app'
    const { agreed } = node.self.peer
    await agreed.commit({ conditions: [], writes: [putJson(key, deployment)] }, 10_000)
    async function leftOut(flags = ''): Promise<number | undefined> {
      await shoal(`backup ${to} --volumes --passphrase-file passphrase${flags}`)
      return (await headIn(createReadStream(list().toSorted().at(-1) ?? '')))?.leftOut
    }
    try {
      equal(await leftOut(), 1)
      await shoal(`backup ${to} --every 1d --volumes --host-folders --exclude /srv --passphrase-file passphrase`)
      equal(await leftOut(), undefined)
      const change = { stringData: { exclude: '/other' } }
      await node.client.resource(secrets).patch('shoal-backup', 'kube-system', change)
      deepEqual([await leftOut(' --no-host-folders'), await leftOut(' --exclude /srv')], [1, 1])
    } finally {
      await agreed.commit({ conditions: [], writes: [{ kind: 'delete', key }] }, 10_000)
    }
  })

  it("keeps a bucket's server and credentials until the location changes", async () => {
    const server = new BucketServer()
    await server.start()
    try {
      const stringData = { to: 's3://backups/home', every: '1d', ...server.environment, note: 'by hand' }
      const metadata = { namespace: 'kube-system', name: 'shoal-backup' }
      await node.client.resource(secrets).create({ metadata, stringData })
      await shoal('backup s3://backups/home --every 2d')
      deepEqual(await stored(), { ...stringData, every: '2d' })
      doesNotMatch(await shoal('backups policy --json'), /ACCESS_KEY/)
      match(await shoal(`backups policy --to ${to}`), /The backups in s3:\/\/backups\/home stay there/)
      deepEqual(await stored(), { to, every: '2d', note: 'by hand' })
    } finally {
      await server.stop()
    }
  })
})
