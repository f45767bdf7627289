// A port with a listener, one without, and an address at which nobody is, all on this machine.
import { deepEqual, equal } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import { refuses } from '../../../node/platform/refusal.ts'
import { reservePort } from '../../support/network/ports.ts'

describe('platform / refusal', () => {
  it('hears a refusal also where the process was busy for longer than it would wait', async () => {
    const port = await reservePort()
    const asked = refuses('127.0.0.1', port, 50)
    const untilMs = performance.now() + 200
    await new Promise<void>((resolve) =>
      setImmediate(() => {
        while (performance.now() < untilMs);
        resolve()
      }),
    )
    equal(await asked, true)
  })
  it('tells a machine without a listener from one with, and from silence', async () => {
    const port = await reservePort()
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    const isOpenRefused = await refuses('127.0.0.1', port, 5_000)
    server.close()
    await once(server, 'close')
    deepEqual([isOpenRefused, await refuses('127.0.0.1', port, 5_000)], [false, true])
  })
})
