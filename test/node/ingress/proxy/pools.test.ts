// Requests without a body over kept connections, to backends that are written down byte by byte: what comes back as it was sent,
// connections that end at the worst moment, bodies that nobody takes, and pools that are dropped while they are in use.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { PassThrough, Writable } from 'node:stream'
import type { Backend } from '../../../../node/network/proxy/model.ts'
import type { Fields } from '../../../../node/ingress/proxy/exchange.ts'
import { Pools } from '../../../../node/ingress/proxy/pools.ts'
import { ingressTimes } from '../../../../node/ingress/proxy/times.ts'
import type { BackendAnswer, BackendFailure } from '../../../../node/ingress/proxy/types.ts'
import { isIpv6On } from '../../../../node/platform/ipv6.ts'
import { skipBecause } from '../../../runner/skip.ts'

interface Told {
  answer?: BackendAnswer
  body: string
  trailers?: Fields
  failure?: BackendFailure
}

const plain = 'HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi'

describe('ingress / proxy / pools', () => {
  const pools = new Pools(ingressTimes)
  const servers: Server[] = []
  /** Connections that backends accepted, in this order. */
  const accepted: Socket[] = []

  /** A backend that does this with each request; `turn` counts those of one connection. */
  async function backend(answer: (socket: Socket, turn: number, head: string) => void, address = '127.0.0.1'): Promise<Backend> {
    const server = createServer((socket) => {
      let turn = 0
      accepted.push(socket)
      socket.on('error', () => socket.destroy())
      socket.on('data', (head: Buffer) => answer(socket, turn++, head.toString('latin1')))
    }).listen(0, address)
    servers.push(server)
    await once(server, 'listening')
    accepted.length = 0
    return { address, port: (server.address() as AddressInfo).port }
  }
  const ask = (to: Backend, method = 'GET', path = '/', headers = ['Host', 'web.test']): Promise<Told> => new Promise((resolve) => {
    const told: Told = { body: '' }
    const into = new Writable({ write: (chunk: Buffer, _, done) => {
      told.body += chunk.toString()
      done()
    } })
    pools.ask(to, { method, path, headers, headersTimeout: 300, bodyTimeout: 300 }, {
      answered: (answer) => {
        told.answer = answer
        answer.passTo(into, (trailers) => resolve({ ...told, trailers }))
      },
      failed: (failure) => resolve({ ...told, failure }),
    })
  })
  /** A connection is free again one turn of the loop after its answer. */
  const pause = (ms = 10): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
  async function until(what: () => boolean): Promise<void> {
    for (let round = 0; round < 500 && !what(); round++) await pause()
    ok(what())
  }

  after(() => {
    pools.keepOnly(new Set())
    for (const server of servers) server.close()
    for (const socket of accepted) socket.destroy()
  })

  it('hands on status, headers and trailers as they were sent, without the hints before', async () => {
    const to = await backend((socket) => socket.write(Buffer.from(
      'HTTP/1.1 103 Early Hints\r\nLink: </a>\r\n\r\nHTTP/1.1 404 Nicht gefunden \xfc\r\nX-Twice: a\r\nx-tWICE: \xe9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n0\r\nX-Sum: 1\r\n\r\n', 'latin1')))
    const { answer, body, trailers } = await ask(to)
    deepEqual([answer?.status, answer?.headers, body, trailers], [404, ['X-Twice', 'a', 'x-tWICE', '\xe9', 'Transfer-Encoding', 'chunked'], 'hi', ['X-Sum', '1']])
    const czech = await backend((socket) => socket.write('HTTP/1.1 200 Dobře\r\nContent-Length: 0\r\n\r\n'))
    equal(Buffer.from((await ask(czech)).answer?.message ?? '', 'latin1').toString(), 'Dobře')
  })

  it('asks over one connection, one request at a time, and knows which answers have no body', async () => {
    const heads: string[] = []
    const to = await backend((socket, _, head) => {
      heads.push(head)
      socket.write(head.startsWith('DELETE') ? 'HTTP/1.1 204 No Content\r\n\r\n' : head.includes('If-None-Match') ? 'HTTP/1.1 304 Not Modified\r\nContent-Length: 99\r\n\r\n' : plain)
    })
    equal((await ask(to)).body, 'hi')
    await pause()
    deepEqual([(await ask(to, 'DELETE')).answer?.status, accepted.length], [204, 1])
    await pause()
    deepEqual([(await ask(to, 'GET', '/', ['Host', 'web.test', 'If-None-Match', 'x'])).answer?.status, accepted.length], [304, 1])
    deepEqual(heads[0]?.split('\r\n').slice(0, 2), ['GET / HTTP/1.1', 'host: web.test'])
    const only = await backend((socket) => socket.write('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n'))
    deepEqual([(await ask(only, 'HEAD')).answer?.headers, (await ask(only, 'HEAD')).body], [['Content-Length', '2'], ''])
  })

  it('finds a backend over IPv6', async function () {
    if (!isIpv6On('lo')) skipBecause(this, 'IPv6 is off')
    equal((await ask(await backend((socket) => socket.write(plain), '::1'))).body, 'hi')
  })

  it('asks again where a kept connection ended under the request, but nothing that may not be done twice', async () => {
    for (const end of [(socket: Socket) => socket.end(), (socket: Socket) => socket.resetAndDestroy()]) {
      const to = await backend((socket, turn) => (turn === 0 ? socket.write(plain) : end(socket)))
      await ask(to)
      await pause()
      deepEqual([(await ask(to)).body, accepted.length], ['hi', 2])
      await pause()
      deepEqual([(await ask(to, 'POST')).failure, accepted.length], ['broken', 2])
    }
  })

  it('a new connection that breaks off is the fault of the backend, and is not asked again', async () => {
    const to = await backend((socket) => socket.end())
    deepEqual([(await ask(to)).failure, accepted.length], ['broken', 1])
    const half = await backend((socket) => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf'))
    const { failure, body } = await ask(half)
    deepEqual([failure, body, accepted.length], ['broken', 'half', 1])
  })

  it('tells who refuses from who is silent, and what cannot be written costs no connection', async () => {
    const to = await backend((socket, turn) => (turn === 0 ? socket.write(plain) : undefined))
    await ask(to)
    await pause()
    for (const path of ['/\u0100', 'nowhere']) equal((await ask(to, 'GET', path)).failure, 'unusable')
    deepEqual([(await ask(to)).failure, accepted.length], ['silent', 1])
    servers.at(-1)?.close()
    await pause()
    equal((await ask(to)).failure, 'refused')
  })

  it('reads no faster than the body is taken', async () => {
    const size = 50_000_000
    const to = await backend((socket) => {
      socket.write(`HTTP/1.1 200 OK\r\nContent-Length: ${size}\r\n\r\n`)
      socket.write(Buffer.alloc(size))
    })
    const waiting: (() => void)[] = []
    let taken = 0
    const slow = new Writable({ write: (chunk: Buffer, _, done) => {
      taken += chunk.length
      waiting.push(done)
    } })
    const whole = new Promise<void>((resolve) => {
      pools.ask(to, { method: 'GET', path: '/', headers: [], headersTimeout: 0, bodyTimeout: 0 }, { answered: (answer) => answer.passTo(slow, () => resolve()), failed: () => undefined })
    })
    await until(() => waiting.length > 0)
    // Longer than a backend may be silent: it is not the backend that is waited for.
    await pause(500)
    ok(taken + slow.writableLength < 1_000_000, `${taken} bytes`)
    ok((accepted[0]?.writableLength ?? 0) > 0)
    const timer = setInterval(() => {
      while (waiting.length > 0) waiting.shift()?.()
    }, 0)
    await whole
    await until(() => taken === size)
    clearInterval(timer)
  })

  for (const isFiltered of [false, true]) {
    it(isFiltered ? 'overwrites no part that a filter has passed on' : 'reuses the buffer of a part once it is written', async () => {
      const body = randomBytes(8_000_000)
      const to = await backend((socket) => socket.write(Buffer.concat([Buffer.from(`HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n`), body])))
      const given: Buffer[] = []
      const written: Buffer[] = []
      const client = new Writable({ highWaterMark: body.length, write: (chunk: Buffer, _, done) => void setTimeout(() => {
        given.push(chunk)
        written.push(Buffer.from(chunk))
        done()
      }, 1) })
      const into = isFiltered ? new PassThrough() : client
      if (isFiltered) into.pipe(client)
      pools.ask(to, { method: 'GET', path: '/', headers: [], headersTimeout: 0, bodyTimeout: 0 }, {
        answered: (answer) => answer.passTo(into, () => into.end()),
        failed: (failure) => client.destroy(new Error(failure)),
      })
      await once(client, 'finish')
      ok(Buffer.concat(written).equals(body))
      equal(new Set(given).size === given.length, isFiltered)
    })
  }

  it('a backend that is dropped finishes what it was asked, and its connections end', async () => {
    const to = await backend((socket, _, head) => (head.startsWith('GET /slow') ? socket.write('HTTP/1.1 200 OK\r\nContent-Length: 8\r\n\r\nhalf') : socket.write(plain)))
    const [slow, quick] = [ask(to, 'GET', '/slow'), ask(to)]
    await quick
    await pause()
    equal(accepted.length, 2)
    pools.keepOnly(new Set())
    await until(() => accepted.filter((socket) => socket.destroyed).length === 1)
    accepted.find((socket) => !socket.destroyed)?.write('half')
    equal((await slow).body, 'halfhalf')
    await until(() => accepted.every((socket) => socket.destroyed))
  })

  it('a request that is taken back ends at the backend, also when it was not sent yet', async () => {
    const to = await backend(() => undefined)
    const never = (): never => {
      throw new Error('nobody waits for it')
    }
    pools.ask(to, { method: 'GET', path: '/', headers: [], headersTimeout: 0, bodyTimeout: 0 }, { answered: never, failed: never })()
    const cancel = pools.ask(to, { method: 'GET', path: '/', headers: [], headersTimeout: 0, bodyTimeout: 0 }, { answered: never, failed: never })
    await until(() => accepted.length === 2)
    cancel()
    await until(() => accepted.every((socket) => socket.destroyed))
  })
})
