// What many clients at once do to each other, against an API server that this test starts: slow bodies, watches,
// connections that say nothing.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { connect as connectHttp2 } from 'node:http2'
import type { ClientHttp2Session, ClientHttp2Stream } from 'node:http2'
import { connect } from 'node:net'
import type { Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { KeyedCertificate } from '../../../../node/identity/ca.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'

const configMaps = '/api/v1/namespaces/default/configmaps'
const json = { 'content-type': 'application/json' }
const named = (name: string): string => JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } })

describe('apiserver / http / crowds', function () {
  this.timeout(120_000)
  let fixture: ApiFixture
  let tenant: KeyedCertificate
  const sessions: ClientHttp2Session[] = []

  before(async () => {
    fixture = await ApiFixture.start()
    tenant = await fixture.user('eve', ['tenants'])
    await fixture.kubectl.ok([
      'create',
      'rolebinding',
      'tenants',
      '--clusterrole=edit',
      '--group=tenants',
      '--group=others',
    ])
  })
  after(async () => {
    for (const session of sessions) session.destroy()
    await fixture.stop()
  })

  const session = (as: KeyedCertificate): ClientHttp2Session => {
    const made = connectHttp2(`https://127.0.0.1:${fixture.server.port}`, {
      ca: fixture.authority.certificate,
      cert: as.certificate,
      key: as.privateKey,
      servername: 'localhost',
      maxSessionMemory: 1_000,
    })
    made.on('error', () => made.destroy())
    sessions.push(made)
    return made
  }
  const statusOf = (stream: ClientHttp2Stream): Promise<number> =>
    new Promise((resolve, reject) => {
      stream.once('response', (headers) => resolve(Number(headers[':status'])))
      stream.once('error', reject)
    })
  const metric = async (name: string): Promise<number> =>
    Number(new RegExp(`^${name} (\\d+)$`, 'm').exec((await fixture.http('GET', '/metrics')).text)?.[1] ?? 0)

  it('bodies that do not come keep nobody from writing', async () => {
    const slow = session(tenant)
    const streams = Array.from({ length: 240 }, () => slow.request({ ':method': 'POST', ':path': configMaps, ...json }))
    for (const stream of streams) {
      stream.on('error', () => undefined)
      stream.write('{')
    }
    // All of them have arrived when the last one has: the ping comes behind them.
    await new Promise<void>((resolve) => slow.ping(() => resolve()))
    equal(await metric('apiserver_current_inflight_requests\\{request_kind="mutating"\\}'), 0)
    const other = await fixture.user('joe', ['others'])
    const statuses = await Promise.all(
      [undefined, tenant, other].map(
        async (as, at) =>
          (
            await fixture.http('POST', configMaps, {
              body: named(`in-time-${at}`),
              headers: json,
              ...(as === undefined ? {} : { as }),
            })
          ).status,
      ),
    )
    deepEqual(statuses, [201, 201, 201])
    slow.destroy()
  })

  it('one user cannot fill the memory with bodies', async () => {
    const greedy = session(tenant)
    const part = Buffer.alloc(2_900_000, ' ')
    const streams = Array.from({ length: 30 }, () =>
      greedy.request({ ':method': 'POST', ':path': configMaps, ...json }),
    )
    const refused = new Promise<number>((resolve) => {
      for (const stream of streams) {
        stream.on('error', () => undefined)
        stream.once('response', (headers) => {
          equal(headers['retry-after'], '1')
          resolve(Number(headers[':status']))
        })
        stream.write(part)
      }
    })
    equal(await refused, 429)
    equal(
      (
        await fixture.http('POST', configMaps, {
          body: named('beside'),
          headers: json,
          as: await fixture.user('joe', ['others']),
        })
      ).status,
      201,
    )
    ok((await metric('shoal_api_refused_total\\{limit="bodies"\\}')) > 0)
    greedy.destroy()
  })

  it('5,000 watchers are served, and hear of changes', async () => {
    const before = process.memoryUsage().rss
    const operators = await Promise.all(
      Array.from({ length: 25 }, (_, at) => fixture.user(`operator-${at}`, ['others'])),
    )
    const watches = operators
      .map(session)
      .flatMap((own) =>
        Array.from({ length: 200 }, () =>
          own.request({ ':path': `${configMaps}?watch=true&resourceVersion=${fixture.agreed.store.revision()}` }),
        ),
      )
    const heard = Promise.all(watches.map((watch) => new Promise((resolve) => watch.once('data', resolve))))
    deepEqual([...new Set(await Promise.all(watches.map(statusOf)))], [200])
    equal(await metric('apiserver_longrunning_requests'), 5_000)
    equal((await fixture.http('POST', configMaps, { body: named('news'), headers: json })).status, 201)
    await heard
    // Clients and server in one process.
    ok(process.memoryUsage().rss - before < 1_500_000_000)
    for (const open of sessions.splice(0)) open.destroy()
    await eventually('the end of all watches', async () => (await metric('apiserver_longrunning_requests')) === 0)
  })

  it('connections that say nothing are refused beyond a number for their address, and leave room when they end', async () => {
    const silent: Socket[] = []
    const closed = new Promise<void>((resolve) => {
      for (let count = 0; count < 1_010; count++) {
        const socket = connect({ host: '127.0.0.1', port: fixture.server.port })
        socket.on('error', () => undefined)
        socket.once('close', () => resolve())
        silent.push(socket)
      }
    })
    await closed
    for (const socket of silent) socket.destroy()
    await eventually('an answer', () =>
      fixture.http('GET', '/version').then(
        ({ status }) => status === 200,
        () => false,
      ),
    )
    ok((await metric('shoal_api_refused_total\\{limit="strangers"\\}')) > 0)
  })

  it('a connection leaves room however it ends', async () => {
    const own = session(tenant)
    await statusOf(own.request({ ':path': configMaps }))
    own.destroy()
    const refusing = connectTls({ host: '127.0.0.1', port: fixture.server.port, ca: [], rejectUnauthorized: true })
    await new Promise((resolve) => refusing.once('error', resolve))
    const cut = fixture.tls()
    await new Promise((resolve) => cut.once('secureConnect', resolve))
    cut.destroy()
    // The one that asks is left.
    await eventually('the end of all others', async () => (await metric('shoal_api_connections')) === 1)
  })
})
