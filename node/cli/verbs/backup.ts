// The verb that saves the cluster's objects: into a file, a pipe, a folder or a bucket, once or on a schedule. The
// daemon makes the bytes and seals them; here they are put where people want them, whole or not at all. What is due on
// a schedule the peers do themselves.
import { Readable } from 'node:stream'
import { readBackupHead } from '../../backup/file/reader.ts'
import type { BackupHead } from '../../backup/file/types.ts'
import { backupName } from '../../backup/places/names.ts'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { saveAt, saveToStdout } from '../backup-places.ts'
import { badArgument, requestRefused } from '../errors.ts'
import { askPassphrase, passphraseInFile } from '../passphrase.ts'
import { targetFlags } from '../remote/flags.ts'
import { sizeText } from '../sizes.ts'
import { askDaemon } from '../target.ts'
import { defineVerb, type Flags, givenFlags } from '../verb.ts'
import { policyFlags, refuseDataFlags, scheduleOnlyFlags, setPolicy, settingFlags } from './backups/policy.ts'
import { backUpNow } from '../backups/running.ts'
import { selectData } from './backups/selecting.ts'
import { backUpWithVolumes, checkHoldsVolumes, imagesText } from './backups/with-volumes.ts'

const backupFlags = [
  ['--now', 'run the stored policy now, and wait for its backup'],
  ...policyFlags,
  ['--keys', "include the cluster's signing and encryption keys; implies --seal"],
  ...targetFlags,
] as const
type BackupFlags = Flags<typeof backupFlags>

/** Without a byte; a pipe may be read slowly. */
const silenceMs = 600_000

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

/** Throws SHOAL_BAD_ARGUMENT for whatever `--now` would ignore. */
function checkAlone(target: string | undefined, flags: BackupFlags): void {
  const [other = target] = givenFlags(flags, [...settingFlags, 'every', 'keys', 'dryRun'])
  if (other === undefined) return
  const expected = 'only --now, which takes all settings from `shoal backups policy`'
  throw badArgument.make({ argument: `--now ${other}`, expected })
}

export const backupVerb = defineVerb({
  usage: 'backup [target]',
  summary: 'back up the cluster to a file, folder or bucket, or to standard output (-)',
  details:
    'Without --volumes, a single backup needs no quorum. --every stores a policy, and keeps the settings whose flags ' +
    'are left out.',
  changes: (flags) => flags.every !== undefined || flags.volumes === true || flags.now === true,
  flags: backupFlags,
  examples: [
    'shoal backup',
    'shoal backup --seal home.backup',
    'shoal backup s3://backups/home --every 6h --keep 28 --volumes',
    'shoal backup --now',
    'shoal backup /mnt/usb --volumes --host-folders --exclude /srv/films',
    'shoal backup - | ssh nas "cat > home.backup"',
  ],
  run: async (context, [given], flags) => {
    if (flags.now === true) {
      checkAlone(given, flags)
      await backUpNow(context, flags)
      return 0
    }
    if (flags.every !== undefined && flags.every !== 'never' && flags.keys === true)
      throw badArgument.make({
        argument: '--keys',
        expected: "a backup without --every: scheduled backups cannot include the cluster's keys",
      })
    if (flags.every !== undefined) return setPolicy(context, flags, given)
    if (flags.volumes !== true) refuseDataFlags(flags)
    if (flags.dryRun === true) {
      await selectData(context, flags)
      return 0
    }
    const target = given ?? '.'
    // Without --every, a flag that takes something out of the policy would only write a file.
    const removing = givenFlags(flags, settingFlags).filter((name) => name.startsWith('--no-'))
    const refused = flags.volumes === true ? removing.filter((name) => name !== '--no-host-folders') : removing
    const [scheduling] = [...givenFlags(flags, scheduleOnlyFlags), ...refused]
    if (scheduling !== undefined)
      throw badArgument.make({ argument: scheduling, expected: '--every as well, or `shoal backups policy`' })
    if (flags.keep !== undefined) context.err('--keep has no effect on a single backup. See `shoal backups policy`.')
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
