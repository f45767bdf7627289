// Keeps a volume's staging folder for one instant: passes while its Pods run, until little is left, and a last one
// while they are frozen. They are done by a program (stager.ts).
import { join } from 'node:path'
import { required } from '../../../../../protocol/base/assert.ts'
import { runCommand } from '../../../../platform/processes.ts'
import { ConfinedProgram, type Source } from '../confined-program.ts'
import { noInstant } from '../errors.ts'
import { freezeMostMs, livePassesMost, passProgressShare, shortPassMs } from '../limits.ts'
import type { PassScope } from './passes.ts'
import { instantSources, instantStamps } from './places.ts'
import type { StagerAnswer, StagerStep } from './stager.ts'

const stager = new URL('stager.ts', import.meta.url)

/** Rejects with noInstant unless this machine has what staging needs. */
export async function checkRsync(volume: string): Promise<void> {
  const { status } = await runCommand('rsync', ['--version'])
  if (status !== 0)
    throw noInstant.make({
      volume,
      obstacle: 'program',
      reason: 'this node has no rsync: install it there (apt install rsync)',
    })
}

/** All methods reject with noInstant. */
export class Staging {
  readonly #volume: string
  readonly #scope: PassScope
  readonly #program: ConfinedProgram<StagerStep, StagerAnswer>

  constructor(source: Source, isChangesOnly: boolean) {
    this.#volume = source.name
    // Before Linux 5.18, a reflink works only within one mount.
    const parent = source.folder === join(source.volumesDirectory, source.name) ? '.' : instantSources
    this.#scope = { parent, isChangesOnly }
    // It waits for a pass that a killed daemon left.
    this.#program = new ConfinedProgram(source, stager, ['flock', `${instantStamps}/${source.name}`])
  }

  /**
   * Makes passes while they get shorter. `onPass` runs before each. True if the last found nothing to do, so that no
   * freeze is needed.
   */
  async approach(onPass: () => Promise<void>, signal: AbortSignal): Promise<boolean> {
    let beforeMs = Infinity
    for (let count = 1; ; count++) {
      const startMs = performance.now()
      await onPass()
      const prepareMs = performance.now() - startMs
      const { wasEqual, listMs, copyMs } = required((await this.#ask('live', signal)).report, 'the report of a pass')
      if (wasEqual) return true
      if (count < livePassesMost && copyMs > shortPassMs && copyMs <= beforeMs * passProgressShare) {
        beforeMs = copyMs
        continue
      }
      const tookMs = prepareMs + listMs + copyMs
      if (tookMs <= freezeMostMs) return false
      const reason = `its Pods would be frozen for ${Math.round(tookMs / 1000)} s, and the limit is ${freezeMostMs / 1000} s: use btrfs for a volume of this size`
      throw noInstant.make({ volume: this.#volume, obstacle: 'time', reason })
    }
  }

  /** The last pass, while nobody writes. */
  async finish(signal: AbortSignal): Promise<void> {
    await this.#ask('last', signal)
  }

  /** Leaves what the next instant needs to be quick. */
  async note(signal: AbortSignal): Promise<void> {
    await this.#ask('note', signal)
  }

  close(): void {
    this.#program.close()
  }

  #ask(step: StagerStep['step'], signal: AbortSignal): Promise<StagerAnswer> {
    return this.#program.ask({ step, scope: this.#scope }, signal)
  }
}
