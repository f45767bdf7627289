// One backup with volumes, as `shoal backup --volumes` asks for it. Its requests stay on the volumes, so that the next
// backup to the same place saves only what has changed.
import type { SavedReport } from '../../base/control.ts'
import { bucketHolder, placeHolder } from '../../copies/api.ts'
import { isMachineVolume } from '../../objects/volumes/host-folders.ts'
import { revealing } from '../../peer/keys/secrets-at-rest.ts'
import { placeFailed } from '../errors.ts'
import { imageLacksOf } from '../file/images.ts'
import type { SurveyParts } from './contents.ts'
import { openPlace } from '../places/place.ts'
import { Watchdog } from '../places/watchdog.ts'
import { lacksOf, scheduleAsker } from '../volumes/saving.ts'
import { besidePolicy, type SelectionFields, selectionIn } from '../volumes/selection.ts'
import { shortPatienceMs, singleTimeoutMs } from './limits.ts'
import { folderSubjectsIn, subjectsIn, volumesNamed } from './objects.ts'
import { type PlaceFields, placeSecretFor, saveSecret } from './place-secrets.ts'
import { checkVolumesLevel, saveWithVolumes } from './saving.ts'
import { type SavingParts, withdraw, withdrawUnanswered } from './saving-volumes.ts'
import { scheduleFields } from './scheduled.ts'
import type { Sealed, TakingParts } from './taking.ts'

/** Makes it. `name` is this peer's. Throws as `saveWithVolumes`. */
export async function saveSingle(
  parts: TakingParts & SavingParts & SurveyParts & { readonly name: string },
  fields: PlaceFields,
  sealed: Sealed,
  given?: SelectionFields,
): Promise<SavedReport> {
  const { store, client, peer } = parts
  checkVolumesLevel(store)
  const place = await openPlace(fields['to'] ?? '', fields)
  const secret = placeSecretFor(fields, parts.name)
  const scheduled = scheduleFields(
    revealing(
      store,
      () => peer.keys.dataKey(),
      () => peer.keys.dataKeys()?.earlier,
    ),
  )
  const isScheduled = scheduled !== undefined && placeSecretFor(scheduled, parts.name).id === secret.id
  const policy = isScheduled && scheduled['volumes'] === 'true' ? selectionIn(scheduled) : undefined
  const selection = policy === undefined ? selectionIn(given) : besidePolicy(given, policy)
  if (!isScheduled) await saveSecret(client, secret.name, secret.fields)
  const by = `${scheduleAsker}-${secret.id}`
  const to = isScheduled ? bucketHolder : placeHolder(secret.name)
  const order = { by, to, patienceMs: shortPatienceMs, timeoutMs: singleTimeoutMs, selection, scheduled: policy }
  const watchdog = new Watchdog(parts.clock, place)
  const saving = watchdog.run((watched, check) => saveWithVolumes(parts, watched, sealed, { ...order, check }))
  const {
    name,
    sizeBytes,
    head,
    images,
    volumes = [],
    uncovered,
    skipped,
  } = await saving.catch(async (error: unknown) => {
    // The place may be gone, like the folder of a command that was interrupted.
    if (placeFailed.is(error)) await withdrawUnanswered(client, volumesNamed(store), by)
    throw error
  })
  // A request that is not answered would be tried for ever.
  const lacking = new Set(volumes.filter(({ lack }) => lack !== undefined).map(({ claim }) => claim))
  for (const { claim, volume } of [...subjectsIn(store), ...folderSubjectsIn(store)])
    if (lacking.has(claim)) await withdraw(client, volume, by)
  const saved = volumes.flatMap(({ claim, copy, lack }) =>
    copy === undefined || lack !== undefined || isMachineVolume(claim, copy.bytes)
      ? []
      : [{ claim, at: copy.at, sizeBytes: copy.bytes, isLive: copy.isLive }],
  )
  return {
    name,
    sizeBytes,
    objects: head.objects,
    newest: head.newest,
    volumes: saved,
    uncovered,
    skipped,
    lacks: lacksOf(volumes),
    images: head.images?.saved,
    imageLacks: imageLacksOf(images),
  }
}
