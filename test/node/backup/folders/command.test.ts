// What `shoal backup --volumes` asks of the daemon, from a script and from a terminal.
import { deepEqual, equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fieldOf } from '../../../../node/base/control.ts'
import type { ControlRoutes } from '../../../../node/control/control-server.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { run } from '../../../support/clusters/cluster.ts'

const sources = ['/srv/db', '/srv/films'].map((name) => ({ name, node: 'a', namespaces: ['shop'], sizeBytes: 2e9 }))

describe('backup / folders / command', () => {
  let command: TestCommand
  let args: readonly string[]
  let selections: unknown[]
  const older: ControlRoutes = {
    'POST /backup/volumes': async ({ body }) => {
      selections.push(fieldOf(await body(), 'selection'))
      return { name: 'one.backup', sizeBytes: 1, objects: 1, newest: '', volumes: [], lacks: [] }
    },
  }
  const current: ControlRoutes = { ...older, 'POST /backup/sources': async () => sources }
  beforeEach(() => {
    command = new TestCommand()
    selections = []
    const words = join(command.directory, 'words')
    writeFileSync(words, 'four words that nobody says')
    args = ['backup', command.directory, '--volumes', '--passphrase-file', words]
  })
  afterEach(() => command.end())

  it('sends no exclusion to a daemon that would ignore it', async () => {
    await command.serve(older)
    match((await command.ask(...args, '--exclude', 'shop/media')).err.join(), /older Shoal/)
    equal((await command.ask(...args)).status, 0)
    deepEqual(selections, [undefined])
  })

  it('warns of a pattern that matches nothing, and saves nothing in a dry run', async () => {
    await command.serve(current)
    match((await command.ask(...args, '--dry-run', '--exclude', '/srv/flims')).err.join(), /flims matches no/)
    deepEqual(selections, [])
  })

  it('shows the sizes in a terminal, and leaves out what is typed', async () => {
    await command.serve(current)
    const line = ['./shoal', ...args, '--data-dir', command.directory].join(' ')
    const { stdout } = await run('script', ['-qec', line, '/dev/null'], command.context.environment, '2\n')
    match(stdout, /2 +\/srv\/films +shop +a +2.* GB/)
    deepEqual(selections, [{ 'host-folders': 'true', exclude: '/srv/films' }])
  }).timeout(60_000)
})
