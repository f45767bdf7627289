// Adds a revision to a project's history when a deployment succeeds, and drops the oldest.
import { timestamp } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { ifOutOfReach } from '../../client/errors.ts'
import { isEqual, stringIn } from '../../objects/access.ts'
import type { ProjectRecord, RevisionSummary } from '../../objects/pods/project-record.ts'
import type { Conversion, ProjectObject } from '../convert/types.ts'
import type { Recorder } from '../rollout/deploy.ts'
import { objectRefused } from '../rollout/errors.ts'
import { isWorkload } from '../rollout/kinds.ts'
import { asJson } from '../rollout/plan.ts'
import type { Session } from '../rollout/session.ts'
import { changedSettings } from '../rollout/settings.ts'
import { maxRevisions } from './limits.ts'
import { factsOf, hasDrifted, type Revision, revisionOf, revisionOfLive } from './revisions.ts'
import { pruneRevisions, readRecord, readRevision, writeRecord, writeRevision } from './store.ts'

/** What the command knows about a deployment. */
export type Remarks = Pick<RevisionSummary, 'description' | 'commit' | 'source'>

async function userOf({ client }: Session): Promise<string> {
  const body = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' }
  const review = await client.transport
    .send({ method: 'POST', path: `/apis/${body.apiVersion}/selfsubjectreviews`, body })
    .catch(ifOutOfReach(undefined))
  return stringIn(asJson(review), 'status', 'userInfo', 'username')
}

/** Adds a revision. The Secret comes first, so that the record never lists a revision that is not stored. */
export async function append(
  session: Session,
  record: ProjectRecord,
  revision: Revision,
  remarks: Remarks & Pick<RevisionSummary, 'user' | 'time' | 'changedSettings'>,
): Promise<void> {
  const number = (record.revisions.at(-1)?.number ?? 0) + 1
  const revisions = [...record.revisions, { number, ...remarks, ...factsOf(revision) }].slice(-maxRevisions)
  const next = { ...record, source: remarks.source ?? record.source, revisions }
  await writeRevision(session, number, revision)
  await writeRecord(session, next)
  await pruneRevisions(session, next)
}

/** A quota on Secrets or ConfigMaps must not keep a project from being deployed. */
const warnIfRefused = (session: Session) => (error: unknown) => {
  if (!objectRefused.is(error)) throw error
  session.say(`warning: the history is not updated, since ${messageOf(error)}`)
}

/** Records what runs now if the history lacks it, so that a rollback can return to it. */
async function begin(session: Session, replaced: readonly ProjectObject[], { source }: Remarks): Promise<void> {
  const record = await readRecord(session)
  const last = record.revisions.at(-1)
  if (last !== undefined && !hasDrifted(last, replaced)) return
  if (replaced.some(isWorkload)) {
    const writes = replaced.flatMap(({ metadata }) => metadata.managedFields ?? [])
    const times = writes.filter(({ operation }) => operation === 'Apply').map(({ time }) => time ?? '')
    const time = times.toSorted().at(-1) ?? timestamp(session.clock.wallMs())
    await append(session, record, revisionOfLive(replaced), { description: 'deployed earlier', user: '', time })
  } else if (record.source === undefined) {
    // A first deployment that fails leaves volumes, and they are this application's.
    await writeRecord(session, { ...record, source })
  }
}

/** Records the deployment of a conversion, or the return to a stored revision. */
export function recorder(deployed: Conversion | Revision, remarks: Remarks): Recorder {
  async function finish(session: Session, live: readonly ProjectObject[]): Promise<void> {
    const record = await readRecord(session)
    const last = record.revisions.at(-1)
    const previous = last === undefined ? undefined : await readRevision(session, last.number)
    const revision = 'version' in deployed ? deployed : revisionOf(deployed, previous, live)
    const { source = record.source } = remarks
    if (previous === undefined || last?.digest !== factsOf(revision).digest) {
      const time = timestamp(session.clock.wallMs())
      const changed = changedSettings(previous?.objects ?? [], revision.objects, [...deployed.objects, ...live])
      const settings = Object.keys(changed).length > 0 && { changedSettings: changed }
      await append(session, record, revision, { ...remarks, ...settings, user: await userOf(session), time })
    } else if (!isEqual(asJson(source), asJson(record.source))) {
      await writeRecord(session, { ...record, source })
    }
  }
  return {
    begin: (session, replaced) => begin(session, replaced, remarks).catch(warnIfRefused(session)),
    finish: async (session, live) => {
      await finish(session, live).catch(warnIfRefused(session))
      const { revisions } = await readRecord(session)
      return new Set(revisions.flatMap(({ files }) => files))
    },
  }
}
