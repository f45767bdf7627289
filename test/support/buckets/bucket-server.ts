// A small server that speaks as much of S3 as backups use, on loopback: it checks signatures, keeps objects in memory,
// and fails on order.
// Source: Amazon S3 API reference; AWS Signature Version 4, "Create a signed request".
import { createHash, createHmac } from 'node:crypto'
import { createServer } from 'node:http'
import type { IncomingMessage, Server, ServerResponse } from 'node:http'

const accessKeyId = 'TESTKEY'
const secretAccessKey = 'test-secret'

const hmac = (key: string | Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest()
const xmlText = (text: string): string => text.replaceAll(/[&<>']/g, (sign) => `&#${sign.charCodeAt(0)};`)
const escape = (text: string): string =>
  encodeURIComponent(text).replace(/[!'()*]/g, (one) => `%${one.charCodeAt(0).toString(16).toUpperCase()}`)

/** Whether the request is signed by the test's own keys. */
function isSigned({ headers, method, url }: IncomingMessage): boolean {
  const found = /Credential=([^/]+)\/(\d+)\/([^/]+)\/s3\/aws4_request, ?SignedHeaders=([^,]+), ?Signature=(\w+)/.exec(
    headers.authorization ?? '',
  )
  if (found === null || found[1] !== accessKeyId) return false
  const [, , day = '', region = '', names = '', signature = ''] = found
  const { pathname, searchParams } = new URL(url ?? '', 'http://bucket')
  const query = [...searchParams]
    .map(([name, value]) => `${escape(name)}=${escape(value)}`)
    .sort()
    .join('&')
  const signed = names
    .split(';')
    .map((name) => `${name}:${headers[name]}\n`)
    .join('')
  const request = [method, pathname, query, signed, names, headers['x-amz-content-sha256']].join('\n')
  const text = [
    'AWS4-HMAC-SHA256',
    headers['x-amz-date'],
    `${day}/${region}/s3/aws4_request`,
    createHash('sha256').update(request).digest('hex'),
  ].join('\n')
  const key = [region, 's3', 'aws4_request'].reduce<Buffer>(hmac, hmac(`AWS4${secretAccessKey}`, day))
  return hmac(key, text).toString('hex') === signature
}

/** By the process's own time, which a test that sets `Date.now` leaves alone. S3 bears 15 minutes. */
function isSkewed({ headers }: IncomingMessage): boolean {
  const signedMs = Date.parse(String(headers['x-amz-date']).replace(/^(\d{4})(\d\d)(\d\dT\d\d)(\d\d)/, '$1-$2-$3:$4:'))
  return Math.abs(signedMs - new Date().getTime()) > 15 * 60_000
}

export class BucketServer {
  /** By their keys, in the one bucket that there is: `backups`. */
  readonly objects = new Map<string, Buffer>()
  /** Parts of uploads that are not complete. */
  readonly uploads = new Map<string, Map<number, Buffer>>()
  /** Answers so many requests with 503 before it goes on. */
  busy = 0
  /** The Retry-After of those answers. */
  retryAfterSeconds = 0
  /** Answers every request to write with 507. */
  isFull = false
  /** Refuses to delete, as for keys that may only add. */
  keepsAll = false
  readonly #server: Server

  constructor() {
    this.#server = createServer((request, response) => {
      const chunks: Buffer[] = []
      request.on('data', (chunk: Buffer) => chunks.push(chunk))
      request.on('end', () => this.#answer(request, response, Buffer.concat(chunks)))
    })
  }

  async start(): Promise<void> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve))
  }

  get endpoint(): string {
    const at = this.#server.address()
    return `http://127.0.0.1:${typeof at === 'object' && at !== null ? at.port : 0}`
  }

  /** What a user sets. */
  get environment(): { readonly [name: string]: string } {
    return { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey, AWS_ENDPOINT_URL: this.endpoint }
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections()
    await new Promise((resolve) => this.#server.close(resolve))
  }

  #answer(request: IncomingMessage, response: ServerResponse, body: Buffer): void {
    const url = new URL(request.url ?? '', this.endpoint)
    const [, bucket = '', ...rest] = decodeURIComponent(url.pathname).split('/')
    const key = rest.join('/')
    const write = request.method === 'PUT' || request.method === 'POST'
    const upload = url.searchParams.get('uploadId')
    const refuse = (status: number, code: string): unknown =>
      response.writeHead(status, { 'content-type': 'application/xml' }).end(`<Error><Code>${code}</Code></Error>`)
    const say = (xml: string): unknown => response.writeHead(200, { 'content-type': 'application/xml' }).end(xml)
    if (this.busy > 0) response.setHeader('retry-after', this.retryAfterSeconds)
    if (this.busy > 0) return void (this.busy--, refuse(503, 'SlowDown'))
    if (isSkewed(request)) return void refuse(403, 'RequestTimeTooSkewed')
    if (!isSigned(request)) return void refuse(403, 'SignatureDoesNotMatch')
    if (bucket !== 'backups') return void refuse(404, 'NoSuchBucket')
    if (write && this.isFull) return void refuse(507, 'InsufficientStorage')
    if (request.method === 'GET' && key === '') return void say(this.#list(url.searchParams))
    if (url.searchParams.has('uploads')) {
      const id = `upload-${this.uploads.size + 1}`
      this.uploads.set(id, new Map())
      return void say(`<InitiateMultipartUploadResult><UploadId>${id}</UploadId></InitiateMultipartUploadResult>`)
    }
    if (upload !== null)
      return void this.#part(request, response, {
        upload,
        key,
        number: Number(url.searchParams.get('partNumber')),
        body,
        say,
      })
    if (request.method === 'PUT') this.objects.set(key, body)
    if (request.method === 'DELETE' && this.keepsAll) return void refuse(403, 'AccessDenied')
    if (request.method === 'DELETE') return void (this.objects.delete(key), response.writeHead(204).end())
    const object = this.objects.get(key)
    if (object === undefined) return void refuse(404, 'NoSuchKey')
    const [, start, end] = /^bytes=(\d+)-(\d+)$/.exec(request.headers.range ?? '') ?? []
    if (start !== undefined) return void response.writeHead(206).end(object.subarray(Number(start), Number(end) + 1))
    response.writeHead(200, { etag: '"one"' }).end(request.method === 'GET' ? object : undefined)
  }

  #part(
    request: IncomingMessage,
    response: ServerResponse,
    {
      upload,
      key,
      number,
      body,
      say,
    }: { upload: string; key: string; number: number; body: Buffer; say: (xml: string) => unknown },
  ): void {
    const parts = this.uploads.get(upload) ?? new Map<number, Buffer>()
    if (request.method === 'PUT') {
      parts.set(number, body)
      response.writeHead(200, { etag: `"${number}"` }).end()
      return
    }
    this.uploads.delete(upload)
    if (request.method === 'DELETE') return void response.writeHead(204).end()
    this.objects.set(key, Buffer.concat([...parts].sort(([a], [b]) => a - b).map(([, part]) => part)))
    say(
      `<CompleteMultipartUploadResult><Location>x</Location><Bucket>backups</Bucket><Key>${xmlText(key)}</Key><ETag>"all"</ETag></CompleteMultipartUploadResult>`,
    )
  }

  /** Two at a time, so that clients have to ask again. */
  #list(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? ''
    const folderOf = (key: string): string =>
      query.has('delimiter') && key.includes('/', prefix.length)
        ? key.slice(0, key.indexOf('/', prefix.length) + 1)
        : key
    const all = new Set([...this.objects.keys()].filter((key) => key.startsWith(prefix)).map(folderOf))
    const keys = [...all].filter((key) => key > (query.get('continuation-token') ?? '')).sort()
    const shown = keys.slice(0, 2)
    const contents = shown.map((key) =>
      key.endsWith('/')
        ? `<CommonPrefixes><Prefix>${xmlText(key)}</Prefix></CommonPrefixes>`
        : `<Contents><Key>${xmlText(key)}</Key><LastModified>2026-01-02T03:04:05.000Z</LastModified><Size>${this.objects.get(key)?.length}</Size></Contents>`,
    )
    const more =
      keys.length > shown.length
        ? `<IsTruncated>true</IsTruncated><NextContinuationToken>${xmlText(shown.at(-1) ?? '')}</NextContinuationToken>`
        : '<IsTruncated>false</IsTruncated>'
    return `<ListBucketResult><Name>backups</Name><KeyCount>${shown.length}</KeyCount>${more}${contents.join('')}</ListBucketResult>`
  }
}
