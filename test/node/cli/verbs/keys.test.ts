// Replacing the keys of a cluster: what has to be made anew is named before anything happens, and the command waits for
// the end.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { RotationView } from '../../../../node/base/control.ts'
import { rotationUnderWay, rotationView } from '../../../../node/control/rotation-routes.ts'
import { rotationOverlapMs } from '../../../../node/peer/limits.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const year = 365 * 86_400_000
const invitation = (id: string, usesLeft: number, leftMs: number) => ({
  id,
  expires: new Date(Date.now() + leftMs).toISOString(),
  usesLeft,
  role: 'peer',
})

describe('cli / verbs / keys', () => {
  let command: TestCommand
  beforeEach(() => {
    command = new TestCommand()
  })
  afterEach(() => command.end())

  it('names what ends, and says when it has ended', async () => {
    const wished: string[] = []
    const answers: RotationView[] = [
      { stage: 'none', tokenSecrets: ['default/robot'] },
      { stage: 'wished', tokenSecrets: [] },
      { stage: 'moving', ends: '2026-01-01T00:00:00Z', tokenSecrets: [] },
      { stage: 'done', tokenSecrets: [] },
    ]
    await command.serve({
      'GET /tokens': () =>
        Promise.resolve([invitation('open', 1, year), invitation('used', 0, year), invitation('late', 1, -1)]),
      'GET /keys/rotation': () => Promise.resolve(answers.shift()),
      'POST /keys/rotation': () => Promise.resolve(void wished.push('wished')),
    })
    const { status, out } = await command.ask('keys', 'rotate', '--yes')
    equal(status, 0)
    deepEqual(wished, ['wished'])
    match(
      out.join('\n'),
      /shoal dashboard\n.*kubectl create token.*\n.*shoal kubeconfig\n.*: open\n.*default\/robot\n[^]*the old ones end at 2026-01-01T00:00:00Z\n[^]*are no longer valid$/,
    )
  }).timeout(10_000)

  it('does nothing where nobody can be asked', async () => {
    await command.serve({
      'GET /tokens': () => Promise.resolve([]),
      'GET /keys/rotation': () => Promise.resolve({ stage: 'none', tokenSecrets: [] }),
    })
    equal((await command.ask('keys', 'rotate')).status, 2)
  })

  it('a rotation is under way from the wish until the old keys have ended', () => {
    const records = [undefined, { wishedMs: 1 }, { wishedMs: 1, begunMs: 2 }, { wishedMs: 1, begunMs: 2, endedMs: 4 }]
    deepEqual(
      records.map((record) => rotationUnderWay(record, 10)?.stage),
      [undefined, 'wished', 'moving', undefined],
    )
  })

  it('shows each stage', () => {
    const stage = (record: Parameters<typeof rotationView>[0]): readonly [string, string?] => {
      const { stage: name, ends } = rotationView(record, [], 10)
      return ends === undefined ? [name] : [name, ends]
    }
    deepEqual(stage(undefined), ['none'])
    deepEqual(stage({ wishedMs: 1 }), ['wished'])
    deepEqual(stage({ wishedMs: 1, begunMs: 2 }), [
      'moving',
      new Date(rotationOverlapMs).toISOString().replace('.000', ''),
    ])
    deepEqual(stage({ wishedMs: 1, begunMs: 2, secretsMs: 3, endedMs: 4 }), ['done'])
  })
})
