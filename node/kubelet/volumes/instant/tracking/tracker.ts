// A program of its own, which tracking.ts starts for one instant of one volume. It is apart from the stager, because
// the kernel drops events that are not read while a large file is copied.
import { readlinkSync, writeFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { required } from '../../../../../protocol/base/assert.ts'
import { answerQuestions } from '../answering.ts'
import { processesOf } from '../freezing/signal-freezer.ts'
import { instantChanges, instantSources } from '../staging/places.ts'
import { ChangeLog } from './change-log.ts'
import type { ChangeList } from './changes.ts'

/** A method of ChangeLog to call. `pids` are the first processes of containers. */
export type TrackerStep =
  | { readonly step: 'start'; readonly pids: readonly number[]; readonly exclude: readonly string[] }
  | { readonly step: 'scan'; readonly unread: readonly string[] }
  | { readonly step: 'list'; readonly pids: readonly number[] }

/** What came of a step. */
export interface TrackerAnswer {
  readonly live?: { readonly folder: string; readonly changing: readonly string[] }
  readonly hasChanges?: boolean
}

const [volume = ''] = process.argv.slice(2)
const listFile = resolve(instantChanges, volume)
process.chdir(instantSources)
let started: { readonly log: ChangeLog; readonly exclude: readonly string[] } | undefined

await answerQuestions(volume, async (question: TrackerStep): Promise<TrackerAnswer> => {
  if (question.step === 'start') {
    started = { log: new ChangeLog(volume, question.exclude), exclude: question.exclude }
    const changing = await started.log.start(processesOf(question.pids))
    // Through this path other programs see the mounts of this one.
    return { live: { folder: `/proc/${readlinkSync('/proc/self')}/cwd/${volume}`, changing } }
  }
  const { log, exclude } = required(started, 'a tracker that has started')
  if (question.step === 'scan') {
    await log.scan(question.unread)
    return {}
  }
  const list: ChangeList = { exclude, paths: await log.list(processesOf(question.pids)) }
  writeFileSync(listFile, JSON.stringify(list))
  return { hasChanges: list.paths.length > 0 }
})
