// The actions of `bench year` on the project's data: moves, backups, pruning and restores.
import { execFileSync } from 'node:child_process'
import { mkdirSync, rmSync } from 'node:fs'
import { ifNotFound } from '../../../../node/client/errors.ts'
import { persistentVolumeClaims, persistentVolumes } from '../../../../node/client/resource-types.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { Violation } from './model.ts'
import { chosen, type Owner } from './owner.ts'
import { deleteNamespace } from './project-actions.ts'
import { namespace } from './project.ts'
import type { Step } from './steps.ts'

const keptBackups = 2

const claimOf = ({ model }: Owner): string => `${namespace}/${model.release.database}`

function backupPlace({ machines }: Owner): readonly string[] {
  mkdirSync(machines.path('backups'), { recursive: true })
  const passphrase = machines.cluster.file('passphrase', 'four words that nobody says', 0o600)
  return [machines.path('backups'), '--passphrase-file', passphrase]
}

function backupCommand(owner: Owner): readonly string[] {
  return ['backup', ...backupPlace(owner), '--volumes', '--every', '1d', '--keep', String(keptBackups)]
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

async function backUp(owner: Owner, step: Step): Promise<void> {
  const backup = owner.model.snapshot()
  await owner.insist(step, backupCommand(owner))
  owner.model.backup = backup
}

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
    const deletable = items.filter(({ spec }) => spec?.persistentVolumeReclaimPolicy === 'Delete')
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
  model.returnTo(backup)
  model.forgetOtherDatabases()
  model.revisions.clear()
  await owner.insist(step, ['restore', ...backupPlace(owner), '--namespace', namespace, '--yes'])
  // A later backup that was marked as failed may have newer objects.
  await owner.expectRelease(...model.releases.filter(({ database }) => database === backup.database))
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
  'restore-archive': restoreArchive,
  'restore-broken-pipe': restoreFromBrokenPipe,
}
