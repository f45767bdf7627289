// The sockets of the API server send at once, and are kept for clients that pause.
import { equal, ok } from 'node:assert/strict'
import { setTimeout } from 'node:timers/promises'
import type { Exchange } from '../../../../node/apiserver/exchange.ts'
import { Listener } from '../../../../node/apiserver/http/listener.ts'
import { delayedAckMs, leastGapMs } from '../../../support/network/answers-in-parts.ts'
import { keptFor } from '../../../support/network/kept-for.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

async function serve(exchange: Exchange) {
  const sink = exchange.begin(200, {})
  await sink.write(Buffer.from('first'))
  await setTimeout(5)
  await sink.write(Buffer.from('second'))
  sink.end()
}

describe('apiserver / http / listener', () => {
  it('sends an event over HTTP/1.1 without waiting for the receipt of the last', async () => {
    const { ca, server } = await testCertificates()
    const listener = new Listener(
      { certificate: server.certificate, privateKey: server.key, clientCa: ca },
      { serve, upgrade: () => undefined },
    )
    try {
      const gapMs = await leastGapMs({ host: '127.0.0.1', port: await listener.listen('127.0.0.1', 0) })
      ok(gapMs < delayedAckMs / 2, `${gapMs} ms`)
    } finally {
      await listener.close()
    }
  })
  it('keeps a connection of HTTP/1.1 for 90 s, as Kubernetes does', async () => {
    const { ca, server } = await testCertificates()
    const listener = new Listener(
      { certificate: server.certificate, privateKey: server.key, clientCa: ca },
      { serve, upgrade: () => undefined },
    )
    try {
      equal(await keptFor({ host: '127.0.0.1', port: await listener.listen('127.0.0.1', 0) }), 'timeout=90')
    } finally {
      await listener.close()
    }
  })
})
