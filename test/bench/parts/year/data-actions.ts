// The actions of `bench year` on the project's data: moves, backups, pruning and restores.
import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join, relative } from 'node:path'
import { ifNotFound } from '../../../../node/client/errors.ts'
import { persistentVolumeClaims, persistentVolumes } from '../../../../node/client/resource-types.ts'
import { isSetAside } from '../../../../node/objects/volumes/set-aside.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { Violation } from './model.ts'
import { chosen, type Owner } from './owner.ts'
import { deleteNamespace } from './project-actions.ts'
import { hostFolderOf, namespace } from './project.ts'
import { backUpWith, backupPlace, restorePreview } from './protection.ts'
import type { Step } from './steps.ts'

const keptBackups = 2
const testNamespace = 'shop-test'

const claimOf = ({ model }: Owner): string => `${namespace}/${model.release.database}`

function backupCommand(owner: Owner): readonly string[] {
  mkdirSync(owner.machines.path('backups'), { recursive: true })
  return [
    'backup',
    ...backupPlace(owner),
    '--volumes',
    '--host-folders',
    '--every',
    '1d',
    '--keep',
    String(keptBackups),
  ]
}

/** If the newest backup is incomplete, the owner takes the one that the command names. */
async function restoreCommand(owner: Owner, ...flags: readonly string[]): Promise<readonly string[]> {
  const complete = /The newest complete backup is (\S+),/.exec(await restorePreview(owner))?.[1]
  return ['restore', ...backupPlace(owner, complete), '--namespace', namespace, '--yes', ...flags]
}

async function move(owner: Owner, step: Step): Promise<void> {
  const { model } = owner
  const others = model.nodes.filter((node) => node !== owner.databaseNode)
  const target = chosen(others, step)
  const hasArrived = () => owner.settle().then(() => owner.databaseNode === target)
  await owner.insist(step, ['volume', 'move', claimOf(owner), '--to', target, '--yes'], hasArrived)
  if (!(await hasArrived())) throw new Violation(`the volume is on ${owner.databaseNode}, not on ${target}`)
  model.forgetRevisions(({ database, pinnedTo }) => database === model.release.database && pinnedTo !== undefined)
}

const backUp = (owner: Owner, step: Step): Promise<void> => backUpWith(owner, step, backupCommand(owner))

/** Makes as many backups as are kept, with the database's node off if the others have a quorum without it. */
async function pruneBackups(owner: Owner, step: Step): Promise<void> {
  const { machines, model, databaseNode } = owner
  const { leader } = await machines.local.status()
  if (model.nodes.length < 3 && leader === databaseNode) {
    for (let made = 0; made < keptBackups; made++) await backUp(owner, step)
    return
  }
  await owner.cutPower([databaseNode], async () => {
    await owner.expectAnswerOrDiagnosis()
    for (let made = 0; made < keptBackups; made++) await machines.start(backupCommand(owner)).ended
  })
}

/** Waits until only the volumes of this claim are left. Those that are set aside do not count. */
function volumesAreDeleted(owner: Owner, except?: string): Promise<void> {
  return owner.until('the volumes to be deleted', async () => {
    const { items } = await owner.machines.client.resource(persistentVolumes).list()
    const deletable = items.filter((one) => one.spec?.persistentVolumeReclaimPolicy === 'Delete' && !isSetAside(one))
    return deletable.every(({ spec }) => spec?.claimRef?.name === except)
  })
}

async function pruneVolumes(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const inUse = model.release.database
  const claims = machines.client.resource(persistentVolumeClaims)
  for (const { metadata } of (await claims.list({ namespace })).items) {
    if (metadata.name !== inUse) await claims.delete(metadata.name ?? '', namespace).catch(ifNotFound(undefined))
  }
  model.forgetOtherDatabases()
  await volumesAreDeleted(owner, inUse)
  await owner.insist(step, ['volume', 'purge', '--all', '--yes'])
}

/** The project and its data are deleted for good, and come back from the backups. */
async function restore(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const backup = required(model.backup, 'a backup')
  await deleteNamespace(owner)
  await volumesAreDeleted(owner)
  await machines.shoal('volume', 'purge', '--all', '--yes')
  if (model.storage === 'folder') {
    const folder = relative('/var/lib', hostFolderOf(backup.database))
    rmSync(join(machines.disks.path(owner.databaseNode), folder), { recursive: true })
    execFileSync('sync', ['--file-system', machines.disks.path(owner.databaseNode)])
  }
  model.returnTo(backup)
  await owner.insist(step, await restoreCommand(owner))
  await expectRestored(owner)
}

async function expectRestored(owner: Owner): Promise<void> {
  const { model } = owner
  model.forgetOtherDatabases()
  model.revisions.clear()
  // A later backup that was marked as failed may have newer objects.
  await owner.expectRelease(...model.releases.filter(({ database }) => database === model.backup?.database))
}

/** Claims that were restored and never mounted have no storage, and `--replace-data` asks to delete them first. */
async function deleteUnboundClaims({ machines }: Owner): Promise<void> {
  const { items } = await machines.client.resource(persistentVolumeClaims).list({ namespace })
  for (const { metadata } of items.filter(({ spec }) => spec?.volumeName === undefined)) {
    await machines.shoal('volume', 'delete', `${namespace}/${metadata.name}`, '--yes')
  }
}

/** The running project returns to its backup: it has the backup's rows, and not the row written just before. */
async function restoreEarlier(owner: Owner, step: Step): Promise<void> {
  const { model, observer } = owner
  await deleteUnboundClaims(owner)
  const lastRow = Math.max(...required(await observer.visit(), 'a page').rows)
  await observer.withoutVisits(async () => {
    await owner.insist(step, await restoreCommand(owner, '--replace-data'))
    model.returnTo(required(model.backup, 'a backup'))
  })
  await expectRestored(owner)
  const { rows } = required(await observer.visit(), 'a page')
  if (rows.includes(lastRow)) throw new Violation('the restore has left the present data in place')
}

/** The second project has the backup's rows. Deleting them there must not touch production. */
async function restoreBeside(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const command = await restoreCommand(owner, '--as', testNamespace)
  if (!(await owner.attempt(step, command))) {
    await deleteNamespace(owner, testNamespace)
    await machines.shoal(...command)
  }
  const query = (sql: string) =>
    machines.cluster.kubectl.ok(['exec', '-n', testNamespace, 'deployment/web', '--', 'psql', '-qAtc', sql])
  await owner.until('the second database to answer', () => query('select 1').then(() => true))
  const rows = (await query('delete from visits returning id')).split('\n').map(Number)
  const lost = required(model.backup, 'a backup').rows.difference(new Set(rows))
  if (lost.size > 0) throw new Violation(`the second project lacks ${lost.size} rows of the backup`)
  await owner.settle()
  await deleteNamespace(owner, testNamespace)
}

async function extractFile(owner: Owner): Promise<void> {
  const { machines, model } = owner
  const root = model.storage === 'folder' ? hostFolderOf(model.release.database) : claimOf(owner)
  const folder = mkdtempSync(machines.path('extracted-'))
  await machines.shoal('backups', 'extract', ...backupPlace(owner), `${root}/pg/pg_hba.conf`, folder)
  const text = readFileSync(join(folder, 'pg_hba.conf'), 'utf8')
  if (!text.endsWith('host all all all trust\n')) throw new Violation('the extracted file differs from the original')
}

async function whileStopped({ machines, model }: Owner, work: () => Promise<void>): Promise<void> {
  await machines.shoal('stop', '-p', namespace, model.release.service)
  await work()
  await machines.shoal('start', '-p', namespace, model.release.service)
}

/** A restore that fails must leave either the old data or the archive's. */
async function restoreArchive(owner: Owner, step: Step): Promise<void> {
  const { machines, model } = owner
  const archive = machines.path('volume.tar.gz')
  const saved = model.snapshot()
  await machines.shoal('volume', 'backup', claimOf(owner), archive)
  await whileStopped(owner, async () => {
    await owner.observer.visit()
    model.returnTo(saved)
    await owner.attempt(step, ['volume', 'restore', claimOf(owner), archive, '--yes'])
  })
  rmSync(archive)
}

/** The sender has no files, or is cut off after an entry or within one. */
async function restoreFromBrokenPipe(owner: Owner, step: Step): Promise<void> {
  const whole = execFileSync('tar', ['-cC', owner.machines.path(namespace), '.'])
  const empty = execFileSync('tar', ['-czT', '/dev/null'])
  const input = chosen([empty, whole.subarray(0, 512), whole.subarray(0, 1_100)], step)
  await whileStopped(owner, async () => {
    await owner.machines.start(['volume', 'restore', claimOf(owner), '-', '--yes'], input).ended
  })
}

/** By their names in a step. */
export const dataActions = {
  move,
  backup: backUp,
  'prune-backups': pruneBackups,
  'prune-volumes': pruneVolumes,
  restore,
  'restore-earlier': restoreEarlier,
  'restore-beside': restoreBeside,
  'extract-file': extractFile,
  'restore-archive': restoreArchive,
  'restore-broken-pipe': restoreFromBrokenPipe,
}
