// The proxy of Ingress with real programs on its other sides: grpcurl, curl with HTTP/2, and Debian's HAProxy in front
// with both versions of the PROXY protocol. It runs in this process; ingress.test.ts has a cluster.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttpsServer } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Server, ServerCredentials, type ServerDuplexStream, status } from '@grpc/grpc-js'
import { run } from '../../support/clusters/cluster.ts'
import { condaProgram } from '../../support/conda.ts'
import { eventually } from '../../support/eventually.ts'
import {
  basic,
  classOf,
  type Echo,
  echoing,
  ingressOf,
  IngressSite,
  secretOf,
} from '../../support/ingress/ingress-site.ts'
import { reservePort } from '../../support/network/ports.ts'
import { testCertificates } from '../../support/identity/test-certificates.ts'

const definition =
  'syntax = "proto3"; package test; message Word { string text = 1; } service Talk { rpc Echo(stream Word) returns (stream Word); }'
const asItIs = (bytes: Buffer): Buffer => bytes

/** Echoes each word as it comes, and fails at the word `fail`. */
function talk(call: ServerDuplexStream<Buffer, Buffer>): void {
  call.on('data', (word: Buffer) =>
    word.includes('fail') ? call.emit('error', { code: status.NOT_FOUND, details: 'no such word' }) : call.write(word),
  )
  call.on('end', () => call.end())
}

describe('e2e / sites / ingress with real programs', function () {
  this.timeout(120_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-ingress-'))
  const grpc = new Server()
  let site: IngressSite
  let haproxy: ChildProcess | undefined

  before(async () => {
    site = await IngressSite.start()
    const { certificate: cert, key } = (await testCertificates()).server
    site.secrets.set('default/pair', secretOf({ 'tls.crt': cert, 'tls.key': key }))
    site.secrets.set('default/users', secretOf({ auth: 'ann:{PLAIN}secret' }))
    await site.add('own-tls', createHttpsServer({ cert, key }, echoing('own-tls')))
    grpc.register('/test.Talk/Echo', talk, asItIs, asItIs, 'bidi')
    const bind = (credentials: ServerCredentials): Promise<number> =>
      new Promise((resolve, reject) =>
        grpc.bindAsync('127.0.0.1:0', credentials, (error, port) => (error === null ? resolve(port) : reject(error))),
      )
    site.services.set('default/grpc', [await bind(ServerCredentials.createInsecure())])
    site.services.set('default/grpcs', [
      await bind(ServerCredentials.createSsl(null, [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }])),
    ])
    writeFileSync(join(folder, 'talk.proto'), definition)
  })
  after(async () => {
    haproxy?.kill()
    grpc.forceShutdown()
    await site.stop()
    rmSync(folder, { recursive: true })
  })

  async function grpcurl(isEncrypted: boolean, words: string, ...more: readonly string[]): Promise<string> {
    const { http, https } = site.proxy.ports()
    const flags = [
      isEncrypted ? '-insecure' : '-plaintext',
      '-authority',
      'web.test',
      '-import-path',
      folder,
      '-proto',
      'talk.proto',
      '-d',
      words,
      ...more,
    ]
    const { stdout, stderr } = await run(condaProgram('grpcurl'), [
      ...flags,
      `127.0.0.1:${isEncrypted ? https : http}`,
      'test.Talk/Echo',
    ])
    return `${stdout}${stderr}`.replaceAll(/\s+/g, ' ').trim()
  }

  it('streams gRPC with its status, with and without TLS on either side', async () => {
    for (const service of ['grpc', 'grpcs']) {
      site.use([ingressOf({ 'backend-protocol': service.toUpperCase() }, { service, tls: 'pair' })])
      for (const isEncrypted of [true, false]) {
        equal(await grpcurl(isEncrypted, '{"text": "a"} {"text": "b"}'), '{ "text": "a" } { "text": "b" }')
        match(await grpcurl(isEncrypted, '{"text": "fail"}'), /Code: NotFound Message: no such word/)
      }
    }
  })

  it('guards gRPC', async () => {
    site.use([
      ingressOf(
        { 'backend-protocol': 'GRPC', 'auth-type': 'basic', 'auth-secret': 'users', 'proxy-body-size': '1k' },
        { service: 'grpc', tls: 'pair' },
      ),
    ])
    const password = ['-H', `authorization: ${basic('ann', 'secret')['authorization']}`]
    match(await grpcurl(true, '{"text": "a"}'), /Unauthenticated/)
    equal(await grpcurl(true, '{"text": "a"}', ...password), '{ "text": "a" }')
    match(await grpcurl(true, JSON.stringify({ text: 'a'.repeat(2_000) }), ...password), /at most 1024 bytes/)
  })

  it('learns the client from HAProxy, for HTTP/1.1, HTTP/2 and passthrough', async () => {
    const { http, https } = site.proxy.ports()
    const fronts = []
    for (const option of ['send-proxy', 'send-proxy-v2'])
      fronts.push({ option, plain: await reservePort(), secure: await reservePort() })
    const listen = (port: number, to: number, option: string): string =>
      `listen l${port}\n bind 127.0.0.1:${port}\n server peer 127.0.0.1:${to} ${option} check\n`
    const sections = fronts.flatMap(({ option, plain, secure }) => [
      listen(plain, http, option),
      listen(secure, https, option),
    ])
    writeFileSync(
      join(folder, 'haproxy.cfg'),
      `global\n maxconn 100\ndefaults\n mode tcp\n timeout connect 30s\n timeout client 30s\n timeout server 30s\n${sections.join('')}`,
    )
    const allowed = { 'whitelist-source-range': '127.0.0.7' }
    site.use(
      [
        ingressOf(allowed, { tls: 'pair' }),
        ingressOf({ ...allowed, 'ssl-passthrough': 'true' }, { host: 'own.test', service: 'own-tls' }),
      ],
      { classes: [classOf({ 'shoal.dev/trusted-proxies': '127.0.0.1', 'shoal.dev/proxy-protocol': 'true' })] },
    )
    haproxy = spawn('/usr/sbin/haproxy', ['-db', '-f', join(folder, 'haproxy.cfg')], {
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    const curl = async (from: string, port: number, ...words: readonly string[]): Promise<readonly string[]> => {
      const flags = [
        '--silent',
        '--insecure',
        '--noproxy',
        '*',
        '--interface',
        from,
        '--connect-to',
        `::127.0.0.1:${port}`,
        '--write-out',
        '\n%{http_version} %{http_code}',
      ]
      return (await run('curl', [...flags, ...words])).stdout.split(/\n+/)
    }
    for (const { plain, secure } of fronts) {
      await eventually(
        'HAProxy listens',
        async () => (await curl('127.0.0.7', plain, 'http://web.test/'))[1] === '1.1 200',
      )
      for (const [port, ...words] of [
        [secure, '--http2', 'https://web.test/'],
        [plain, '--http2-prior-knowledge', 'http://web.test/'],
      ] as const) {
        const [body = '', outcome] = await curl('127.0.0.7', port, ...words)
        const echo: Echo = JSON.parse(body)
        deepEqual(
          [outcome, echo.headers['x-forwarded-for'], (await curl('127.0.0.8', port, ...words))[1]],
          ['2 200', '127.0.0.7', '2 403'],
        )
      }
      match((await curl('127.0.0.7', secure, 'https://own.test/'))[0] ?? '', /"name":"own-tls"/)
      equal((await curl('127.0.0.8', secure, 'https://own.test/'))[1], '0 000')
    }
  })
})
