// A bucket of any server that speaks S3 as a place for backups. It shows a file only when all of it has arrived;
// whether it has is not taken from the server's word, but read back, if the keys allow that. The requests are in the
// folder s3.
import type { Readable } from 'node:stream'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { failureCode } from '../../platform/failures.ts'
import { placeFailed, placeRefused } from '../errors.ts'
import { partBytes } from '../limits.ts'
import type { BucketAccess } from './access.ts'
import { Written } from './read-back.ts'
import type { Patience } from './s3/client.ts'
import type { BucketFiles } from './s3/files.ts'
import { type ByteRange, byName, type Kept, type Place } from './types.ts'

export class BucketPlace implements Place {
  readonly address: string
  readonly #access: BucketAccess
  readonly #partBytes: number
  readonly #patience: Patience | undefined
  #files: Promise<BucketFiles> | undefined
  warning: string | undefined

  constructor(address: string, access: BucketAccess, sizeOfParts = partBytes, patience?: Patience) {
    this.address = address
    this.#access = access
    this.#partBytes = sizeOfParts
    this.#patience = patience
  }

  async save(name: string, content: AsyncIterable<Uint8Array>): Promise<number> {
    const key = this.#access.prefix + name
    const written = new Written()
    const isConfirmed = await this.#doing(`save ${name}`, (files) =>
      files.put(key, inParts(written.passing(content), this.#partBytes)),
    )
    const difference = await this.#doing(`read back ${name}`, (files) =>
      this.#difference(files, key, written, isConfirmed),
    )
    if (difference === undefined) return written.sizeBytes
    // Left there, it would pass for the newest backup.
    const stays = await this.remove(name).then(
      () => '',
      (error: unknown) => `; ${messageOf(error)}`,
    )
    throw placeFailed.make({ address: this.address, doing: `save ${name}`, reason: difference + stays })
  }

  /**
   * Careful people give out keys that may only add. Then a listing must do, or else the server's word, which has
   * checked the digests.
   */
  async #difference(
    files: BucketFiles,
    key: string,
    written: Written,
    isConfirmed: boolean,
  ): Promise<string | undefined> {
    const content = await files.get(key).catch(ifDenied)
    if (content !== undefined) return written.differenceTo(content)
    this.warning = `the credentials do not allow reading ${this.address}, so the saved data was not read back`
    const listing = await files.list(key, false).catch(ifDenied)
    if (listing === undefined)
      return isConfirmed
        ? undefined
        : 'the server did not confirm the complete upload, and the credentials do not allow checking it'
    const listedBytes = listing.files.find(({ name }) => name === key)?.sizeBytes
    return listedBytes === written.sizeBytes
      ? undefined
      : `${written.sizeBytes} bytes were written, and the bucket lists ${listedBytes ?? 'no such file'}`
  }

  copy(from: string, to: string): Promise<void> {
    const { prefix } = this.#access
    return this.#doing(`copy ${from}`, (files) => files.copy(prefix + from, prefix + to))
  }

  open(name: string, range?: ByteRange): Promise<Readable> {
    return this.#doing(`read ${name}`, (files) => files.get(this.#access.prefix + name, range))
  }

  list(prefix: string): Promise<readonly Kept[]> {
    return this.#list(prefix, false)
  }

  listBelow(folder: string): Promise<readonly Kept[]> {
    return this.#list(`${folder}/`, true)
  }

  async folders(folder: string): Promise<readonly string[]> {
    const prefix = `${this.#access.prefix}${folder}/`
    const { folders } = await this.#doing('list files', (files) => files.list(prefix, false))
    return folders.map((name) => name.slice(prefix.length, -1)).sort()
  }

  async removeBelow(folder: string): Promise<void> {
    for (const { name } of await this.listBelow(folder)) await this.remove(name)
  }

  remove(name: string): Promise<void> {
    return this.#doing(`remove ${name}`, (files) => files.delete(this.#access.prefix + name))
  }

  keepsDeleted(): Promise<boolean> {
    return this.#doing('read the settings', (files) => files.keepsDeleted(this.#access.prefix))
  }

  async #list(prefix: string, isDeep: boolean): Promise<readonly Kept[]> {
    const { prefix: own } = this.#access
    const found = await this.#doing('list files', (files) => files.list(own + prefix, isDeep))
    // Consoles of buckets make an empty object for each folder.
    const files = found.files.filter(({ name }) => !name.endsWith('/'))
    return files.map((file) => ({ ...file, name: file.name.slice(own.length) })).sort(byName)
  }

  async #doing<T>(doing: string, act: (files: BucketFiles) => Promise<T>): Promise<T> {
    try {
      this.#files ??= import('./s3/files.ts').then((loaded) => new loaded.BucketFiles(this.#access, this.#patience))
      return await act(await this.#files)
    } catch (error) {
      if (error instanceof ShoalError && !placeRefused.is(error)) throw error
      throw placeFailed.make({ address: this.address, doing, reason: reasonOf(error) }, error)
    }
  }
}

function ifDenied(error: unknown): undefined {
  if (placeRefused.is(error) && error.details.code === 'AccessDenied') return undefined
  throw error
}

/** A clock that is far off fails before any request: at the server's certificate. */
function reasonOf(error: unknown): string {
  const first: unknown = error instanceof AggregateError ? error.errors[0] : error
  const isOfTime = ['CERT_NOT_YET_VALID', 'CERT_HAS_EXPIRED'].includes(failureCode(first) ?? '')
  return isOfTime
    ? `${messageOf(first)} by this machine's clock, which says ${new Date().toISOString()}`
    : messageOf(first)
}

/** The same bytes in parts of equal size; the last one may be shorter. */
export async function* inParts(
  content: AsyncIterable<Uint8Array>,
  sizeBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  let waiting: Uint8Array[] = []
  let waitingBytes = 0
  for await (const chunk of content) {
    let rest = chunk
    while (waitingBytes + rest.length >= sizeBytes) {
      const taken = sizeBytes - waitingBytes
      yield Buffer.concat([...waiting, rest.subarray(0, taken)])
      rest = rest.subarray(taken)
      waiting = []
      waitingBytes = 0
    }
    if (rest.length > 0) waiting.push(rest)
    waitingBytes += rest.length
  }
  if (waitingBytes > 0) yield Buffer.concat(waiting)
  return undefined
}
