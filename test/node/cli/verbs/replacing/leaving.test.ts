// What `shoal leave` asks of the daemon, and that it reopens a node that stays.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type DrainReport, fieldOf } from '../../../../../node/base/control.ts'
import { voteNeeded } from '../../../../../node/peer/errors.ts'
import { TestCommand } from '../../../../support/cli/command.ts'

const waiting = (limitMs: number): DrainReport => ({ waits: [{ what: 'a Pod', limitMs }] })

describe('cli / leave', () => {
  let command: TestCommand
  let asked: unknown[]
  beforeEach(() => {
    command = new TestCommand()
    asked = []
  })
  afterEach(() => command.end())

  const serve = (answer: (step: unknown) => DrainReport, leave = () => Promise.resolve()): Promise<void> =>
    command.serve({
      'POST /leave/drain': async ({ body }) => {
        asked.push(fieldOf(await body(), 'step'))
        return { serving: [], ...answer(asked.at(-1)) }
      },
      'POST /leave': () => {
        asked.push('leave')
        return leave()
      },
    })

  it('says once what it waits for, and leaves after that', async () => {
    await serve(() => (asked.length < 4 ? waiting(600_000) : {}))
    match((await command.ask('leave')).out.join('\n'), /^.*waiting for a Pod\nthis node has left the cluster$/)
    deepEqual(asked, ['check', 'proceed', 'proceed', 'proceed', 'leave'])
  })

  it('stops at an obstacle, unless it is forced', async () => {
    await serve(() => ({ obstacles: ['no other node'] }))
    match((await command.ask('leave')).err.join('\n'), /no other node[^]*SHOAL_NODE_STAYS/)
    equal((await command.ask('leave', '--force')).status, 0)
    deepEqual(asked, ['check', 'leave'])
  })

  it('cancels when a wait lasts too long', async () => {
    await serve(() => waiting(0))
    match((await command.ask('leave')).err.join('\n'), /timed out waiting for a Pod/)
    deepEqual(asked, ['check', 'proceed', 'proceed', 'cancel'])
  })

  it('cancels when its terminal is closed', async () => {
    await serve((step) => {
      if (step === 'proceed') process.emit('SIGHUP')
      return {}
    })
    deepEqual([(await command.ask('leave')).status, asked], [1, ['check', 'proceed', 'cancel']])
  })

  it('cancels when the removal is refused', async () => {
    await serve(
      () => ({}),
      () => Promise.reject(voteNeeded.make({ name: 'old' })),
    )
    deepEqual([(await command.ask('leave')).status, asked], [1, ['check', 'proceed', 'leave', 'cancel']])
  })
})
