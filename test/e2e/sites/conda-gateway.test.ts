// GRPCRoutes with the real grpcurl as the client and a real gRPC server as the backend, with and without TLS at the
// Gateway.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Server, status } from '@grpc/grpc-js'
import { run } from '../../support/clusters/cluster.ts'
import { condaProgram } from '../../support/conda.ts'
import { eventually } from '../../support/eventually.ts'
import { GatewaySite, issue, newAuthority } from '../../support/ingress/gateway-site.ts'
import { refuse, serve } from '../../support/kubelet/grpc-server.ts'
import { reservePort } from '../../support/network/ports.ts'

const description = `syntax = "proto3";
package shop;
message Text { string text = 1; }
service Cart { rpc Add(Text) returns (Text); rpc Pay(Text) returns (Text); rpc Fail(Text) returns (Text); rpc Lost(Text) returns (Text); }
service Stock { rpc Add(Text) returns (Text); rpc Count(Text) returns (Text); rpc Guarded(Text) returns (Text); }
`

describe('e2e / sites / GRPCRoute with grpcurl', () => {
  const site = new GatewaySite()
  const folder = mkdtempSync(join(tmpdir(), 'shoal-grpc-'))
  const servers: Server[] = []
  let ports: { readonly plain: number; readonly secure: number }
  let grpcurl: string

  /** A backend that answers with its name and the text. */
  async function backend(name: string): Promise<object> {
    const answer = ({ text }: { readonly text: string }): object => ({ text: `${name} ${text}` })
    const [file, socket] = [join(folder, 'shop.proto'), join(folder, name)]
    servers.push(
      await serve(socket, [
        {
          file,
          name: 'shop.Cart',
          handlers: { Add: answer, Pay: answer, Fail: () => Promise.reject(refuse(status.NOT_FOUND, 'no such cart')) },
        },
        { file, name: 'shop.Stock', handlers: { Add: answer, Count: answer, Guarded: answer } },
      ]),
    )
    return site.backend(
      name,
      createServer((client) => {
        const inner = connect(socket).on('error', () => client.destroy())
        client
          .on('error', () => inner.destroy())
          .pipe(inner)
          .pipe(client)
      }),
    )
  }

  async function call(method: string, ...flags: readonly string[]): Promise<string> {
    const isSecure = flags.includes('-cacert')
    const common = [
      '-import-path',
      folder,
      '-proto',
      'shop.proto',
      '-authority',
      'shop.test',
      '-d',
      '{"text":"hi"}',
      ...(isSecure ? [] : ['-plaintext']),
    ]
    const { stdout, stderr } = await run(grpcurl, [
      ...common,
      ...flags,
      `127.0.0.1:${isSecure ? ports.secure : ports.plain}`,
      `shop.${method}`,
    ])
    return stdout + stderr
  }
  const whoAnswers = async (method: string, ...flags: readonly string[]): Promise<string> => {
    const output = await call(method, ...flags)
    return /"(\w+) hi"/.exec(output)?.[1] ?? /Code: (\w+)/.exec(output)?.[1] ?? output
  }

  before(async () => {
    grpcurl = condaProgram('grpcurl')
    ports = { plain: await reservePort(), secure: await reservePort() }
    writeFileSync(join(folder, 'shop.proto'), description)
    const authority = await newAuthority('site')
    writeFileSync(join(folder, 'ca.crt'), authority.certificate)
    site.secret('pair', await issue(authority, 'shop.test'))
    site.gateway('web', [
      { name: 'plain', port: ports.plain, protocol: 'HTTP' },
      { name: 'secure', port: ports.secure, protocol: 'HTTPS', tls: { certificateRefs: [{ name: 'pair' }] } },
    ])
    const [cart, pay, canary, adding] = [
      await backend('cart'),
      await backend('pay'),
      await backend('canary'),
      await backend('adding'),
    ]
    const stamp = {
      type: 'ResponseHeaderModifier',
      responseHeaderModifier: { set: [{ name: 'X-Via', value: 'gateway' }] },
    }
    const rules = [
      { matches: [{ method: { method: 'Add' } }], backendRefs: [adding] },
      { matches: [{ method: { service: 'shop.Cart' } }], filters: [stamp], backendRefs: [cart] },
      {
        matches: [{ method: { service: 'shop.Cart' }, headers: [{ name: 'Version', value: 'two' }] }],
        backendRefs: [canary],
      },
      { matches: [{ method: { service: 'shop.Cart', method: 'Pay' } }], backendRefs: [pay] },
      { matches: [{ method: { service: 'shop.Cart', method: 'Lost' } }], backendRefs: [{ name: 'none', port: 80 }] },
      {
        matches: [{ method: { type: 'RegularExpression', service: 'shop[.]St.*', method: 'Gu.*' } }],
        filters: [{ type: 'ExtensionRef' }],
        backendRefs: [cart],
      },
    ]
    site.put('GRPCRoute', 'shop', { parentRefs: [{ name: 'web' }], hostnames: ['shop.test'], rules })
    await site.start()
    await eventually('the route is served', async () => (await whoAnswers('Cart/Add')) === 'cart', 30_000)
  })
  after(async () => {
    await site.stop()
    for (const server of servers) server.forceShutdown()
    rmSync(folder, { recursive: true })
  })

  it('a service goes before a method alone, a method before headers', async () => {
    const version = ['-H', 'version: two']
    const found = [
      await whoAnswers('Stock/Add'),
      await whoAnswers('Cart/Add', ...version),
      await whoAnswers('Cart/Pay', ...version),
    ]
    deepEqual(found, ['adding', 'canary', 'pay'])
  })
  it('calls pass TLS and the filters', async () => {
    const output = await call('Cart/Add', '-v', '-cacert', join(folder, 'ca.crt'))
    match(output, /x-via: gateway[^]*"cart hi"/)
  })
  it('the status of the backend reaches the client', async () =>
    match(await call('Cart/Fail'), /Code: NotFound\s+Message: no such cart/))
  it('a missing backend and an unknown filter are UNAVAILABLE, and a call without a rule is not implemented', async () => {
    match(await call('Cart/Lost'), /Code: Unavailable\s+Message: There is no Service default\/none/)
    equal(await whoAnswers('Stock/Guarded'), 'Unavailable')
    match(await call('Stock/Count'), /Code: Unimplemented\s+Message: No rule/)
  })
})
