// The flags of `shoal restore` and `shoal backup` that restore one project: beside production, in its place, on trial.
import { hostFoldersLevel } from '../../../../protocol/base/levels.ts'
import { projectsIn, trialStartField } from '../../../backup/schedule.ts'
import type { RestoreReport } from '../../../base/control.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { dnsLabel } from '../../../objects/names.ts'
import { badArgument } from '../../errors.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import { clusterTooOld } from '../../team/errors.ts'
import { type CliContext, type Flags, givenFlags } from '../../verb.ts'

/** Of `shoal restore`. */
export const projectFlags = [
  ['--as <name>', 'with --namespace: start an isolated clone of the project under this name, beside production'],
  ['--replace-data', "with --namespace: also restore the project's existing data, and set the present data aside"],
] as const

/** Of `shoal backup`. */
export const trialStartFlag = [
  '--trial-start <projects>',
  'with --every and --volumes: start isolated clones of these comma-separated projects in the weekly trial restore',
] as const

type ProjectFlags = Flags<typeof projectFlags> & {
  readonly namespace?: string | undefined
  readonly at?: string | undefined
}

const isName = (text = ''): boolean => text !== '' && dnsLabel(text).length === 0

/** Throws SHOAL_BAD_ARGUMENT. `others` are the given flags that apply only to ordinary restores. */
export function checkProjectFlags(source: string, flags: ProjectFlags, others: readonly string[]): void {
  // An unset variable in a script must not turn the command into a restore over production.
  if (flags.as !== undefined && !isName(flags.as))
    throw badArgument.make({ argument: `--as ${flags.as}`, expected: 'a name for a project, such as shop-test' })
  const [argument, second = others[0]] = givenFlags(flags, ['as', 'replaceData'])
  if (source === '-' && (argument ?? flags.at) !== undefined)
    throw badArgument.make({ argument: argument ?? '--at', expected: 'a folder or bucket, not a pipe' })
  if (argument === undefined) return
  if (second !== undefined)
    throw badArgument.make({ argument: `${argument} ${second}`, expected: 'only one of the two' })
  if (!isName(flags.namespace)) throw badArgument.make({ argument, expected: '--namespace with a project as well' })
}

/** Repeats a restore's request while the nodes unpack its data, and shows their progress. */
export async function untilAnswered(context: CliContext, ask: () => Promise<RestoreReport>): Promise<RestoreReport> {
  let shown: readonly string[] = []
  for (;;) {
    const report = await ask()
    if (report.waiting === undefined) return report
    for (const line of report.waiting) if (!shown.includes(line)) context.out(line)
    shown = report.waiting
  }
}

/** The schedule's field for `--trial-start`. Throws SHOAL_BAD_ARGUMENT, and if a node would ignore the field. */
export async function trialStartFields(
  context: CliContext,
  flags: TargetFlags & { readonly trialStart?: string | false | undefined },
): Promise<Record<string, string>> {
  if (typeof flags.trialStart !== 'string') return {}
  const projects = projectsIn(flags.trialStart)
  if (projects.length === 0 || !projects.every(isName))
    throw badArgument.make({ argument: `--trial-start ${flags.trialStart}`, expected: 'projects, such as shop,blog' })
  const { featureLevel } = await askDaemon(context, flags, controlRoutes.status.request())
  if (featureLevel < hostFoldersLevel) throw clusterTooOld.make({ what: 'backup --trial-start' })
  return { [trialStartField]: projects.join(',') }
}
