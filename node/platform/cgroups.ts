// Weighs, bounds and removes control groups. Only empty ones can be removed, so nothing that runs is ever touched; one that a process on its
// way out still sits in stays, and the answer says so. It makes none: runtimes do.
import { readFile, readdir, rmdir, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Slots } from '../base/slots.ts'
import { expecting, ifMissing } from './failures.ts'

const root = '/sys/fs/cgroup'
/** CGROUP2_SUPER_MAGIC of statfs(2). */
const unifiedType = 0x63677270

/** Whether this machine has the one hierarchy of version 2, as today's distributions do. */
export const hasUnifiedCgroups = (): Promise<boolean> => statfs(root).then(({ type }) => type === unifiedType, ifMissing(false))

export interface CgroupAbilities {
  /** There is the one hierarchy of version 2. */
  readonly isUnified: boolean
  /** What groups can bound here, such as `memory`. Some systems leave out a part (Raspberry Pi OS: memory). */
  readonly controllers: ReadonlySet<string>
}

/** What control groups can do on this machine. */
export async function cgroupAbilities(): Promise<CgroupAbilities> {
  const isUnified = await hasUnifiedCgroups()
  const names = isUnified ? (await readFile(join(root, 'cgroup.controllers'), 'utf8')).trim().split(' ') : (await readdir(root).catch(ifMissing([]))).flatMap((each) => each.split(','))
  return { isUnified, controllers: new Set(names) }
}

/** The kernel removes one group at a time, and each call holds one of the few threads on which Node works with files. */
const removing = new Slots(1)

/** Removes a group and those below it, as far as they are empty; true when nothing of it is left. */
async function removeTree(path: string): Promise<boolean> {
  const entries = await readdir(path, { withFileTypes: true }).catch(ifMissing([]))
  for (const entry of entries) if (entry.isDirectory()) await removeTree(join(path, entry.name))
  return removing.run(() => rmdir(path)).then(() => true, ifMissing(true)).catch(expecting(['EBUSY', 'ENOTEMPTY'], false))
}

/**
 * Removes a group (`/shoal/m1`) with all that is empty below it, in every hierarchy (cgroup v1) and in the one (v2). False
 * when a process still sits in it. Rejects when the kernel refuses for another reason.
 */
export async function removeCgroup(group: string): Promise<boolean> {
  const hierarchies = await readdir(root, { withFileTypes: true }).catch(ifMissing([]))
  const paths = [root, ...hierarchies.filter((each) => each.isDirectory()).map((each) => join(root, each.name))].map((each) => join(each, group))
  const results = await Promise.all(paths.map(removeTree))
  return results.every((each) => each)
}

/** Shares of version 1 (2 to 262,144) as the weight of version 2 (1 to 10,000), along the line that runtimes use. */
const weightOf = (shares: number): number => 1 + Math.floor(((shares - 2) * 9_999) / 262_142)

/** Sets a group's processor shares, in either version; false when there is no such group. Rejects when the kernel refuses. */
export async function setCpuShares(group: string, shares: number): Promise<boolean> {
  const files = [['cpu', 'cpu.shares', shares], ['cpu,cpuacct', 'cpu.shares', shares], ['', 'cpu.weight', weightOf(shares)]] as const
  // Opened as it is: these files cannot be made.
  const set = files.map(([hierarchy, file, value]) => writeFile(join(root, hierarchy, group, file), String(value), { flag: 'r+' }).then(() => true, ifMissing(false)))
  return (await Promise.all(set)).includes(true)
}

/** The period over which the kernel counts a group's quota of processor time. */
export const cpuPeriodMicros = 100_000

/** The most that a group may use; Infinity where it has no bound. */
export interface CgroupBounds {
  /** Microseconds in each period. */
  readonly cpuQuota: number
  readonly memoryBytes: number
}

/** The files of the bounds that this machine's kernel knows, each with its word for none. */
function boundFiles(group: string, { isUnified, controllers }: CgroupAbilities): readonly { readonly bound: keyof CgroupBounds; readonly path: string; readonly none: string }[] {
  const files = [['cpuQuota', 'cpu', 'cpu.max', 'cpu.cfs_quota_us'], ['memoryBytes', 'memory', 'memory.max', 'memory.limit_in_bytes']] as const
  return files.filter(([, controller]) => controllers.has(controller)).map(([bound, controller, unified, own]) =>
    (isUnified ? { bound, path: join(root, group, unified), none: 'max' } : { bound, path: join(root, controller, group, own), none: '-1' }))
}

/** The bounds that a group has. Rejects if there is no such group. */
export async function readCgroupBounds(group: string, abilities: CgroupAbilities): Promise<CgroupBounds> {
  const bounds = { cpuQuota: Infinity, memoryBytes: Infinity }
  for (const { bound, path } of boundFiles(group, abilities)) {
    const value = Number.parseInt(await readFile(path, 'utf8'), 10)
    // Version 1 says that memory has no bound by the largest number that it has.
    if (value > 0 && Number.isSafeInteger(value)) bounds[bound] = value
  }
  return bounds
}

/** Bounds a group, in either version. Rejects if there is no such group, or the kernel refuses. */
export async function setCgroupBounds(group: string, bounds: CgroupBounds, abilities: CgroupAbilities): Promise<void> {
  for (const { bound, path, none } of boundFiles(group, abilities)) {
    await writeFile(path, bounds[bound] === Infinity ? none : String(bounds[bound]), { flag: 'r+' })
  }
}

/** Thaws a group of version 1 and all below it: there a frozen process does not end, not even by SIGKILL. */
export async function thawCgroups(group: string): Promise<void> {
  const folder = join(root, 'freezer', group)
  // Groups go while they are walked.
  const gone = ['ENOENT', 'ENODEV']
  const entries = await readdir(folder, { withFileTypes: true }).catch(expecting(gone, undefined))
  if (entries === undefined) return
  await writeFile(join(folder, 'freezer.state'), 'THAWED', { flag: 'r+' }).catch(expecting(gone, undefined))
  for (const entry of entries) if (entry.isDirectory()) await thawCgroups(join(group, entry.name))
}
