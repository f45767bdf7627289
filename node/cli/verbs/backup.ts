// The verb that saves the cluster's objects: into a file, a pipe, a folder or a bucket, once or on a schedule. The
// daemon makes the bytes and seals them; here they are put where people want them, whole or not at all. What is due on
// a schedule the peers do themselves.
import { Readable } from 'node:stream'
import { readBackupHead } from '../../backup/file/reader.ts'
import type { BackupHead } from '../../backup/file/types.ts'
import { backupName } from '../../backup/places/names.ts'
import { isBucket } from '../../backup/places/place.ts'
import { compatibleEvery, keepIn } from '../../backup/schedule.ts'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { placeFields, saveAt, saveToStdout } from '../backup-places.ts'
import { badArgument, notReady, requestRefused } from '../errors.ts'
import { askPassphrase, passphraseFlag, passphraseInFile } from '../passphrase.ts'
import { poll } from '../polling.ts'
import { scheduleNeedsPeers } from '../remote/errors.ts'
import { targetFlags } from '../remote/flags.ts'
import { sizeText } from '../sizes.ts'
import { askDaemon, isRemote } from '../target.ts'
import { type CliContext, defineVerb, type Flags, givenFlags } from '../verb.ts'
import { trialStartFields, trialStartFlag } from './backups/project.ts'
import { selectData, selectionFlags } from './backups/selecting.ts'
import { backUpWithVolumes, checkHoldsVolumes, imagesText } from './backups/with-volumes.ts'

const backupFlags = [
  ['--every <time>', 'schedule backups at this interval, such as 30m, 6h or 1d; `never` stops the schedule'],
  ['--keep <n>', 'the number of backups that the schedule keeps (default: 30)'],
  ['--on-peers', 'with --every from outside the cluster: confirm that the folder is mounted on every full peer'],
  ['--seal', 'encrypt the backup with a passphrase, so that another cluster can restore its Secrets'],
  [
    '--volumes',
    'include local-path volumes and built or loaded images; implies --seal, and needs a quorum and a folder or bucket',
  ],
  ...selectionFlags,
  trialStartFlag,
  ['--keys', "include the cluster's signing and encryption keys; implies --seal"],
  passphraseFlag,
  ...targetFlags,
] as const
type BackupFlags = Flags<typeof backupFlags>

/** Without a byte; a pipe may be read slowly. */
const silenceMs = 600_000
/**
 * The first backup of a schedule is made at once; a large one to a slow place takes long, and goes on without the
 * command.
 */
const firstTimeoutMs = 300_000
const pollMs = 500

/** The passphrase if the file is to be sealed. */
async function sealingOf(flags: BackupFlags): Promise<string | undefined> {
  const found = await passphraseInFile(flags)
  return found ?? (flags.seal || flags.keys || flags.volumes ? askPassphrase(true) : undefined)
}

/** The bytes of a backup, with what they say of themselves in front, and counted as they pass. */
class Passing {
  readonly head: BackupHead
  readonly #first: Uint8Array
  readonly #rest: AsyncIterator<Uint8Array>
  sizeBytes = 0

  private constructor(head: BackupHead, first: Uint8Array, rest: AsyncIterator<Uint8Array>) {
    this.head = head
    this.#first = first
    this.#rest = rest
  }

  /** Reads the first piece, which is the head. */
  static async begin(content: Readable): Promise<Passing> {
    const rest: AsyncIterator<Uint8Array> = content[Symbol.asyncIterator]()
    const first = await next(rest)
    const bytes = first ?? new Uint8Array()
    return new Passing(await readBackupHead(Readable.from([bytes])), bytes, rest)
  }

  async *bytes(): AsyncGenerator<Uint8Array> {
    for (let chunk: Uint8Array | undefined = this.#first; chunk !== undefined; chunk = await next(this.#rest)) {
      this.sizeBytes += chunk.length
      yield chunk
    }
  }
}

async function next(content: AsyncIterator<Uint8Array>): Promise<Uint8Array | undefined> {
  try {
    const found = await content.next()
    return found.done === true ? undefined : found.value
  } catch (error) {
    throw error instanceof ShoalError
      ? error
      : requestRefused.make(
          { message: `the transfer from the daemon was interrupted, and nothing was saved (${messageOf(error)})` },
          error,
        )
  }
}

/** What was saved, in words. */
export function describeSaved(
  { objects, newest, seal, images }: BackupHead,
  sizeBytes: number,
  where: string,
): readonly string[] {
  return [
    `${objects} ${objects === 1 ? 'object' : 'objects'} as of ${newest} are in ${where} (${sizeText(sizeBytes)})`,
    seal === undefined
      ? 'Only this cluster can decrypt its Secrets. To restore them into another cluster, encrypt the backup with --seal'
      : 'Any cluster can restore it with the passphrase.',
    ...(images === undefined
      ? []
      : [`It lacks ${imagesText(images.lacking)}, which a new cluster needs. --volumes includes images and volumes.`]),
  ]
}

/** Sets the schedule, and waits for its first backup. */
async function schedule(context: CliContext, flags: BackupFlags, target: string, interval: string): Promise<number> {
  if (interval === 'never') {
    await askDaemon(context, flags, controlRoutes.unscheduleBackups.request())
    context.out('Scheduled backups are stopped. Existing backups are kept.')
    return 0
  }
  const every = compatibleEvery(interval)
  const keep = keepIn(flags.keep)
  if (flags.keys === true)
    throw badArgument.make({
      argument: '--keys',
      expected: "a backup without --every: scheduled backups cannot include the cluster's keys",
    })
  const place = await placeFields(context, target)
  const { to } = place
  if (isRemote(context, flags) && !isBucket(to) && flags.onPeers !== true) throw scheduleNeedsPeers.make({ folder: to })
  const withVolumes = flags.volumes === true
  const selection = withVolumes ? await selectData(context, flags) : undefined
  const passphrase = await sealingOf(flags)
  const fields = {
    ...place,
    every,
    keep,
    ...(passphrase === undefined ? {} : { passphrase }),
    ...(withVolumes ? { volumes: true } : {}),
    ...selection,
    ...(await trialStartFields(context, flags)),
  }
  await askDaemon(context, flags, controlRoutes.scheduleBackups.request({ body: { fields } }))
  context.out(
    `The nodes save ${withVolumes ? 'objects and volumes' : 'all objects'} to ${to} every ${every}, and keep the last ${keep}. The first one is made now.`,
  )
  if (place['AWS_SESSION_TOKEN'] !== undefined)
    context.err(
      'These credentials are temporary, and backups will fail when they expire. Set the schedule again with permanent ones.',
    )
  const first = await poll(
    async () => {
      const { backup } = await askDaemon(context, flags, controlRoutes.status.request())
      return backup?.to === to && backup.every === every ? backup : undefined
    },
    { everyMs: pollMs, timeoutMs: firstTimeoutMs },
  )
  if (first === undefined)
    throw notReady.make({
      what: 'the first backup did not finish',
      seconds: firstTimeoutMs / 1000,
      hint: 'it continues in the background; `shoal status` shows the result',
    })
  if (first.failed !== undefined)
    throw requestRefused.make({
      message: `the first backup failed: ${first.reason}. It will be retried; see \`shoal status\``,
    })
  if (withVolumes && first.volumes === undefined)
    throw requestRefused.make({
      message: 'the first backup has no volumes: a node runs an older Shoal. Run `shoal upgrade`',
    })
  const data =
    first.volumes === undefined
      ? ''
      : `, with the data of ${first.volumes} ${first.volumes === 1 ? 'volume' : 'volumes'}`
  context.out(`${first.name} is there (${sizeText(first.sizeBytes ?? 0)})${data}`)
  if (!withVolumes) context.err('These backups lack volumes, and built or loaded images. --volumes includes them.')
  if (first.uncovered !== undefined) context.err(`These backups lack ${first.uncovered}`)
  if (first.unthinned !== undefined) context.err(`Older backups stay: ${first.unthinned}`)
  if (passphrase === undefined)
    context.out('Only this cluster can decrypt its Secrets. To survive the loss of all nodes, add --seal')
  return 0
}

export const backupVerb = defineVerb({
  usage: 'backup [target]',
  summary: 'back up the cluster to a file, folder or bucket, or to standard output (-)',
  details: 'Without --volumes, a single backup needs no quorum.',
  changes: (flags) => flags.every !== undefined || flags.volumes === true,
  flags: backupFlags,
  examples: [
    'shoal backup',
    'shoal backup --seal home.backup',
    'shoal backup s3://backups/home --every 6h --keep 28 --volumes',
    'shoal backup /mnt/usb --volumes --host-folders --exclude /srv/films',
    'shoal backup - | ssh nas "cat > home.backup"',
  ],
  run: async (context, [target = '.'], flags) => {
    const [selecting] = givenFlags(flags, ['hostFolders', 'exclude', 'allowLive', 'trialStart', 'dryRun'])
    if (selecting !== undefined && flags.volumes !== true)
      throw badArgument.make({ argument: selecting, expected: '--volumes as well' })
    if (flags.dryRun === true) {
      await selectData(context, flags)
      return 0
    }
    if (flags.every !== undefined) return schedule(context, flags, target, flags.every)
    const [scheduling] = givenFlags(flags, ['onPeers', 'trialStart'])
    if (scheduling !== undefined) throw badArgument.make({ argument: scheduling, expected: '--every as well' })
    if (target === '-' && process.stdout.isTTY)
      throw badArgument.make({ argument: '-', expected: 'output to a pipe or a file, not a terminal' })
    if (flags.volumes === true) {
      await checkHoldsVolumes(target)
      const selection = await selectData(context, flags)
      const passphrase = await sealingOf(flags)
      return backUpWithVolumes(context, flags, target, { passphrase, keys: flags.keys === true, selection })
    }
    const passphrase = await sealingOf(flags)
    const body = passphrase === undefined ? {} : { passphrase, keys: flags.keys === true }
    const passing = await Passing.begin(
      await askDaemon(context, flags, controlRoutes.backup.request({ body, timeoutMs: silenceMs })),
    )
    let where = 'the pipe'
    if (target === '-') await saveToStdout(passing.bytes())
    else where = await saveAt(context, target, backupName(passing.head.cluster, Date.now()), passing.bytes())
    for (const line of describeSaved(passing.head, passing.sizeBytes, where))
      (target === '-' ? context.err : context.out)(line)
    return 0
  },
})
