// Data that a backup cannot save is carried over from an earlier backup, or keeps that one from being pruned.
import { deepEqual, rejects } from 'node:assert/strict'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { Readable } from 'node:stream'
import { mock } from 'node:test'
import type { BackupImage } from '../../../../node/backup/file/images.ts'
import type { BackupVolume } from '../../../../node/backup/file/types.ts'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { backupName, clusterPrefix } from '../../../../node/backup/places/names.ts'
import { thinOut } from '../../../../node/backup/places/thinning.ts'
import {
  type BackupSeries,
  discontinuedData,
  lastWithData,
  withEarlierCopies,
} from '../../../../node/backup/state/earlier.ts'
import { claimsPrefix } from '../../../../node/backup/state/objects.ts'
import { keySecretName } from '../../../../node/copies/model/names.ts'
import { makeSnapshot } from '../../../support/copies/fixtures.ts'
import { makeClaim } from '../../../support/volumes/volume-fixtures.ts'
import { rememberKeys } from '../remembered-keys.ts'
import { BackupSite } from './backup-site.ts'

const cluster = 'c'
const passphrase = 'four words that nobody says'
const key = '0123456789abcdef'
const claim = 'default/data'
const lacking = { claim, lack: 'its node is gone' }
const copyOf = (round: number, keyId = key) => ({ ...makeSnapshot(round), repository: `${keyId}-1-0` })
const other = { claim: 'default/other', copy: copyOf(9) }
const nameOf = (day: number): string => backupName(cluster, day * 86_400_000)

describe('backup / state / earlier', () => {
  rememberKeys()
  // With one salt for all backups, one key is derived.
  before(() => {
    mock.method(crypto, 'randomBytes', (size: number) => Buffer.alloc(size))
    syncBuiltinESMExports()
  })
  let site: BackupSite
  let series: BackupSeries
  beforeEach(async () => {
    site = new BackupSite()
    series = { place: site.place, cluster, passphrase }
    await site.add('persistentvolumeclaims', makeClaim())
    await site.add('secrets', { metadata: { namespace: 'kube-system', name: keySecretName(key) } })
  })
  afterEach(() => site.remove())

  async function save(day: number, volume: BackupVolume, uid = 'c1', list: readonly BackupImage[] = []): Promise<void> {
    const entries = [makeClaim({}, { name: 'other', uid: 'c2' }), makeClaim({}, { uid })].map((object) => ({
      key: `${claimsPrefix}default/${object.metadata.name}`,
      revision: 1,
      value: Buffer.from(JSON.stringify(object)),
      isEncrypted: false,
    }))
    const about = { cluster, revision: 1, objects: 2, made: '', newest: '', volumes: { saved: 2, lacking: 0 } }
    const sealing = { passphrase, volumes: [other, volume] }
    await site.place.save(nameOf(day), writeBackup(about, entries, sealing, undefined, { list }))
  }
  const saveDamaged = (name: string): Promise<number> => site.place.save(name, Readable.from([Buffer.from('x')]))

  it('carries over the newest copy of the same claim that is there and has its key', async () => {
    const keyless = copyOf(4, 'f'.repeat(16))
    for (const copy of [copyOf(1), copyOf(2), keyless, copyOf(5)]) await site.hold(copy)
    for (const copy of [copyOf(1), copyOf(2), copyOf(3), keyless]) await save(copy.round, { claim, copy })
    await save(5, { claim, copy: copyOf(5) }, 'a deleted claim')
    await save(6, lacking)
    await saveDamaged(nameOf(7))
    const [carried, untouched] = await withEarlierCopies(series, site.parts.store, [lacking, other])
    deepEqual([carried?.copy?.id, carried?.lack, untouched], [copyOf(2).id, lacking.lack, other])
  })

  it('carries over the copy of a host folder with what it leaves out', async () => {
    const folder = { claim: 'default/a:/srv', copy: copyOf(1), exclude: ['/cache'] }
    await site.hold(folder.copy)
    await save(1, folder)
    const carried = await withEarlierCopies(series, site.parts.store, [{ claim: folder.claim, lack: 'late' }])
    deepEqual(carried, [{ ...folder, lack: 'late' }])
  })

  it('keeps the last backup with a lacking volume, and later ones that cannot be read', async () => {
    for (const name of [nameOf(1), nameOf(4), `${clusterPrefix(cluster)}notes`]) await saveDamaged(name)
    for (const day of [2, 3]) await save(day, { claim, copy: copyOf(day) })
    for (const day of [5, 6]) await save(day, lacking)
    const needed = await lastWithData(series, { volumes: [other, lacking] })
    deepEqual(needed, [4, 3].map(nameOf))
    deepEqual(await thinOut(site.place, { cluster, count: 1, newest: nameOf(6), needed }), [1, 2, 5].map(nameOf))
  })

  it('keeps the last backup from which a project can be restored, while later ones carry an older copy', async () => {
    const carried = { ...lacking, copy: copyOf(2) }
    for (const day of [1, 2]) await save(day, { claim, copy: copyOf(day) })
    for (const day of [3, 4]) await save(day, carried)
    deepEqual(await lastWithData(series, { volumes: [other, carried] }), [nameOf(2)])
    deepEqual(await lastWithData(series, { volumes: [other] }), [])
    // The other volume is current in all of them, but its project is not complete.
    deepEqual(await lastWithData(series, { volumes: [{ ...other, lack: 'late' }] }), [nameOf(2)])
    await save(5, { claim: 'elsewhere/data', lack: 'late' })
    deepEqual(await lastWithData(series, { volumes: [{ ...other, lack: 'late' }] }), [nameOf(5)])
  })

  it('keeps the last older copy of a volume of which the newest backup has none', async () => {
    await save(1, { ...lacking, copy: copyOf(1) })
    await save(2, lacking)
    deepEqual(await lastWithData(series, { volumes: [lacking] }), [nameOf(1)])
  })

  it('names the data of these keys that no later backup continues, without what only ties a project', async () => {
    const lastKey = 'f'.repeat(16)
    const keys = new Set([lastKey])
    const named = (day: number, current: readonly BackupVolume[] = []) =>
      discontinuedData(series, site.parts.store, { name: nameOf(day), keys }, current)
    await save(1, { claim, copy: copyOf(1, lastKey) })
    await save(2, lacking)
    await save(3, { claim: 'default/machine', copy: copyOf(3, lastKey) })
    deepEqual(await named(1, [lacking]), [claim])
    deepEqual([await named(1, [{ claim, copy: copyOf(4) }]), await named(2), await named(3)], [[], [], []])
  })

  it('keeps a backup that its disk cannot read, and hides no other exception', async () => {
    await save(1, lacking)
    site.place.open = () => Promise.reject(Object.assign(new Error('bad sector'), { code: 'EIO', errno: -5 }))
    deepEqual(await lastWithData(series, { volumes: [lacking] }), [nameOf(1)])
    site.place.open = () => Promise.reject(new TypeError('a bug'))
    await rejects(lastWithData(series, { volumes: [lacking] }), /a bug/)
    deepEqual(await withEarlierCopies(series, site.parts.store, [other]), [other])
  })

  it('keeps the last backup with an image that a workload needs', async () => {
    const root = { mediaType: 'x', digest: `sha256:${'0'.repeat(64)}`, size: 1 }
    const unsaved = { name: 'app', isNeeded: true }
    const saved = { ...unsaved, content: { root, documents: [root], layers: [] } }
    await save(1, lacking, 'c1', [saved])
    await save(2, lacking, 'c1', [unsaved])
    const keptFor = (image: BackupImage) => lastWithData(series, { volumes: [], images: { list: [image] } })
    deepEqual(await Promise.all([unsaved, saved, { ...unsaved, isNeeded: false }].map(keptFor)), [[nameOf(1)], [], []])
  })
})
