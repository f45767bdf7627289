// The verbs about the data that peers keep of deleted volumes, for `shoal undo`: to see it, and to delete it for good.
import type { DeletedVolumeStatus } from '../../../base/volume-status.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { shortDuration } from '../../../objects/times.ts'
import { confirmed, yesFlag } from '../../confirming.ts'
import { badArgument } from '../../errors.ts'
import { targetFlags, type TargetFlags } from '../../remote/flags.ts'
import { table } from '../../table.ts'
import { askDaemon } from '../../target.ts'
import { type CliContext, defineVerb, jsonFlag } from '../../verb.ts'
import { countWords, sizeCell, withoutInternal } from '../../volume-words.ts'

const nothingKept = 'No data of deleted volumes is kept.'
const purgeWarning =
  'This data will be permanently deleted. `shoal undo` can then restore these volumes only empty, ' +
  'or from their copies, which are kept for three more days.'

async function deletedOf(context: CliContext, flags: TargetFlags): Promise<readonly DeletedVolumeStatus[]> {
  return (await askDaemon(context, flags, controlRoutes.deletedVolumes.request())).deleted
}

function deletedTable(deleted: readonly DeletedVolumeStatus[]): readonly string[] {
  const rows = deleted.map(({ claim, peer, isPeerAway, sizeBytes, ageMs, volume }) => [
    claim,
    isPeerAway ? `${peer} (gone)` : peer,
    sizeCell(sizeBytes),
    `${shortDuration(ageMs)} ago`,
    volume,
  ])
  return table([['NAME', 'PEER', 'SIZE', 'DELETED', 'VOLUME'], ...rows])
}

/** Those that a person means by a claim, by a volume, or by `namespace/` for all of a namespace. */
function meant(deleted: readonly DeletedVolumeStatus[], what: string): readonly DeletedVolumeStatus[] {
  return deleted.filter(
    ({ claim, volume }) => claim === what || volume === what || (what.endsWith('/') && claim.startsWith(what)),
  )
}

export const volumeDeletedVerb = defineVerb({
  usage: 'volume deleted',
  summary: 'list deleted volumes whose data `shoal undo` can still restore',
  flags: [jsonFlag, ...targetFlags],
  examples: ['shoal volume deleted'],
  run: async (context, _args, flags) => {
    const deleted = await deletedOf(context, flags)
    const shown = withoutInternal(deleted)
    if (flags.json === true) context.out(JSON.stringify(deleted, null, 2))
    else if (shown.length === 0) context.out(nothingKept)
    else
      for (const line of [
        ...deletedTable(shown),
        '',
        '`shoal undo` brings a volume back with its data; `shoal volume purge` deletes the data for good.',
      ])
        context.out(line)
    return 0
  },
})

export const volumePurgeVerb = defineVerb({
  usage: 'volume purge [volume]',
  summary: 'permanently delete the retained data of a deleted volume, or of a project or namespace (shop/)',
  changes: true,
  flags: [['--all', 'purge all deleted volumes'], yesFlag, ...targetFlags],
  examples: ['shoal volume purge shop/data-db-0', 'shoal volume purge shop/', 'shoal volume purge --all'],
  run: async (context, [what], flags) => {
    if ((what === undefined) !== (flags.all === true))
      throw badArgument.make({ argument: what ?? 'volume purge', expected: 'either a volume or --all' })
    const deleted = await deletedOf(context, flags)
    const doomed = what === undefined ? deleted : meant(deleted, what)
    if (doomed.length === 0) {
      if (what !== undefined)
        throw badArgument.make({ argument: what, expected: 'a volume that `shoal volume deleted` lists' })
      context.out(nothingKept)
      return 0
    }
    for (const line of [...deletedTable(doomed), '', purgeWarning]) context.out(line)
    if (!(await confirmed(flags, 'volume purge', 'purge'))) {
      context.out('Nothing was done.')
      return 1
    }
    for (const [peer, own] of Map.groupBy(doomed, (one) => one.peer)) {
      const request = controlRoutes.purgeVolumes.request({ body: { peer, keys: own.map(({ key }) => key) } })
      await askDaemon(context, flags, request)
      context.out(
        `${peer} deletes ${countWords(own, 'volume')} ${own.some(({ isPeerAway }) => isPeerAway) ? 'as soon as it is back' : 'now'}.`,
      )
    }
    return 0
  },
})
