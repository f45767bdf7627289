// Who hears of a change, against the plain rule: every open watch whose prefix the key has.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { endOfTurn } from '../../../node/platform/turn.ts'
import { WatchHub } from '../../../node/store/watch-hub.ts'
import { createMetrics } from '../../../node/telemetry/metrics.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const text = fc.string({ unit: fc.constantFrom('/', 'a', 'b'), maxLength: 4 })

describe('store / watch hub', () => {
  it('finds the watches of a key, whenever they were opened and wherever their prefix ends', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(text, fc.array(text, { maxLength: 3 })), { maxLength: 20 }), async (steps) => {
        const hub = new WatchHub({ clock: new ManualClock(), metrics: createMetrics() })
        const watches = steps.map(([prefix, keys], at) => {
          const watch = hub.open(prefix, [], at)
          hub.publish(keys.map((key) => ({ kind: 'put', value: { key } })) as never, at + 1, 0)
          return watch
        })
        const heard = await Promise.all(
          watches.map(async (watch) => {
            const keys: string[] = []
            for (;;) {
              const batch = await Promise.race([watch.next(), endOfTurn()])
              if (batch === undefined) return keys
              for (const event of batch.events) if (event.kind === 'put') keys.push(event.value.key)
            }
          }),
        )
        deepEqual(
          heard,
          steps.map(([prefix], at) =>
            steps
              .slice(at)
              .flatMap(([, keys]) => keys)
              .filter((key) => key.startsWith(prefix)),
          ),
        )
      }),
      { seed: 21, numRuns: 300 },
    )
  })
})
