// TLS between machines goes by the cluster's time. Here the machine's clock is the true one, and the cluster's time is
// years away from it.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer, request, type Server } from 'node:https'
import { text } from 'node:stream/consumers'
import type { TLSSocket } from 'node:tls'
import { createAuthority, createPrivateKeyPem, type KeyedCertificate } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, type CertificateRequest } from '../../../node/identity/certificates.ts'
import { machineAgent } from '../../../node/identity/machine-dial.ts'
import { judgeClient } from '../../../node/platform/tls-clients.ts'

const year = 365 * 86_400_000

describe('identity / TLS between machines', () => {
  const key = createPrivateKeyPem()
  let authority: KeyedCertificate
  let stranger: KeyedCertificate
  let server: Server | undefined
  let requests = 0

  before(async () => {
    ;[authority, stranger] = [await createAuthority('ours'), await createAuthority('ours')]
  })
  afterEach(() => server?.close())

  const signed = async (
    atMs: number,
    usage: CertificateRequest['usage'] = 'both',
    by = authority,
    name = 'ant',
  ): Promise<string> =>
    issueCertificate(
      by,
      {
        commonName: name,
        organizations: [],
        names: [{ type: 'dns', value: name }],
        days: 90,
        usage,
        csr: await createCsr(key),
      },
      atMs,
    )

  /** Whether the server took the client's certificate. Rejects if the client did not take the server's. */
  async function call(nowMs: number, serving: string, client: string): Promise<string> {
    server?.close()
    requests = 0
    let isTaken = false
    server = createServer(
      { cert: serving, key, ca: authority.certificate, requestCert: true, rejectUnauthorized: false },
      (_request, response) => {
        requests++
        response.end(String(isTaken))
      },
    )
    server.prependListener('secureConnection', (socket: TLSSocket) => {
      judgeClient(socket, authority.certificate, nowMs)
      isTaken = socket.authorized
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    const port = typeof address === 'object' ? address?.port : undefined
    const agent = machineAgent({ wallMs: () => nowMs }, false)
    return new Promise((resolve, reject) => {
      request(
        { host: '127.0.0.1', port, servername: 'ant', ca: authority.certificate, cert: client, key, agent },
        (answer) => resolve(text(answer)),
      )
        .on('error', reject)
        .end()
    })
  }

  for (const offMs of [-year, 0, year]) {
    const nowMs = Date.now() + offMs

    it(`works on a machine whose clock is off by ${-offMs / year} years`, async () => {
      assert.equal(await call(nowMs, await signed(nowMs), await signed(nowMs)), 'true')
    })

    it('and takes nothing there that is of another authority, name or usage', async () => {
      const good = await signed(nowMs)
      for (const bad of [await signed(nowMs, 'both', stranger), await signed(nowMs, 'server')])
        assert.equal(await call(nowMs, good, bad), 'false')
      for (const bad of [
        await signed(nowMs, 'both', stranger),
        await signed(nowMs, 'client'),
        await signed(nowMs, 'both', authority, 'bee'),
      ]) {
        await assert.rejects(call(nowMs, bad, good), /certificate/)
        assert.equal(requests, 0)
      }
    })
  }

  it("takes nothing that has expired, though the machine's clock is behind", async () => {
    const nowMs = Date.now() + year
    const [good, expired] = [await signed(nowMs), await signed(Date.now())]
    assert.equal(await call(nowMs, good, expired), 'false')
    await assert.rejects(call(nowMs, expired, good), /expired/)
  })
})
