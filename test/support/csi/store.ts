// What the tests' storage driver keeps on disk, in one folder: its volumes, which nodes they are attached to, each call
// that it had, and the faults that a test has ordered. Files, so that a test reads and orders the same way whether the
// driver runs in its own process or not.
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'

/**
 * What a method does instead of its work, or around it: `hang` waits until the caller gives up, `slow` answers after
 * `ms`, `fail` refuses with `code` (13, INTERNAL, unless said otherwise), `die` ends the driver before the work,
 * `die-after` once the work is done but before the answer, `lie` answers as if the work were done.
 */
export interface Fault {
  readonly kind: 'hang' | 'slow' | 'fail' | 'die' | 'die-after' | 'lie'
  /** How many calls meet it; all if missing. */
  readonly times?: number
  readonly ms?: number
  readonly code?: number
}

/** One call of the driver, the oldest first. */
export interface CsiCall {
  readonly method: string
  readonly request: { readonly [field: string]: unknown }
}

export interface StoredVolume {
  readonly id: string
  readonly name: string
  readonly capacityBytes: number
}

export class CsiStore {
  readonly #folder: string

  constructor(folder: string) {
    this.#folder = folder
    for (const name of ['volumes', 'attachments', 'faults']) mkdirSync(join(folder, name), { recursive: true })
  }

  /** From now on calls of the method meet this; undefined mends it. */
  order(method: string, fault: Fault | undefined): void {
    const file = join(this.#folder, 'faults', method)
    if (fault === undefined) rmSync(file, { force: true })
    else writeFileSync(file, JSON.stringify(fault))
  }

  /** The fault that this call meets, which is one less to come. */
  takeFault(method: string): Fault | undefined {
    const file = join(this.#folder, 'faults', method)
    if (!existsSync(file)) return undefined
    const fault: Fault = JSON.parse(readFileSync(file, 'utf8'))
    if (fault.times !== undefined)
      this.order(method, fault.times > 1 ? { ...fault, times: fault.times - 1 } : undefined)
    return fault
  }

  record(call: CsiCall): void {
    appendFileSync(join(this.#folder, 'calls'), `${JSON.stringify(call)}\n`)
  }

  /** All calls so far, or those of one method. */
  calls(method?: string): readonly CsiCall[] {
    const file = join(this.#folder, 'calls')
    const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : []
    const all = lines.map((line): CsiCall => JSON.parse(line))
    return method === undefined ? all : all.filter((call) => call.method === method)
  }

  /** Where the files of a volume lie. */
  content(id: string): string {
    return join(this.#folder, 'volumes', id, 'content')
  }

  /** The file behind a volume that is used as a block device. */
  image(id: string): string {
    return join(this.#folder, 'volumes', id, 'image')
  }

  volumes(): readonly StoredVolume[] {
    return readdirSync(join(this.#folder, 'volumes')).map((id) =>
      JSON.parse(readFileSync(join(this.#folder, 'volumes', id, 'volume.json'), 'utf8')),
    )
  }

  /** Makes the volume, or changes its size. */
  save(volume: StoredVolume): void {
    mkdirSync(this.content(volume.id), { recursive: true })
    writeFileSync(join(this.#folder, 'volumes', volume.id, 'volume.json'), JSON.stringify(volume))
    if (!existsSync(this.image(volume.id))) writeFileSync(this.image(volume.id), '')
    truncateSync(this.image(volume.id), volume.capacityBytes)
  }

  remove(id: string): void {
    rmSync(join(this.#folder, 'volumes', id), { recursive: true, force: true })
  }

  /** The nodes that a volume is attached to. */
  attached(id: string): readonly string[] {
    return readdirSync(join(this.#folder, 'attachments')).flatMap((file) =>
      file.startsWith(`${id}@`) ? [file.slice(id.length + 1)] : [],
    )
  }

  attach(id: string, nodeId: string, isWanted: boolean): void {
    const file = join(this.#folder, 'attachments', `${id}@${nodeId}`)
    if (isWanted) writeFileSync(file, '')
    else rmSync(file, { force: true })
  }
}
