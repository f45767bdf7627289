// Does in a local folder what a peer asks for during a backup or a restore. The folder may be the user's home, so the
// peer sees only the files that `isShared` names.
import { PassThrough } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { messageOf } from '../../../base/errors.ts'
import { placeFailed } from '../../errors.ts'
import { clientPartBytes } from '../../limits.ts'
import type { ByteRange, Kept, Place } from '../types.ts'
import { decodeMessages, encodeMessage, type Message, noData, type Operation, type Outcome } from './messages.ts'

/** What the peer may do. */
export interface FolderRules {
  readonly isWritable: boolean
  /** Whether it may use a file, or all of a folder, whose name then ends with a slash. */
  readonly isShared: (name: string) => boolean
}

interface Upload {
  readonly content: PassThrough
  readonly saved: Promise<number>
}

type Result = Outcome & { readonly data?: Uint8Array }

const listings: readonly Operation['kind'][] = ['list', 'listBelow', 'folders']
const refusal: Result = { failure: 'the command does not allow this' }

export class FolderServer {
  /** To be sent to the peer. */
  readonly replies = new PassThrough()
  readonly #place: Place
  readonly #rules: FolderRules
  readonly #uploads = new Map<number, Upload>()
  readonly #running = new Set<Promise<void>>()
  readonly #nowMs: () => number
  #repliedMs: number

  constructor(place: Place, rules: FolderRules, nowMs: () => number) {
    this.#place = place
    this.#rules = rules
    this.#nowMs = nowMs
    this.#repliedMs = nowMs()
  }

  /** For how long no request or upload has been under way. */
  idleMs(): number {
    return this.#running.size + this.#uploads.size > 0 ? 0 : this.#nowMs() - this.#repliedMs
  }

  /** Serves the requests until they end, and then discards incomplete files. Rejects if the connection is lost. */
  async serve(requests: AsyncIterable<Uint8Array>): Promise<void> {
    try {
      for await (const request of decodeMessages<Operation>(requests)) {
        const running = this.#reply(request).finally(() => this.#running.delete(running))
        this.#running.add(running)
      }
    } finally {
      await Promise.all(this.#running)
      for (const upload of this.#uploads.keys()) await this.#discard(upload)
    }
  }

  async #reply(request: Message<Operation>): Promise<void> {
    const { data = noData, ...header } = await this.#perform(request).catch((error: unknown): Result => ({
      failure: placeFailed.is(error) ? error.details.reason : messageOf(error),
    }))
    this.#repliedMs = this.#nowMs()
    if (this.replies.writable) this.replies.write(encodeMessage({ id: request.id, header, data }))
  }

  #isAllowed({ kind, name }: Pick<Operation, 'kind' | 'name'>): boolean {
    if (name.split('/').includes('..')) return false
    if (listings.includes(kind)) return true
    if (kind !== 'read' && !this.#rules.isWritable) return false
    return this.#rules.isShared(kind === 'removeBelow' ? `${name}/` : name)
  }

  async #perform({ header: operation, data }: Message<Operation>): Promise<Result> {
    if (!this.#isAllowed(operation)) return refusal
    const { name } = operation
    const { isShared } = this.#rules
    const shown = (files: readonly Kept[]): Result => ({ files: files.filter((file) => isShared(file.name)) })
    switch (operation.kind) {
      case 'list':
        return shown(await this.#place.list(name))
      case 'listBelow':
        return shown(await this.#place.listBelow(name))
      case 'folders':
        return { folders: (await this.#place.folders(name)).filter((folder) => isShared(`${name}/${folder}/`)) }
      case 'read':
        return { data: await this.#read(name, operation.range) }
      case 'copy':
        if (!this.#isAllowed({ kind: 'read', name: operation.from })) return refusal
        await this.#place.copy(operation.from, name)
        return {}
      case 'remove':
        await this.#place.remove(name)
        return {}
      case 'removeBelow':
        await this.#place.removeBelow(name)
        return {}
      case 'write':
        await this.#write(operation.upload, name, data)
        return {}
      case 'commit':
        await this.#commit(operation.upload, name)
        return {}
      case 'discard':
        await this.#discard(operation.upload)
        return {}
      default:
        return { failure: 'the command is older than the cluster: update it' }
    }
  }

  async #read(name: string, { start, end }: ByteRange): Promise<Uint8Array> {
    return buffer(await this.#place.open(name, { start, end: Math.min(end, start + clientPartBytes - 1) }))
  }

  #uploadOf(id: number, name: string): Upload {
    const known = this.#uploads.get(id)
    if (known !== undefined) return known
    // A failure reaches the peer through `saved`, with its next request for this file.
    const content = new PassThrough().on('error', () => undefined)
    const upload = { content, saved: this.#place.save(name, content) }
    upload.saved.catch(() => undefined)
    this.#uploads.set(id, upload)
    return upload
  }

  async #write(id: number, name: string, data: Uint8Array): Promise<void> {
    const { content, saved } = this.#uploadOf(id, name)
    await Promise.race([saved, new Promise((resolve) => content.write(data, resolve))])
    if (content.destroyed) await saved
  }

  async #commit(id: number, name: string): Promise<void> {
    const { content, saved } = this.#uploadOf(id, name)
    this.#uploads.delete(id)
    content.end()
    await saved
  }

  async #discard(id: number): Promise<void> {
    const upload = this.#uploads.get(id)
    if (upload === undefined) return
    this.#uploads.delete(id)
    upload.content.destroy()
    await Promise.allSettled([upload.saved])
  }
}
