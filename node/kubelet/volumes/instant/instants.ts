// Gives out volumes in a staging folder that rsync keeps. Their Pods are not frozen yet.
import { mkdir, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../../base/clock.ts'
import { ifMissing } from '../../../platform/failures.ts'
import { runCommand } from '../../../platform/processes.ts'
import { InOrder } from '../../in-order.ts'
import { noInstant } from './errors.ts'
import type { Instant, InstantWish, VolumeInstants } from './types.ts'

export class Instants implements VolumeInstants {
  readonly #clock: Pick<Clock, 'wallMs'>
  readonly #volumesDirectory: string
  readonly #turns = new InOrder()

  constructor({ clock }: { readonly clock: Pick<Clock, 'wallMs'> }, { volumesDirectory }: { readonly volumesDirectory: string }) {
    this.#clock = clock
    this.#volumesDirectory = volumesDirectory
  }

  use<T>(volume: string, _wish: InstantWish, read: (instant: Instant) => Promise<T>): Promise<T> {
    return this.#turns.run(volume, async () => {
      const [source, folder] = [join(this.#volumesDirectory, volume), this.#folder(volume)]
      const atMs = this.#clock.wallMs()
      await mkdir(folder, { recursive: true })
      if (await stat(source).catch(ifMissing(undefined)) !== undefined) {
        const { status, stderr } = await runCommand('rsync', ['-aHAX', '--checksum', '--delete', '--', `${source}/`, folder])
        if (status !== 0) throw noInstant.make({ volume, obstacle: 'other', reason: stderr.trim() })
      }
      return read({ folder, atMs, frozenMs: 0 })
    })
  }

  forget(volume: string): Promise<void> {
    return this.#turns.run(volume, () => rm(this.#folder(volume), { recursive: true, force: true }))
  }

  #folder(volume: string): string {
    return join(this.#volumesDirectory, '.instants', 'folders', volume)
  }
}
