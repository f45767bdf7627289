// Run by reserve.test.ts on a file system of 128 MiB: fills it under a log with a reserve, and prints what happened.
import { appendFileSync, readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { ShoalError } from '../../../node/base/errors.ts'
import { expecting } from '../../../node/platform/failures.ts'
import { logSegmentBytes } from '../../../node/store/limits.ts'
import { batchOf } from '../../../node/store/log/batch.ts'
import { realFileCalls } from '../../../node/store/log/file-calls.ts'
import { LogFiles } from '../../../node/store/log/log-files.ts'
import { Reserve } from '../../../node/store/reserve.ts'

const [disk = ''] = process.argv.slice(2)
const directory = join(disk, 'log')
const mebibyte = Buffer.alloc(1024 * 1024)
const open = (): LogFiles => LogFiles.open(realFileCalls, { directory, segmentBytes: logSegmentBytes, expected: false })
const pieces = (): number => readdirSync(directory).filter((name) => name.startsWith('reserve')).length

function fill(): void {
  try {
    for (;;) appendFileSync(join(disk, 'ballast'), mebibyte)
  } catch (error) {
    expecting(['ENOSPC'], undefined)(error)
  }
}

const log = open()
let written = 0
function append(): void {
  const body = { kind: 'command', proposal: { peer: 'a', counter: written }, command: mebibyte } as const
  log.append(
    batchOf({
      hardState: undefined,
      compactTo: undefined,
      entries: [{ term: 1, index: written + 1, timeMs: 1, body }],
    }),
  )
  written++
}

function appendUntilRefused(): string {
  try {
    for (;;) {
      fill()
      append()
    }
  } catch (error) {
    if (!(error instanceof ShoalError)) throw error
    return error.code
  }
}

const reserve = new Reserve(directory)
await reserve.replenish()
const made = pieces()
fill()
const lack = reserve.makeRoomToStart()
const afterStart = pieces()
await reserve.replenish()
const whileFull = pieces()
const refusal = appendUntilRefused()
const entriesOnFullDisk = written
rmSync(join(disk, 'ballast'))
await reserve.replenish()
const again = pieces()
append()
log.close()
process.stdout.write(
  JSON.stringify({
    made,
    lack,
    afterStart,
    whileFull,
    entriesOnFullDisk,
    refusal,
    again,
    recovered: open().takeRecovered().entries.length,
  }),
)
