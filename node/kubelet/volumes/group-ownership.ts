// Gives the content of a persistent volume to the group that its Pod names (Kubernetes tasks, Configure a Security
// Context, fsGroup). Once for each Pod: what its containers change later is their own affair.
import { fileURLToPath } from 'node:url'
import { messageOf } from '../../base/errors.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { runCommand } from '../../platform/processes.ts'
import { killedStatus } from '../../platform/standing-shells.ts'
import { pathFailed, volumeFailed } from '../errors.ts'
import { pathTimeoutMs } from '../limits.ts'
import { identityOf, specOf } from '../view.ts'

const walk = fileURLToPath(new URL('group-walk.ts', import.meta.url))

/** Tells a Pod of the files that `giveToGroup` has passed over, if any. */
export function tellOfPassedOver(
  recorder: EventRecorder | undefined,
  pod: Pod,
  volume: string,
  passedOver: string | undefined,
): void {
  if (passedOver === undefined) return
  const message = `the Pod starts, but not all files of its volume "${volume}" could be given to the group ${specOf(pod).securityContext?.fsGroup}: ${passedOver}`
  recorder?.event(referenceTo(pods, pod), 'Warning', 'FailedFsGroup', message)
}

/** The volumes of one kind whose content their Pods' groups have. */
export class GroupOwnership {
  /** By Pod and volume. */
  readonly #given = new Set<string>()
  readonly #recorder: EventRecorder | undefined

  /** The recorder tells Pods of files that could not be given. */
  constructor(recorder?: EventRecorder) {
    this.#recorder = recorder
  }

  /** Gives the folder to the Pod's group, if it names one. Throws volumeFailed. */
  async give(pod: Pod, volume: string, folder: string): Promise<void> {
    const { fsGroup, fsGroupChangePolicy } = specOf(pod).securityContext ?? {}
    const key = `${identityOf(pod).uid} ${volume}`
    if (fsGroup === undefined || this.#given.has(key)) return
    const passedOver = await giveToGroup(folder, fsGroup, fsGroupChangePolicy === 'OnRootMismatch').catch(
      (error: unknown) => {
        throw volumeFailed.make({ volume, reason: `cannot change its group to ${fsGroup}: ${messageOf(error)}` }, error)
      },
    )
    this.#given.add(key)
    tellOfPassedOver(this.#recorder, pod, volume, passedOver)
  }

  /** The Pod has ended. */
  forget(podUid: string): void {
    for (const key of this.#given) if (key.startsWith(`${podUid} `)) this.#given.delete(key)
  }
}

/**
 * Gives everything in the folder to the group; with `onlyOnMismatch` only if the folder itself is not the group's yet.
 * Answers which files it has passed over, if any. Rejects with pathFailed, also if for `patienceMs` no file answers.
 */
export async function giveToGroup(
  folder: string,
  group: number,
  onlyOnMismatch: boolean,
  patienceMs = pathTimeoutMs,
): Promise<string | undefined> {
  const { status, stdout, stderr } = await runCommand(process.execPath, [
    walk,
    folder,
    String(group),
    String(onlyOnMismatch),
    String(patienceMs),
  ])
  if (status === 0) return stdout === '' ? undefined : stdout
  const isSilent = status === killedStatus
  throw pathFailed.make({
    path: folder,
    reason: isSilent
      ? `no response for ${patienceMs / 1000} s; its file server may be down`
      : stderr.trim() || `the command exited with status ${status}`,
  })
}
