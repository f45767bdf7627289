// An owner's first day on a real node: the advice that the commands give, and how it ends when it is followed.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Protection, protectionPath } from '../../../node/base/findings/protection.ts'
import { printed } from '../../support/buckets/keepers.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { projectFolder, writeFiles } from '../../support/projects/folders.ts'

const compose = `
services:
  db:
    image: busybox
    restart: always
    command: sh -c 'echo row | tee /data/rows /files/rows; exec sleep 9999'
    volumes: ["data:/data", "/var/lib/uploads:/files"]
volumes: { data: }
`

describe('e2e / sites / advice', function () {
  this.timeout(300_000)
  const folder = projectFolder({})
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
  })
  after(() => cluster?.purge())

  const shoal = async (...args: readonly string[]): Promise<string> => printed(await cluster.shoal(...args))
  const protection = async (): Promise<Protection> =>
    JSON.parse(await cluster.kubectl.ok(['get', '--raw', protectionPath]))
  const states = async () => (await protection()).projects[0]?.data.map(({ state, savedMs }) => savedMs && state)

  it('ends only the first deployment with the command that backs it up', async () => {
    writeFiles(folder, compose)
    const line = /no backup \(data, peer-1:\/var\/lib\/uploads\).*shoal backup .* --volumes --host-folders`\n$/
    match((await cluster.shoal('deploy', folder)).stderr, line)
    match((await cluster.shoal('deploy', folder)).stderr, /shop is up to date\n$/)
  })

  it('names what is unprotected with exit status 0, and only to administrators', async () => {
    await shoal('notify', 'add', 'http://127.0.0.1:2599/ping', '--every', '1m', '--name', 'watcher')
    await cluster.shoal('notify', 'test')
    const kubeconfig = join(folder, '../pipeline')
    writeFileSync(kubeconfig, await shoal('user', 'add', 'pipeline', '--role', 'view', '-n', 'shop', '--for', '1d'))
    for (const verb of ['why', 'doctor'])
      match(
        await shoal(verb),
        /\[backup.shop\].*\n.*\[no-receiver\].*\n.*watcher has been failing.*\n.*pipeline expires/,
      )
    doesNotMatch(await shoal('why', '--kubeconfig', kubeconfig), /advice/)
    match((await cluster.shoal('dismiss', 'no-receiver', '--kubeconfig', kubeconfig)).stderr, /needs an administrator/)
  })

  it('dismisses advice, and shows it again', async () => {
    for (const id of ['backup.shop', 'no-receiver']) await shoal('dismiss', id)
    doesNotMatch(await shoal('why', '--json'), /no-backup|no-receiver/)
    await shoal('dismiss', 'backup.shop', '--undo')
    match(await shoal('dismiss'), /^\[no-receiver\].*\n$/)
    match(await shoal('why', '-n', 'shop'), /\[backup.shop\].*\n.*shoal dismiss ID/)
    match((await cluster.shoal('dismiss', 'other')).stderr, /an ID that/)
  })

  it('knows of manual and scheduled backups, their trial restore, and their failure', async () => {
    const place = join(cluster.home, 'backups')
    const words = join(folder, '../words')
    mkdirSync(place)
    writeFileSync(words, 'four words that nobody says')
    const backup = ['backup', place, '--volumes', '--host-folders', '--passphrase-file', words]
    await shoal(...backup)
    deepEqual(await states(), ['manual', 'manual'])
    await shoal(...backup, '--every', '1d', '--on-peers')
    deepEqual(await states(), ['scheduled', 'scheduled'])
    await eventually('the trial', async () => (await protection()).projects[0]?.restoredMs !== undefined, 120_000)
    await cluster.kubectl.ok([
      'patch',
      'secret/shoal-backup',
      '-n',
      'kube-system',
      '-p',
      '{"stringData":{"to":"/gone"}}',
    ])
    await eventually('the failure', async () => (await protection()).projects[0]?.data[0]?.state === 'failing', 120_000)
  })
})
