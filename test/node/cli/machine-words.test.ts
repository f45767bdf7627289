// What `status`, `doctor` and `upgrade` print of a thousand machines fits on a screen or two.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { DoctorReport, UpgradeStatus } from '../../../node/base/control.ts'
import { versionWords } from '../../../node/cli/machine-words.ts'
import { clusterStatus } from '../../../node/control/status.ts'
import { chooseExamined } from '../../../node/peer/recovery/examined.ts'
import { TestCommand } from '../../support/cli/command.ts'
import { largeStatus } from '../../support/fleet/large-status.ts'
import { matchesGolden } from '../../support/golden.ts'

describe('cli / machine words', () => {
  let command: TestCommand
  beforeEach(() => {
    command = new TestCommand()
  })
  afterEach(() => command.end())
  const input = largeStatus(1_000)

  it('status names the version, and the machines if they differ', () => {
    const { peers } = clusterStatus(input)
    const upgraded = (count: number): string =>
      versionWords(peers.map((peer, at) => ({ ...peer, version: at < count ? '2' : '1' })))
    equal(upgraded(0), '  version 1')
    match(upgraded(1), /2 \(m0000\)/)
  })

  it('status counts the machines, lists those that matter, and says what followers are', async () => {
    const status = clusterStatus(input)
    const peers = status.peers.map((peer, at) =>
      at < 900 ? peer : { ...peer, reboot: 'it waits to reboot: its turn comes' },
    )
    await command.serve({ 'GET /status': () => Promise.resolve({ ...status, peers }) })
    matchesGolden('cli/output/status-large.txt', `${(await command.ask('status')).out.join('\n')}\n`)
    equal(
      (await command.ask('status', '--verbose')).out.filter((line) =>
        /^m\d+ +(leader|voter|mirror|follower) /.test(line),
      ).length,
      1_000,
    )
  })

  it('the doctor asks the holders and a sample, and says so', async () => {
    const dead = new Set(input.members.filter(({ state }) => state === 'dead').map(({ peerId }) => peerId))
    const { asked, missed } = chooseExamined(input.records, 'id-m0500', dead)
    deepEqual(
      [
        asked.length,
        asked.filter(({ role }) => role === 'peer').length,
        asked.filter(({ peer }) => dead.has(peer)).length,
        missed.length,
      ],
      [48, 32, 8, 12],
    )
    equal(chooseExamined(largeStatus(50).records, 'id-m0000', dead).asked.length, 49)
    const views = asked.map(({ peer, name }) => ({ name, answers: !dead.has(peer), sees: [], misses: [] }))
    const report: DoctorReport = {
      findings: Array.from({ length: 100 }, () => ({ level: 'warning', text: 'something' })),
      views,
      unasked: 952,
      podNetwork: [],
    }
    await command.serve({ 'GET /doctor': () => Promise.resolve(report) })
    const { out } = await command.ask('doctor')
    deepEqual(out.slice(20, 23), [
      'and 80 more (--verbose lists them)',
      '',
      '48 of 1000 machines were asked, and 40 answer: all that hold the state, and some of the others',
    ])
    equal(out.length, 24)
  })

  it('an upgrade is counted, and names the machines on which it failed', async () => {
    const machines = input.records.map(({ name }, at) => ({
      name,
      standing: at === 7 ? 'went back to the version that it had: no room' : 'runs the new version',
      failed: at === 7,
    }))
    const upgrade: UpgradeStatus = { id: 'w', version: '2.0.0', aim: 'forward', over: true, machines }
    await command.serve({
      'GET /upgrade': () => Promise.resolve({ upgrade }),
      'POST /upgrade/abort': () => Promise.resolve(),
    })
    deepEqual((await command.ask('upgrade', '--status')).out.slice(1), [
      'runs the new version: 999; failed: 1',
      '',
      'm0007: went back to the version that it had: no room',
      'm0000, m0001, m0002, m0003, m0004 and 994 more: runs the new version',
    ])
    const { status, out } = await command.ask('upgrade', '--abort')
    deepEqual([status, out.length, out.at(-1)], [1, 3, 'all others run version 2.0.0'])
    match(out[1] ?? '', /^m0007: not upgraded/)
  })
})
