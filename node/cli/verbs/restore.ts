// The verb that brings back what `shoal backup` has saved: from a file, a pipe, or the newest backup of a folder or
// bucket. The daemon decides and writes; here the file is found and opened, and people are asked before anything that
// is there is set back.
import { readBackupHead } from '../../backup/file/reader.ts'
import type { BackupHead } from '../../backup/file/types.ts'
import { passphraseHeader, placeHeader, type RestoredVolume, type RestoreReport } from '../../base/control.ts'
import { messageOf } from '../../base/errors.ts'
import { originalResponds } from '../../control/restoring/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { isMachineVolume } from '../../objects/volumes/host-folders.ts'
import type { Source } from '../backup-places.ts'
import { confirmed } from '../confirming.ts'
import { unknownRouteCode } from '../control-client.ts'
import { badArgument, requestRefused } from '../errors.ts'
import { askPassphrase, passphraseFlag, passphraseInFile } from '../passphrase.ts'
import { targetFlags } from '../remote/flags.ts'
import { requireOwnMachine } from '../target.ts'
import { clusterTooOld } from '../team/errors.ts'
import { type CliContext, defineVerb, type Flags, givenFlags } from '../verb.ts'
import { backupAt } from './backups/choosing.ts'
import { awaitData } from './backups/filling.ts'
import { acceptsBackup, warnOfLeftOut } from './backups/incomplete.ts'
import { migrationNote } from './backups/notes.ts'
import { checkProjectFlags, projectFlags, untilAnswered } from './backups/project.ts'
import { askWithPlace, type SharedPlace, withSharedPlace } from './backups/sharing.ts'
import { awaitWorkloads } from './backups/starting.ts'
import { bothActive, isAsked, takeOver, warnOfOriginal } from './backups/takeover.ts'

const restoreFlags = [
  ['--dry-run', 'show what would change, without changing it'],
  ['--namespace <name>', 'restore only this project or namespace, with its volumes'],
  ...projectFlags,
  ['--at <time>', 'use the newest backup up to this time, such as 2d, 14:05 or 2026-01-31T14:05'],
  ['--selector <labels>', 'restore only objects that match this label selector'],
  ['--keys', "also restore the cluster's keys, so that kubeconfigs and tokens from before the backup keep working"],
  ['--without-secrets', 'skip Secrets that this cluster cannot decrypt'],
  ['--without-volumes', 'create volumes empty if the backup lacks their data'],
  ['--node <old=new>', "restore a lost node's host folders and pinned services on this one; repeatable", 'repeatable'],
  ['--rehearse', 'keep this new cluster passive until `shoal promote`, so that it can run beside the original'],
  ['--replace', 'take over from the cluster that made the backup, including its DNS records'],
  ['--yes', 'do not ask for confirmation before overwriting existing objects'],
  passphraseFlag,
  ...targetFlags,
] as const
type RestoreFlags = Flags<typeof restoreFlags>

/** The flags that a daemon of 0.2.0 would ignore. */
const needsV2: readonly (keyof RestoreFlags)[] = ['as', 'replaceData', 'node', 'rehearse', 'replace']

/** While it reads and writes, the daemon says nothing. */
const silenceMs = 3_600_000

/** The passphrase of a sealed file: asked for only where it is needed. */
async function passphraseOf(flags: RestoreFlags, source: Source | undefined): Promise<string | undefined> {
  const found = await passphraseInFile(flags)
  if (found !== undefined || source === undefined) return found
  return (await headOf(source)).seal === undefined ? undefined : askPassphrase(false)
}

async function headOf(source: Source): Promise<BackupHead> {
  const content = await source.open()
  try {
    return await readBackupHead(content)
  } finally {
    content.destroy()
  }
}

const plural = (count: number): string => `${count} ${count === 1 ? 'object' : 'objects'}`

const dataLine = ({ claim, at, lack }: RestoredVolume, would: boolean): string =>
  `${claim} ${would ? 'would get' : 'gets'} its data as of ${at}${lack === undefined ? '' : `; the backup has nothing newer: ${lack}`}`

/** What happened, or would. A trial lists everything, and otherwise only what people should look at. */
export function describeRestore(report: RestoreReport, isTrial: boolean): readonly string[] {
  const { made, isOther, asks, counts, lines, notes, failed, volumes = [] } = report
  const shown = isTrial ? lines : lines.filter((line) => asks && line.startsWith('~'))
  const hidden = isTrial ? counts.made + counts.changed - lines.length : 0
  const would = isTrial || asks
  const summary =
    counts.made + counts.changed === 0
      ? `${volumes.length === 0 ? 'Nothing' : 'No object'} is missing or was changed: ${plural(counts.kept)} ${would ? 'stay' : 'stayed'} as they are`
      : `${plural(counts.made)} ${would ? 'would come back' : 'came back'}, ${counts.changed} ${would ? 'would be' : 'were'} set back to what they were, ${counts.kept} ${would ? 'stay' : 'stayed'} as they are`
  return [
    `Backup of ${made}${isOther ? ', made by another cluster' : ''}`,
    ...shown,
    ...(hidden > 0 ? [`and ${hidden} more`] : []),
    ...notes,
    ...volumes.filter(({ claim }) => !isMachineVolume(claim)).map((volume) => dataLine(volume, would)),
    ...(volumes.length > 0 && !isOther && report.isProject !== true ? [migrationNote] : []),
    summary,
    ...failed.map((line) => `not restored: ${line}`),
  ]
}

/** The exit status of a restore that was done, once its claims have their data and its workloads have started. */
async function finished(
  context: CliContext,
  flags: RestoreFlags,
  { failed, volumes = [], workloads = [], origin }: RestoreReport,
  place?: SharedPlace,
): Promise<number> {
  const isFilled = await awaitData(
    context,
    flags,
    volumes.map(({ claim }) => claim),
    place?.idleMs,
  )
  const canRun = await awaitWorkloads(context, flags, workloads)
  const isComplete = isFilled && canRun && failed.length === 0
  const isReached = origin === undefined || (await takeOver(context, flags, origin, isComplete))
  return isComplete && isReached ? 0 : 1
}

/** The first request, which a person must confirm if the original seems to run. Undefined if they decline. */
async function askFirst(
  context: CliContext,
  flags: RestoreFlags,
  ask: (unlessAlive: boolean) => Promise<RestoreReport>,
): Promise<RestoreReport | undefined> {
  try {
    const report = await ask(isAsked(flags) && givenFlags(flags, ['replace', 'dryRun']).length === 0)
    warnOfOriginal(context, report.origin)
    return report
  } catch (error) {
    const code = requestRefused.is(error) ? error.details.code : undefined
    const newFlags = givenFlags(flags, needsV2)
    if (code === unknownRouteCode && newFlags.length > 0)
      throw clusterTooOld.make({ what: `restore ${newFlags.join(' ')}` }, error)
    if (code !== originalResponds.spec.code) throw error
    context.err(`warning: ${messageOf(error)}`)
    context.out(`${bothActive} To test the backup, stop here and use --rehearse.`)
    return (await confirmed(flags, 'restore', 'both')) ? ask(false) : undefined
  }
}

function declined(context: CliContext): number {
  context.out('Nothing was done.')
  return 1
}

/** What is restored. A pipe has neither a source nor a place. */
interface Input {
  readonly passphrase: string | undefined
  readonly source?: Source
  readonly place?: SharedPlace
}

async function restore(
  context: CliContext,
  flags: RestoreFlags,
  { passphrase, source, place }: Input,
): Promise<number> {
  const isTrial = flags.dryRun === true
  const headers = { [passphraseHeader]: passphrase, [placeHeader]: place?.fields }
  const ask = async (mayChange: boolean, unlessAlive = false): Promise<RestoreReport> => {
    const route = givenFlags(flags, needsV2).length > 0 ? controlRoutes.restoreV2 : controlRoutes.restore
    const request = route.request({
      query: {
        namespace: flags.namespace,
        as: flags.as,
        'replace-data': flags.replaceData,
        selector: flags.selector,
        trial: isTrial,
        change: mayChange,
        keys: flags.keys,
        'without-secrets': flags.withoutSecrets,
        'without-volumes': flags.withoutVolumes,
        rehearse: flags.rehearse,
        'unless-alive': unlessAlive,
        newest: source?.isChosen,
        nodes: flags.node?.join(','),
      },
      headers,
      ...(source === undefined ? { stream: process.stdin } : { openStream: source.open }),
      timeoutMs: silenceMs,
    })
    return untilAnswered(context, () => askWithPlace(context, flags, request))
  }
  const first = await askFirst(context, flags, (unlessAlive) => ask(flags.yes === true, unlessAlive))
  if (first === undefined) return declined(context)
  for (const line of describeRestore(first, isTrial)) context.out(line)
  if (isTrial) return first.failed.length === 0 ? 0 : 1
  if (!first.asks) return finished(context, flags, first, place)
  if (source === undefined)
    throw badArgument.make({
      argument: '-',
      expected: '--yes or a file, since a pipe cannot be read again after confirmation',
    })
  if (!(await confirmed(flags, 'restore', 'restore'))) return declined(context)
  const done = await ask(true)
  for (const line of describeRestore(done, false)) context.out(line)
  return finished(context, flags, done, place)
}

export const restoreVerb = defineVerb({
  usage: 'restore <source>',
  summary: 'restore a backup into a new cluster, or restore missing and changed objects in this one',
  changes: true,
  flags: restoreFlags,
  examples: [
    'shoal restore home.backup',
    'shoal restore home.backup --namespace shop --dry-run',
    'shoal restore s3://backups/home',
    'shoal restore s3://backups/home --namespace shop --as shop-test',
    'shoal restore s3://backups/home --namespace shop --replace-data --at 2d',
    'shoal restore s3://backups/home --rehearse',
  ],
  run: async (context, [given], flags) => {
    checkProjectFlags(given, flags, givenFlags(flags, ['selector', 'keys', 'node', 'rehearse', 'replace']))
    const [contrary] = flags.replace === true ? givenFlags(flags, ['rehearse', 'namespace', 'selector']) : []
    if (contrary !== undefined)
      throw badArgument.make({ argument: `--replace ${contrary}`, expected: 'only one of the two' })
    if (flags.keys === true)
      requireOwnMachine(
        context,
        flags,
        'restore --keys',
        'It would invalidate your kubeconfig. Without --keys, you can restore everything else from here',
      )
    const source = given === '-' ? undefined : await backupAt(context, given, flags.at)
    if (source !== undefined && !(await acceptsBackup(context, flags, source))) return declined(context)
    const passphrase = await passphraseOf(flags, source)
    if (source === undefined) return restore(context, flags, { passphrase })
    await warnOfLeftOut(context, flags, source, passphrase)
    const cluster = async (): Promise<string> => (await headOf(source)).cluster
    return withSharedPlace(context, flags, { address: source.place, isWritable: false, cluster }, (place) =>
      restore(context, flags, { passphrase, source, place }),
    )
  },
})
