// The command that upgrades all machines: it sends the package, tells of each machine, and ends as the upgrade does.
import { deepEqual, equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import type { UpgradeStatus } from '../../../../node/base/control.ts'
import { defaultProcessor } from '../../../../node/cli/verbs/upgrade.ts'
import { TestCommand } from '../../../support/cli/command.ts'

describe('cli / verbs / upgrade', () => {
  let command: TestCommand
  beforeEach(() => {
    command = new TestCommand()
  })
  afterEach(() => command.end())

  const status = (over: boolean, standing: string, more: Partial<UpgradeStatus> = {}): UpgradeStatus => ({
    id: 'w',
    version: '2.0.0',
    aim: 'forward',
    over,
    machines: [{ name: 'alpha', standing, failed: false }],
    ...more,
  })

  /** Serves an upgrade that stands like this at each look, the last for ever. */
  const serve = async (...steps: readonly UpgradeStatus[]): Promise<string[]> => {
    const sent: string[] = []
    let turn = 0
    await command.serve({
      'GET /upgrade/may': () => Promise.resolve({}),
      'POST /upgrade': async ({ stream }) => ({ version: '2.0.0', machines: sent.push(await text(stream)) }),
      'POST /upgrade/abort': () => Promise.resolve(sent.push('abort')),
      'GET /upgrade': () => Promise.resolve({ upgrade: steps[Math.min(turn++, steps.length - 1)] }),
    })
    return sent
  }
  const file = (): string => {
    writeFileSync(join(command.directory, 'shoal.tar.gz'), 'PACKAGE')
    return join(command.directory, 'shoal.tar.gz')
  }

  it('sends the file, and says each change once', async function () {
    this.timeout(10_000)
    const sent = await serve(
      status(false, 'fetches the package'),
      status(false, 'fetches the package'),
      status(true, 'runs the new version'),
    )
    const { status: exit, out } = await command.ask('upgrade', file())
    deepEqual(
      [exit, sent, out.map((line) => line.replace(/^ *[\d.]+ s {2}/, ''))],
      [
        0,
        ['PACKAGE'],
        [
          'the package of version 2.0.0 is uploaded; the upgrade continues if you stop this command',
          'alpha fetches the package',
          'alpha runs the new version',
          'all machines run version 2.0.0',
        ],
      ],
    )
  })

  it('names machines that need a package for their own processor', async () => {
    await serve(status(true, 'runs the new version', { otherProcessors: [{ name: 'pi', processor: 'arm64' }] }))
    const { status: exit, out } = await command.ask('upgrade', file())
    equal(exit, 0)
    match(out.at(-2) ?? '', /^pi \(arm64\): not upgraded.*shoal bundle/)
    equal(out.at(-1), 'all others run version 2.0.0')
  })

  it('packs for a processor that the cluster has, and refuses an unknown one', async () => {
    equal(defaultProcessor('arm64', ['x64']), 'x64')
    equal(defaultProcessor('arm64', ['x64', 'arm64']), 'arm64')
    equal(defaultProcessor('arm64'), 'arm64')
    await serve()
    match((await command.ask('upgrade', '--arch', 'riscv')).err.join(' '), /amd64 or arm64/)
  })

  it('an upgrade that went back is a failure, and says why', async () => {
    await serve(status(true, 'runs the version that it had', { aim: 'back', why: 'alpha: it broke' }))
    const { status: exit, err } = await command.ask('upgrade', file())
    equal(exit, 1)
    match(err.join(' '), /alpha: it broke.*SHOAL_UPGRADE_WENT_BACK/)
  })

  it('shows how far it is, and aborts', async () => {
    const sent = await serve(
      status(false, 'is being upgraded', { waitsFor: 'alpha, whose turn it is' }),
      status(true, 'runs the version that it had', { aim: 'back' }),
    )
    deepEqual((await command.ask('upgrade', '--status')).out.slice(0, 2), [
      'to version 2.0.0: under way',
      'waits for alpha, whose turn it is',
    ])
    equal(JSON.parse((await command.ask('upgrade', '--status', '--json')).out.join('\n')).version, '2.0.0')
    equal((await command.ask('upgrade', '--abort')).status, 0)
    deepEqual(sent, ['abort'])
  })

  it('refuses a file that is not there', async () => equal((await command.ask('upgrade', '/none.tar')).status, 2))
})
