// `shoal backup --volumes`, once. The volumes' peers copy to the place themselves, so the daemon is told of it and
// saves the file too.
import { isBackupName } from '../../../backup/places/names.ts'
import { isBucket } from '../../../backup/places/place.ts'
import type { SelectionFields } from '../../../backup/volumes/selection.ts'
import type { SavedReport } from '../../../base/control.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { isFolder } from '../../backup-places.ts'
import { badArgument } from '../../errors.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { sizeText } from '../../sizes.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext } from '../../verb.ts'
import { askWithPlace, withSharedPlace } from './sharing.ts'

/** The daemon answers at the end, and gives up before this. */
const silenceMs = 24 * 3_600_000

/** A number of images that no registry has, in words. */
export const imagesText = (count: number): string => `${count} built or loaded ${count === 1 ? 'image' : 'images'}`

/** The projects whose data has several instants: it is on several nodes, or a copy had to be repeated. */
function projectsApart(volumes: SavedReport['volumes']): readonly string[] {
  const withData = volumes.filter(({ sizeBytes }) => sizeBytes > 0)
  const projects = Map.groupBy(withData, ({ claim }) => claim.slice(0, claim.indexOf('/')))
  return [...projects].filter(([, own]) => new Set(own.map(({ at }) => at)).size > 1).map(([name]) => name)
}

/** What the backup has, and what it lacks. */
export function describeWithVolumes(report: SavedReport, to: string): readonly string[] {
  const { name, sizeBytes, objects, newest, volumes, images = 0 } = report
  const { lacks, uncovered, skipped = [], imageLacks = [] } = report
  const missing = [
    ...(lacks.length === 0 ? [] : [`${lacks.length} of ${volumes.length + lacks.length} volumes`]),
    ...(imageLacks.length === 0 ? [] : [imagesText(imageLacks.length)]),
  ]
  return [
    `${objects} ${objects === 1 ? 'object' : 'objects'} as of ${newest} are in ${name} in ${to} (${sizeText(sizeBytes)})`,
    ...volumes.map((volume) => `  with the data of ${volume.claim} as of ${volume.at} (${sizeText(volume.sizeBytes)})`),
    ...volumes.filter(({ isLive }) => isLive).map(({ claim }) => `  ${claim} was read live, not at one instant`),
    ...projectsApart(volumes).map((project) => `  the volumes of ${project} are not all from the same instant`),
    ...lacks.map((lack) => `  WITHOUT the data of ${lack}`),
    ...skipped.map((claim) => `  leaves out ${claim}`),
    ...(uncovered === undefined ? [] : [`  WITHOUT ${uncovered}`]),
    ...(images === 0 ? [] : [`  with ${imagesText(images)}`]),
    ...imageLacks.map((lack) => `  WITHOUT ${lack}`),
    ...(volumes.length + lacks.length + skipped.length === 0 && uncovered === undefined
      ? ['No volume is of the class local-path, so there is no data to save.']
      : []),
    missing.length === 0
      ? 'Any cluster can restore it with the passphrase.'
      : `The backup is incomplete: it lacks ${missing.join(' and ')}.`,
  ]
}

/** Throws SHOAL_BAD_ARGUMENT unless the target is a folder or a bucket. */
export async function checkHoldsVolumes(target: string): Promise<void> {
  const isPlace = isBucket(target)
    ? !isBackupName(target.split('?')[0] ?? '')
    : target !== '-' && (await isFolder(target))
  if (!isPlace)
    throw badArgument.make({
      argument: target,
      expected: 'an existing folder or a bucket, since --volumes stores data next to the backup file',
    })
}

/** Makes the backup; answers the command's exit status. */
export async function backUpWithVolumes(
  context: CliContext,
  flags: TargetFlags,
  target: string,
  options: {
    readonly passphrase: string | undefined
    readonly keys: boolean
    readonly selection?: SelectionFields | undefined
  },
): Promise<number> {
  const cluster = async (): Promise<string> => (await askDaemon(context, flags, controlRoutes.status.request())).cluster
  return withSharedPlace(context, flags, { address: target, isWritable: true, cluster }, async ({ fields, name }) => {
    const body = { fields, ...options }
    const request = controlRoutes.backupWithVolumes.request({ body, timeoutMs: silenceMs })
    const report = await askWithPlace(context, flags, request)
    for (const line of describeWithVolumes(report, name)) context.out(line)
    if (report.imageLacks === undefined)
      context.err('This cluster runs an older Shoal, which saves no built or loaded images; see `shoal upgrade`.')
    return report.lacks.length + (report.imageLacks?.length ?? 0) === 0 ? 0 : 1
  })
}
