// A guest's connection to a full peer, against a real HTTP/2 server.
import { equal, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Session } from '../../../../node/client/remote/session.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

describe('client / remote / session', () => {
  it('may be given up at any moment while it connects, as when a line comes back just then', async () => {
    const { ca, admin, server: own } = await testCertificates()
    const credentials = { ca, certificate: admin.cert, key: admin.key }
    const server = createSecureServer({ cert: own.certificate, key: own.key }).listen(0, '127.0.0.1')
    await once(server, 'listening')
    const address = server.address()
    ok(typeof address === 'object' && address !== null)

    for (let turns = 0; turns < 10; turns++) {
      const ended = Promise.withResolvers<unknown>()
      const session = new Session(`https://127.0.0.1:${address.port}`, credentials, systemClock(), ended.resolve)
      for (let turn = 0; turn < turns; turn++) await nextTurn()
      session.end()
      await ended.promise
      equal(await session.answers(), false)
    }
    await new Promise((resolve) => server.close(resolve))
  })
})
