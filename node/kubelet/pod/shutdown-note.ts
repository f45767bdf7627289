// A file in the folder of a Pod that runs once, which says that a shutdown has ended it. Its status says so too, but
// without a majority that cannot be written, and after the boot a program that answered the stop signal with success
// would seem to have done its work.
import { join } from 'node:path'
import type { Logger } from '../../base/logger.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { keep, readKept } from '../kept-file.ts'
import { identityOf, type PodView, type Shutdown } from '../view.ts'
import type { Volumes } from '../volumes/volumes.ts'
import { runsOnce } from './shutdown.ts'

interface Note {
  readonly version: 1
  readonly graceSeconds: number
}

/** Where the note lies, and who hears if it cannot. */
export interface ShutdownNoteDeps {
  readonly volumes: Pick<Volumes, 'podDirectory'>
  readonly logger: Logger
}

/** That of one Pod. It goes with the Pod's folder. */
export class ShutdownNote {
  readonly #deps: ShutdownNoteDeps
  #isRead = false

  constructor(deps: ShutdownNoteDeps) {
    this.#deps = deps
  }

  /** The shutdown that an earlier daemon has noted; only the first call answers one. */
  async recall(pod: Pod): Promise<Shutdown | undefined> {
    if (this.#isRead || !runsOnce(pod)) return undefined
    const note = await readKept<Note>(this.#pathOf(pod))
    this.#isRead = true
    return note === undefined ? undefined : { graceSeconds: note.graceSeconds, isFinal: true }
  }

  /** To be called before the stop signal. A full disk does not keep the Pod from stopping. */
  async write({ pod, shutdown }: PodView): Promise<void> {
    if (shutdown?.isFinal !== true || !runsOnce(pod)) return
    const note: Note = { version: 1, graceSeconds: shutdown.graceSeconds }
    try {
      await keep(this.#pathOf(pod), note)
    } catch (error) {
      const { name, namespace } = pod.metadata
      this.#deps.logger.warn('that a shutdown ends a Pod could not be noted on the disk', {
        pod: name,
        namespace,
        error,
      })
    }
  }

  #pathOf(pod: Pod): string {
    return join(this.#deps.volumes.podDirectory(identityOf(pod).uid), 'shutdown.json')
  }
}
