// The verbs that save what is in the volume of a claim, and bring it back, at the same places as `shoal backup`. The
// bytes come from the one peer that has the volume, and are an ordinary archive (tar, gzip).
import { notAVolumeArchive } from '../../backup/errors.ts'
import type { Kept } from '../../backup/places/types.ts'
import { isArchiveName, newestArchive, volumeFileName, volumePrefix } from '../../backup/places/volume-names.ts'
import { timestamp } from '../../base/clock.ts'
import { controlRoutes } from '../../control/routes.ts'
import { shortDuration } from '../../objects/times.ts'
import { saveAt, saveToStdout, sourceAt } from '../backup-places.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { badArgument } from '../errors.ts'
import { targetFlags } from '../remote/flags.ts'
import { askDaemon, findTarget } from '../target.ts'
import { defineVerb } from '../verb.ts'
import { migrationNote } from './backups/notes.ts'
import { checkClaim, volumeNaming } from './replacing/following.ts'
import { gzipIfPlain } from './volumes/archive.ts'

/** Without a byte; a pipe may be read slowly, and a slow disk be written slowly. */
const silenceMs = 600_000

/** A volume that is set aside has no claim, and goes by its own name. */
const isVolumeName = (text: string): boolean => /^pvc-[a-z0-9-]+$/.test(text)

export const volumeBackupVerb = defineVerb({
  usage: 'volume backup <volume> [target]',
  summary: 'archive a volume to a file, folder, bucket or standard output (-); its containers keep running',
  details: `${volumeNaming} A volume that is set aside goes by its own name.`,
  flags: targetFlags,
  examples: [
    'shoal volume backup default/data-counter-1',
    'shoal volume backup default/data-counter-1 s3://backups/home',
  ],
  run: async (context, [claim, target = '.'], flags) => {
    if (target === '-' && process.stdout.isTTY)
      throw badArgument.make({ argument: '-', expected: 'output to a pipe or a file, not a terminal' })
    if (!isVolumeName(claim)) checkClaim(claim)
    const content = await askDaemon(
      context,
      flags,
      controlRoutes.readVolume.request({ query: { claim }, timeoutMs: silenceMs }),
    )
    if (target === '-') await saveToStdout(content)
    else context.out(`${claim} is in ${await saveAt(context, target, volumeFileName(claim, Date.now()), content)}`)
    return 0
  },
})

export const volumeRestoreVerb = defineVerb({
  usage: 'volume restore <volume> <source>',
  summary: "replace a volume's data from a file, standard input (-), or the newest archive in a folder or bucket",
  details: volumeNaming,
  changes: true,
  flags: [yesFlag, ...targetFlags],
  examples: ['shoal volume restore default/data-counter-1 /mnt/nas/backups'],
  run: async (context, [claim, given], flags) => {
    checkClaim(claim)
    const choose = (files: readonly Kept[]): string => {
      const newest = newestArchive(
        claim,
        files.map(({ name }) => name),
      )
      if (newest === undefined) throw notAVolumeArchive.make({ claim, place: given })
      return newest
    }
    const openStream =
      given === '-'
        ? undefined
        : (await sourceAt(context, given, { prefix: volumePrefix(claim), isFile: isArchiveName, choose })).open
    // Names the cluster before the question.
    await findTarget(context, flags)
    context.out(`All data in the volume of ${claim} will be replaced.`)
    if (!(await confirmed(flags, 'volume restore', claim))) {
      context.out('Nothing was done.')
      return 1
    }
    // Older nodes keep nothing.
    const request = controlRoutes.writeVolume.request({
      query: { claim },
      ...(openStream === undefined
        ? { stream: await gzipIfPlain(process.stdin) }
        : { openStream: () => openStream().then(gzipIfPlain) }),
      timeoutMs: silenceMs,
    })
    const answer = await askDaemon(context, flags, request)
    context.out(`${claim} has what was saved. Start its containers again.`)
    if (answer.keptMs !== undefined)
      context.out(`Any previous data is kept for up to ${shortDuration(answer.keptMs)}: shoal volume revert ${claim}`)
    context.err(migrationNote)
    return 0
  },
})

export const volumeRevertVerb = defineVerb({
  usage: 'volume revert <volume>',
  summary: 'undo a `shoal volume restore` of the last three days; the current data is kept',
  details: volumeNaming,
  changes: true,
  flags: [['--steps <count>', 'how many kept versions to go back (default: 1)'], ...targetFlags],
  examples: ['shoal volume revert default/data-counter-1'],
  run: async (context, [claim], flags) => {
    checkClaim(claim)
    const steps = flags.steps ?? '1'
    if (!/^[1-9]\d*$/.test(steps))
      throw badArgument.make({ argument: `--steps ${steps}`, expected: 'a number of at least 1' })
    const { replacedMs } = await askDaemon(
      context,
      flags,
      controlRoutes.revertVolume.request({ query: { claim, steps: Number(steps) }, timeoutMs: silenceMs }),
    )
    context.out(`${claim} has the data that was replaced at ${timestamp(replacedMs)}. Start its containers again.`)
    context.out(`To undo this: shoal volume revert ${claim}`)
    return 0
  },
})
