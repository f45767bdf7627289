// A daemon's log as people read it, from the files of a cluster on this machine, whether it runs or not.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { machineLayout } from '../../../../node/cli/machines/layout.ts'
import { keepYardConfig } from '../../../../node/cli/machines/yard-process.ts'
import { describeLine } from '../../../../node/cli/verbs/logs.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const said = '{"level":40,"time":"2026-12-21T07:20:01.123Z","zone":"peer","peer":"12D3","ms":5,"msg":"a peer is late"}'
const shown = '2026-12-21 07:20:01.123 warn  peer      a peer is late peer=12D3 ms=5'

describe('cli / verbs / logs', () => {
  let command: TestCommand
  beforeEach(() => {
    command = new TestCommand()
  })
  afterEach(() => command.end())

  it('shows time, level, zone, message and the rest; and what is no line of the daemon as it is', () => {
    equal(describeLine(said), shown)
    for (const other of ['containerd: started', '{"a":1}', '[1]', '']) equal(describeLine(other), other)
  })

  it('reads the last lines of a peer of `shoal up`, also when it is stopped', async () => {
    const { home } = command.context
    mkdirSync(home, { recursive: true })
    keepYardConfig({
      home,
      rootless: false,
      peers: 3,
      voters: 5,
      subnet: 0,
      apiPort: 1,
      id: 'x',
      node: 'node',
      main: 'main',
      path: '',
      cniPlugins: '',
      daemonArguments: [],
    })
    // As on a machine: its /var/log, where others write as well.
    const { log } = machineLayout(home, 0, 2)
    mkdirSync(join(log, 'pods'), { recursive: true })
    writeFileSync(join(log, 'daemon.log'), `first\n${said}\nlast\n`)
    deepEqual(await command.run('logs', '--peer', '2', '--lines', '2'), { status: 0, out: [shown, 'last'], err: [] })
    deepEqual((await command.run('logs', '--peer', '2', '--json', '--lines', '2')).out, [said, 'last'])
    match(
      (await command.run('logs', '--peer', '3')).err.join('\n'),
      /--peer 3: expected a node that has been started before/,
    )
  })
})
