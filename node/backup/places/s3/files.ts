// The files of a bucket by their keys, in the requests of S3. Loaded with the first of them, as are the libraries that
// it needs.
// Source: Amazon S3 API reference; "Uploading and copying objects using multipart upload".
import type { Readable } from 'node:stream'
import { placeRefused } from '../../errors.ts'
import { partBytes, partsMost } from '../../limits.ts'
import type { BucketAccess } from '../access.ts'
import type { ByteRange } from '../types.ts'
import { completion, type Listing, type Page, pageIn, textIn } from './answers.ts'
import { BucketClient, type Patience } from './client.ts'
import { pathOfKey } from './signing.ts'
import { keepsDeleted } from './versioning.ts'

const partialContent = 206
const refused = (reason: string): Error => placeRefused.make({ reason, code: '', isPassing: false })

/** Its functions throw as those of `BucketClient`. */
export class BucketFiles {
  readonly #client: BucketClient
  readonly #bucket: string

  constructor(access: BucketAccess, patience?: Patience) {
    this.#client = new BucketClient(access, patience)
    this.#bucket = access.endpoint.slice(access.endpoint.lastIndexOf('/') + 1)
  }

  /**
   * Sends a file, in one request if it has one part. Answers whether the server has said that it is there; only reading
   * it tells.
   */
  async put(key: string, parts: AsyncGenerator<Uint8Array, undefined>): Promise<boolean> {
    const first = (await parts.next()).value ?? new Uint8Array()
    const second = (await parts.next()).value
    if (second !== undefined) return this.#putParts(key, [first, second], parts)
    return (await this.#client.send({ method: 'PUT', key, body: first })) !== ''
  }

  /** The bucket shows nothing of the parts before the end. */
  async #putParts(key: string, first: readonly Uint8Array[], rest: AsyncIterable<Uint8Array>): Promise<boolean> {
    const begun = await this.#client.ask(
      { method: 'POST', key, query: { uploads: '' } },
      'InitiateMultipartUploadResult',
      // As `rclone serve s3` calls it.
      'InitiateMultipartUpload',
    )
    const uploadId = textIn(begun, 'UploadId')
    const tags: string[] = []
    const putPart = async (body: Uint8Array): Promise<void> => {
      if (tags.length === partsMost)
        throw refused(`a file in a bucket cannot be larger than ${(partsMost * partBytes) / 2 ** 30} GiB`)
      tags.push(
        await this.#client.send({ method: 'PUT', key, query: { partNumber: String(tags.length + 1), uploadId }, body }),
      )
    }
    try {
      for (const part of first) await putPart(part)
      for await (const part of rest) await putPart(part)
      return await this.#complete(key, uploadId, tags)
    } catch (error) {
      // What cannot be taken back now shows nowhere, and buckets are set up to forget it.
      await this.#client.send({ method: 'DELETE', key, query: { uploadId } }).catch(() => undefined)
      throw error
    }
  }

  async #complete(key: string, uploadId: string, tags: readonly string[]): Promise<boolean> {
    try {
      const result = await this.#client.ask(
        { method: 'POST', key, query: { uploadId }, body: Buffer.from(completion(tags)) },
        'CompleteMultipartUploadResult',
      )
      return textIn(result, 'ETag') !== ''
    } catch (error) {
      // So says the second attempt if the first one went well and its answer was lost.
      if (!placeRefused.is(error) || error.details.code !== 'NoSuchUpload') throw error
      return false
    }
  }

  /** Has the server copy a file of at most 5 GB (CopyObject). */
  async copy(from: string, key: string): Promise<void> {
    const headers = { 'x-amz-copy-source': pathOfKey(`${this.#bucket}/${from}`) }
    await this.#client.ask({ method: 'PUT', key, headers, body: new Uint8Array() }, 'CopyObjectResult')
  }

  /** The bytes of a file, or some of them. */
  async get(key: string, range?: ByteRange): Promise<Readable> {
    const headers = range === undefined ? {} : { range: `bytes=${range.start}-${range.end}` }
    const answer = await this.#client.open({ method: 'GET', key, headers })
    if (range === undefined || answer.statusCode === partialContent) return answer
    // `rclone serve s3` sends just the range and names it, but with the status 200.
    const [, first, last] = /^bytes (\d+)-(\d+)\//.exec(answer.headers['content-range'] ?? '') ?? []
    if (Number(first) === range.start && Number(last) <= range.end) return answer
    answer.destroy()
    throw refused('the server does not support range requests')
  }

  /** What begins so; `isDeep`: the files in folders instead of the folders. */
  async list(prefix: string, isDeep: boolean): Promise<Listing> {
    const pages: Page[] = []
    const query = { 'list-type': '2', prefix, ...(isDeep ? {} : { delimiter: '/' }) }
    let token: string | undefined
    do {
      const more = token === undefined ? {} : { 'continuation-token': token }
      const page = pageIn(
        await this.#client.ask({ method: 'GET', key: '', query: { ...query, ...more } }, 'ListBucketResult'),
      )
      if (pages.some(({ next }) => next === page.next)) throw refused('the server keeps listing the same files')
      pages.push(page)
      token = page.next
    } while (token !== undefined)
    return { files: pages.flatMap(({ files }) => files), folders: pages.flatMap(({ folders }) => folders) }
  }

  /** Whether deleting files below `prefix` frees no space. */
  keepsDeleted(prefix: string): Promise<boolean> {
    return keepsDeleted(this.#client, prefix)
  }

  /** Also when it is gone already. */
  async delete(key: string): Promise<void> {
    try {
      await this.#client.send({ method: 'DELETE', key })
    } catch (error) {
      if (!placeRefused.is(error) || error.details.code !== 'NoSuchKey') throw error
    }
  }
}
