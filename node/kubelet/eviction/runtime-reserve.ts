// Room on the disk for the container runtime. It cannot end a container, nor remove one, without writing a little: on a
// disk that is full to the last byte the Pod that filled it would stay for ever. The room is given up piece by piece,
// since that Pod takes what it gets while it lives.
import { randomBytes } from 'node:crypto'
import { mkdir, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import { ifMissing } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { runtimeReserve } from '../limits.ts'
import { isShort, resourceOf } from './signals.ts'
import type { Reading } from './signals.ts'

const pieceNames = Array.from({ length: runtimeReserve.pieces }, (_, at) => `piece-${at + 1}`)

const isExhausted = ({ signal, available }: Reading): boolean =>
  available < (resourceOf(signal) === 'inodes' ? runtimeReserve.inodes : runtimeReserve.bytes) / 2

export class RuntimeReserve {
  readonly #clock: Clock
  readonly #folder: string
  #isWhole = false
  #filling: Promise<void> | undefined
  /** While Pods end on a full disk: when the next piece goes, and how long that was waited for. */
  #next: { readonly atMs: number; readonly waitMs: number } | undefined

  constructor(clock: Clock, folder: string) {
    this.#clock = clock
    this.#folder = folder
  }

  /** Makes the pieces that are missing, unless the disk with these signals is short. */
  fill(disk: readonly Reading[]): Promise<void> {
    if (this.#isWhole || disk.some(isShort)) return Promise.resolve()
    this.#filling ??= this.#makePieces().finally(() => {
      this.#filling = undefined
    })
    return this.#filling
  }

  /** Resolves when nothing is being made. Who asked for that hears of a failure. */
  async settled(): Promise<void> {
    await Promise.allSettled([this.#filling])
  }

  /** Gives up a piece if the disk has been full for a while, and a Pod is to end. */
  async release(disk: readonly Reading[], isPodEnding: boolean): Promise<void> {
    if (!isPodEnding) this.#next = undefined
    if (!isPodEnding || !disk.some(isExhausted)) return
    const nowMs = this.#clock.bootMs()
    this.#next ??= { atMs: nowMs + runtimeReserve.firstWaitMs, waitMs: runtimeReserve.firstWaitMs }
    if (nowMs < this.#next.atMs) return
    this.#next = { atMs: nowMs + 2 * this.#next.waitMs, waitMs: 2 * this.#next.waitMs }
    this.#isWhole = false
    const [piece] = await this.#pieces()
    if (piece !== undefined) await rm(join(this.#folder, piece), { recursive: true, force: true })
  }

  #pieces(): Promise<readonly string[]> {
    return readdir(this.#folder).catch(ifMissing([]))
  }

  async #makePieces(): Promise<void> {
    const there = await this.#pieces()
    const part = join(this.#folder, 'part')
    for (const name of pieceNames.filter((each) => !there.includes(each))) {
      await mkdir(part, { recursive: true })
      await Promise.all(Array.from({ length: runtimeReserve.inodes }, (_, at) => writeFile(join(part, String(at)), '')))
      const file = join(part, '0')
      const { status } = await runCommand('fallocate', ['--length', String(runtimeReserve.bytes), '--', file])
      // Some file systems cannot set room aside, and most of those would keep none for zeros.
      if (status !== 0) await writeFile(file, randomBytes(runtimeReserve.bytes))
      await rename(part, join(this.#folder, name))
    }
    this.#isWhole = true
  }
}
