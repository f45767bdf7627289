// Long answers arrive whole and in pieces, with a turn for others between them, also when they are compressed.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { request } from 'node:https'
import { connect } from 'node:http2'
import { buffer } from 'node:stream/consumers'
import { gunzipSync } from 'node:zlib'
import { answerPieceBytes } from '../../../../node/apiserver/limits.ts'
import { gzipped, pour } from '../../../../node/apiserver/http/long-answer.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

/** A client that goes away after so many pieces. */
function client(patience = Infinity) {
  const pieces: Uint8Array[] = []
  let isEnded = false
  return {
    pieces,
    ended: () => isEnded,
    sink: {
      write: (bytes: Uint8Array) => Promise.resolve(pieces.push(bytes) < patience),
      end: () => {
        isEnded = true
      },
    },
  }
}

const parts = Array.from({ length: 2_000 }, (_, at) => Buffer.from(`${at} `.repeat(at)))
const whole = Buffer.concat(parts)

describe('apiserver / http / long answer', () => {
  it('is whole, in pieces, and others have their turn between them', async () => {
    const { pieces, ended, sink } = client()
    let turns = 0
    const count = (): void => {
      turns++
      if (!ended()) setImmediate(count)
    }
    count()
    await pour(sink, [...parts, whole], false)
    ok(ended() && turns >= pieces.length)
    ok(Buffer.concat(pieces).equals(Buffer.concat([whole, whole])))
    ok(pieces.every(({ length }) => length < 2 * answerPieceBytes))
  })

  it('is one gzip file', async () => {
    const { pieces, sink } = client()
    await pour(sink, parts, true)
    ok(gunzipSync(Buffer.concat(pieces)).equals(whole))
    ok(Buffer.concat(pieces).length < whole.length / 2)
    deepEqual(gunzipSync(Buffer.concat([...gzipped([])])), Buffer.alloc(0))
  })

  it('no more of it is made once the client is gone', async () => {
    const { ended, sink } = client(2)
    let made = 0
    function* counted(): Generator<Uint8Array> {
      for (const part of parts) {
        made++
        yield part
      }
    }
    await pour(sink, counted(), false)
    equal(ended(), false)
    ok(made < parts.length)
  })

  it('a long list is the same over HTTP/1.1 and HTTP/2, compressed or not, and HEAD gives none of it', async () => {
    const fixture = await ApiFixture.start()
    try {
      const path = '/api/v1/namespaces/default/configmaps'
      const text = 'lorem ipsum '.repeat(10_000)
      for (let at = 0; at < 12; at++)
        await fixture
          .transport()
          .send({ method: 'POST', path, body: { metadata: { name: `long-${at}` }, data: { text } } })
      const access = {
        ca: fixture.authority.certificate,
        cert: fixture.admin.certificate,
        key: fixture.admin.privateKey,
      }
      const http1 = (method: string, encoding: string): Promise<Buffer> =>
        new Promise((resolve, reject) => {
          request(
            {
              host: '127.0.0.1',
              port: fixture.server.port,
              path,
              method,
              ...access,
              headers: { 'accept-encoding': encoding },
              agent: false,
            },
            (answer) => {
              equal(answer.headers['content-encoding'], encoding === 'gzip' && method === 'GET' ? 'gzip' : undefined)
              buffer(answer).then(resolve, reject)
            },
          )
            .on('error', reject)
            .end()
        })
      const session = connect(`https://127.0.0.1:${fixture.server.port}`, access)
      const http2 = (encoding: string): Promise<Buffer> =>
        buffer(session.request({ ':path': path, 'accept-encoding': encoding }))
      const plain = await http1('GET', 'identity')
      const list = JSON.parse(plain.toString())
      deepEqual(
        list.items.map((item: { data: { text: string } }) => item.data.text === text),
        Array.from({ length: 12 }, () => true),
      )
      ok(gunzipSync(await http1('GET', 'gzip')).equals(plain))
      ok((await http2('identity')).equals(plain))
      ok(gunzipSync(await http2('gzip')).equals(plain))
      equal((await http1('HEAD', 'gzip')).length, 0)
      session.close()
    } finally {
      await fixture.stop()
    }
  })
})
