// Datagrams that are carried to the peers' TCP port, beside libp2p on the same port. A UDP echo stands where WireGuard
// would.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { createPeerKey } from '../../../../node/identity/peer-key.ts'
import { portOf } from '../../../../node/peer/addresses.ts'
import { maxPendingInbound } from '../../../../node/peer/limits.ts'
import { Host } from '../../../../node/peer/wire/host.ts'
import { Trust } from '../../../../node/peer/wire/trust.ts'
import { frameReader, framesGreeting } from '../../../../node/platform/datagram-frames.ts'
import { eventually } from '../../../support/eventually.ts'

describe('peer / carried datagrams', function () {
  this.timeout(30_000)
  const echo = createSocket('udp4').on('message', (bytes, from) => echo.send(bytes, from.port, from.address))
  const sockets: Socket[] = []
  let server: { host: Host; id: string }
  let client: Host

  function dial(): Socket {
    const socket = connect(portOf(server.host.addresses()[0]), '127.0.0.1')
      .setNoDelay()
      .on('error', () => undefined)
    sockets.push(socket)
    return socket
  }

  async function echoed(socket: Socket, ...parts: readonly Uint8Array[]): Promise<string> {
    const came: string[] = []
    socket.on(
      'data',
      frameReader((datagram) => came.push(Buffer.from(datagram).toString())),
    )
    for (const part of parts) await new Promise((resolve) => socket.write(part, () => setImmediate(resolve)))
    return eventually('the echo', () => came[0])
  }

  before(async () => {
    await once(echo.bind(0, '127.0.0.1'), 'listening')
    const keys = [await createPeerKey(), await createPeerKey()] as const
    const create = ({ key }: (typeof keys)[0]) =>
      Host.create(
        new Trust(
          '',
          keys.map(({ peerId }) => peerId),
          [],
        ),
        { key, listen: ['/ip4/127.0.0.1/tcp/0'], topic: undefined, wireGuardPort: echo.address().port },
      )
    server = { host: await create(keys[0]), id: keys[0].peerId }
    client = await create(keys[1])
    await server.host.handle('/test', (_from, stream) => void stream.close())
  })
  afterEach(() => sockets.splice(0).forEach((socket) => socket.destroy()))
  after(async () => {
    await Promise.all([server.host.stop(), client.stop()])
    echo.close()
  })

  it('go there and back, also if each byte comes alone', async () => {
    const bytes = Buffer.concat([framesGreeting, Buffer.from('\0\u0002hi')])
    deepEqual(
      [await echoed(dial(), bytes), await echoed(dial(), ...[...bytes].map((byte) => Uint8Array.of(byte)))],
      ['hi', 'hi'],
    )
  })

  it('another greeting ends the connection', async () => {
    const socket = dial().resume()
    socket.write('shoal wireguard 2\n')
    await eventually('its end', () => socket.destroyed)
  })

  it('connections that say nothing are bounded, and keep out neither peers nor datagrams', async () => {
    const carrying = dial()
    await echoed(carrying, framesGreeting, Buffer.from('\0\u0001a'))
    const silent: Socket[] = []
    // One after the other: more at once than `acceptBacklog` would not get past the kernel.
    while (silent.length < 2 * maxPendingInbound) {
      const socket = dial().resume()
      silent.push(socket)
      await once(socket, 'connect')
    }
    await eventually(
      'the oldest to be ended',
      () => silent.filter(({ destroyed }) => destroyed).length >= maxPendingInbound,
    )
    ok(await client.open(server.id, server.host.addresses(), '/test'))
    equal(await echoed(carrying, Buffer.from('\0\u0001b')), 'b')
  })
})
