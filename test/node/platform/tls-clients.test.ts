// Connections of clients whose authority is no longer believed end at once; all others stay.
import { deepEqual } from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type TLSSocket } from 'node:tls'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueClient, issueNode } from '../../../node/identity/certificates.ts'
import { dropUnsigned } from '../../../node/platform/tls-clients.ts'
import { eventually } from '../../support/eventually.ts'

describe('platform / TLS clients', () => {
  it('end with the authority that signed for them', async () => {
    const [old, next] = [await createAuthority('one', Date.now()), await createAuthority('two', Date.now())]
    const key = createPrivateKeyPem()
    const csr = await createCsr(key)
    const { serving } = await issueNode(
      next,
      { peer: 'p', name: 'ant', hosts: [], nodeCsr: csr, servingCsr: csr },
      Date.now(),
      true,
    )
    const seen: TLSSocket[] = []
    const server = createServer(
      { cert: serving, key, ca: [old.certificate, next.certificate], requestCert: true, rejectUnauthorized: false },
      (socket) => {
        socket.on('error', () => undefined)
        seen.push(socket)
      },
    )
    server.listen(0, '127.0.0.1')
    await once(server, 'listening')
    const { port } = server.address() as { port: number }
    const clients: TLSSocket[] = []
    try {
      for (const authority of [old, next, undefined]) {
        const own =
          authority === undefined ? {} : { key, cert: await issueClient(authority, 'ann', csr, Date.now(), 'p') }
        const client = connect({ host: '127.0.0.1', port, servername: 'kubernetes', ca: next.certificate, ...own })
        client.on('error', () => undefined)
        clients.push(client)
        await once(client, 'secureConnect')
        await eventually('the server has it', () => seen.length === clients.length)
      }
      dropUnsigned(seen, next.certificate)
      deepEqual(
        seen.map((socket) => socket.destroyed),
        [true, false, false],
      )
    } finally {
      for (const client of clients) client.destroy()
      server.close()
    }
  })
})
