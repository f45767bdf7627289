// What a nightly backup of a large volume costs beside restic alone: time, disk, upload, memory and the freeze. The
// volume has many files and a small SQLite database that is being written, on an ext4 disk that is 80 % full.
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { processesOf } from '../../../node/kubelet/volumes/instant/freezing/signal-freezer.ts'
import { settleMs } from '../../../node/kubelet/volumes/instant/limits.ts'
import { expecting } from '../../../node/platform/failures.ts'
import { InstantBench } from '../../support/instant/bench.ts'
import { makeDisk } from '../../support/instant/disks.ts'
import { count, type Figure, shown, timer } from '../figures.ts'
import { compared, inTurns, medianRatio, pick, type Turn } from '../turns.ts'
import { plainFolder, resticAlone, roundsOf, run, seconds, volume } from './volume-copies.ts'

const bounds = { ratio: 1.5, frozenSeconds: 1, diskPercent: 2, uploadPercent: 1, memoryMebibytes: 100 } as const
const mebibyte = 2 ** 20
const fullShare = 0.8
const sampleMs = 200

const database = `
const db = new (require('node:sqlite').DatabaseSync)('app.db')
db.exec('pragma journal_mode = wal; pragma synchronous = off; pragma wal_autocheckpoint = 50')
db.exec('create table t (id integer primary key, body)')
setInterval(() => db.exec('replace into t values (abs(random()) % 500, randomblob(200))'), 20)
console.log('ready')`

export interface BackupSetting {
  readonly mebibytes: number
  readonly files: number
  readonly rounds: number
}

/** What one backup has taken. */
interface Cost {
  readonly seconds: number
  readonly cpuTicks: number
  readonly writtenBytes: number
  readonly uploadedBytes: number
  readonly extraBytes: number
  readonly memoryBytes: number
}

const firstWordOf = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { encoding: 'utf8' }).trim().split(/\s/)[0] ?? ''

function writeFiles(folder: string, { mebibytes, files }: BackupSetting, first: number, step: number): void {
  const sizeBytes = Math.floor((mebibytes * mebibyte) / files)
  for (let number = first; number < files; number += step) {
    const directory = join(folder, String(Math.floor(number / 10_000)), String(Math.floor(number / 100)))
    if (number % 100 === 0) mkdirSync(directory, { recursive: true })
    writeFileSync(join(directory, String(number)), randomBytes(sizeBytes))
  }
}

function freeBytes(folder: string): number {
  const { bavail, bsize } = statfsSync(folder)
  return bavail * bsize
}

/** Without the pages of program files: Shoal's programs share those with the daemon. */
function memoryOf(pid: number): number {
  try {
    return Number(/^RssAnon:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1024
  } catch (error) {
    return expecting(['ENOENT', 'ESRCH'], 0)(error)
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, number) => total + number, 0)

/** Of this process and of the children that have ended. */
const cpuTicks = (): number => sum(readFileSync('/proc/self/stat', 'utf8').split(' ').slice(13, 17).map(Number))

async function costOf(work: () => Promise<unknown>, disk: string, held: string): Promise<Cost> {
  const device = firstWordOf('findmnt', '-no', 'MAJ:MIN', disk)
  const written = (): number =>
    Number(readFileSync(`/sys/dev/block/${device}/stat`, 'utf8').trim().split(/ +/)[6]) * 512
  const uploaded = (): number => Number(firstWordOf('du', '-sb', held))
  const memory = (): number => sum(processesOf([process.pid]).map(memoryOf))
  await run('sync', ['--file-system', disk])
  const before = { written: written(), uploaded: uploaded(), free: freeBytes(disk), memory: memory(), cpu: cpuTicks() }
  const peak = { extraBytes: 0, memoryBytes: 0 }
  const sampling = setInterval(() => {
    peak.extraBytes = Math.max(peak.extraBytes, before.free - freeBytes(disk))
    peak.memoryBytes = Math.max(peak.memoryBytes, memory() - before.memory)
  }, sampleMs)
  const took = await seconds(work).finally(() => clearInterval(sampling))
  await run('sync', ['--file-system', disk])
  return {
    ...peak,
    seconds: took,
    cpuTicks: cpuTicks() - before.cpu,
    writtenBytes: written() - before.written,
    uploadedBytes: uploaded() - before.uploaded,
  }
}

function timeFigures(name: string, turns: readonly Turn<Cost>[]): readonly Figure[] {
  const comparison = { name, unit: 's', baseline: 'restic alone', limit: { atMost: bounds.ratio } }
  return [
    ...compared(
      comparison,
      pick(turns, (cost) => cost.seconds),
    ),
    shown(`${name}: CPU time to restic alone`, medianRatio(pick(turns, (cost) => cost.cpuTicks)), 'x'),
  ]
}

function figuresOf(
  setting: BackupSetting,
  same: readonly Turn<Cost>[],
  changed: readonly Turn<Cost>[],
  frozenMs: readonly number[],
): readonly Figure[] {
  const name = `backup of ${setting.mebibytes} MiB in ${setting.files} files`
  const all = [...same, ...changed]
  const most = (turns: readonly Turn<Cost>[], field: keyof Cost, side: keyof Turn<Cost> = 'ours'): number =>
    Math.max(...turns.map((turn) => turn[side][field]))
  const percent = (what: string, bytes: number, atMost: number): Figure =>
    count(`${name}: ${what}`, (100 * bytes) / (setting.mebibytes * mebibyte), '%', { atMost })
  const moreMemory = (most(all, 'memoryBytes') - most(all, 'memoryBytes', 'baseline')) / mebibyte
  return [
    ...timeFigures(`${name}, nothing changed`, same),
    ...timeFigures(`${name}, 1 % changed`, changed),
    timer(`${name}: the Pod is frozen, maximum`, Math.max(...frozenMs) / 1000, 's', bounds.frozenSeconds),
    percent('extra space', most(all, 'extraBytes'), bounds.diskPercent),
    percent("written to the volume's disk", most(all, 'writtenBytes'), bounds.diskPercent),
    percent('uploaded with nothing changed', most(same, 'uploadedBytes'), bounds.uploadPercent),
    count(`${name}: memory beyond restic's own`, moreMemory, 'MiB', { atMost: bounds.memoryMebibytes }),
  ]
}

/** The figures of one size. Rejects if a backup fails. Needs root, and 2.5 times the size in the temporary folder. */
export async function measureBackups(setting: BackupSetting, say: (line: string) => void): Promise<readonly Figure[]> {
  const diskMebibytes = Math.ceil(1.5 * (setting.mebibytes + (setting.files * 4096) / mebibyte))
  const disk = makeDisk('ext4', diskMebibytes, ['-N', String(setting.files * 1.25), '-E', 'lazy_itable_init=0'])
  const home = plainFolder()
  const bench = new InstantBench(disk.folder)
  try {
    const folder = join(bench.volumesDirectory, volume)
    writeFiles(folder, setting, 0, 1)
    const { blocks, bsize } = statfsSync(folder)
    const fillerBytes = Math.ceil(freeBytes(folder) - (1 - fullShare) * blocks * bsize)
    await run('fallocate', ['--length', String(Math.max(1, fillerBytes)), join(disk.folder, 'filler')])
    await bench.run('pod', volume, [process.execPath, '--no-warnings', '-e', database])
    await pause(settleMs)
    const frozenMs: number[] = []
    const backup = roundsOf(bench, home.folder, (tookMs) => frozenMs.push(tookMs), undefined)
    const alone = await resticAlone(bench, home.folder, await backup())
    const measure = async (what: string, work: () => Promise<unknown>): Promise<Cost> => {
      const cost = await costOf(work, disk.folder, join(home.folder, 'held'))
      say(
        `${setting.files} files, ${what}: ${cost.seconds.toFixed(1)} s, ${(cost.cpuTicks / 100).toFixed(1)} s of CPU, ${Math.round(cost.memoryBytes / mebibyte)} MiB`,
      )
      return cost
    }
    const ours = (): Promise<Cost> => measure('Shoal', backup)
    const baseline = (): Promise<Cost> => measure('restic alone', alone)
    const same = await inTurns(setting.rounds, { ours, baseline })
    const changed = await inTurns(setting.rounds, {
      ours,
      baseline: async (round) => {
        writeFiles(folder, setting, round, 100)
        await pause(settleMs)
        return baseline()
      },
    })
    return figuresOf(setting, same, changed, frozenMs)
  } finally {
    await bench.stop()
    disk.remove()
    home.remove()
  }
}

/** The figures of all sizes. Only root can make the disk. */
export async function backupFigures(isQuick: boolean, say: (line: string) => void): Promise<readonly Figure[]> {
  if (process.getuid?.() !== 0) {
    say('backups are measured only by root, who can make an ext4 disk')
    return []
  }
  if (isQuick) return measureBackups({ mebibytes: 256, files: 10_000, rounds: 1 }, say)
  return [
    ...(await measureBackups({ mebibytes: 1024, files: 100_000, rounds: 3 }, say)),
    ...(await measureBackups({ mebibytes: 10_240, files: 1_000_000, rounds: 3 }, say)),
  ]
}
