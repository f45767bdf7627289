// Which full peer is believed, and what is asked twice: peers that a test scripts, over real HTTP/2 connections.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createSecureServer, type Http2SecureServer, type ServerHttp2Session, type ServerHttp2Stream } from 'node:http2'
import { mkdtempSync, rmSync } from 'node:fs'
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { silentLogger } from '../../../../node/base/logger.ts'
import { ApiError, connectionLost, isNotFound, unreachableServers } from '../../../../node/client/errors.ts'
import type { HttpTransport } from '../../../../node/client/http-transport.ts'
import {
  holderAnswersWithinMs,
  missedBeatsMost,
  serverAnswersWithinMs,
  serverBeatMs,
} from '../../../../node/client/limits.ts'
import { remoteTransport } from '../../../../node/client/remote-transport.ts'
import { Servers } from '../../../../node/client/remote/servers.ts'
import { Session } from '../../../../node/client/remote/session.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { eventually } from '../../../support/eventually.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { testCertificates, type TestCertificates } from '../../../support/identity/test-certificates.ts'

type Script = (stream: ServerHttp2Stream, path: string) => void

class ScriptedPeer {
  readonly #server: Http2SecureServer
  readonly #sessions = new Set<ServerHttp2Session>()
  readonly requests: string[] = []
  script: Script = () => undefined

  constructor({ server: { certificate, key, ca } }: TestCertificates) {
    this.#server = createSecureServer({ cert: certificate, key, ca, requestCert: true })
    this.#server.on('session', (session) => void this.#sessions.add(session))
    this.#server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', () => undefined)
      this.requests.push(`${headers[':method']} ${headers[':path']}`)
      this.script(stream, headers[':path'] ?? '')
    })
  }

  async start(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve))
    const address = this.#server.address()
    assert.ok(typeof address === 'object' && address !== null)
    return `https://127.0.0.1:${address.port}`
  }

  async stop(): Promise<void> {
    for (const session of this.#sessions) session.destroy()
    await new Promise((resolve) => this.#server.close(resolve))
  }
}

const answer =
  (code: number, value: unknown, headers: { readonly [name: string]: string } = {}): Script =>
  (stream) => {
    stream.respond({ ':status': code, ...headers })
    stream.end(JSON.stringify(value))
  }
const map = (version: number): unknown => ({
  kind: 'ConfigMap',
  apiVersion: 'v1',
  metadata: { name: 'a', namespace: 'n', resourceVersion: String(version) },
})
const oldCopy = (version: number, revision: number): Script =>
  answer(200, map(version), { 'x-shoal-revision': String(revision), 'x-shoal-revision-age-ms': '1000' })
const refusal = (code: number, reason: string): Script =>
  answer(code, { kind: 'Status', code, reason, message: reason })

const read: ApiRequest = { method: 'GET', path: '/api/v1/namespaces/n/configmaps/a', query: { resourceVersion: '0' } }
const write: ApiRequest = { method: 'POST', path: '/api/v1/namespaces/n/configmaps', body: map(0) }

describe('client / remote / servers', () => {
  let certificates: TestCertificates
  let peers: readonly [ScriptedPeer, ScriptedPeer]
  let servers: string[]
  let transport: HttpTransport
  let directory: string
  let ca: string

  before(async () => {
    certificates = await testCertificates()
  })

  beforeEach(async () => {
    peers = [new ScriptedPeer(certificates), new ScriptedPeer(certificates)]
    servers = await Promise.all(peers.map((peer) => peer.start()))
    directory = mkdtempSync(join(tmpdir(), 'shoal-kept-'))
    ca = certificates.ca
    const { cert: certificate, key } = certificates.admin
    transport = remoteTransport({
      servers: () => servers,
      credentials: () => ({ ca, certificate, key }),
      cacheDirectory: directory,
      clock: systemClock(),
      logger: silentLogger,
    })
  })

  afterEach(async () => {
    await transport.close()
    await Promise.all(peers.map((peer) => peer.stop()))
    rmSync(directory, { recursive: true, force: true })
  })

  const asked = (): number => peers[0].requests.length + peers[1].requests.length
  const versionOf = async (): Promise<unknown> =>
    ((await transport.send(read)) as { readonly metadata: { readonly resourceVersion: string } }).metadata
      .resourceVersion

  it('asks for the newest state where a full peer reads its own copy', async () => {
    for (const peer of peers) peer.script = answer(200, map(5))
    assert.equal(await versionOf(), '5')
    assert.deepEqual([...peers[0].requests, ...peers[1].requests], [`GET ${read.path}`])
    // For some seconds after that its copy will do, if it shows what this machine has seen.
    await versionOf()
    assert.deepEqual(
      [...peers[0].requests, ...peers[1].requests],
      [`GET ${read.path}`, `GET ${read.path}?resourceVersion=5`],
    )
  })

  it('asks the peer first to which it is attached, and returns to it once that has a majority again', async () => {
    const clock = new ManualClock()
    const { cert: certificate, key } = certificates.admin
    const attached = remoteTransport({
      servers: () => servers,
      attached: () => servers.toReversed(),
      credentials: () => ({ ca, certificate, key }),
      cacheDirectory: join(directory, 'attached'),
      clock,
      logger: silentLogger,
    })
    const [other, best] = peers
    const answering = async (): Promise<string> => {
      const before = best.requests.length
      await attached.send({ method: 'GET', path: read.path })
      return best.requests.slice(before).includes(`GET ${read.path}`) ? 'best' : 'other'
    }
    const triesToReturn = (): number => best.requests.filter((request) => request.includes('namespaces?')).length
    /** Beat by beat, each with its sign of life. */
    const until = (what: string, isSo: (answered: string) => boolean): Promise<boolean> =>
      eventually(what, async () => {
        clock.advance(serverBeatMs)
        return isSo(await answering())
      })
    try {
      for (const peer of peers) peer.script = answer(200, map(5))
      assert.equal(await answering(), 'best')
      assert.deepEqual(other.requests, [])
      best.script = oldCopy(5, 9)
      await answering()
      await until('two tries to return', () => triesToReturn() >= 2)
      assert.equal(await answering(), 'other')
      best.script = answer(200, map(5))
      await until('the return', (answered) => answered === 'best')
    } finally {
      await attached.close()
    }
  })

  it('in a large cluster waits in the queue of a server that is slow to shake hands, and dials anew only after a minute', async () => {
    const clock = new ManualClock()
    const waiting: Socket[] = []
    const slow = createServer({ pauseOnConnect: true }, (socket) => void waiting.push(socket))
    await once(slow.listen(0, '127.0.0.1'), 'listening')
    const { cert: certificate, key } = certificates.admin
    const only = [`https://127.0.0.1:${(slow.address() as AddressInfo).port}`]
    const queued = new Servers({
      servers: () => only,
      attached: () => servers,
      credentials: () => ({ ca, certificate, key }),
      clock,
    })
    const beats = async (count: number): Promise<void> => {
      for (let beat = 0; beat < count; beat++) {
        const asked = queued.answering().next()
        await eventually('a connection', () => waiting.length > 0)
        await sleep(10)
        clock.advance(serverBeatMs)
        assert.equal((await asked).done, true)
      }
    }
    try {
      await beats(missedBeatsMost.queued)
      assert.equal(waiting.length, 1)
      await beats(1)
      await eventually('a second connection', () => waiting.length === 2)
    } finally {
      queued.close()
      for (const socket of waiting) socket.destroy()
      slow.close()
    }
  })

  describe('with a holder that is silent', () => {
    const silent = createServer({ pauseOnConnect: true }, (socket) => void waiting.push(socket))
    const waiting: Socket[] = []
    before(() => once(silent.listen(0, '127.0.0.1'), 'listening'))
    after(() => {
      for (const socket of waiting) socket.destroy()
      silent.close()
    })

    /** After how long the machine dials another server. It is attached to the silent one for `attachedMs`. */
    async function patienceMs(attachedMs: number): Promise<number> {
      const clock = new ManualClock()
      const startMs = clock.bootMs()
      const { cert: certificate, key } = certificates.admin
      const [holder, other] = [`https://127.0.0.1:${(silent.address() as AddressInfo).port}`, servers[0] ?? '']
      let dials = 0
      const ways = new Servers({
        clock,
        servers: () => [holder, other],
        attached: () => [clock.bootMs() - startMs < attachedMs ? holder : other],
        credentials: () => ({ ca, certificate, key, dial: (target) => (dials++, connect(target)) }),
      })
      const asked = ways.answering().next()
      try {
        for (await sleep(10); dials < 2; await sleep(10)) clock.advance(serverAnswersWithinMs)
        assert.equal((await asked).value?.server, other)
        return clock.bootMs() - startMs
      } finally {
        ways.close()
      }
    }

    it('waits longer while it is attached to that one', async () => {
      assert.equal(await patienceMs(Number.POSITIVE_INFINITY), holderAnswersWithinMs)
    })

    it('goes on as soon as it is attached to another', async () => {
      assert.equal(await patienceMs(2 * serverAnswersWithinMs), 2 * serverAnswersWithinMs)
    })
  })

  for (const how of ['end', 'finish'] as const) {
    it(`a connection that is still being made does not outlive ${how}`, () => {
      const { cert: certificate, key } = certificates.admin
      let socket: Socket | undefined
      const session = new Session(
        servers[0] ?? '',
        { ca, certificate, key, dial: (target) => (socket = connect(target)) },
        systemClock(),
        () => undefined,
      )
      session[how]()
      assert.equal(socket?.destroyed, true)
    })

    it(`a connection to a server that has fallen silent does not outlive ${how}`, async () => {
      const line: Socket[] = []
      const router = createServer({ allowHalfOpen: true }, (near) => {
        const far = createConnection(Number(new URL(servers[0] ?? '').port), '127.0.0.1')
        line.push(near, far)
        near.pipe(far).pipe(near)
      })
      await once(router.listen(0, '127.0.0.1'), 'listening')
      const { cert: certificate, key } = certificates.admin
      let socket: Socket | undefined
      const server = `https://127.0.0.1:${(router.address() as AddressInfo).port}`
      const session = new Session(
        server,
        { ca, certificate, key, dial: (target) => (socket = connect(target)) },
        systemClock(),
        () => undefined,
      )
      try {
        await eventually('an answer', () => session.answers())
        for (const end of line) end.unpipe()
        session[how]()
        await eventually('the end of its socket', () => socket?.destroyed)
      } finally {
        for (const end of line) end.destroy()
        router.close()
      }
    })
  }

  it('prefers a peer that has a majority, and stays with it', async () => {
    peers[0].script = oldCopy(5, 9)
    peers[1].script = answer(200, map(7))
    assert.equal(await versionOf(), '7')
    peers[0].requests.length = 0
    for (let i = 0; i < 5; i++) assert.equal(await versionOf(), '7')
    assert.deepEqual(peers[0].requests, [])
  })

  it('without any majority the newest copy counts, and none that is older than what was seen', async () => {
    peers[0].script = oldCopy(5, 9)
    peers[1].script = oldCopy(7, 12)
    assert.equal(await versionOf(), '7')
    for (const peer of peers) peer.script = answer(200, map(20))
    assert.equal(await versionOf(), '20')
    const script: Script = (stream, path) =>
      (path.includes('resourceVersion=20') ? refusal(504, 'Timeout') : oldCopy(7, 12))(stream, path)
    for (const peer of peers) peer.script = script
    // What was kept is newer than what they have.
    assert.equal(await versionOf(), '20')
  })

  it('peers that are all behind are asked for what this machine has seen', async () => {
    for (const peer of peers) peer.script = answer(200, map(20))
    await versionOf()
    for (const peer of peers)
      peer.script = (stream, path) =>
        (path.includes('resourceVersion=20') ? oldCopy(20, 21) : refusal(503, 'ServiceUnavailable'))(stream, path)
    assert.equal(await versionOf(), '20')
    assert.ok([...peers[0].requests, ...peers[1].requests].includes(`GET ${read.path}?resourceVersion=20`))
  })

  it('that an old copy does not have an object is not kept', async () => {
    const isOld: Script = answer(404, { kind: 'Status', code: 404, reason: 'NotFound' }, { 'x-shoal-revision': '9' })
    for (const peer of peers) peer.script = isOld
    await assert.rejects(transport.send(read), isNotFound)
    for (const peer of peers) peer.script = refusal(503, 'ServiceUnavailable')
    await assert.rejects(transport.send(read), (error) => error instanceof ApiError && error.code === 503)
  })

  it('a peer that does not know the machine yet is passed over; a machine that none knows gets nothing', async () => {
    peers[0].script = refusal(401, 'Unauthorized')
    peers[1].script = answer(200, map(5))
    assert.equal(await versionOf(), '5')
    await transport.send(write)
    peers[1].script = peers[0].script
    await assert.rejects(transport.send(read), (error) => error instanceof ApiError && error.code === 401)
  })

  it('repeats a write only if nobody can have done it', async () => {
    peers[0].script = peers[1].script = refusal(503, 'ServiceUnavailable')
    await assert.rejects(transport.send(write), (error) => error instanceof ApiError && error.code === 503)
    assert.equal(asked(), 2)
    for (const peer of peers) peer.script = (stream) => stream.session?.destroy()
    await assert.rejects(transport.send(write), connectionLost.is)
    assert.equal(asked(), 3)
  })

  for (const [how, end] of [
    ['with its stream', (stream: ServerHttp2Stream) => stream.destroy(new Error('cut off'))],
    ['with its connection', (stream: ServerHttp2Stream) => stream.session?.destroy()],
    ['without an error', (stream: ServerHttp2Stream) => stream.end()],
  ] as const) {
    it(`an answer that breaks off ${how} is no answer`, async () => {
      let count = 0
      for (const peer of peers) {
        peer.script = (stream, path) => {
          if (count++ > 0) return answer(200, map(6))(stream, path)
          stream.respond({ ':status': 200, 'content-length': '100' })
          stream.write('{"kind":"ConfigMap",')
          setTimeout(() => end(stream), 20)
        }
      }
      assert.equal(await versionOf(), '6')
      assert.equal(asked(), 2)
    })
  }

  it('says why no server is believed, and believes them once it knows their authority', async () => {
    for (const peer of peers) peer.script = answer(200, map(5))
    const other = await testCertificates()
    ca = other.ca
    await assert.rejects(
      transport.send(read),
      (error) =>
        unreachableServers.is(error) && error.cause instanceof Error && /certificate/.test(error.cause.message),
    )
    ca = `${other.ca}\n${certificates.ca}`
    assert.equal(await versionOf(), '5')
  })

  it('a request that is given up ends at once', async () => {
    const abort = new AbortController()
    const sent = transport.send(read, abort.signal)
    await eventually('the request', () => asked() === 1)
    abort.abort(new DOMException('enough', 'AbortError'))
    await assert.rejects(sent, { message: 'enough' })
    await assert.rejects(transport.send(read, abort.signal), { message: 'enough' })
    assert.equal(asked(), 1)
  })
})
