// What is put off to the end of the turn runs once, after everything that was ready in the turn.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { MessageChannel } from 'node:worker_threads'
import { afterLongTurn, atEndOfTurn, endOfTurn } from '../../../node/platform/turn.ts'

describe('platform / turn', () => {
  it('ends after all messages that wait at a port, and before timers of the next turn', async () => {
    const { port1, port2 } = new MessageChannel()
    const seen: string[] = []
    const ended = new Promise<void>((resolve) => {
      port2.on('message', (message: string) => {
        if (seen.push(message) === 1) atEndOfTurn(() => { seen.push('end'); resolve() })
      })
    })
    for (const message of ['a', 'b', 'c']) port1.postMessage(message)
    await ended
    port1.close()
    deepEqual(seen, ['a', 'b', 'c', 'end'])
  })

  it('lets all who wait for the same end take each step together', async () => {
    const steps: string[] = []
    await Promise.all(['a', 'b'].map(async (name) => {
      await endOfTurn()
      steps.push(`${name}1`)
      await Promise.resolve()
      steps.push(`${name}2`)
    }))
    deepEqual(steps, ['a1', 'b1', 'a2', 'b2'])
  })

  it('lets a timer go off between the steps of long work, and lets nothing wait in a young turn', async () => {
    await endOfTurn()
    equal(afterLongTurn(), undefined)
    let hasGoneOff = false
    setTimeout(() => (hasGoneOff = true), 0)
    for (const untilMs = performance.now() + 200; performance.now() < untilMs;) await afterLongTurn()
    ok(hasGoneOff)
  })

  it('gives who waits again the end of the next turn', async () => {
    const seen: string[] = []
    await endOfTurn()
    atEndOfTurn(() => seen.push('next turn'))
    await endOfTurn()
    deepEqual(seen, ['next turn'])
  })
})
