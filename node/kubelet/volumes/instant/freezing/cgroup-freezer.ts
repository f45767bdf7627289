// Freezes a control group, in either version. Its processes notice nothing but the time that has passed.
// Source: Linux, admin-guide/cgroup-v2 (cgroup.freeze) and admin-guide/cgroup-v1/freezer-subsystem.
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { firstAttemptSteps, thawedStepsShare } from '../limits.ts'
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
  const freeze = (): boolean => {
    // Version 1 may miss a process that was just being made, and tries again with each write.
    writeFileSync(control, version.frozen, { flag: 'r+' })
    return version.isDone.test(readFileSync(join(folder, version.state), 'utf8'))
  }
  const thaw = (): void => writeFileSync(control, version.thawed, { flag: 'r+' })
  return version.hierarchy === 'freezer' ? thawingWhenStuck(freeze, thaw) : freeze
}

/**
 * Version 1 never completes a freeze that meets execve(2) in a process with threads, such as runc starting a
 * healthcheck: the call waits for the other threads to end, and frozen ones cannot. So an attempt that takes long is
 * followed by a thaw. Each attempt is twice as long as the last, so that one outlasts a slow write to the disk.
 */
function thawingWhenStuck(freeze: FreezeStep, thaw: () => void): FreezeStep {
  let attemptSteps = firstAttemptSteps
  let failedSteps = 0
  let thawedStepsLeft = 0
  return () => {
    if (thawedStepsLeft > 0) {
      thawedStepsLeft--
      return false
    }
    if (freeze()) return true
    failedSteps++
    if (failedSteps < attemptSteps) return false
    thaw()
    thawedStepsLeft = attemptSteps * thawedStepsShare
    attemptSteps *= 2
    failedSteps = 0
    return false
  }
}
