// What a bucket as a place must bear, by Amazon's documentation of S3. It runs against the stand-in, and against
// SeaweedFS.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { hash, randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { placeFailed } from '../../../node/backup/errors.ts'
import { bucketAccess } from '../../../node/backup/places/access.ts'
import { BucketPlace } from '../../../node/backup/places/bucket.ts'
import type { Place } from '../../../node/backup/places/types.ts'
import { type Answer, type Asked, BucketProxy, refusal } from './proxy.ts'

type Environment = { readonly [name: string]: string }

/** A server that has the bucket `backups`, and the least size of a part that it takes. */
export interface SuiteServer {
  readonly environment: () => Environment
  readonly partBytes: number
}

/** These bytes, as places take them. */
export async function* bytesOf(content: string | Uint8Array): AsyncGenerator<Uint8Array> {
  yield Buffer.from(content)
}

const isCompletion = ({ method, url }: Asked): boolean => method === 'POST' && url.searchParams.has('uploadId')
const failsWith =
  (words: RegExp) =>
  (error: unknown): boolean =>
    placeFailed.is(error) && words.test(error.message)
const namesIn = async (place: Place): Promise<readonly string[]> => (await place.list('')).map(({ name }) => name)

/** Declares the tests. The server runs by the time of their `before`. */
export function bucketSuite(server: SuiteServer): void {
  const proxy = new BucketProxy()
  const long = randomBytes(server.partBytes + 3)
  let count = 0
  before(() => proxy.start(server.environment()['AWS_ENDPOINT_URL'] ?? ''))
  beforeEach(() => proxy.reset())
  after(() => proxy.stop())

  async function open(prefix = `suite-${++count}`, more: Environment = {}, silenceMs = 60_000): Promise<Place> {
    const address = `s3://backups/${prefix}`
    const access = await bucketAccess(address, { ...server.environment(), AWS_ENDPOINT_URL: proxy.endpoint, ...more })
    return new BucketPlace(address, access, server.partBytes, { pauseMs: 1, silenceMs })
  }

  const failedInside = refusal(200, 'InternalError')
  const completions: readonly (readonly [string, Answer, RegExp])[] = [
    ['an error', failedInside, /200 InternalError/],
    ['an error behind white space', { status: 200, body: ` \n \n  ${String(failedInside.body)}` }, /200 InternalError/],
    ['nothing but white space', { status: 200, body: '  \n ' }, /truncated/],
    [
      'a success that is none',
      { status: 200, body: '<CompleteMultipartUploadResult/>' },
      /cannot read back long .*no such file/,
    ],
  ]
  for (const [what, answer, words] of completions) {
    it(`has saved nothing if the end of an upload is answered by 200 and ${what}`, async () => {
      const place = await open()
      proxy.fault = async (asked, pass) => (isCompletion(asked) ? answer : pass())
      await rejects(place.save('long', bytesOf(long)), failsWith(words))
      deepEqual(await namesIn(place), [])
    })
  }

  it('asks again for the end of an upload, also when the first went well and only its answer was lost', async () => {
    const place = await open()
    let asks = 0
    proxy.fault = async (asked, pass) => {
      if (!isCompletion(asked)) return pass()
      if (++asks === 1) return failedInside
      return asks === 2 ? pass().then(() => 'cut') : refusal(404, 'NoSuchUpload')
    }
    equal(await place.save('long', bytesOf(long)), long.length)
    ok(long.equals(await buffer(await place.open('long'))))
  })

  it('does not leave a file that is read back with other bytes', async () => {
    const place = await open()
    for (const [body, words] of [
      ['goof', /other bytes are read back/],
      ['go', /4 bytes were written, and 2 are read back/],
    ] as const) {
      proxy.fault = async ({ method, url }, pass) =>
        method === 'GET' && url.search === '' ? { status: 200, body } : pass()
      await rejects(place.save('file', bytesOf('good')), failsWith(words))
      deepEqual(await namesIn(place), [])
    }
  })

  const denied = refusal(403, 'AccessDenied')
  const lessers: readonly (readonly [string, (asked: Asked) => boolean, RegExp])[] = [
    ['may not read', ({ method, url }) => method === 'GET' && url.search === '', /the bucket lists no such file/],
    ['may only write', ({ method }) => method === 'GET', /did not confirm the complete upload/],
  ]
  for (const [what, isDenied, words] of lessers) {
    it(`saves with keys that ${what}, warns of that, and reports no upload that has not ended`, async () => {
      const place = await open()
      proxy.fault = async (asked, pass) => (isDenied(asked) ? denied : pass())
      for (const content of ['short', long]) equal(await place.save('file', bytesOf(content)), content.length)
      match(place.warning ?? '', /was not read back/)
      for (const answer of [refusal(404, 'NoSuchUpload'), { status: 200, body: '<CompleteMultipartUploadResult/>' }]) {
        proxy.fault = async (asked, pass) => {
          if (isCompletion(asked)) return answer
          return isDenied(asked) ? denied : pass()
        }
        await rejects(place.save('lost', bytesOf(long)), failsWith(words))
      }
    })
  }

  it('sends Content-MD5 with every body, as buckets with Object Lock demand', async () => {
    const place = await open()
    proxy.fault = async ({ method, headers, body }, pass) =>
      method === 'PUT' && headers['content-md5'] !== hash('md5', body, 'base64')
        ? refusal(400, 'InvalidRequest')
        : pass()
    for (const content of ['', 'short', long]) equal(await place.save('file', bytesOf(content)), content.length)
  })

  for (const prefix of ["it's (1)*!", 'a b+c', 'grüße/日本', 'a&b<c>=d;e,f@g$h:i', '100%', '~[x]{y}|^']) {
    it(`saves, lists, reads and removes under the prefix ${prefix}`, async () => {
      const place = await open(prefix)
      for (const name of ['a', 'b', 'c', 'below/d']) await place.save(name, bytesOf(name))
      equal(decodeURIComponent(proxy.asked[0]?.url.pathname ?? ''), `/backups/${prefix}/a`)
      await place.remove('b')
      deepEqual(
        [await namesIn(place), await place.folders('below'), (await place.listBelow('below')).map(({ name }) => name)],
        [['a', 'c'], [], ['below/d']],
      )
      equal(String(await buffer(await place.open('below/d', { start: 1, end: 3 }))), 'elo')
    })
  }

  it('takes a range with the status 200 only if the response names that range', async () => {
    const place = await open()
    await place.save('file', bytesOf('0123456789'))
    const read = async (): Promise<string> => String(await buffer(await place.open('file', { start: 2, end: 4 })))
    proxy.fault = async () => ({ status: 200, headers: { 'content-range': 'bytes 2-4/10' }, body: '234' })
    equal(await read(), '234')
    for (const headers of [{}, { 'content-range': 'bytes 0-9/10' }, { 'content-range': 'bytes 2-9/10' }]) {
      proxy.fault = async () => ({ status: 200, headers, body: '0123456789' })
      await rejects(read(), failsWith(/does not support range requests/))
    }
  })

  it('takes a server that does not implement versioning for one without, and asks it once', async () => {
    proxy.fault = async () => refusal(501, 'NotImplemented')
    deepEqual([await (await open()).keepsDeleted?.(), proxy.asked.length], [false, 1])
  })

  it('reads numeric entities in listings', async () => {
    const place = await open("it's ü")
    await place.save('file', bytesOf('x'))
    proxy.fault = async (_, pass) => {
      const answer = await pass()
      return {
        ...answer,
        body: String(answer.body).replaceAll(/it(?:'|&#39;|&apos;)s ü\/file/g, 'it&#39;s&#x20;&#252;&#x2F;&#102;ile'),
      }
    }
    deepEqual(await namesIn(place), ['file'])
  })

  it('takes no page of a portal for an empty listing, nor half of a listing for all of it', async () => {
    const place = await open()
    proxy.fault = async () => ({ status: 200, body: '<html><body>Please sign in</body></html>' })
    await rejects(place.list(''), failsWith(/not from an S3 server/))
    proxy.fault = async () => ({
      status: 200,
      body: '<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>',
    })
    await rejects(place.list(''), failsWith(/only some of the files/))
  })

  it("signs by the server's time if this machine's clock is a day behind", async () => {
    const place = await open()
    const { now } = Date
    Date.now = () => now() - 86_400_000
    try {
      equal(await place.save('file', bytesOf('x')), 1)
    } finally {
      Date.now = now
    }
    deepEqual(
      proxy.asked.map(({ method }) => method),
      ['PUT', 'PUT', 'GET'],
    )
  })

  it('names what the server refuses: the clock, the keys, the session, the region', async () => {
    await rejects(
      (await open('x', { AWS_SECRET_ACCESS_KEY: 'wrong' })).list(''),
      failsWith(/the secret key is wrong \(403 SignatureDoesNotMatch\)/),
    )
    const refusals: readonly (readonly [Answer, RegExp])[] = [
      [refusal(403, 'RequestTimeTooSkewed'), /this machine's clock is too far from the server's/],
      [refusal(400, 'ExpiredToken'), /the temporary credentials have expired/],
      [refusal(400, 'AuthorizationHeaderMalformed', '<Region>eu-west-1</Region>'), /add \?region=eu-west-1/],
      [
        { ...refusal(301, 'PermanentRedirect'), headers: { 'x-amz-bucket-region': 'eu-north-1' } },
        /add \?region=eu-north-1/,
      ],
    ]
    for (const [answer, words] of refusals) {
      proxy.fault = async () => answer
      await rejects((await open()).list(''), failsWith(words))
    }
  })

  it('gives up on a server that says nothing', async () => {
    proxy.fault = async () => 'silent'
    await rejects((await open('x', {}, 20)).list(''), failsWith(/does not respond/))
  })
}
