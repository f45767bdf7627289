// What the proxy caches for one user or host opens nothing for another. gate-guards.test.ts has the addresses of
// authentication servers.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { createServer } from 'node:http'
import { createSecureServer } from 'node:http2'
import { createServer as createTcpServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { connect, type ConnectionOptions, TLSSocket } from 'node:tls'
import { hashSync } from 'bcryptjs'
import { TlsServers } from '../../../../node/ingress/proxy/doors/tls-servers.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'
import { basic, ingressOf, IngressSite, secretOf } from '../../../support/ingress/ingress-site.ts'
import { assertSeparate, forTenants, tenants } from './tenants.ts'

describe('guards / caches / ingress', () => {
  let proxy: IngressSite
  beforeEach(async () => void (proxy = await IngressSite.start()))
  afterEach(() => proxy.stop())

  const serve = (annotations: (site: string) => Record<string, string>): void =>
    proxy.use(tenants.map(({ site }) => ingressOf(annotations(site), { host: site })))
  const enters = async (host: string, headers: Record<string, string>): Promise<boolean> =>
    (await proxy.status('/', { host, headers })) === 200

  function setPasswords(site: string, passwords: Record<string, string>): void {
    const lines = Object.entries(passwords).map(([user, password]) => `${user}:${hashSync(password, 4)}`)
    proxy.secrets.set(`default/${site}`, secretOf({ auth: lines.join('\n') }))
    serve((secret) => ({ 'auth-type': 'basic', 'auth-secret': secret }))
  }

  it('a password opens one account of one site, until it is changed', async () => {
    for (const { user, site } of tenants) setPasswords(site, { ann: 'unknown', bob: 'unknown', [user]: `of ${user}` })
    await assertSeparate((user, site) => enters(site, basic(user, `of ${user}`)))
    equal(await enters('shop', basic('bob', 'of ann')), false)
    equal(await enters('shop', basic('ann', 'of bob')), false)
    setPasswords('shop', { ann: 'new' })
    equal(await enters('shop', basic('ann', 'of ann')), false)
  })

  it("an authentication server's verdict holds for one request", async () => {
    const sessions = new Set(tenants.map(({ user, site }) => `${user} http://${site}/`))
    const server = createServer(({ headers }, response) =>
      response.writeHead(sessions.has(`${headers.cookie} ${String(headers['x-original-url'])}`) ? 200 : 401).end(),
    )
    await proxy.add('auth', server)
    serve(() => ({ 'auth-url': 'http://auth.default.svc.cluster.local/' }))
    await assertSeparate((cookie, site) => enters(site, { cookie }))
    sessions.clear()
    equal(await enters('shop', { cookie: 'ann' }), false)
  })

  it('a rate is counted for one client of one site', async () => {
    serve(() => ({ 'limit-rpm': '1', 'limit-burst-multiplier': '1' }))
    for (const { site: host } of tenants) {
      for (const from of ['127.0.0.2', '127.0.0.3']) {
        const ask = () => proxy.status('/', { host, from })
        deepEqual([await ask(), await ask(), await ask()], [200, 200, 503], `${from} at ${host}`)
      }
    }
  })

  for (const protocol of ['HTTPS', 'GRPCS']) {
    it(`a kept ${protocol} connection to a backend serves only routes with its client certificate`, async () => {
      await forTenants(async ({ user, site }) => {
        const { ca, server, user: client } = await testCertificates()
        const options = { ca, cert: server.certificate, key: server.key, requestCert: true, rejectUnauthorized: false }
        const backend = createSecureServer({ ...options, allowHTTP1: true }, (request, response) => {
          const isKnown = request.socket instanceof TLSSocket && request.socket.authorized
          request.resume().once('end', () => response.writeHead(isKnown ? 200 : 403).end())
        })
        await proxy.add(site, backend)
        proxy.secrets.set(`default/${user}`, secretOf({ 'ca.crt': ca, 'tls.crt': client.cert, 'tls.key': client.key }))
      })
      const route = (user: string, service: string) =>
        ingressOf({ 'backend-protocol': protocol, 'proxy-ssl-secret': user }, { host: `${user}.${service}`, service })
      proxy.use(tenants.flatMap(({ user }) => tenants.map(({ site }) => route(user, site))))
      // Requests with a body have connections of their own.
      for (const request of [{}, { method: 'POST', body: ['x'] }])
        await assertSeparate(
          async (user, site) => (await proxy.status('/', { ...request, host: `${user}.${site}` })) === 200,
        )
    })
  }

  it('a TLS session is resumed only at the site that has checked its client', async () => {
    const { ca, server } = await testCertificates()
    const clients = await forTenants(testCertificates)
    const served = await forTenants(({ site }) => ({
      ...server,
      hosts: [site],
      ingress: site,
      secret: 'shared',
      clients: { authorities: clients[site].ca, isOptional: false },
    }))
    const secured = (socket: TLSSocket, authorities?: string): void => void socket.end(authorities ?? '')
    const servers = new TlsServers({ secured, broken: () => {} }, 60_000)
    servers.show([served.shop, served.blog])
    const ports = await forTenants(({ site }) =>
      proxy.add(
        site,
        createTcpServer((socket) => servers.acceptWith(socket, served[site], false)),
      ),
    )

    async function visit(site: keyof typeof ports, options: ConnectionOptions) {
      const socket = connect({ ...options, ca, host: '127.0.0.1', port: ports[site] })
      const sessions: Buffer[] = []
      socket.on('session', (session: Buffer) => sessions.push(session))
      // The server refuses a client by ending the handshake.
      const answer = await text(socket).catch(String)
      return { isVerified: answer === clients[site].ca, session: sessions.at(-1) }
    }

    await assertSeparate(async (user, site) => (await visit(site, clients[user].user)).isVerified)
    const first = await forTenants(({ user, site }) => visit(site, clients[user].user))
    ok(first.ann.session)
    await assertSeparate(async (user, site) => (await visit(site, { session: first[user].session })).isVerified)
  })
})
