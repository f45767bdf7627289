// A dial that reaches no machine ends soon. host.test.ts has one that does.
import { ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { connectLimit } from '../../../../node/peer/wire/connect-limit.ts'

describe('peer / connect limit', () => {
  it('ends a dial that nobody answers, long before its own signal would', async () => {
    const silent = {
      dial: async (_address: unknown, { signal }: { signal: AbortSignal }) => {
        await once(signal, 'abort')
        signal.throwIfAborted()
      },
    }
    const { signal } = new AbortController()
    await rejects(connectLimit(silent as never, 20).dial({} as never, { signal, upgrader: {} as never }), {
      name: 'AbortError',
    })
    ok(!signal.aborted)
  })
})
