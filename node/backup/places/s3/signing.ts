// Makes a request to a bucket ready to be sent: its address, the digests of its body, and its signature. No I/O; the
// time is given.
// Source: Amazon S3 API reference, "Signature Calculations for the Authorization Header"; Object Lock asks for
// Content-MD5.
import { hash } from 'node:crypto'
import { AwsV4Signer } from 'aws4fetch'
import type { BucketAccess } from '../access.ts'

type Texts = { readonly [name: string]: string }

/** What is asked of a bucket. */
export interface BucketRequest {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE'
  /** Empty for the bucket itself. */
  readonly key: string
  readonly query?: Texts
  readonly headers?: Texts
  readonly body?: Uint8Array
}

/** As the signature has it, so that no server has to guess: all but letters, digits and `-._~` is escaped. */
const escaped = (text: string): string =>
  encodeURIComponent(text).replaceAll(/[!'()*]/g, (sign) => `%${sign.charCodeAt(0).toString(16).toUpperCase()}`)

/** A key as it is written in a URL or header. */
export const pathOfKey = (key: string): string => `/${key.split('/').map(escaped).join('/')}`

function urlOf(endpoint: string, { key, query = {} }: BucketRequest): URL {
  const path = key === '' ? '' : pathOfKey(key)
  const pairs = Object.entries(query).map(([name, value]) => `${name}=${escaped(value)}`)
  return new URL(`${endpoint}${path}${pairs.length === 0 ? '' : '?'}${pairs.join('&')}`)
}

/** The headers by which a server notices a body that was changed on its way. */
export const digestsOf = (body: Uint8Array | undefined): Texts =>
  body === undefined
    ? { 'x-amz-content-sha256': hash('sha256', '') }
    : { 'x-amz-content-sha256': hash('sha256', body), 'content-md5': hash('md5', body, 'base64') }

/** Where the request goes, and all its headers. Those of `request` include the digests. */
export async function sign(
  access: BucketAccess,
  request: BucketRequest,
  wallMs: number,
): Promise<{ readonly url: URL; readonly headers: Texts }> {
  const { endpoint, region, accessKeyId, secretAccessKey, sessionToken } = access
  const url = urlOf(endpoint, request)
  const datetime = new Date(wallMs).toISOString().replaceAll(/[:-]|\.\d{3}/g, '')
  const signer = new AwsV4Signer({
    method: request.method,
    url: url.href,
    headers: request.headers ?? {},
    allHeaders: true,
    service: 's3',
    region,
    datetime,
    accessKeyId,
    secretAccessKey,
    ...(sessionToken === undefined ? {} : { sessionToken }),
  })
  return { url, headers: Object.fromEntries((await signer.sign()).headers) }
}
