// Clients that begin with the usual key exchange are not asked to begin again.
import { equal } from 'node:assert/strict'
import { connect } from 'node:tls'
import { Listener } from '../../../node/apiserver/http/listener.ts'
import { testCertificates } from '../../support/identity/test-certificates.ts'

/** The group by which a client that begins with the first of these agrees with a server. */
const agreed = (port: number, groups: string): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = connect(
      { port, host: '127.0.0.1', servername: 'localhost', rejectUnauthorized: false, ecdhCurve: groups },
      () => {
        const key = socket.getEphemeralKeyInfo()
        socket.destroy()
        resolve(key !== null && 'name' in key ? String(key.name) : '')
      },
    )
    socket.on('error', reject)
  })

describe('platform / key exchange', () => {
  it('is the one that a client begins with', async () => {
    const { ca, server } = await testCertificates()
    const listener = new Listener(
      { certificate: server.certificate, privateKey: server.key, clientCa: ca },
      { serve: () => Promise.resolve(), upgrade: () => undefined },
    )
    const port = await listener.listen('127.0.0.1', 0)
    try {
      equal(await agreed(port, 'X25519:P-256:P-384:P-521'), 'X25519')
      equal(await agreed(port, 'X25519MLKEM768:X25519'), 'X25519MLKEM768')
      equal(await agreed(port, 'P-256'), 'prime256v1')
    } finally {
      await listener.close()
    }
  })
})
