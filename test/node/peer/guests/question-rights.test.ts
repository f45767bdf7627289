// Who may ask what: a guest only what it needs of itself, and nobody by a certificate alone what is of the state.
import { strict as assert } from 'node:assert'
import { refusedAnswer, refusedQuestion } from '../../../../node/peer/guests/question-rights.ts'
import { readWriteAnswer } from '../../../../node/peer/guests/write-messages.ts'

const all = [
  { kind: 'look' },
  { kind: 'recover', incarnation: 1 },
  { what: 'state' },
  { what: 'takeover', node: 'ant' },
  { what: 'table' },
  { what: 'role' },
  { what: 'write' },
  { what: 'news' },
  { what: 'node' },
  { what: 'administrator' },
  { what: 'front-proxy' },
  { what: 'user' },
  { what: 'token' },
  { what: 'of the daemon' },
  {},
  { what: 'toString' },
]
const refused = (role: Parameters<typeof refusedQuestion>[1]): readonly string[] =>
  all.flatMap((question) => refusedQuestion(Buffer.from(JSON.stringify(question)), role) ?? [])

describe('peer / guests / rights of questions', () => {
  it('are those of the kind of machine that asks', () => {
    assert.deepEqual(refused('peer'), [])
    assert.deepEqual(refused('witness'), ['news'])
    assert.deepEqual(refused('guest'), ['recover', 'state', 'news', 'administrator', 'front-proxy', 'user', 'token'])
    assert.deepEqual(refused(undefined), ['recover', 'state', 'takeover', 'table', 'role', 'write', 'news'])
  })

  it('let only trusted machines make a probe send', () => {
    const run = Buffer.from(JSON.stringify({ what: 'probe-run' }))
    const roles = ['peer', 'follower', 'witness', 'guest', undefined] as const
    assert.deepEqual(
      roles.filter((role) => refusedQuestion(run, role) === undefined),
      ['peer', 'follower'],
    )
  })

  it('say of a write that was not looked at that another peer may do it', () => {
    assert.equal(readWriteAnswer(refusedAnswer('gnu')), 'behind')
    assert.equal(readWriteAnswer(Buffer.from(JSON.stringify({ refused: 'a reason of a later version' }))), 'maybe')
  })
})
