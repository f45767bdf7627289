// shoal backup and shoal restore by the command: where files go, what people are told, and that nothing is set back
// without a yes.
import { deepEqual, equal, match } from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { type BackupStatus, passphraseHeader, type RestoreReport } from '../../../../node/base/control.ts'
import { BucketServer } from '../../../support/buckets/bucket-server.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const about = { cluster: 'c-1', revision: 7, objects: 1, made: '2026-01-02T03:04:05Z', newest: '2026-01-02T03:04:04Z' }
const entry = {
  key: '/registry/core/configmaps/default/a',
  revision: 3,
  value: Buffer.from('{"metadata":{}}'),
  isEncrypted: false,
}
const report = (more: Partial<RestoreReport> = {}): RestoreReport => ({
  made: about.made,
  isOther: false,
  asks: false,
  counts: { made: 2, changed: 0, kept: 5 },
  lines: ['+ core/configmaps default/a', '+ core/configmaps default/b'],
  notes: [],
  failed: [],
  ...more,
})

describe('cli / verbs / backup and restore', () => {
  let command: TestCommand
  let asked: { readonly query: string; readonly passphrase: unknown; readonly bytes: number }[]
  let saved: unknown[]
  let answer: RestoreReport
  let isBroken: boolean
  beforeEach(async () => {
    command = new TestCommand()
    asked = []
    saved = []
    answer = report()
    isBroken = false
    async function* broken(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
      yield* content
      throw new RangeError('gone')
    }
    await command.serve({
      'POST /backup': async ({ body }) => {
        const wish = (await body()) as { passphrase?: string }
        saved.push(wish)
        const content = writeBackup(
          about,
          [entry],
          wish.passphrase === undefined ? undefined : { passphrase: wish.passphrase },
        )
        return Readable.from(isBroken ? broken(content) : content, { objectMode: false })
      },
      'POST /backup/volumes': async ({ body }) => {
        saved.push(await body())
        const volumes = [{ claim: 'shop/orders', at: about.made, sizeBytes: 5_000 }]
        return {
          name: 'one.backup',
          sizeBytes: 1,
          objects: 1,
          newest: about.newest,
          volumes,
          lacks: ['shop/logs (its node beta is gone)'],
        }
      },
      'GET /restore/volumes': async () => [{ claim: 'shop/logs', peer: 'alpha', failure: 'The disk is full' }],
      'POST /restore': async ({ query, headers, stream }) => {
        asked.push({
          query: [...query.keys()].join(),
          passphrase: headers?.[passphraseHeader],
          bytes: (await buffer(stream)).length,
        })
        return answer
      },
    })
  })
  afterEach(() => command.end())
  const path = (name: string): string => join(command.directory, name)

  it('saves into a file or a folder, and says what opens it', async () => {
    const { status, out } = await command.ask('backup', path('home.backup'))
    equal(status, 0)
    match(
      out.join('\n'),
      /^1 object as of 2026-01-02T03:04:04Z are in .*home\.backup \(1 kB\)\nOnly this cluster can decrypt its Secrets/,
    )
    match(readFileSync(path('home.backup'), 'latin1'), /^shoal-backup 1\n/)
    await command.ask('backup', command.directory)
    equal(readdirSync(command.directory).filter((name) => /^shoal-c1-\d{4}-.*Z\.backup$/.test(name)).length, 1)
  })

  it('seals by the passphrase of a file', async () => {
    writeFileSync(path('words'), 'four words that nobody says\n')
    const { out } = await command.ask('backup', path('sealed.backup'), '--keys', '--passphrase-file', path('words'))
    deepEqual(saved, [{ passphrase: 'four words that nobody says', keys: true }])
    match(out.join('\n'), /with the passphrase/)
    await command.ask('restore', path('sealed.backup'), '--passphrase-file', path('words'))
    equal(asked[0]?.passphrase, encodeURIComponent('four words that nobody says'))
    match(
      (await command.ask('restore', path('sealed.backup'))).err.join('\n'),
      /an interactive terminal, or --passphrase-file/,
    )
  })

  it('leaves the file that was there when the daemon breaks off', async () => {
    writeFileSync(path('home.backup'), 'good')
    isBroken = true
    const { status, err } = await command.ask('backup', path('home.backup'))
    deepEqual([status, readFileSync(path('home.backup'), 'utf8')], [1, 'good'])
    match(err.join('\n'), /the transfer from the daemon was interrupted, and nothing was saved/)
  })

  it('restores nothing through a daemon that would ignore a flag', async () => {
    await command.ask('backup', path('home.backup'))
    for (const flag of ['--rehearse', '--replace']) {
      const { status, err } = await command.ask('restore', path('home.backup'), flag)
      deepEqual([status, asked], [1, []])
      match(err.join('\n'), new RegExp(`runs a version that has no restore ${flag}`))
    }
  })

  it('restores a file, and the newest one of a folder', async () => {
    await command.ask('backup', path('shoal-2026-01-01T00-00-00Z.backup'))
    await command.ask('backup', path('shoal-2026-01-02T00-00-00Z.backup'))
    writeFileSync(path('shoal-2026-01-01T00-00-00Z.backup'), '')
    const { status, out } = await command.ask(
      'restore',
      command.directory,
      '--namespace',
      'shop',
      '--selector',
      'app=web',
    )
    deepEqual(
      [status, out],
      [
        0,
        [
          'Backup of 2026-01-02T03:04:05Z',
          '2 objects came back, 0 were set back to what they were, 5 stayed as they are',
        ],
      ],
    )
    deepEqual(
      [asked[0]?.query, asked[0]?.bytes],
      ['namespace,selector,newest', readFileSync(path('shoal-2026-01-02T00-00-00Z.backup')).length],
    )
    deepEqual(
      (await command.ask('restore', path('shoal-2026-01-02T00-00-00Z.backup'), '--dry-run')).out.slice(1, 3),
      answer.lines,
    )
    match((await command.ask('restore', path('missing'))).err.join('\n'), /in \S+\/missing: there is no such file/)
  })

  it('asks before it sets objects back', async () => {
    await command.ask('backup', path('home.backup'))
    answer = report({
      asks: true,
      counts: { made: 1, changed: 1, kept: 5 },
      lines: ['+ core/configmaps default/a', '~ core/configmaps default/b (data.x)'],
    })
    const { status, out, err } = await command.ask('restore', path('home.backup'))
    equal(status, 2)
    deepEqual(out.slice(1), [
      '~ core/configmaps default/b (data.x)',
      '1 object would come back, 1 would be set back to what they were, 5 stay as they are',
    ])
    match(err.join('\n'), /a terminal for confirmation, or --yes/)
    answer = report({ failed: ['core/pods shop/x: no room'] })
    equal((await command.ask('restore', path('home.backup'), '--yes')).status, 1)
    deepEqual(
      asked.map(({ query }) => query),
      ['', 'change'],
    )
  })

  it('sets a schedule for the peers, with what opens the bucket, and says how the first backup went', async () => {
    const set: unknown[] = []
    let backup: BackupStatus = { to: '/nas', every: '6h', saved: about.made, name: 'first.backup', sizeBytes: 5_000 }
    const scheduled = new TestCommand()
    try {
      await scheduled.serve({
        'PUT /backup/schedule': async ({ body }) => void set.push(await body()),
        'DELETE /backup/schedule': () => Promise.resolve(set.push('ended')),
        'GET /status': () => Promise.resolve({ backup }),
      })
      const first = await scheduled.ask('backup', '/nas', '--every', '6h', '--keep', '7')
      deepEqual([first.status, set], [0, [{ fields: { to: '/nas', every: '6h', keep: 7 } }]])
      equal(first.out[1], 'first.backup is there (5 kB)')
      backup = { to: '/nas', every: '1d', failed: about.made, reason: 'the disk is full' }
      const failed = await scheduled.ask('backup', '/nas', '--every', '1d')
      equal(failed.status, 1)
      match(failed.err.join('\n'), /the first backup failed: the disk is full/)
      equal((await scheduled.ask('backup', '/nas', '--every', 'often')).status, 2)
      await scheduled.ask('backup', '--every', 'never')
      equal(set.at(-1), 'ended')
    } finally {
      await scheduled.end()
    }
  })

  it('does not call a backup whole that lacks a volume, and saves volumes only where they can lie', async () => {
    writeFileSync(path('words'), 'four words that nobody says\n')
    const withVolumes = (target: string) =>
      command.ask('backup', target, '--volumes', '--passphrase-file', path('words'))
    const { status, out } = await withVolumes(command.directory)
    deepEqual(saved, [{ fields: { to: command.directory }, passphrase: 'four words that nobody says', keys: false }])
    deepEqual(
      [status, out.slice(1)],
      [
        1,
        [
          `  with the data of shop/orders as of ${about.made} (5 kB)`,
          '  WITHOUT the data of shop/logs (its node beta is gone)',
          'The backup is incomplete: it lacks 1 of 2 volumes.',
        ],
      ],
    )
    for (const target of ['-', path('home.backup')])
      match((await withVolumes(target)).err.join('\n'), /an existing folder or a bucket, since --volumes/)
  })

  it('says beforehand which data would come back, waits for it, and fails if a volume cannot be filled', async () => {
    await command.ask('backup', path('home.backup'))
    answer = report({
      volumes: [
        { claim: 'shop/orders', at: about.made },
        { claim: 'shop/logs', at: about.newest, lack: 'its node beta is gone' },
      ],
    })
    match(
      (await command.ask('restore', path('home.backup'), '--dry-run')).out.join('\n'),
      /shop\/orders would get its data as of .*\nshop\/logs would .* nothing newer: its node beta is gone/,
    )
    const { status, out } = await command.ask('restore', path('home.backup'))
    match(out.join('\n'), /does not repeat a completed migration.*shoal run/)
    deepEqual(
      [status, out.slice(-2)],
      [
        1,
        [
          'shop/orders has its data',
          'shop/logs does not have its data yet; it is tried again on alpha. The disk is full',
        ],
      ],
    )
  })

  it('goes to a bucket and back', async () => {
    const server = new BucketServer()
    await server.start()
    const kept = { ...process.env }
    Object.assign(process.env, server.environment)
    try {
      match(
        (await command.ask('backup', 's3://backups/home')).out.join('\n'),
        /are in shoal-.*\.backup in s3:\/\/backups\/home/,
      )
      equal((await command.ask('restore', 's3://backups/home')).status, 0)
      equal((await command.ask('restore', `s3://backups/${[...server.objects.keys()][0]}`)).status, 0)
      deepEqual(
        asked.map(({ bytes }) => bytes > 0),
        [true, true],
      )
    } finally {
      process.env = kept
      await server.stop()
    }
    equal(existsSync(path('home')), false)
  })
})
