// What the control socket answers about backups.
import { Readable } from 'node:stream'
import { clientScheme, openPlace } from '../backup/places/place.ts'
import { afterScheduling, checkEveryLevel, scheduleIn, scheduleSecret } from '../backup/schedule.ts'
import { fillingVolumes } from '../backup/state/filling.ts'
import type { ListSnapshots } from '../backup/state/finding-data.ts'
import { restoreCommitMs } from '../backup/state/limits.ts'
import { type PlaceFields, saveSecret } from '../backup/state/place-secrets.ts'
import { restoreBackup, type RestoringParts } from '../backup/state/restoring.ts'
import { checkVolumesLevel } from '../backup/state/saving.ts'
import { readScheduleRecord, scheduleRecordWrite } from '../backup/state/scheduled.ts'
import { saveSingle } from '../backup/state/single.ts'
import { type Sealed, takeBackup, type TakingParts } from '../backup/state/taking.ts'
import { type ControlCaller, fieldOf, passphraseHeader, placeHeader } from '../base/control.ts'
import { ifNotFound } from '../client/errors.ts'
import { secrets } from '../client/resource-types.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import type { ControlRoutes } from './control-server.ts'
import { needsAdminCertificate } from './errors.ts'

const listSnapshots: ListSnapshots = async (...asked) =>
  (await import('../backup/restic/place-snapshots.ts')).listSnapshots(...asked)

function fieldsIn(asked: unknown): PlaceFields {
  const fields = fieldOf(asked, 'fields')
  return typeof fields === 'object' && fields !== null
    ? Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, String(value)]))
    : {}
}

/** Whoever has the cluster's keys, or chooses them, can sign any credential. */
function checkKeys(withKeys: boolean, caller: ControlCaller | undefined): void {
  if (withKeys && caller?.isOwner === false) throw needsAdminCertificate.make({ what: '--keys' })
}

function sealedIn(asked: unknown, caller: ControlCaller | undefined): Sealed | undefined {
  const withKeys = fieldOf(asked, 'keys') === true
  checkKeys(withKeys, caller)
  const passphrase = fieldOf(asked, 'passphrase')
  return typeof passphrase === 'string' ? { passphrase, withKeys } : undefined
}

/** Routes of `shoal backup` and `shoal restore`. */
export function backupRoutes(parts: TakingParts & Omit<RestoringParts, 'listSnapshots'>): ControlRoutes {
  return {
    'POST /backup': async ({ body, caller }) => {
      const { content } = await takeBackup(parts, sealedIn(await body(), caller))
      return Readable.from(content, { objectMode: false })
    },
    'POST /backup/volumes': async ({ body, caller }) => {
      const asked = await body()
      return saveSingle(parts, fieldsIn(asked), sealedIn(asked, caller) ?? { passphrase: '', withKeys: false })
    },
    'POST /backup/folder': async ({ query, stream }) => {
      const { connectFolder } = await import('../backup/places/client/client-place.ts')
      return connectFolder(query.get('address') ?? '', stream)
    },
    'PUT /backup/schedule': async ({ body }) => {
      const fields = fieldsIn(await body())
      const { to, every, withVolumes } = scheduleIn(fields)
      checkEveryLevel(every, agreedLevel(parts.store))
      if (withVolumes) checkVolumesLevel(parts.store)
      await saveSecret(parts.client, scheduleSecret.name, fields)
      const record = afterScheduling(to, readScheduleRecord(parts.store))
      await parts.peer.agreed.commit({ conditions: [], writes: [scheduleRecordWrite(record)] }, restoreCommitMs)
    },
    'DELETE /backup/schedule': () =>
      parts.client
        .resource(secrets)
        .delete(scheduleSecret.name, scheduleSecret.namespace)
        .then(() => undefined, ifNotFound(undefined)),
    'POST /restore': async ({ query, headers, stream, caller }) => {
      checkKeys(query.has('keys'), caller)
      const passphrase = headers?.[passphraseHeader]
      const place = headers?.[placeHeader]
      const source = typeof place === 'string' ? Object.fromEntries(new URLSearchParams(place)) : undefined
      // If the command's folder is connected to another peer, its data must not be taken for missing.
      if (source?.['to']?.startsWith(clientScheme) === true) await openPlace(source['to'], source)
      return restoreBackup({ ...parts, listSnapshots }, stream, {
        user: caller?.name,
        namespace: query.get('namespace') ?? undefined,
        selector: query.get('selector') ?? undefined,
        passphrase: typeof passphrase === 'string' ? decodeURIComponent(passphrase) : undefined,
        isTrial: query.has('trial'),
        mayChange: query.has('change'),
        withoutSecrets: query.has('without-secrets'),
        takesKeys: query.has('keys'),
        source,
        wantsNewest: query.has('newest'),
        withoutVolumes: query.has('without-volumes'),
      })
    },
    'GET /restore/volumes': () => fillingVolumes(parts),
  }
}
