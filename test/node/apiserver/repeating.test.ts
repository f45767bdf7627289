// The API server's connections to other servers must end if those fall silent.
import { ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import type { AddressInfo, Socket } from 'node:net'
import type { Call } from '../../../node/apiserver/call.ts'
import { dialSpdy, fetchStream } from '../../../node/apiserver/kubelets/kubelet-dial.ts'
import type { StreamTarget } from '../../../node/apiserver/kubelets/target.ts'
import { upstreamKeepAliveMs } from '../../../node/apiserver/limits.ts'
import { answeredObject, raiseConnection, repeatRequest, type Upstream } from '../../../node/apiserver/repeating.ts'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate } from '../../../node/identity/certificates.ts'
import { eventually } from '../../support/eventually.ts'

const { signal } = new AbortController()
const call: Call = {
  method: 'GET',
  path: '/',
  query: new URLSearchParams(),
  user: { name: 'ann', groups: [] },
  body: { contentType: '', bytes: () => Promise.resolve(new Uint8Array()) },
  userAgent: 'test',
  signal: () => signal,
}

/** The time until the kernel probes the connection from a local port. See proc_net_tcp in Linux's documentation. */
function msUntilProbe(port: number): number | undefined {
  const local = `:${port.toString(16).toUpperCase().padStart(4, '0')}`
  const rows = readFileSync('/proc/net/tcp', 'utf8').split('\n')
  const columns = rows.map((row) => row.trim().split(/ +/)).find((row) => row[1]?.endsWith(local) && row[3] === '01')
  const [timer, hundredths = ''] = columns?.[5]?.split(':') ?? []
  return timer === '02' ? 10 * Number.parseInt(hundredths, 16) : undefined
}

describe('apiserver / connections to other servers', () => {
  let server: Server
  let upstream: Upstream
  let kubelet: StreamTarget
  const accepted: Socket[] = []

  before(async () => {
    const authority = await createAuthority('test')
    const key = createPrivateKeyPem()
    const names = [{ type: 'dns' as const, value: 'other' }]
    const wanted = { commonName: 'other', organizations: [], csr: await createCsr(key), names, days: 1 }
    const cert = await issueCertificate(authority, { ...wanted, usage: 'server' }, Date.now())
    server = createServer({ cert, key }, (_, response) => response.writeHead(200).write('{'))
    server.on('upgrade', (_, socket) => socket.write('HTTP/1.1 101 OK\r\nConnection: Upgrade\r\nUpgrade: any\r\n\r\n'))
    server.on('connection', (socket: Socket) => accepted.push(socket))
    await once(server.listen(0, '127.0.0.1'), 'listening')

    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port, ca: authority.certificate }
    upstream = { scheme: 'https', options: { ...address, servername: 'other', rejectUnauthorized: true } }
    kubelet = { endpoint: { ...address, serverName: 'other', certificate: cert, privateKey: key }, path: '/' }
  })
  after(() => {
    for (const socket of accepted) socket.destroy()
    server.close()
  })

  const connections = {
    'a proxied request': () => repeatRequest(call, upstream),
    'a proxied upgrade': () => raiseConnection(upstream, { connection: 'Upgrade', upgrade: 'any' }),
    "a kubelet's log": () => fetchStream(kubelet, signal),
    'an exec session': () => dialSpdy(kubelet, []),
  }
  for (const [name, open] of Object.entries(connections)) {
    it(`the kernel probes the silent connection of ${name}`, async () => {
      await open()
      const port = accepted.at(-1)?.remotePort
      ok(port !== undefined)
      await eventually('a keep-alive timer', () => (msUntilProbe(port) ?? Infinity) <= upstreamKeepAliveMs)
    })
  }

  it('an answer that stops in the middle fails after its time limit', async () => {
    await rejects(repeatRequest(call, { ...upstream, maxSilenceMs: 200 }).then(answeredObject), /aborted|no answer/)
  })
})
