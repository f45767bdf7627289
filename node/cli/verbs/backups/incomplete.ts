// Before a restore: says that its backup lacks data, and names the newest one that does not. Only for data that was
// excluded does it need the passphrase, and read more than the heads of backups.
import { placeFailed } from '../../../backup/errors.ts'
import type { BackupHead } from '../../../backup/file/types.ts'
import { marksAt } from '../../../backup/places/marks.ts'
import { clusterPrefix } from '../../../backup/places/names.ts'
import { openPlace } from '../../../backup/places/place.ts'
import { headIn, headOf } from '../../../backup/places/rollback.ts'
import { leftOutData } from '../../../backup/policy/left-out.ts'
import type { Source } from '../../backup-places.ts'
import { confirmed, type YesFlag } from '../../confirming.ts'
import type { CliContext } from '../../verb.ts'

const missingIn = ({ volumes, leftOut = 0 }: BackupHead): number => (volumes?.lacking ?? 0) + leftOut

interface Others {
  /** Whether any backup of the cluster in that place has the data of volumes. */
  readonly haveData: boolean
  readonly complete?: { readonly name: string; readonly made: string }
}

async function othersOf(context: CliContext, source: Source, cluster: string): Promise<Others> {
  const place = await openPlace(source.place, context.environment)
  const marked = new Set((await marksAt(place)).map(({ backup }) => backup))
  const names = (await place.list(clusterPrefix(cluster))).map(({ name }) => name).filter((name) => marked.has(name))
  for (const name of names.toReversed()) {
    const head = await headOf(place, name)
    if (head !== undefined && missingIn(head) === 0) return { haveData: true, complete: { name, made: head.made } }
  }
  return { haveData: names.length > 0 }
}

/** Warns of an incomplete backup, and answers whether to go on. A person is asked if there is a better one. */
export async function acceptsBackup(
  context: CliContext,
  flags: YesFlag & { readonly dryRun?: true | undefined },
  source: Source,
): Promise<boolean> {
  const head = await headIn(await source.open())
  // The restore itself says what is wrong with such a file.
  if (head === undefined) return true
  const missing = missingIn(head)
  if (head.volumes !== undefined && missing === 0) return true
  const others = await othersOf(context, source, head.cluster).catch((error: unknown) => {
    // Credentials may allow reading one file, and no listing.
    if (placeFailed.is(error)) return undefined
    throw error
  })
  // Some clusters back up their objects only.
  if (head.volumes === undefined && others?.haveData !== true) return true
  const lack =
    head.volumes === undefined
      ? 'it has no volumes or host folders'
      : `it lacks the current data of ${missing} of the volumes, host folders and images`
  context.err(`warning: the backup of ${head.made} is incomplete: ${lack}.`)
  if (others?.complete === undefined) {
    context.err(`${source.place} ${others === undefined ? 'cannot be searched for a' : 'has no'} complete backup.`)
    return true
  }
  const { name, made } = others.complete
  context.err(`The newest complete backup is ${name}, of ${made}. To restore that one, name its file.`)
  return flags.dryRun === true || !process.stdin.isTTY || confirmed(flags, 'restore', 'incomplete')
}

/** Names the excluded volumes and host folders whose data another backup has, and the newest such backup. */
export async function warnOfLeftOut(
  context: CliContext,
  { namespace }: { readonly namespace?: string | undefined },
  source: Source,
  passphrase: string | undefined,
): Promise<void> {
  const head = await headIn(await source.open())
  if (head?.volumes === undefined) return
  const series = { place: await openPlace(source.place, context.environment), cluster: head.cluster, passphrase }
  const leftOut = await leftOutData(series, source.open).catch((error: unknown) => {
    // Credentials may allow no listing. The restore's report names the data anyway.
    if (placeFailed.is(error)) return []
    throw error
  })
  const wanted = leftOut.filter(({ title }) => namespace === undefined || title.startsWith(`${namespace}/`))
  for (const { title, backup } of wanted)
    context.err(
      `warning: the backup of ${head.made} leaves out ${title}. The newest backup with its data is ${backup}.`,
    )
  if (wanted.length > 0) context.err('To get that data, restore that file, or use `shoal backups extract` on it.')
}
