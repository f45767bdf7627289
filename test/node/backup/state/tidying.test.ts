// What backups and restores leave in the cluster is removed only when nothing needs it.
import { deepEqual } from 'node:assert/strict'
import { tidyFolders, tidyPlaceholders, tidyPlaces, tidyRequests } from '../../../../node/backup/state/tidying.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { bindCompleted } from '../../../../node/objects/volumes/annotations.ts'
import { placeHolder } from '../../../../node/copies/model/names.ts'
import { requesting, requestsOf } from '../../../../node/copies/model/requests.ts'
import { placeholderFor, restoringFrom } from '../../../../node/copies/model/restoring.ts'
import { orderFill, saveFolderVolume } from '../../../../node/backup/folders/volumes.ts'
import { project } from '../folders/fixtures.ts'
import { BackupSite } from './backup-site.ts'
import { copiedVolume, makeSnapshot } from '../../../support/copies/fixtures.ts'
import { makeClaim, makeVolume } from '../../../support/volumes/volume-fixtures.ts'

describe('backup / state / tidying', () => {
  let site: BackupSite
  const names = (resource: string): unknown[] =>
    site.api
      .all(`/api/v1/${resource}`)
      .map(({ metadata }) => metadata.name)
      .sort()
  const secret = (name: string) => ({ metadata: { namespace: 'kube-system', name } })
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  it('keeps the volume of a host folder that is used or being restored', async () => {
    const { client } = site.parts
    const at = (path: string) => ({ node: 'a', path, namespaces: ['shop'] })
    const copy = { ...makeSnapshot(1), holder: 'h', repository: 'r' }
    const kept = [
      await saveFolderVolume(client, at('/used')),
      await orderFill(client, at('/new'), copy, { id: '1', mode: 'if-empty', exclude: [] }),
    ]
    await saveFolderVolume(client, at('/old'))
    await site.store(project('shop', ['/used']))
    await site.catchUp()
    await tidyFolders(site.parts)
    deepEqual(names('persistentvolumes'), kept.sort())
  })

  it('keeps the placeholder of a claim that still waits for its data', async () => {
    const claimOf = (name: string, annotations = {}) =>
      makeClaim(
        { volumeName: 'v' },
        { name, uid: name, annotations: { [restoringFrom]: `restore-${name}-1`, ...annotations } },
      )
    const [waiting, bound] = [claimOf('waiting'), claimOf('bound', { [bindCompleted]: 'yes' })]
    await site.add('persistentvolumeclaims', waiting, bound)
    const placeholders = [waiting, bound, claimOf('gone')].map((claim) => placeholderFor(claim, [], '1', undefined))
    await site.add(
      'persistentvolumes',
      ...placeholders,
      placeholderFor(waiting, [], '0', undefined),
      makeVolume('restore-of-a-user', {}, { finalizers: [] }),
    )
    await tidyPlaceholders(site.parts)
    deepEqual(names('persistentvolumes'), ['restore-of-a-user', 'restore-waiting-1'])
    deepEqual(site.api.get('/api/v1/namespaces/default/persistentvolumeclaims/bound')?.metadata.annotations, {
      [bindCompleted]: 'yes',
    })
  })

  it('withdraws only the requests of backups that have ended', async () => {
    const requests = ['backup', 'backup-gone', 'backup-there', 'move'].map((by) =>
      requesting({ by, id: '1', to: placeHolder(by) }),
    )
    await site.add('secrets', secret('backup-there'))
    await site.add(
      'persistentvolumes',
      copiedVolume({ annotations: Object.fromEntries(requests.flatMap((one) => Object.entries(one))) }),
    )
    const askers = (): string[] =>
      site.api
        .all<PersistentVolume>('/api/v1/persistentvolumes')
        .flatMap(requestsOf)
        .map(({ by }) => by)
    await tidyRequests(site.parts, true)
    deepEqual(askers(), ['backup', 'backup-there', 'move'])
    await tidyRequests(site.parts, false)
    deepEqual(askers(), ['backup-there', 'move'])
  })

  it('removes the Secret of a place that no volume has named twice in a row', async () => {
    const [idle, fresh, used] = ['shoal-place-1', 'shoal-place-2', 'shoal-place-3']
    await site.add('secrets', ...[idle, fresh, used].map(secret))
    await site.add(
      'persistentvolumes',
      copiedVolume({ annotations: requesting({ by: 'backup', id: '1', to: placeHolder(used) }) }),
    )
    deepEqual(await tidyPlaces(site.parts, [idle, used]), [fresh])
    deepEqual(names('secrets'), [fresh, used])
  })
})
