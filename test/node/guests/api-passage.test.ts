// Real connections through a guest: which full peer they reach, what passes, and how they end.
import { equal, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { silentLogger } from '../../../node/base/logger.ts'
import { ApiPassage } from '../../../node/guests/api-passage.ts'
import { passagesOfOneMost } from '../../../node/guests/limits.ts'
import { eventually } from '../../support/eventually.ts'
import { reservePort } from '../../support/network/ports.ts'

const guest = '127.0.0.1'
const [first, second] = ['127.0.0.2', '127.0.0.3'] as const

describe('guests / api passage', () => {
  let port = 0
  let hosts: readonly string[] = []
  let changed: () => void = () => undefined
  let passage: ApiPassage
  /** Connections that a full peer took, by its address. */
  let taken: { readonly host: string; readonly socket: Socket }[] = []
  let servers: Server[] = []
  const clients: Socket[] = []

  async function serve(host: string): Promise<void> {
    const server = createServer({ allowHalfOpen: true }, (socket) => {
      socket.on('error', () => undefined)
      taken.push({ host, socket })
    })
    servers.push(server)
    await once(server.listen(port, host), 'listening')
  }

  beforeEach(async () => {
    port = await reservePort()
    await serve(first)
    await serve(second)
    hosts = [first, second]
    passage = new ApiPassage(
      {
        hosts: () => hosts,
        membership: {
          onChange: (listener) => {
            changed = listener
            return () => undefined
          },
        },
        logger: silentLogger,
      },
      { port, address: guest },
    )
    await passage.start()
  })
  afterEach(async () => {
    await passage.stop()
    for (const client of clients.splice(0)) client.destroy()
    for (const { socket } of taken) socket.destroy()
    for (const server of servers) server.close()
    taken = []
    servers = []
  })

  async function client(): Promise<Socket> {
    const socket = connect({ host: guest, port, allowHalfOpen: true })
    clients.push(socket)
    socket.on('error', () => undefined)
    await once(socket, 'connect')
    return socket
  }

  async function text(socket: Socket): Promise<string> {
    let all = ''
    for await (const chunk of socket.iterator({ destroyOnReturn: false })) all += String(chunk)
    return all
  }

  /** A client, and its connection as the full peer has it. */
  async function led(): Promise<{ readonly near: Socket; readonly far: Socket; readonly host: string }> {
    const before = taken.length
    const near = await client()
    await eventually('the connection', () => taken.length > before)
    const { host, socket } = taken[before] ?? { host: '', socket: near }
    return { near, far: socket, host }
  }

  it('leads to the first that takes the connection', async () => {
    equal((await led()).host, first)
    servers[0]?.close()
    equal((await led()).host, second)
  })

  it('an end of one direction leaves the other open', async () => {
    const { near, far } = await led()
    near.end('question')
    equal(await text(far), 'question')
    far.write('a long ')
    far.end('answer')
    equal(await text(near), 'a long answer')
  })

  it('holds a sender back while the receiver does not read, and loses nothing', async () => {
    const { near, far } = await led()
    near.pause()
    const chunk = Buffer.alloc(1 << 20, 1)
    const many = 64
    let sent = 0
    const sending = (async () => {
      for (; sent < many; sent++) if (!far.write(chunk)) await once(far, 'drain')
      far.end()
    })()
    await eventually('a sender that waits', async () => {
      const before = sent
      await new Promise((resolve) => setTimeout(resolve, 100))
      return before === sent
    })
    ok(sent < many, `${sent} MB were taken in`)
    let bytes = 0
    for await (const part of near) bytes += (part as Buffer).length
    await sending
    equal(bytes, many * chunk.length)
  })

  it('ends the connections to a peer that died, and leaves them when all seem dead', async () => {
    const { near, far } = await led()
    hosts = []
    changed()
    far.write('still here')
    equal(String((await once(near, 'data'))[0]), 'still here')
    hosts = [second]
    changed()
    await once(near.resume(), 'end')
    equal((await led()).host, second)
  })

  it('closes a connection that it can lead nowhere', async () => {
    hosts = []
    equal(await text(await client()), '')
  })

  it('takes so many connections of one client', async () => {
    await Promise.all(Array.from({ length: passagesOfOneMost }, () => client()))
    await eventually('all', () => taken.length === passagesOfOneMost)
    equal(await text(await client()), '')
    clients[0]?.resetAndDestroy()
    await eventually('room for another', async () => {
      const before = taken.length
      await client()
      await new Promise((resolve) => setTimeout(resolve, 20))
      return taken.length > before
    })
  })
})
