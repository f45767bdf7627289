// The repositories of a holder as another peer's kubelet serves them, over its authenticated port. That peer may be a
// guest, so what it answers is bounded and checked.
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import { request, type RequestOptions } from 'node:https'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { listIn, numberIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { type Survey, surveyIn, type SurveyQuestion, surveyRoute } from '../model/folders.ts'
import { isRepositoryName } from '../model/names.ts'
import { jsonIn } from '../model/stored.ts'
import { upTo } from '../../platform/disk-room.ts'
import { holderFailed, holderFull } from '../errors.ts'
import { holderConnectMs, holderSilentMs, listingMostBytes, reasonChars } from '../limits.ts'
import type { ByteRange, FileKind, FileName, ListedFile, RepositoryFiles } from './files.ts'
import { isDigest, restPathOf } from './rest-paths.ts'
import { fullStatus } from './rest-server.ts'

/** How a holder's repositories are reached. */
export interface Remote {
  readonly holder: string
  /**
   * Asked for each request, since certificates and addresses change. `gone` ends it when that peer dies. Throws
   * holderFailed.
   */
  readonly address: () => { readonly options: RequestOptions; readonly gone: AbortSignal }
  /** Ends all requests. */
  readonly signal: AbortSignal
}

export class RemoteFiles implements RepositoryFiles {
  readonly #remote: Remote

  constructor(remote: Remote) {
    this.#remote = remote
  }

  async repositories(): Promise<readonly string[]> {
    return stringsIn(await this.#listing('')).filter(isRepositoryName)
  }

  async list(repository: string, kind: FileKind): Promise<readonly ListedFile[]> {
    const listed = listIn(await this.#listing(`${repository}/${kind}/`))
    return listed
      .map((file) => ({ name: stringIn(file, 'name'), size: numberIn(file, 'size') ?? 0 }))
      .filter(({ name }) => isDigest(name))
  }

  async size(repository: string, file: FileName): Promise<number | undefined> {
    const response = await this.#ask('HEAD', restPathOf(repository, file))
    if (response.statusCode !== 404) await bodyOf(response)
    response.resume()
    return response.statusCode === 404 ? undefined : Number(response.headers['content-length'])
  }

  async read(repository: string, file: FileName, range?: ByteRange): Promise<Readable | undefined> {
    const response = await this.#ask(
      'GET',
      restPathOf(repository, file),
      range === undefined ? {} : { range: `bytes=${range.start}-${range.end}` },
    )
    if (response.statusCode === 200 || response.statusCode === 206) return response
    if (response.statusCode !== 404) await bodyOf(response)
    response.resume()
    return undefined
  }

  async save(repository: string, file: FileName, content: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void> {
    await bodyOf(await this.#ask('POST', restPathOf(repository, file), { 'content-length': sizeBytes }, content))
  }

  async remove(repository: string, file: FileName): Promise<void> {
    await bodyOf(await this.#ask('DELETE', restPathOf(repository, file)))
  }

  async removeAll(repository: string): Promise<void> {
    await bodyOf(await this.#ask('DELETE', `${repository}/`))
  }

  /** Asks the peer to read a snapshot, and answers as `Readers.read`; undefined if its daemon is too old for that. */
  async askToRead(repository: string, id: string): Promise<string | undefined> {
    const response = await this.#ask('POST', `${repository}/read/${id}`)
    if (response.statusCode !== 400) return bodyOf(response)
    response.resume()
    return undefined
  }

  /** Asks the peer for `Seeder.seed`. A daemon that is too old for that does nothing. */
  async askToSeed(repository: string): Promise<void> {
    const response = await this.#ask('POST', `${repository}/seed`)
    if (response.statusCode !== 400) await bodyOf(response)
    response.resume()
  }

  /** Asks the node about one of its host folders. */
  async survey(question: SurveyQuestion): Promise<Survey> {
    const content = Readable.from([Buffer.from(JSON.stringify(question))])
    return surveyIn(jsonIn(await bodyOf(await this.#ask('POST', surveyRoute, {}, content))))
  }

  async #listing(path: string): Promise<Json> {
    const listing = jsonIn(await bodyOf(await this.#ask('GET', path)))
    if (!Array.isArray(listing)) throw holderFailed.make({ reason: 'it returned an invalid file list' })
    return listing
  }

  #ask(
    method: string,
    path: string,
    headers: OutgoingHttpHeaders = {},
    content: AsyncIterable<Uint8Array> = Readable.from([]),
  ): Promise<IncomingMessage> {
    const { holder, address, signal } = this.#remote
    const { options, gone } = address()
    return new Promise((resolve, reject) => {
      const fail = (error: unknown): void => reject(unreached(gone.aborted ? gone.reason : error))
      const outgoing = request(
        {
          ...options,
          method,
          headers,
          path: `/shoal/copies/${encodeURIComponent(holder)}/${path}`,
          signal: AbortSignal.any([signal, gone]),
          timeout: holderConnectMs,
        },
        resolve,
      )
      // This one counts from the moment of the connection on.
      outgoing.setTimeout(holderSilentMs, () => outgoing.destroy(holderFailed.make({ reason: 'it does not respond' })))
      outgoing.on('error', fail)
      pipeline(content, outgoing).catch(fail)
    })
  }
}

const unreached = (error: unknown): Error =>
  error instanceof ShoalError ? error : holderFailed.make({ reason: `it is unreachable (${messageOf(error)})` }, error)

/** The body of a success. Throws holderFailed, holderFull. */
async function bodyOf(response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  const bounded = upTo(listingMostBytes, () => holderFailed.make({ reason: 'its response is too long' }))
  try {
    for await (const chunk of bounded(response)) chunks.push(chunk)
  } catch (error) {
    throw unreached(error)
  }
  const text = Buffer.concat(chunks).toString()
  if (response.statusCode === 200) return text
  const reason = text.slice(0, reasonChars).trim() || `it answers with status ${response.statusCode}`
  throw (response.statusCode === fullStatus ? holderFull : holderFailed).make({ reason })
}
