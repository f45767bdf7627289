// Connections of real hosts on loopback with peers that are late or silent.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { connect, createServer, type Server, Socket } from 'node:net'
import { mock } from 'node:test'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { acceptBacklog, addressDialTimeoutMs, handshakeMs } from '../../../../node/peer/limits.ts'
import { isBrokenOff } from '../../../../node/peer/wire/dial-failure.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { eventually } from '../../../support/eventually.ts'

const greeting = '/test/greeting'

describe('peer / host', function () {
  this.timeout(30_000)
  const hosts: Host[] = []
  const servers: Server[] = []
  const sockets: Socket[] = []
  afterEach(async () => {
    await Promise.all(hosts.splice(0).map((host) => host.stop()))
    for (const socket of sockets.splice(0)) socket.destroy()
    for (const server of servers.splice(0)) server.close()
  })

  async function two() {
    const keys = [await createPeerKey(), await createPeerKey()] as const
    const start = async (key: (typeof keys)[0]) => {
      const host = await Host.create(
        new Trust(
          '',
          keys.map(({ peerId }) => peerId),
          [],
        ),
        { key: key.key, listen: ['/ip4/127.0.0.1/tcp/0'], topic: undefined },
      )
      hosts.push(host)
      await host.handle(greeting, (_from, stream) => void stream.close())
      return { host, id: key.peerId }
    }
    return [await start(keys[0]), await start(keys[1])] as const
  }

  /** An address whose kernel takes connections, whatever `taken` then does. */
  async function door(taken: (socket: Socket) => void) {
    const server = createServer((socket) => {
      sockets.push(socket.on('error', () => undefined))
      taken(socket)
    })
    servers.push(server)
    await once(server.listen(0, '127.0.0.1'), 'listening')
    return { server, addresses: [`/ip4/127.0.0.1/tcp/${(server.address() as { port: number }).port}`] }
  }

  it('waits for the handshake of a machine that has taken the connection', async () => {
    const [ant, bee] = await two()
    const { addresses } = await door((socket) =>
      setTimeout(() => {
        const far = connect(Number(bee.host.addresses()[0]?.split('/')[4]), '127.0.0.1').on('error', () => undefined)
        sockets.push(far)
        socket.pipe(far).pipe(socket)
      }, addressDialTimeoutMs + 300),
    )
    equal((await ant.host.open(bee.id, addresses, greeting)).protocol, greeting)
    equal(sockets.length, 2)
  })

  for (const passed of [0, 1, 2]) {
    it(`knows a handshake that the peer breaks off after ${passed} of its messages`, async () => {
      const [ant, bee] = await two()
      const { addresses } = await door((socket) => {
        const far = connect(Number(bee.host.addresses()[0]?.split('/')[4]), '127.0.0.1').on('error', () => undefined)
        sockets.push(far)
        far.pipe(socket)
        let left = passed
        socket.on('data', (bytes) => (left-- > 0 ? far.write(bytes) : socket.resetAndDestroy()))
      })
      await rejects(ant.host.open(bee.id, addresses, greeting), isBrokenOff)
    })
  }

  it('tells that from a connection that is broken off at once, from nobody, and from another peer', async () => {
    const [ant, bee] = await two()
    const { server, addresses } = await door((socket) => socket.resetAndDestroy())
    const failure = (at: readonly string[]): Promise<unknown> =>
      ant.host.open(bee.id, at, greeting).catch((error: unknown) => error)
    const [other] = await two()
    equal(isBrokenOff(await failure([...addresses, ...other.host.addresses()])), true)
    await once(server.close(), 'close')
    const elsewhere = await failure([...addresses, ...other.host.addresses()])
    ok(elsewhere instanceof AggregateError)
    equal(isBrokenOff(elsewhere), false)
  })

  it('takes the connection that the peer makes while its own dial hangs', async () => {
    const [ant, bee] = await two()
    const { server, addresses } = await door(() => undefined)
    const startMs = performance.now()
    const opening = ant.host.open(bee.id, addresses, greeting)
    await once(server, 'connection')
    await bee.host.open(ant.id, ant.host.addresses(), greeting)
    equal((await opening).protocol, greeting)
    ok(performance.now() - startMs < handshakeMs)
  })

  it('keeps a second connection while a question on it waits for its answer', async () => {
    const [ant, bee] = await two()
    const question = '/test/question'
    await bee.host.handle(question, () => undefined)
    let connections = 0
    ant.host.subscribe({ connected: () => void connections++, disconnected: () => undefined })
    await Promise.all([
      ant.host.open(bee.id, bee.host.addresses(), greeting),
      bee.host.open(ant.id, ant.host.addresses(), greeting),
    ])
    await eventually('both connections', () => connections === 2)
    const asking = await ant.host.open(bee.id, [], question)
    deepEqual([ant.host.keepOne(bee.id, question), asking.status], ['later', 'open'])
    deepEqual(
      [ant.host.keepOne(bee.id, '/test/other'), asking.status, ant.host.connected(bee.id)],
      [undefined, 'aborted', true],
    )
  })

  it('ends no connection for being silent, at either end', async () => {
    const asked = mock.method(Socket.prototype, 'setTimeout')
    try {
      const [ant, bee] = await two()
      await ant.host.open(bee.id, bee.host.addresses(), greeting)
      deepEqual(
        asked.mock.calls.map((call) => call.arguments[0]),
        [0, 0],
      )
    } finally {
      asked.mock.restore()
    }
  })

  it('gives up a handshake when it stops', async () => {
    const [ant, bee] = await two()
    const { server, addresses } = await door((socket) => socket.resume())
    const refused = rejects(ant.host.open(bee.id, addresses, greeting))
    const [socket] = await once(server, 'connection')
    const closed = new Promise((resolve) => socket.once('close', resolve))
    await once(socket, 'data')
    const startMs = performance.now()
    await ant.host.stop()
    await Promise.all([refused, closed])
    ok(performance.now() - startMs < handshakeMs / 2)
  })

  it('lets only few connections wait while it is busy', async () => {
    const [ant] = await two()
    const port = ant.host.addresses()[0]?.split('/')[4]
    // This process takes none of them while it waits for the other.
    const crowd = `let taken = 0
      for (let one = 0; one < ${4 * acceptBacklog}; one++) require('node:net').connect(${port}, '127.0.0.1', () => taken++)
      setTimeout(() => setImmediate(() => process.stdout.write(String(taken), () => process.exit())), 300)`
    const taken = Number(execFileSync(process.execPath, ['-e', crowd], { encoding: 'utf8' }))
    ok(taken >= acceptBacklog && taken <= acceptBacklog + 1, `${taken} wait`)
  })

  it('has no connection with an id that is none', async () => {
    const [ant] = await two()
    equal(ant.host.connected('no id'), false)
  })

  it('drops old connections and keeps new ones', async () => {
    const [ant, bee] = await two()
    await ant.host.open(bee.id, bee.host.addresses(), greeting)
    equal(ant.host.dropOld(bee.id, 60_000, Date.now()), true)
    equal(ant.host.dropOld(bee.id, 60_000, Date.now() + 60_000), false)
  })
})
