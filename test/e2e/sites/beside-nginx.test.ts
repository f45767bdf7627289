// The cases of test/node/ingress/proxy/protocols.test.ts through Debian's nginx, before the same backends.
import { deepEqual } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { eventually } from '../../support/eventually.ts'
import { testCertificates } from '../../support/identity/test-certificates.ts'
import { ingressOf, type IngressSite } from '../../support/ingress/ingress-site.ts'
import {
  asBytes,
  deviating,
  deviationsOf,
  protocolCases,
  startProtocolSite,
} from '../../support/ingress/protocol-cases.ts'
import { backendProtocols, clientProtocols, createClient } from '../../support/ingress/protocol-pairs.ts'
import { reservePort } from '../../support/network/ports.ts'

/** Where nginx does not answer as the table expects. docs/ingress.md has the differences. */
const documented: { readonly [title: string]: object } = {
  // The backends of HTTP/1.1 refuse these two, not nginx.
  'a URL in plain UTF-8': deviating(/to http/, '400 '),
  'an unregistered method': deviating(/to http/, '400 '),
  'a header with an underscore': deviating(/./, '200 undefined'),
  'the head of a quiet event stream': deviating(/^h2 /, 'nothing'),
  HEAD: deviating(/to grpc/, '0'),
  trailers: deviating(/to http/, 'a undefined'),
}

describe('e2e / sites / beside nginx', function () {
  this.timeout(20_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-nginx-'))
  const ports = { http: 0, https: 0, h2c: 0, h2: 0 }
  /** Of nginx as a backend. */
  let echoPort = 0
  let site: IngressSite
  let nginx: ChildProcess

  function server(name: string, directive: string): string {
    return `server {
      server_name ${name}.test;
      listen 127.0.0.1:${ports.http}; listen 127.0.0.1:${ports.https} ssl;
      listen 127.0.0.1:${ports.h2c} http2; listen 127.0.0.1:${ports.h2} ssl http2;
      location / { ${directive}; }
    }`
  }

  function serverFor(protocol: string): string {
    const backend = `${protocol}://127.0.0.1:${site.services.get(`default/${protocol}`)?.[0]}`
    return server(protocol, `${protocol.startsWith('grpc') ? 'grpc_pass' : 'proxy_pass'} ${backend}`)
  }

  before(async () => {
    site = await startProtocolSite()
    for (const protocol of clientProtocols) ports[protocol] = await reservePort()
    echoPort = await reservePort()
    const { certificate, key } = (await testCertificates()).server
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((use) => `${use}_temp_path ${use};`)
    // As ingress-nginx sets it up, with Shoal's limit for headers.
    const configuration = `daemon off; master_process off; pid pid; error_log errors; events {}
      http {
        access_log off; ssl_certificate pair; ssl_certificate_key pair; ${temporary.join(' ')}
        proxy_http_version 1.1; proxy_set_header Connection ""; proxy_buffering off;
        large_client_header_buffers 4 32k; proxy_buffer_size 32k; proxy_buffers 4 32k; grpc_buffer_size 32k;
        ${backendProtocols.map(serverFor).join('\n')}
        ${server('echo', `proxy_pass http://127.0.0.1:${echoPort}`)}
        ${server('moved', 'return 301 https://new.test$request_uri')}
        server { listen 127.0.0.1:${echoPort}; return 200 "$request_uri $http_x_name"; }
      }`
    writeFileSync(join(folder, 'pair'), `${certificate}\n${key}`)
    writeFileSync(join(folder, 'nginx.conf'), configuration)
    nginx = spawn('/usr/sbin/nginx', ['-p', folder, '-c', 'nginx.conf'], { stdio: 'inherit' })
    await eventually('nginx', () => existsSync(join(folder, 'pid')))
  })
  after(async () => {
    if (nginx.kill()) await once(nginx, 'exit')
    await site.stop()
    rmSync(folder, { recursive: true })
  })

  for (const [title, one] of Object.entries(protocolCases)) {
    // Debian's nginx takes 103 for the final response, and what clients make of that depends on timing.
    if (title === 'early hints') continue
    it(title, async () => deepEqual(await deviationsOf(title, one, ports), documented[title] ?? {}))
  }

  it('both pass plain UTF-8 to a backend that takes it, and into a redirect', async () => {
    site.services.set('default/echo', [echoPort])
    site.use([
      ingressOf({ 'ssl-redirect': 'false' }, { host: 'echo.test', service: 'echo', tls: 'pair' }),
      ingressOf(
        { 'ssl-redirect': 'false', 'permanent-redirect': 'https://new.test$request_uri' },
        { host: 'moved.test', tls: 'pair' },
      ),
    ])
    const { http, https } = site.proxy.ports()
    const request = { path: asBytes('/März/日本?q=à&r=😀'), headers: { 'x-name': asBytes('Jürgen') } }
    for (const [proxy, its] of Object.entries({ nginx: ports, Shoal: { http, https, h2c: http, h2: https } })) {
      for (const protocol of clientProtocols) {
        const echo = createClient(protocol, its[protocol], 'echo.test')
        const moved = createClient(protocol, its[protocol], 'moved.test')
        const seen = [await text((await echo.ask(request)).body), (await moved.ask(request)).headers.location]
        for (const client of [echo, moved]) client.close()
        deepEqual(seen, ['/März/日本?q=à&r=😀 Jürgen', `https://new.test${request.path}`], `${proxy} by ${protocol}`)
      }
    }
  })
})
