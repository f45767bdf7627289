// A project's history across `shoal restore --replace-data`. The history is not reverted with the project: it keeps
// what was deployed since the backup, and the restore becomes its newest revision.
import { timestamp } from '../../base/clock.ts'
import { type ProjectRecord, recordName } from '../../objects/pods/project-record.ts'
import { projectOf } from '../../deploy/rollout/kinds.ts'
import { readObjects } from '../../deploy/rollout/reading.ts'
import type { Session } from '../../deploy/rollout/session.ts'
import { append } from '../../deploy/history/recording.ts'
import { revisionOfLive } from '../../deploy/history/revisions.ts'
import { readRecord, readRevision, revisionName } from '../../deploy/history/store.ts'

/** Whether the object, such as `core/secrets` with its name, is part of a history. */
export const isOfHistory = (resource: string, name: string): boolean =>
  (resource === 'core/configmaps' && name === recordName) ||
  (resource === 'core/secrets' && name === revisionName(Number(/\d+$/.exec(name)?.[0])))

/** What was restored, and by whom. */
export interface Restored {
  /** When the backup was made. */
  readonly made: string
  /** The history in the backup. */
  readonly record: ProjectRecord | undefined
  readonly user: string
}

/** Adds the restored objects to the history, if the namespace has a project. */
export async function recordRestore(session: Session, { made, record: saved, user }: Restored): Promise<void> {
  const live = (await readObjects(session)).filter((object) => projectOf(object) !== undefined)
  if (live.length === 0) return
  const record = await readRecord(session)
  const last = saved?.revisions.at(-1)
  // A stored revision also has the order of the services, which live objects do not tell.
  const same = record.revisions.findLast(({ digest }) => digest === last?.digest)
  const stored = same === undefined ? undefined : await readRevision(session, same.number)
  const remarks = {
    description: `restore to ${made}`,
    commit: last?.commit,
    source: saved?.source,
    user,
    time: timestamp(session.clock.wallMs()),
  }
  await append(session, record, stored ?? revisionOfLive(live), remarks)
}
