// Lets a reader have a volume in place, and keeps the list of what changes from then on (tracker.ts).
import { required } from '../../../../../protocol/base/assert.ts'
import { ConfinedProgram, type Source } from '../confined-program.ts'
import type { RunningPod } from '../freezing/freezer.ts'
import type { LiveFolder } from '../types.ts'
import type { TrackerAnswer, TrackerStep } from './tracker.ts'

const tracker = new URL('tracker.ts', import.meta.url)

const pidsOf = (pods: readonly RunningPod[]): readonly number[] =>
  pods.flatMap(({ containers }) => containers.map(({ pid }) => pid))

/** All methods reject with noInstant. */
export class Tracking {
  readonly #program: ConfinedProgram<TrackerStep, TrackerAnswer>

  constructor(source: Source) {
    this.#program = new ConfinedProgram(source, tracker)
  }

  /** The folder can be read until `close`. */
  async start(pods: readonly RunningPod[], exclude: readonly string[], signal: AbortSignal): Promise<LiveFolder> {
    const { live } = await this.#program.ask({ step: 'start', pids: pidsOf(pods), exclude }, signal)
    return required(live, 'the folder of a tracker')
  }

  /** To be called after the read, with the paths that it has failed on. */
  async scan(unread: readonly string[], signal: AbortSignal): Promise<void> {
    await this.#program.ask({ step: 'scan', unread }, signal)
  }

  /** Brings the volume's file in `instantChanges` up to date. Answers whether anything has changed. */
  async list(pods: readonly RunningPod[], signal: AbortSignal): Promise<boolean> {
    const { hasChanges } = await this.#program.ask({ step: 'list', pids: pidsOf(pods) }, signal)
    return hasChanges !== false
  }

  close(): void {
    this.#program.close()
  }
}
