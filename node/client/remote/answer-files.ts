// A kept answer as a file: what was asked and which version the answer shows, then a line for each object, then a sum
// over all of it. A file is written beside the old one and takes its place whole. Objects stream from the old one to
// the new, so that a long list is never in memory for it. Which answers are kept, and how long, is decided in
// kept-answers.ts.
import { createHash } from 'node:crypto'
import { closeSync, createReadStream, mkdirSync, openSync, readdirSync, readSync, rmSync, statSync } from 'node:fs'
import { open, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { linesOf } from '../http-answers.ts'
import type { ApiObject, StatusBody } from '../types.ts'

/** The first line of a file. */
export interface Head {
  /** What was asked: the path, and the query as far as it chooses objects. */
  readonly asked: string
  /** The kind of the list; undefined if the answer was one object. */
  readonly list: { readonly apiVersion: string; readonly kind: string } | undefined
  /** The answer, if it was that there is nothing, or nothing for this machine. */
  readonly refusal?: StatusBody | undefined
  readonly version: number
}

/** What is new since a file was written. */
export interface Changes {
  /** By key; undefined is gone. */
  readonly objects: ReadonlyMap<string, ApiObject | undefined>
  /** Nothing else is left of what the file has. */
  readonly replaces: boolean
}

/** Names of objects have neither of these marks. */
const headMark = '#\t'
const sumMark = '=\t'
const headMostBytes = 16 * 1024
const writtenBytes = 64 * 1024

/** The file is not as it was written. */
export class Damaged extends Error {
  override readonly name = 'Damaged'
}

export class AnswerFiles {
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Makes the folder; answers what lies in it. What cannot be read is deleted, and `damaged` told of it. */
  open(damaged: (name: string) => void): readonly (Head & { readonly sizeBytes: number })[] {
    mkdirSync(this.#directory, { recursive: true, mode: 0o700 })
    return readdirSync(this.#directory).flatMap((name) => {
      const path = join(this.#directory, name)
      const head = name.endsWith('.part') ? undefined : readHead(path)
      if (head !== undefined && this.#pathOf(head.asked) === path) return [{ ...head, sizeBytes: statSync(path).size }]
      rmSync(path, { recursive: true, force: true })
      if (!name.endsWith('.part')) damaged(name)
      return []
    })
  }

  /** The objects of a file, as text, by key. Throws Damaged, when all have been seen. */
  async *read(asked: string): AsyncGenerator<{ readonly key: string; readonly text: string }> {
    const sum = createHash('sha256')
    let end = ''
    for await (const line of linesOf(createReadStream(this.#pathOf(asked)))) {
      if (line.startsWith(sumMark)) {
        end = line.slice(sumMark.length)
        continue
      }
      sum.update(line)
      if (line.startsWith(headMark)) continue
      const tab = line.indexOf('\t')
      yield { key: line.slice(0, tab), text: line.slice(tab + 1) }
    }
    if (end !== sum.digest('hex')) throw new Damaged(`the file of ${asked} is damaged`)
  }

  /**
   * Brings a file up to date; answers its size. It stays as it is where nothing but signs of life of Nodes is new.
   * Throws Damaged.
   */
  async write(head: Head, changes: Changes): Promise<number> {
    const path = this.#pathOf(head.asked)
    if (!(await this.#differs(head, changes))) return (await stat(path)).size
    const part = `${path}.part`
    const file = await open(part, 'w', 0o600)
    let sizeBytes = 0
    try {
      const sum = createHash('sha256')
      let waiting = ''
      const flush = async (): Promise<void> => {
        const bytes = Buffer.from(waiting)
        waiting = ''
        sizeBytes += bytes.length
        await file.appendFile(bytes)
      }
      for await (const line of this.#lines(head, changes)) {
        sum.update(line)
        waiting += `${line}\n`
        if (waiting.length > writtenBytes) await flush()
      }
      waiting += `${sumMark}${sum.digest('hex')}\n`
      await flush()
      await file.sync()
    } finally {
      await file.close()
    }
    await rename(part, path)
    return sizeBytes
  }

  async remove(asked: string): Promise<void> {
    await rm(this.#pathOf(asked), { force: true })
  }

  #pathOf(asked: string): string {
    return join(this.#directory, createHash('sha256').update(asked).digest('hex').slice(0, 32))
  }

  async *#lines(head: Head, { objects, replaces }: Changes): AsyncGenerator<string> {
    yield `${headMark}${JSON.stringify(head)}`
    if (!replaces)
      for await (const { key, text } of this.read(head.asked)) if (!objects.has(key)) yield `${key}\t${text}`
    for (const [key, object] of objects) if (object !== undefined) yield `${key}\t${textOf(object, head)}`
  }

  /** Reads the whole old file, so that a damaged one never becomes the ground of a new one. */
  async #differs(head: Head, { objects, replaces }: Changes): Promise<boolean> {
    const old = readHead(this.#pathOf(head.asked))
    if (old === undefined) {
      if (replaces) return true
      throw new Damaged(`the file of ${head.asked} is gone`)
    }
    let isNew = old.refusal?.code !== head.refusal?.code
    let left = [...objects.values()].filter((object) => object !== undefined).length
    try {
      for await (const { key, text } of this.read(head.asked)) {
        const object = objects.get(key)
        if (object === undefined) isNew ||= replaces || objects.has(key)
        else {
          left--
          isNew ||= lasting(text) !== lasting(textOf(object, head))
        }
      }
    } catch (error) {
      if (error instanceof Damaged && replaces) return true
      throw error
    }
    return isNew || left > 0
  }
}

/**
 * Nothing on this machine reads who wrote which field, and that is a third of an object. The items of a list have its
 * kind.
 */
const textOf = (object: ApiObject, { list }: Head): string =>
  JSON.stringify({
    ...object,
    ...(list === undefined ? {} : { apiVersion: undefined, kind: undefined }),
    metadata: { ...object.metadata, managedFields: undefined },
  })

/** What is worth a write: every Node says every few minutes that it lives. */
const lasting = (text: string): string => text.replaceAll(/"(?:resourceVersion|lastHeartbeatTime)":"[^"]*"/g, '')

function readHead(path: string): Head | undefined {
  let file: number | undefined
  try {
    file = openSync(path, 'r')
    const bytes = Buffer.alloc(headMostBytes)
    const text = bytes.toString('utf8', 0, readSync(file, bytes))
    if (!text.startsWith(headMark)) return undefined
    const head: unknown = JSON.parse(text.slice(headMark.length, text.indexOf('\n')))
    return isHead(head) ? head : undefined
  } catch {
    // The callers report it: a copy that cannot be read is fetched anew, and must not keep the client from starting.
    return undefined
  } finally {
    if (file !== undefined) closeSync(file)
  }
}

function isHead(value: unknown): value is Head {
  return (
    typeof value === 'object' &&
    value !== null &&
    'asked' in value &&
    typeof value.asked === 'string' &&
    'version' in value &&
    typeof value.version === 'number'
  )
}
