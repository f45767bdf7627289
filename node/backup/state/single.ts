// One backup with volumes, as `shoal backup --volumes` asks for it. Its requests stay on the volumes, so that the next
// backup to the same place saves only what has changed.
import type { SavedReport } from '../../base/control.ts'
import { answersTo, bucketHolder, placeHolder, requestsOf } from '../../copies/api.ts'
import { revealing } from '../../peer/keys/secrets-at-rest.ts'
import { placeFailed } from '../errors.ts'
import { imageLacksOf } from '../file/images.ts'
import { openPlace } from '../places/place.ts'
import { lacksOf, scheduleAsker } from '../volumes/saving.ts'
import { shortPatienceMs, singleTimeoutMs } from './limits.ts'
import { subjectsIn } from './objects.ts'
import { type PlaceFields, placeSecretFor, saveSecret } from './place-secrets.ts'
import { checkVolumesLevel, saveWithVolumes } from './saving.ts'
import { type SavingParts, withdraw } from './saving-volumes.ts'
import { scheduleFields } from './scheduled.ts'
import type { Sealed, TakingParts } from './taking.ts'

/** After a backup that broke off: its place may be gone, like the folder of a command that was interrupted. */
async function withdrawUnanswered({ store, client }: SavingParts, by: string): Promise<void> {
  for (const { volume } of subjectsIn(store)) {
    const request = requestsOf(volume).find((one) => one.by === by)
    if (request !== undefined && answersTo(volume, request).length === 0) await withdraw(client, volume, by)
  }
}

/** Makes it. `name` is this peer's. Throws as `saveWithVolumes`. */
export async function saveSingle(
  parts: TakingParts & SavingParts & { readonly name: string },
  fields: PlaceFields,
  sealed: Sealed,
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
  if (!isScheduled) await saveSecret(client, secret.name, secret.fields)
  const by = `${scheduleAsker}-${secret.id}`
  const to = isScheduled ? bucketHolder : placeHolder(secret.name)
  const {
    name,
    sizeBytes,
    head,
    images,
    volumes = [],
  } = await saveWithVolumes(parts, place, sealed, {
    by,
    to,
    patienceMs: shortPatienceMs,
    timeoutMs: singleTimeoutMs,
  }).catch(async (error: unknown) => {
    if (placeFailed.is(error)) await withdrawUnanswered(parts, by)
    throw error
  })
  // A request that is not answered would be tried for ever.
  const lacking = new Set(volumes.filter(({ lack }) => lack !== undefined).map(({ claim }) => claim))
  for (const { claim, volume } of subjectsIn(store)) if (lacking.has(claim)) await withdraw(client, volume, by)
  const saved = volumes.flatMap(({ claim, copy, lack }) =>
    copy === undefined || lack !== undefined ? [] : [{ claim, at: copy.at, sizeBytes: copy.bytes }],
  )
  return {
    name,
    sizeBytes,
    objects: head.objects,
    newest: head.newest,
    volumes: saved,
    lacks: lacksOf(volumes),
    images: head.images?.saved,
    imageLacks: imageLacksOf(images),
  }
}
