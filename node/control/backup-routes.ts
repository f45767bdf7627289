// What the control socket answers about backups.
import { Readable } from 'node:stream'
import { listSources } from '../backup/state/contents.ts'
import { clientScheme, openPlace } from '../backup/places/place.ts'
import { scheduleSecret } from '../backup/schedule.ts'
import { fillingVolumes } from '../backup/state/filling.ts'
import type { ListSnapshots } from '../backup/state/finding-data.ts'
import { restoreBackup, type RestoringParts } from '../backup/state/restoring.ts'
import { saveSingle } from '../backup/state/single.ts'
import { type Sealed, takeBackup, type TakingParts } from '../backup/state/taking.ts'
import { selectionIn } from '../backup/volumes/selection.ts'
import { passphraseHeader, placeHeader, type RestoreReport } from '../base/control.ts'
import { ifNotFound } from '../client/errors.ts'
import { secrets } from '../client/resource-types.ts'
import type { ControlRoutes } from './control-server.ts'
import { handling, type Requests } from './handlers.ts'
import { rehearsalIn } from '../backup/state/objects.ts'
import { noBackupsInRehearsal } from './restoring/errors.ts'

const listSnapshots: ListSnapshots = async (...asked) =>
  (await import('../backup/restic/place-snapshots.ts')).listSnapshots(...asked)

const sealedIn = ({ passphrase, keys }: Requests['backup']['body']): Sealed | undefined =>
  passphrase === undefined ? undefined : { passphrase, withKeys: keys }

type Parts = TakingParts & Omit<RestoringParts, 'listSnapshots'>

async function restore(parts: Parts, { query, headers, stream, caller }: Requests['restore']): Promise<RestoreReport> {
  const source = headers[placeHeader]
  // If the command's folder is connected to another peer, its data must not be taken for missing.
  if (source?.['to']?.startsWith(clientScheme) === true) await openPlace(source['to'], source)
  const { RestoreReview } = await import('./restoring/review.ts')
  const review = new RestoreReview(parts, query)
  const restoring = { ...parts, listSnapshots }
  const wish = {
    user: caller?.name,
    namespace: query.namespace,
    selector: query.selector,
    passphrase: headers[passphraseHeader],
    isTrial: query.trial,
    mayChange: query.change,
    withoutSecrets: query['without-secrets'],
    takesKeys: query.keys,
    source,
    wantsNewest: query.newest,
    withoutVolumes: query['without-volumes'],
    nodes: query.nodes?.split(','),
  }
  if (query.as === undefined && !query['replace-data'])
    return review.completed(await restoreBackup({ ...restoring, review }, stream, wish))
  const { restoreProject } = await import('./restoring/project.ts')
  return restoreProject(restoring, stream, wish, query.as)
}

const policy = () => import('../backup/policy/stored.ts')
const takeover = () => import('./restoring/takeover.ts')

function checkNoRehearsal({ store }: Parts): void {
  if (rehearsalIn(store) !== undefined) throw noBackupsInRehearsal.make({})
}

/** Routes of `shoal backup` and `shoal restore`. */
export function backupRoutes(parts: Parts): ControlRoutes {
  return handling({
    backup: async ({ body }) => {
      checkNoRehearsal(parts)
      const { content } = await takeBackup(parts, sealedIn(body))
      return Readable.from(content, { objectMode: false })
    },
    backupSources: ({ body }) => listSources(parts, selectionIn(body.selection)),
    backupWithVolumes: async ({ body }) => {
      checkNoRehearsal(parts)
      return saveSingle(parts, body.fields, sealedIn(body) ?? { passphrase: '', withKeys: false }, body.selection)
    },
    connectFolder: async ({ query, stream }) => {
      const { connectFolder } = await import('../backup/places/client/client-place.ts')
      return connectFolder(query.address, stream)
    },
    backupPolicy: async () => ({ policy: (await policy()).viewPolicy(parts) }),
    storedBackups: async () => ({ backups: await (await policy()).storedBackups(parts) }),
    scheduleBackups: async ({ body }) => {
      checkNoRehearsal(parts)
      await (await policy()).changePolicy(parts, body.fields)
    },
    backUpNow: async () => {
      checkNoRehearsal(parts)
      const { requestBackup } = await import('../backup/policy/requests.ts')
      await requestBackup({ ...parts, agreed: parts.peer.agreed })
    },
    unscheduleBackups: () =>
      parts.client
        .resource(secrets)
        .delete(scheduleSecret.name, scheduleSecret.namespace)
        .then(() => undefined, ifNotFound(undefined)),
    restore: (request) => restore(parts, request),
    restoreV2: (request) => restore(parts, request),
    pendingWorkloads: async ({ body }) =>
      (await import('./restoring/workloads.ts')).pendingWorkloads(parts.store, body.keys),
    pendingHosts: async ({ body }) => (await takeover()).pendingHosts(parts.client, body.hosts, body.adopt),
    rehearsal: async () => ({ origin: await (await takeover()).describeRehearsal(parts.store) }),
    promote: async () => (await takeover()).setRehearsal(parts.client, undefined),
    fillingVolumes: () => fillingVolumes(parts),
  })
}
