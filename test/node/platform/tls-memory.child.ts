// A program for tls-memory.test.ts: makes TLS connections to itself on which both ends send a long certificate chain,
// and prints how many bytes of native memory each has left behind. It needs --expose-gc.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { createSecureContext, createServer } from 'node:tls'
import koffi from 'koffi'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueClient, issueNode } from '../../../node/identity/certificates.ts'
import { dialMachine } from '../../../node/identity/machine-dial.ts'
import { judgeClient } from '../../../node/platform/tls-clients.ts'

const connections = 20
const chainLength = 20

const fields = 'arena ordblks smblks hblks hblkhd usmblks fsmblks uordblks fordblks keepcost'.split(' ')
const statistics = koffi.struct(Object.fromEntries(fields.map((name) => [name, 'int'])))
const mallinfo = koffi.load('libc.so.6').func('mallinfo', statistics, [])

const authority = await createAuthority('one', Date.now())
const ca = authority.certificate
const key = createPrivateKeyPem()
const csr = await createCsr(key)
const order = { peer: 'p', name: 'ant', hosts: [], nodeCsr: csr, servingCsr: csr }
const { serving } = await issueNode(authority, order, Date.now(), true)
const withChain = (leaf: string) => ({ key, ca, cert: leaf + `\n${ca}`.repeat(chainLength) })
const secureContext = createSecureContext(withChain(await issueClient(authority, 'ann', csr, Date.now(), 'p')))

const server = createServer({ ...withChain(serving), requestCert: true }, (socket) => {
  judgeClient(socket, ca, Date.now())
  socket.end()
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const { port } = server.address() as { port: number }
const target = { host: '127.0.0.1', port, servername: 'kubernetes', ca, secureContext }

async function allocatedAfterConnections(): Promise<number> {
  for (let made = 0; made < connections; made++) {
    const socket = dialMachine(target, { wallMs: Date.now }, (error) => socket.destroy(error))
    await once(socket.resume(), 'close')
  }
  // Each certificate holds its issuer, which only the next collection frees.
  for (let pass = 0; pass < chainLength + 5; pass++) {
    await sleep(5)
    globalThis.gc?.()
  }
  return mallinfo().uordblks
}

const before = await allocatedAfterConnections()
const after = await allocatedAfterConnections()
process.stdout.write(String((after - before) / connections))
server.close()
