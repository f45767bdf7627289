// Which data `shoal backup --volumes` includes. A terminal shows the sizes first, and asks about host folders.
import { createInterface } from 'node:readline/promises'
import {
  exclusionsIn,
  isDefaultSelection,
  type Selection,
  type SelectionFields,
  selectionFields,
  selectionIn,
} from '../../../backup/volumes/selection.ts'
import type { BackupSource } from '../../../base/control.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { literalPattern } from '../../../objects/volumes/exclusions.ts'
import { unknownRouteCode } from '../../control-client.ts'
import { badArgument, requestRefused } from '../../errors.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { sizeText } from '../../sizes.ts'
import { table } from '../../table.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext, Flags } from '../../verb.ts'

/** The flags that go with `--volumes`. */
export const selectionFlags = [
  ['--host-folders', 'with --volumes: include the host folders that projects write to'],
  ['--no-host-folders', 'leave out the host folders that the policy includes'],
  [
    '--exclude <pattern>',
    'with --volumes: leave out PROJECT/VOLUME[/PATH], /HOST/PATH, or a name such as *.tmp; repeatable',
    'repeatable',
  ],
  ['--no-exclude', 'remove the exclusions of the policy; --exclude replaces them'],
  ['--allow-live', 'with --volumes: read files while they change if no consistent copy is possible'],
  ['--no-allow-live', 'accept only consistent copies again'],
  ['--dry-run', 'with --volumes: list the volumes and host folders with their sizes, and save nothing'],
] as const
type SelectionFlags = Flags<typeof selectionFlags> & TargetFlags

/** The nodes measure their folders first. */
const sourcesTimeoutMs = 120_000

const isFolder = ({ name }: BackupSource): boolean => name.startsWith('/')

function fateOf(source: BackupSource, { withFolders, exclude }: Selection): string {
  const within = exclusionsIn(source.name, exclude)
  if (within === undefined) return 'no'
  if (isFolder(source) && !withFolders) return 'with --host-folders'
  return within.length === 0 ? 'yes' : `without ${within.join(', ')}`
}

function sourcesTable(sources: readonly BackupSource[], selection: Selection): readonly string[] {
  const rows = sources.map((source, index) => [
    String(index + 1),
    source.name,
    source.namespaces.join(','),
    source.node,
    source.sizeBytes === undefined ? 'unknown' : sizeText(source.sizeBytes),
    fateOf(source, selection),
  ])
  return table([['#', 'DATA', 'PROJECT', 'NODE', 'SIZE', 'INCLUDED'], ...rows])
}

/** The selection after an answer to the question; undefined if it is no answer. Pure. */
export function answered(answer: string, sources: readonly BackupSource[], given: Selection): Selection | undefined {
  if (/^(no?)?$/i.test(answer)) return given
  const numbers = /^y(es)?$/i.test(answer) ? [] : answer.split(/[\s,]+/)
  const left = numbers.flatMap((number) => sources[Number(number) - 1] ?? [])
  if (left.length < numbers.length) return undefined
  return { ...given, withFolders: true, exclude: [...given.exclude, ...left.map(({ name }) => literalPattern(name))] }
}

async function ask(sources: readonly BackupSource[], given: Selection): Promise<Selection> {
  using lines = createInterface({ input: process.stdin, output: process.stderr, terminal: false })
  lines.setPrompt('Include the host folders? Type y, n, or the numbers to leave out [y/N] ')
  lines.prompt()
  for await (const line of lines) {
    const selection = answered(line.trim(), sources, given)
    if (selection !== undefined) return selection
    lines.prompt()
  }
  throw badArgument.make({ argument: 'backup', expected: 'an answer, --host-folders or --exclude' })
}

/** The volumes and host folders of the cluster. */
export function sourcesOf(
  context: CliContext,
  flags: TargetFlags,
  selection: Selection,
): Promise<readonly BackupSource[]> {
  const body = { selection: selectionFields(selection) }
  return askDaemon(context, flags, controlRoutes.backupSources.request({ body, timeoutMs: sourcesTimeoutMs }))
}

/** Host folders that were refused must not be taken from the policy of the same place. */
const decided = (selection: Selection): SelectionFields => ({ 'host-folders': 'false', ...selectionFields(selection) })

/**
 * What the flags and the user choose, as fields for the daemon; undefined for the defaults. `stored` stands in for
 * flags that are left out. Throws SHOAL_BAD_EXCLUSION.
 */
export async function selectData(
  context: CliContext,
  flags: SelectionFlags,
  stored = selectionIn(),
): Promise<SelectionFields | undefined> {
  const { hostFolders: withFolders = stored.withFolders, allowLive: acceptsLive = stored.acceptsLive } = flags
  const { exclude = stored.exclude, dryRun = false } = flags
  const given = selectionIn(selectionFields({ withFolders, exclude: exclude === false ? [] : exclude, acceptsLive }))
  const fields = flags.hostFolders === undefined ? selectionFields(given) : decided(given)
  const isInteractive = context.isWatched === true && process.stdin.isTTY
  const needsSources = dryRun || !isDefaultSelection(given)
  if (!needsSources && !isInteractive) return flags.hostFolders === undefined ? undefined : fields
  const sources = await sourcesOf(context, flags, given).catch((error: unknown) => {
    if (!requestRefused.is(error) || error.details.code !== unknownRouteCode) throw error
    if (!needsSources) return []
    throw requestRefused.make({ message: 'this cluster runs an older Shoal without these flags. Run `shoal upgrade`' })
  })
  const isIdle = (pattern: string): boolean => sources.every(({ name }) => exclusionsIn(name, [pattern])?.length === 0)
  for (const pattern of given.exclude.filter(isIdle))
    context.err(`--exclude ${pattern} matches no volume or host folder`)
  if (dryRun || (isInteractive && sources.length > 0))
    for (const line of sourcesTable(sources, given)) context.out(line)
  const hasFolders = sources.some((one) => isFolder(one) && exclusionsIn(one.name, given.exclude) !== undefined)
  const isOpen = hasFolders && !withFolders && flags.hostFolders === undefined
  return isInteractive && isOpen && !dryRun ? decided(await ask(sources, given)) : fields
}
