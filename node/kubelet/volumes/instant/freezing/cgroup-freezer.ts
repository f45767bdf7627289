// Freezes a control group, in either version. Its processes notice nothing but the time that has passed.
// Source: Linux, admin-guide/cgroup-v2 (cgroup.freeze) and admin-guide/cgroup-v1/freezer-subsystem.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { FreezeNote } from './freeze-note.ts'

const root = '/sys/fs/cgroup'

const versions = [
  { hierarchy: '', control: 'cgroup.freeze', frozen: '1', thawed: '0', state: 'cgroup.events', isDone: /^frozen 1$/m },
  {
    hierarchy: 'freezer',
    control: 'freezer.state',
    frozen: 'FROZEN',
    thawed: 'THAWED',
    state: 'freezer.state',
    isDone: /^FROZEN$/m,
  },
] as const

/** A step towards a freeze; it answers whether all stands still, and is repeated until then. */
export type FreezeStep = () => boolean

/** What freezes the group; undefined if this machine cannot. */
export function groupFreezer(group: string, note: FreezeNote): FreezeStep | undefined {
  const version = versions.find(({ hierarchy, control }) => existsSync(join(root, hierarchy, group, control)))
  if (version === undefined) return undefined
  const folder = join(root, version.hierarchy, group)
  const control = join(folder, version.control)
  note.addGroup(control, version.thawed)
  return () => {
    // Version 1 may miss a process that was just being made, and tries again with each write.
    writeFileSync(control, version.frozen, { flag: 'r+' })
    return version.isDone.test(readFileSync(join(folder, version.state), 'utf8'))
  }
}
