// Which of two machines with one key is heard: connections are plain objects here, and each says which run is behind
// it.
import { strict as assert } from 'node:assert'
import { setImmediate } from 'node:timers/promises'
import { Copies, type CopiesConnection } from '../../../../node/peer/wire/copies.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { copyReturnMs, copyTakesOverMs } from '../../../../node/peer/limits.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

interface Link extends CopiesConnection {
  /** Undefined: nobody answers. */
  run: string | undefined
  readonly address: string
  status: 'open' | 'aborted'
}

const link = (run: string | undefined, address = '192.0.2.1'): Link => {
  const made: Link = {
    run,
    address,
    status: 'open',
    abort: () => {
      made.status = 'aborted'
    },
  }
  return made
}

describe('peer / wire / copies', () => {
  let refused: (readonly [Link, string])[]
  let clock: ManualClock
  let copies: Copies<Link>
  beforeEach(() => {
    refused = []
    clock = new ManualClock()
    copies = new Copies<Link>({
      trust: new Trust('', ['ant'], []),
      clock,
      runOf: ({ run }) => Promise.resolve(run),
      addressOf: ({ address }) => address,
      refused: (_peer, connection, kept) => {
        refused.push([connection, kept])
      },
    })
  })
  const loses = (connection: Link): void => {
    connection.status = 'aborted'
    copies.closed('ant', connection)
  }

  it('the only connection is heard at once, and a second one of the same machine too', async () => {
    const [first, second] = [link('one'), link('one')]
    assert.equal(copies.admits('ant', first), true)
    assert.equal(await copies.admits('ant', second), true)
    assert.ok(copies.isSettled(first) && copies.isSettled(second))
    assert.deepEqual(refused, [])
  })

  it('a second machine is refused while the first answers', async () => {
    const [first, copy, again] = [link('one'), link('two', '192.0.2.9'), link('one')]
    assert.equal(await copies.admits('ant', first), true)
    assert.equal(await copies.admits('ant', copy), false)
    assert.deepEqual(refused, [[copy, '192.0.2.1']])
    assert.equal(await copies.admits('ant', again), true)
  })

  it('a machine takes the place of one that does not answer any more, or has gone', async () => {
    const [first, moved, restored] = [link('one'), link('two'), link('three')]
    assert.equal(await copies.admits('ant', first), true)
    first.run = undefined
    assert.equal(await copies.admits('ant', moved), true)
    assert.equal(first.status, 'aborted')
    loses(moved)
    assert.equal(copies.admits('ant', restored), true)
    assert.deepEqual(refused, [])
  })

  it('a copy that came while the first was away for a moment goes when it is back; after a while it stays', async () => {
    for (const awayMs of [copyReturnMs / 2, copyReturnMs * 2]) {
      const [first, copy, back] = [link(`one ${awayMs}`), link(`two ${awayMs}`), link(`one ${awayMs}`)]
      assert.equal(copies.admits('ant', first), true)
      await setImmediate()
      loses(first)
      assert.equal(copies.admits('ant', copy), true)
      await setImmediate()
      clock.advance(awayMs)
      const isBack = awayMs < copyReturnMs
      assert.equal(await copies.admits('ant', back), isBack)
      assert.equal(refused.pop()?.[0], isBack ? copy : back)
      for (const one of [copy, back]) loses(one)
    }
  })

  it('a machine that was refused does not take the place of one that only restarts, and may when that one stays away', async () => {
    const [first, copy, restarted] = [link('one'), link('two', '192.0.2.9'), link('three')]
    assert.equal(await copies.admits('ant', first), true)
    assert.equal(await copies.admits('ant', copy), false)
    loses(first)
    clock.advance(copyTakesOverMs / 2)
    assert.equal(await copies.admits('ant', link('two', '192.0.2.9')), false)
    assert.equal(refused.at(-1)?.[1], '192.0.2.1')
    assert.equal(copies.admits('ant', restarted), true)
    loses(restarted)
    clock.advance(copyTakesOverMs)
    assert.equal(copies.admits('ant', link('two', '192.0.2.9')), true)
  })

  it('machines of versions that do not say which run they are count as one, but not as one that says it', async () => {
    const [first, second] = [link(''), link('')]
    assert.equal(await copies.admits('ant', first), true)
    assert.equal(await copies.admits('ant', second), true)
    assert.equal(await copies.admits('ant', link('new')), false)
  })

  it("strangers are nobody's copies", () => {
    for (const run of ['one', 'two']) assert.equal(copies.admits('stranger', link(run)), true)
  })
})
