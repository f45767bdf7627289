// Invitations by the command: what is asked of the daemon and what is printed.
import { deepEqual, equal, match } from 'node:assert/strict'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / token', () => {
  let command: TestCommand
  beforeEach(() => { command = new TestCommand() })
  afterEach(() => command.end())

  it('create sends its terms and prints the invitation alone', async () => {
    const asked: unknown[] = []
    await command.serve({ 'POST /tokens': async ({ body }) => (asked.push(await body()), { invitation: 'shoal1.x' }) })
    deepEqual(await command.ask('token', 'create'), { status: 0, out: ['shoal1.x'], err: [] })
    await command.ask('token', 'create', '--uses', '5', '--ttl', '60', '--witness')
    deepEqual(asked, [{ uses: 1, ttlSeconds: 86_400, role: 'peer' }, { uses: 5, ttlSeconds: 60, role: 'witness' }])
    equal((await command.ask('token', 'create', '--uses', '0')).status, 2)
  })

  it('create invites guests; nobody is both witness and guest', async () => {
    const asked: unknown[] = []
    await command.serve({ 'POST /tokens': async ({ body }) => (asked.push(await body()), { invitation: 'shoal1.x' }) })
    await command.ask('token', 'create', '--guest')
    const { status, err } = await command.ask('token', 'create', '--guest', '--witness')
    equal(status, 2)
    match(err[0] ?? '', /--witness --guest: expected one of the two/)
    deepEqual(asked, [{ uses: 1, ttlSeconds: 86_400, role: 'guest' }])
  })

  it('create says to a person how long it holds, and what comes next', async () => {
    await command.serve({ 'POST /tokens': () => Promise.resolve({ invitation: 'shoal1.x' }) })
    const { out, err } = await command.watched('token', 'create', '--uses', '3')
    deepEqual(out, ['shoal1.x'])
    match(err.join('\n'), /^It lets in 3 machines until \d{4}-\S+Z\. Type there: shoal join /)
  })

  it('list shows a table of those that hold, delete names what is void', async () => {
    const deleted: string[] = []
    await command.serve({
      'GET /tokens': () => Promise.resolve([
        { id: '3f2a9c', expires: '2126-06-01T00:00:00Z', usesLeft: 2, role: 'guest' }, { id: 'usedup', expires: '2126-06-01T00:00:00Z', usesLeft: 0, role: 'peer' },
        { id: 'toolate', expires: '2026-06-01T00:00:00Z', usesLeft: 1, role: 'peer' },
      ]),
      'DELETE /tokens/*': ({ argument }) => Promise.resolve(void deleted.push(argument)),
    })
    deepEqual((await command.ask('token', 'list')).out, ['ID       EXPIRES                USES LEFT   ROLE', '3f2a9c   2126-06-01T00:00:00Z   2           guest'])
    deepEqual((await command.ask('token', 'delete', '3f2a9c')).out, ['invitation 3f2a9c is void'])
    deepEqual(deleted, ['3f2a9c'])
  })
})
