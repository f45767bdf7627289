// The actions of `bench year` on the backup policy, and the check that what the owner asked to protect can be restored.
// The check reads the backup location itself, and does not rely on what the cluster reports.
import { globSync, renameSync } from 'node:fs'
import { join } from 'node:path'
import { readBackup } from '../../../../node/backup/file/reader.ts'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { hasSnapshot } from '../../../../node/backup/places/marks.ts'
import { madeMs } from '../../../../node/backup/places/names.ts'
import { pollUntil } from '../../../../node/cli/polling.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { Violation } from './model.ts'
import { chosen, type Owner } from './owner.ts'
import { namespace } from './project.ts'
import type { Step } from './steps.ts'

const passphrase = 'four words that nobody says'
const dayMs = 86_400_000
/** The shortest interval that the owner sets. */
const intervalMs = dayMs / 2
/** `shoal why` hears of a backup within seconds. */
const reportMs = 20_000
const monthsPerStep = 4

/** The location, or one backup there, and the passphrase, as arguments. */
export function backupPlace({ machines }: Owner, name = ''): readonly string[] {
  const place = join(machines.path('backups'), name)
  return [place, '--passphrase-file', machines.cluster.file('passphrase', passphrase, 0o600)]
}

/** Runs a command that backs up all of the owner's data. */
export async function backUpWith(owner: Owner, step: Step, command: readonly string[]): Promise<void> {
  const backup = owner.model.snapshot()
  await owner.insist(step, command)
  owner.model.backup = backup
  owner.model.backedUp.add(backup.database)
}

/** The oldest first. */
const backupNames = ({ machines }: Owner): readonly string[] =>
  globSync('*.backup', { cwd: machines.path('backups') }).toSorted()

/** By the name of a backup. Opening one derives a key, which takes time. */
const listed = new Map<string, Awaited<ReturnType<typeof readBackup>>['volumes']>()

/** Whether this backup has the volume or folder of the database, and is not only standing in with an earlier copy. */
async function hasDatabase(owner: Owner, name: string, database: string, isCurrent = false): Promise<boolean> {
  const place = new FolderPlace(owner.machines.path('backups'))
  const volumes =
    listed.get(name) ?? (await readBackup(await place.open(name), passphrase, { keeps: () => false })).volumes
  listed.set(name, volumes)
  for (const { claim, copy, lack } of volumes) {
    const counts = claim.endsWith(`/${database}`) && !(isCurrent && lack !== undefined)
    if (counts && copy !== undefined && (await hasSnapshot(place, copy))) return true
  }
  return false
}

/** What a restore says before it changes anything. */
export async function restorePreview(owner: Owner): Promise<string> {
  const command = ['restore', ...backupPlace(owner), '--namespace', namespace, '--dry-run']
  return (await owner.machines.start(command).ended).text
}

async function checkNewest(owner: Owner, names: readonly string[], database: string): Promise<void> {
  const newest = required(names.at(-1), 'a backup')
  const isRecent = Date.now() - (madeMs(newest) ?? 0) <= intervalMs
  if (isRecent && (await hasDatabase(owner, newest, database, true))) return
  const reports = async (): Promise<boolean> =>
    /The scheduled backup|The newest backup lacks/.test((await owner.machines.start(['why']).ended).text)
  if (await pollUntil(reports, { everyMs: 2_000, timeoutMs: reportMs })) return
  throw new Violation(`a restore takes ${newest}, which lacks ${database} or is too old, and \`shoal why\` is silent`)
}

/** Throws unless the backups have all that the owner may expect, or Shoal says that they do not. */
export async function checkProtection(owner: Owner): Promise<void> {
  const { backup, backedUp } = owner.model
  if (backup === undefined) return
  // A backup that outlives its interrupted command may prune a file meanwhile.
  let violation: unknown
  await owner.until('the backups to be readable', async () => {
    const names = backupNames(owner)
    try {
      if (backup.database === owner.model.release.database) await checkNewest(owner, names, backup.database)
      for (const database of backedUp) {
        const found = await Promise.all(names.map((name) => hasDatabase(owner, name, database)))
        if (!found.includes(true)) throw new Violation(`retention has deleted the last backup of ${database}`)
      }
    } catch (error) {
      if (!(error instanceof Violation)) throw error
      violation = error
    }
    return true
  })
  if (violation !== undefined) throw violation
}

/** The owner types one flag, and expects the other settings to stay. */
function changePolicy(owner: Owner, step: Step): Promise<void> {
  const commands = [
    ['backup', owner.machines.path('backups'), '--every', '12h'],
    ['backups', 'policy', '--every', '2d'],
    ['backups', 'policy', '--keep', '1'],
    ['backups', 'policy', '--keep-monthly', '2'],
    ['backups', 'policy', '--exclude', '*.tmp'],
  ]
  return backUpWith(owner, step, chosen(commands, step))
}

/** A restore must name the complete backup before it takes one that has only objects. */
async function backUpObjects(owner: Owner): Promise<void> {
  const last = required(backupNames(owner).at(-1), 'a backup')
  const isComplete = await hasDatabase(owner, last, owner.model.release.database, true)
  await owner.machines.shoal('backup', ...backupPlace(owner))
  const said = await restorePreview(owner)
  if (!said.includes('is incomplete') || (isComplete && !said.includes(`The newest complete backup is ${last}`)))
    throw new Violation(`a restore does not say that its backup has no data: ${said}`)
}

/** As before an upgrade: by the policy, or with the flags that the owner remembers. */
async function extraBackup(owner: Owner, step: Step): Promise<void> {
  const kind = chosen(['volumes', 'now', 'objects'], step)
  if (kind === 'objects') await backUpObjects(owner)
  await backUpWith(owner, step, ['backup', ...(kind === 'volumes' ? [...backupPlace(owner), '--volumes'] : ['--now'])])
}

/** Retention goes by the times in the names of backups, which their marks and lists of images repeat. */
function ageBackup(owner: Owner, name: string, days: number): void {
  const cwd = owner.machines.path('backups')
  const date = new Date((madeMs(name) ?? 0) - days * dayMs).toISOString().slice(0, 10)
  const older = name.replace(/\d{4}-\d\d-\d\d(?=T)/, date)
  for (const file of globSync([name, `volumes/in-backups/${name}*`, `images/*/${name}*`], { cwd }))
    renameSync(join(cwd, file), join(cwd, file.replace(name, older)))
}

/** Each month has one backup. The newest keeps its name, since a trial restore may be reading it. */
async function passMonths(owner: Owner, step: Step): Promise<void> {
  for (let month = 0; month < monthsPerStep; month++) {
    await backUpWith(owner, step, ['backup', '--now'])
    for (const name of backupNames(owner).slice(0, -1)) ageBackup(owner, name, 31)
  }
}

/** By their names in a step. */
export const protectionActions = {
  'change-policy': changePolicy,
  'extra-backup': extraBackup,
  'pass-months': passMonths,
}
