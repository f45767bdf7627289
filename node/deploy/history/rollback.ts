// Makes a whole project run an earlier revision, from what the cluster has stored. It is a deployment like any other:
// it takes the project's lock, goes back if it fails, and adds a revision.
import type { RevisionSummary } from '../../objects/pods/project-record.ts'
import type { Conversion, ProjectObject } from '../convert/types.ts'
import { examineDatabases, refuseCertainHarm, warningLines } from '../databases/checking.ts'
import { checkAnnotations } from '../rollout/annotations.ts'
import { type DeployDeps, type Deployed, deployUnderLock, underLock } from '../rollout/deploy.ts'
import { keyOf, projectOf, serviceOf } from '../rollout/kinds.ts'
import { checkHosts } from '../rollout/other-projects.ts'
import { readObjects } from '../rollout/reading.ts'
import type { Session } from '../rollout/session.ts'
import { changedSettings } from '../rollout/settings.ts'
import { checkOtherDatabases } from '../rollout/single-writer.ts'
import { deployedProject } from '../rollout/undeploy.ts'
import { readUnfinished } from '../rollout/unfinished.ts'
import { noSuchRevision, revisionIncomplete, revisionUsesOtherData } from './errors.ts'
import { planRollback, storageChanges } from './plan.ts'
import { recorder } from './recording.ts'
import { hasDrifted, needsOf } from './revisions.ts'
import { readRecord, readRevision, revisionName } from './store.ts'

/** What the user has chosen. */
export interface RollbackOptions {
  /** By default the one before what runs now. */
  readonly revision?: number | undefined
  readonly timeoutMs?: number | undefined
  /** False: not even the Jobs that write to volumes run. */
  readonly runsJobs?: boolean
  /** Whether the revision may mount other volumes than those that the services write now. */
  readonly acceptsOtherData?: boolean
  /** False: a database may get a version that cannot open its data. */
  readonly checksDatabases?: boolean
  /** Called when the checks have passed, before anything changes. */
  readonly onPlanned?: (conversion: Conversion) => void
}

/** How a rollback has ended. */
export interface RolledBack extends Deployed {
  /** The revision to which it went. */
  readonly revision: number
  readonly conversion: Conversion
}

async function chooseRevision(
  session: Session,
  number: number | undefined,
  live: readonly ProjectObject[],
): Promise<RevisionSummary> {
  const { revisions } = await readRecord(session)
  const last = revisions.at(-1)
  const runsLast = last !== undefined && !hasDrifted(last, live) && (await readUnfinished(session)) === undefined
  const before = runsLast ? revisions.at(-2) : last
  const chosen = number === undefined ? before : revisions.find((each) => each.number === number)
  if (chosen !== undefined) return chosen
  const wanted = number === undefined ? 'earlier revision' : `revision ${number}`
  throw noSuchRevision.make({ project: session.namespace, wanted, kept: revisions.map((each) => each.number) })
}

/** Throws what errors.ts and ../rollout/errors.ts declare. */
export async function rollBack(
  namespace: string,
  deps: DeployDeps,
  options: RollbackOptions = {},
): Promise<RolledBack> {
  const { timeoutMs, runsJobs = true, acceptsOtherData = false, checksDatabases = true } = options
  const project = await deployedProject(deps.client, namespace)
  return underLock(namespace, deps, async (session) => {
    const all = await readObjects(session)
    const present = new Set(all.map(keyOf))
    const live = all.filter((object) => projectOf(object) === project)
    const { number, commit, source } = await chooseRevision(session, options.revision, live)
    const revision = await readRevision(session, number)
    if (revision === undefined)
      throw revisionIncomplete.make({ revision: number, missing: [`secret/${revisionName(number)}`] })
    const conversion = planRollback({ namespace, project }, revision, live, runsJobs)

    const missing = needsOf(conversion.objects).filter((key) => !present.has(key))
    if (missing.length > 0) throw revisionIncomplete.make({ revision: number, missing })
    const lookup = { transport: deps.client.transport, namespace, signal: deps.signal }
    const findings = await examineDatabases(lookup, conversion.objects, live)
    if (checksDatabases) refuseCertainHarm(findings)
    const changes = storageChanges(conversion, live)
    if (changes.length > 0 && !acceptsOtherData) throw revisionUsesOtherData.make({ revision: number, changes })
    checkAnnotations(conversion, live)
    await checkHosts(session, conversion)
    await checkOtherDatabases(session, conversion, live)
    options.onPlanned?.(conversion)

    session.say(`rolling ${namespace} back to revision ${number}`)
    for (const [service, names] of Object.entries(changedSettings(live, conversion.objects, live)))
      session.say(`${service}: this changes ${names.join(', ')}`)
    for (const line of findings.flatMap(warningLines)) session.say(line)
    for (const job of revision.objects.filter((object) => object.kind === 'Job' && !present.has(keyOf(object)))) {
      if (conversion.inactive.includes(serviceOf(job)))
        session.say(`${serviceOf(job)}: not run again; what later versions of it did to the data stays`)
    }
    const history = recorder(revision, { description: `rollback to ${number}`, commit, source })
    const deployed = await deployUnderLock(session, conversion, { ...deps, history }, { timeoutMs, goesBack: true })
    return { ...deployed, revision: number, conversion }
  })
}
