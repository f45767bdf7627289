// Rounds with real instants and real restic, in which a test acts between the read in place and the instant.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import type { RoundDeps } from '../../../node/copies/rounds/types.ts'
import type { Instant, LiveFolder } from '../../../node/kubelet/volumes/instant/types.ts'
import { InstantBench } from '../instant/bench.ts'
import { CopiesBench } from './bench.ts'

export class InPlaceBench extends CopiesBench {
  readonly pods = new InstantBench(this.directory)
  /** Shell commands for the volume's folder, which run when changes are being tracked. */
  beforeRead = ''
  afterRead = ''
  /** The last instant, and the files that were staged for it. */
  instant: Instant | undefined
  staged: readonly string[] = []

  constructor(...args: ConstructorParameters<typeof CopiesBench>) {
    super(...args)
    const use: RoundDeps['instants']['use'] = (volume, wish, read) => {
      const readAhead = async (live: LiveFolder): Promise<readonly string[]> => {
        this.shell(this.beforeRead)
        const unread = (await wish.readAhead?.(live)) ?? []
        this.shell(this.afterRead)
        return unread
      }
      return this.pods.instants.use(volume, { ...wish, readAhead }, (instant) => {
        const files = existsSync(instant.folder) ? this.shell(`find '${instant.folder}' -type f -printf '%P\\0'`) : ''
        this.instant = instant
        this.staged = files.split('\0').slice(0, -1).toSorted()
        return read(instant)
      })
    }
    this.deps.instants.use = use
  }

  shell(script: string): string {
    return execFileSync('sh', ['-ec', script], { cwd: this.folder, encoding: 'utf8' })
  }
}
