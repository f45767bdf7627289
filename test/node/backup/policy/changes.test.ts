// A change that protects less names what is left out, and a single backup does not protect less than the policy.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { checkPolicyLevel } from '../../../../node/backup/policy.ts'
import { besidePolicy, selectionIn } from '../../../../node/backup/volumes/selection.ts'
import { backupPolicyLevel } from '../../../../protocol/base/levels.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const fields = { to: '/nas', every: '1d', keep: '30', volumes: 'true', 'host-folders': 'true', exclude: '/srv/films' }
const sources = ['shop/orders', 'shop/media', '/srv/uploads', '/srv/films'].map((name) => ({
  name,
  node: 'a',
  namespaces: ['shop'],
}))
const backup = { to: '/nas', every: '1d', saved: '2026-01-01T00:00:00Z', name: 'a.backup', volumes: 3 }

describe('backup / policy / changes', () => {
  let command: TestCommand
  let sent: unknown[]
  const routes = {
    'GET /status': () => Promise.resolve({ backup }),
    'POST /backup/sources': () => Promise.resolve(sources),
    'PUT /backup/schedule': async ({ body }: { body(): Promise<unknown> }) => void sent.push(await body()),
  }
  beforeEach(() => {
    command = new TestCommand()
    sent = []
  })
  afterEach(() => command.end())

  for (const [flags, change, named] of [
    ['--no-host-folders', { 'host-folders': '' }, '/srv/uploads'],
    [
      '--no-volumes',
      { volumes: '', 'trial-start': '' },
      'shop/orders, shop/media, /srv/uploads, built or loaded images',
    ],
    ['--exclude shop/media', { exclude: 'shop/media' }, 'shop/media'],
    ['--exclude shop/orders/logs', { exclude: 'shop/orders/logs' }, '/logs in shop/orders'],
    ['--keep 40', { keep: 40 }, undefined],
  ] as const) {
    it(`${flags} sends only that, and names ${named ?? 'nothing'}`, async () => {
      const policy = { fields, isSealed: true, isRequested: false, held: [] }
      await command.serve({ ...routes, 'GET /backup/policy': () => Promise.resolve({ policy }) })
      const { status, err } = await command.ask('backups', 'policy', ...flags.split(' '))
      deepEqual([status, sent], [0, [{ fields: change }]])
      equal(/Later backups leave out (.*)\.$/m.exec(err.join('\n'))?.[1], named)
    })
  }

  it('names the last backups of removed data when their time is shortened', async () => {
    const held = [{ name: 'old.backup', data: ['blog/posts'], until: backup.saved }]
    await command.serve({ ...routes, 'GET /backup/policy': () => Promise.resolve({ policy: { fields, held } }) })
    const said = async (time: string) => (await command.ask('backups', 'policy', '--keep-removed', time)).err.join()
    match(await said('0'), /old\.backup, the last backup with blog\/posts, is deleted sooner/)
    equal((await said('100d')).includes('old.backup'), false)
  })

  it('sends no change to a daemon of 0.3.0 that would drop the volumes, or ignore a field', async () => {
    await command.serve(routes)
    for (const line of ['backup /nas --every 1d', 'backup /nas --every 1d --no-volumes --at 03:00', 'backup --now'])
      match((await command.ask(...line.split(' '))).err.join('\n'), /shoal upgrade/, line)
    deepEqual(sent, [])
    match((await command.ask('backup', '/nas', '--every', '1d', '--no-volumes')).err.join('\n'), /resets the settings/)
    deepEqual(sent, [{ fields: { to: '/nas', every: '1d', keep: 30 } }])
  })

  it('stores no field that a node of 0.3.0 would ignore', () => {
    checkPolicyLevel(fields, backupPolicyLevel - 1)
    for (const name of [
      'at',
      'time-zone',
      'keep-daily',
      'keep-weekly',
      'keep-monthly',
      'keep-yearly',
      'keep-removed',
    ]) {
      throws(() => checkPolicyLevel({ ...fields, [name]: '1' }, backupPolicyLevel - 1), /an older Shoal/)
      checkPolicyLevel({ ...fields, [name]: '1' }, backupPolicyLevel)
    }
  })

  it("gives a single backup the policy's host folders unless it says otherwise, and never fewer volumes", () => {
    const policy = selectionIn({ ...fields, exclude: '/srv/films\nshop/media' })
    deepEqual(besidePolicy(undefined, policy), { withFolders: true, exclude: ['/srv/films'], acceptsLive: false })
    deepEqual(besidePolicy({ 'host-folders': 'false' }, policy), selectionIn())
    deepEqual(besidePolicy({ 'host-folders': 'true' }, policy).exclude, [])
  })
})
