// `shoal history` and `shoal rollback`. Both need only the project's name, not its sources.
import type { Conversion } from '../../deploy/convert/types.ts'
import { rollBack } from '../../deploy/history/rollback.ts'
import { readRecord } from '../../deploy/history/store.ts'
import { lostAnnotations } from '../../deploy/rollout/annotations.ts'
import { servicesUnwell } from '../../deploy/rollout/errors.ts'
import { keyOf } from '../../deploy/rollout/kinds.ts'
import { deployedProject, readDeployed } from '../../deploy/rollout/undeploy.ts'
import { originText, type RevisionSummary, shortImage } from '../../objects/pods/project-record.ts'
import { badArgument } from '../errors.ts'
import { plainLine } from '../pod-words.ts'
import { table } from '../table.ts'
import { fixAllow } from './fixed-allow.ts'
import type { CliContext, JsonFlag } from '../verb.ts'
import { lostHostWarnings } from './concerns.ts'
import { withConnection } from './connection.ts'
import type { ProjectFlags, RollbackFlags } from './flags.ts'
import { projectNamespace } from './project-name.ts'
import { takenPortWarnings } from './taken-ports.ts'
import { deployDeps, timeoutMsOf, untilInterrupted } from './watching.ts'

/** The images, variables and secrets that differ from those of the revision before. */
function changesOf({ images, changedSettings = {} }: RevisionSummary, previous: RevisionSummary | undefined): string {
  const changed = Object.entries(images).filter(([service, image]) => previous?.images[service] !== image)
  const removed = Object.keys(previous?.images ?? {}).filter((service) => !Object.hasOwn(images, service))
  const changes = [
    ...changed.map(([service, image]) => `${service}=${shortImage(image)}`),
    ...removed.map((service) => `${service} removed`),
  ]
  const settings = Object.entries(changedSettings).map(([service, names]) => `${service}: ${names.join(', ')}`)
  return (changes.join(', ') || 'configuration') + (settings.length === 0 ? '' : ` (${settings.join('; ')})`)
}

function historyTable(revisions: readonly RevisionSummary[]): readonly string[] {
  const rows = revisions.map((revision, index) => {
    const { number, time, user, commit = '', description } = revision
    const title = index === revisions.length - 1 ? `${number} (current)` : String(number)
    const cells = [title, time, user, commit.slice(0, 8), description, changesOf(revision, revisions[index - 1])]
    return cells.map((cell) => plainLine(cell) || '-')
  })
  return table([['REVISION', 'TIME', 'USER', 'COMMIT', 'ACTION', 'CHANGES'], ...rows])
}

/** Answers the exit status. */
export function runHistory(context: CliContext, flags: ProjectFlags & JsonFlag): Promise<number> {
  const namespace = projectNamespace(context, flags)
  return withConnection(context, flags, async ({ client }) => {
    await deployedProject(client, namespace)
    const { source, revisions } = await readRecord({ client, namespace })
    if (flags.json === true) {
      context.out(JSON.stringify(revisions, undefined, 2))
    } else if (revisions.length === 0) {
      context.err(`${namespace} has no history yet. It begins with the next \`shoal deploy\`.`)
    } else {
      if (source !== undefined) context.err(plainLine(`${namespace} is deployed from ${originText(source.origin)}`))
      for (const line of historyTable(revisions)) context.out(line)
    }
    return 0
  })
}

/** Answers the exit status. */
export function runRollback(context: CliContext, argument: string | undefined, flags: RollbackFlags): Promise<number> {
  if (argument !== undefined && !/^[1-9]\d{0,8}$/.test(argument))
    throw badArgument.make({ argument, expected: 'a revision number from `shoal history`; use -p to select a project' })
  const namespace = projectNamespace(context, flags)
  const options = {
    revision: argument === undefined ? undefined : Number(argument),
    timeoutMs: timeoutMsOf(flags),
    runsJobs: flags.jobs !== false,
    acceptsOtherData: flags.yes === true,
    checksDatabases: flags.databaseCheck !== false,
  }
  return withConnection(context, flags, async (connection) => {
    const live = await readDeployed(connection.client, namespace)
    const onPlanned = (conversion: Conversion): void => {
      for (const warning of lostHostWarnings(conversion, live)) context.err(warning)
    }
    const { revision, conversion, hasChanged, unwell } = await untilInterrupted(connection, (signal) =>
      rollBack(namespace, deployDeps(context, connection, signal), { ...options, onPlanned }),
    )
    await fixAllow(context, connection.client, namespace)
    const left = new Set(conversion.objects.map(keyOf))
    for (const warning of lostAnnotations(live.filter((object) => !left.has(keyOf(object))))) context.err(warning)
    for (const warning of await takenPortWarnings(connection, namespace)) context.err(warning)
    if (unwell.length > 0) throw servicesUnwell.make({ services: unwell })
    context.out(`${namespace} ${hasChanged ? 'is rolled back to' : 'already runs'} revision ${revision}.`)
    return 0
  })
}
