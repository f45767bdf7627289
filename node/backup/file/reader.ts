// Reads a backup that `writer.ts` wrote, in this version or an earlier one, and believes nothing of it: what is cut
// off, damaged or of a later format is refused with a word on what is wrong. It answers all entries or none, so that
// nobody restores half a file. They stay text until somebody wants one: the collector of garbage would go through
// 100,000 objects again and again, and everybody would wait for it.
import { promisify } from 'node:util'
import { zstdDecompress } from 'node:zlib'
import { numberIn, stringIn, stringsIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { isRepositoryName, snapshotIn, unlessEmpty } from '../../copies/api.ts'
import { backupDamaged, backupSealed, backupTooLarge, backupTooNew, notABackup, wrongPassphrase } from '../errors.ts'
import { frameMostBytes, restoreMostBytes } from '../limits.ts'
import { type BackupImages, backupImagesIn } from './images.ts'
import { keyOf, openFrame, readingsOf } from './sealing.ts'
import {
  type Backup,
  type BackupHead,
  type BackupKeys,
  type BackupVolume,
  firstVersion,
  formatVersion,
  type ReadEntry,
  type Seal,
  signature,
} from './types.ts'
import { markBytes, skippableMagic } from './writer.ts'

const expand = promisify(zstdDecompress)

/** Both lines together are shorter than this. */
const headMostBytes = 4096

/** An entry as its part of a text. */
class TextEntry implements ReadEntry {
  readonly key: string
  readonly revision: number
  readonly #text: string
  readonly #from: number
  readonly #to: number

  constructor({ key, revision }: Pick<ReadEntry, 'key' | 'revision'>, text: string, from: number, to: number) {
    this.key = key
    this.revision = revision
    this.#text = text
    this.#from = from
    this.#to = to
  }

  get object(): JsonObject | undefined {
    const { object } = this.#read()
    return isObject(object) ? object : undefined
  }

  get encrypted(): Uint8Array | undefined {
    const { encrypted } = this.#read()
    return typeof encrypted === 'string' ? Buffer.from(encrypted, 'base64') : undefined
  }

  get text(): string {
    return this.#text.slice(this.#from, this.#to)
  }

  #read(): JsonObject {
    return parsed(this.text)
  }
}

/** Takes exact numbers of bytes from a stream. */
class Taker {
  readonly #chunks: AsyncIterator<Uint8Array>
  #rest: Buffer = Buffer.alloc(0)

  constructor(content: AsyncIterable<Uint8Array>) {
    this.#chunks = content[Symbol.asyncIterator]()
  }

  /** So many bytes, or what is left. */
  async take(sizeBytes: number): Promise<Buffer> {
    const parts = [this.#rest]
    let length = this.#rest.length
    while (length < sizeBytes) {
      const next = await this.#chunks.next()
      if (next.done === true) break
      parts.push(Buffer.from(next.value.buffer, next.value.byteOffset, next.value.length))
      length += next.value.length
    }
    const all = parts.length === 1 ? this.#rest : Buffer.concat(parts)
    this.#rest = all.subarray(sizeBytes)
    return all.subarray(0, sizeBytes)
  }

  giveBack(bytes: Buffer): void {
    this.#rest = Buffer.concat([bytes, this.#rest])
  }
}

const countsIn = (value: Json): NonNullable<BackupHead['volumes']> => ({
  saved: numberIn(value, 'saved') ?? 0,
  lacking: numberIn(value, 'lacking') ?? 0,
})

/** The two lines in front, and their bytes. */
async function readHead(from: Taker): Promise<{ readonly head: BackupHead; readonly bytes: Buffer }> {
  const start = await from.take(headMostBytes)
  const first = start.indexOf('\n')
  const second = start.indexOf('\n', first + 1)
  if (!start.toString('latin1').startsWith(signature))
    throw notABackup.make({
      reason: start.length === 0 ? 'the file is empty' : `it does not begin with "${signature.trim()}"`,
    })
  const version = Number(start.toString('latin1', signature.length, Math.max(first, 0)))
  if (Number.isInteger(version) && version > formatVersion) throw backupTooNew.make({ version, known: formatVersion })
  if (first < 0 || second < 0 || !(Number.isInteger(version) && version >= firstVersion))
    throw backupDamaged.make({ found: 'its header is incomplete' })
  const head = parsed(start.toString('utf8', first + 1, second))
  const { cluster, revision, objects, made, newest, seal, volumes, images, leftOut } = head
  if (
    typeof cluster !== 'string' ||
    typeof revision !== 'number' ||
    typeof objects !== 'number' ||
    typeof made !== 'string' ||
    typeof newest !== 'string'
  )
    throw backupDamaged.make({ found: 'its header is invalid' })
  from.giveBack(start.subarray(second + 1))
  const isSealed = isObject(seal) && typeof seal['salt'] === 'string' && typeof seal['cost'] === 'number'
  const sealing = isSealed ? { seal: { salt: String(seal['salt']), cost: Number(seal['cost']) } } : {}
  const counts = {
    ...(isObject(volumes) ? { volumes: countsIn(volumes) } : {}),
    ...(isObject(images) ? { images: countsIn(images) } : {}),
    ...(typeof leftOut === 'number' ? { leftOut } : {}),
  }
  const times = {
    ...(head['history'] === undefined ? {} : { history: stringsIn(head, 'history') }),
    ...(head['rollbacks'] === undefined ? {} : { rollbacks: stringsIn(head, 'rollbacks') }),
  }
  return {
    head: { cluster, revision, objects, made, newest, ...times, ...sealing, ...counts },
    bytes: start.subarray(0, second + 1),
  }
}

/** The frames, each with whether it is the last. */
async function* readFrames(from: Taker): AsyncGenerator<{ readonly frame: Buffer; readonly isLast: boolean }> {
  let mark = await from.take(markBytes)
  while (mark.length > 0) {
    const isMark = mark.length === markBytes && mark.readUInt32LE(0) === skippableMagic && mark.readUInt32LE(4) === 4
    const length = isMark ? mark.readUInt32LE(8) : 0
    if (mark.length < markBytes) throw cutOff()
    if (!isMark || length > frameMostBytes) throw backupDamaged.make({ found: 'its parts are out of order' })
    const frame = await from.take(length)
    if (frame.length < length) throw cutOff()
    mark = await from.take(markBytes)
    yield { frame, isLast: mark.length === 0 }
  }
}

const cutOff = (): Error => backupDamaged.make({ found: 'its end is missing' })

/** What a backup says of itself; the passphrase is not needed for that. Throws as `readBackup`. */
export async function readBackupHead(content: AsyncIterable<Uint8Array>): Promise<BackupHead> {
  return (await readHead(new Taker(content))).head
}

/** Whoever types another passphrase fails at the first frame already. Throws SHOAL_WRONG_PASSPHRASE. */
async function keyThatOpens(seal: Seal, passphrase: string, head: Uint8Array, firstFrame: Uint8Array): Promise<Buffer> {
  for (const reading of readingsOf(passphrase)) {
    const key = await keyOf(seal, reading)
    // A file that was cut off behind this frame is damaged, and its passphrase right.
    if ([false, true].some((isLast) => openFrame(key, head, 0, isLast, firstFrame) !== undefined)) return key
  }
  throw wrongPassphrase.make({})
}

export interface Reading {
  /** Which entries are wanted; all unless it says otherwise. */
  readonly keeps?: (key: string) => boolean
  /** More bytes of them are refused. */
  readonly mostBytes?: number
  /** Awaited between frames. */
  readonly rest?: () => Promise<void>
}

/**
 * All of a backup, or the entries that are wanted. Throws SHOAL_BACKUP_TOO_LARGE, SHOAL_NOT_A_BACKUP,
 * SHOAL_BACKUP_TOO_NEW, SHOAL_BACKUP_DAMAGED, SHOAL_BACKUP_SEALED or SHOAL_WRONG_PASSPHRASE.
 */
export async function readBackup(
  content: AsyncIterable<Uint8Array>,
  passphrase: string | undefined,
  { keeps = () => true, mostBytes = restoreMostBytes, rest }: Reading = {},
): Promise<Backup> {
  const from = new Taker(content)
  const { head, bytes } = await readHead(from)
  if (head.seal !== undefined && passphrase === undefined) throw backupSealed.make({})
  let key: Buffer | undefined
  const entries: ReadEntry[] = []
  const volumes: BackupVolume[] = []
  let keys: BackupKeys | undefined
  let images: BackupImages | undefined
  let omitted: readonly string[] = []
  let number = 0
  let isWhole = false
  let count = 0
  let keptBytes = 0
  for await (const { frame, isLast } of readFrames(from)) {
    if (head.seal !== undefined) key ??= await keyThatOpens(head.seal, passphrase ?? '', bytes, frame)
    const packed = key === undefined ? frame : openFrame(key, bytes, number, isLast, frame)
    if (packed === undefined) throw isLast ? cutOff() : backupDamaged.make({ found: 'a part of it was changed' })
    const kept: { readonly line: string; readonly about: Pick<ReadEntry, 'key' | 'revision'> }[] = []
    for (const line of await linesOf(packed)) {
      if (isWhole) throw backupDamaged.make({ found: 'it has extra data after its end' })
      const { end, keys: found, volume, ...entry } = parsed(line)
      if (isObject(end)) {
        isWhole = end['objects'] === count
        images = backupImagesIn(end['images'])
        omitted = stringsIn(end, 'omitted')
      } else if (found !== undefined) keys = keysIn(found)
      else if (volume !== undefined) volumes.push(volumeIn(volume))
      else {
        count++
        const about = checked(entry)
        if (!keeps(about.key)) continue
        keptBytes += line.length
        if (keptBytes > mostBytes) throw backupTooLarge.make({ mebibytes: mostBytes / 2 ** 20 })
        kept.push({ line, about })
      }
    }
    // Copied, so that no line keeps a whole frame in memory.
    const text = kept.map(({ line }) => line).join('')
    let at = 0
    for (const { line, about } of kept) entries.push(new TextEntry(about, text, at, (at += line.length)))
    number++
    await rest?.()
  }
  if (!isWhole) throw cutOff()
  return {
    head,
    entries,
    keys,
    volumes,
    ...(omitted.length === 0 ? {} : { omitted }),
    ...(images === undefined ? {} : { images }),
  }
}

async function linesOf(packed: Buffer): Promise<readonly string[]> {
  try {
    const lines = await expand(packed, { maxOutputLength: frameMostBytes })
    return lines.toString('utf8').split('\n').slice(0, -1)
  } catch (error) {
    throw backupDamaged.make({ found: 'a part of it cannot be decompressed' }, error)
  }
}

function parsed(line: string): JsonObject {
  try {
    const value: Json = JSON.parse(line)
    if (isObject(value)) return value
  } catch (error) {
    throw backupDamaged.make({ found: 'a line is not valid JSON' }, error)
  }
  throw backupDamaged.make({ found: 'a line is not a JSON object' })
}

function checked({ key, revision, object, encrypted }: JsonObject): Pick<ReadEntry, 'key' | 'revision'> {
  if (typeof key !== 'string' || typeof revision !== 'number')
    throw backupDamaged.make({ found: 'an object in it has no key' })
  if (!isObject(object) && typeof encrypted !== 'string') throw backupDamaged.make({ found: `${key} is empty` })
  return { key, revision }
}

function volumeIn(value: Json): BackupVolume {
  const claim = stringIn(value, 'claim')
  const lack = unlessEmpty(stringIn(value, 'lack'))
  const written = isObject(value) ? value['copy'] : undefined
  if (written === undefined && lack !== undefined) return { claim, lack }
  const repository = stringIn(written, 'repository')
  const [snapshot] = snapshotIn(written ?? null)
  if (snapshot === undefined || !isRepositoryName(repository))
    throw backupDamaged.make({ found: `it lists no volume copy for ${claim}` })
  const exclude = stringsIn(value, 'exclude')
  return { claim, copy: { ...snapshot, repository }, lack, ...(exclude.length === 0 ? {} : { exclude }) }
}

function keysIn(value: Json): BackupKeys {
  const text = (...path: readonly string[]): string => {
    let at: Json | undefined = value
    for (const name of path) at = isObject(at) ? at[name] : undefined
    if (typeof at !== 'string') throw backupDamaged.make({ found: `its keys have no ${path.join(' ')}` })
    return at
  }
  const data =
    isObject(value) && Array.isArray(value['data']) ? value['data'].filter((one) => typeof one === 'string') : []
  return {
    authority: { certificate: text('authority', 'certificate'), privateKey: text('authority', 'privateKey') },
    token: {
      keyId: text('token', 'keyId'),
      publicKey: text('token', 'publicKey'),
      privateKey: text('token', 'privateKey'),
    },
    data,
  }
}
