// Baselines of what has no rival: the least that any program in Node pays to start, to save objects, to load them, and
// to read a log. They use no code of Shoal's, so they stay the same when Shoal changes.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  fdatasyncSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { crc32, zstdCompressSync, zstdDecompressSync } from 'node:zlib'
import { median } from '../figures.ts'

/** Objects that are compressed together, and synced together. */
const batchObjects = 1_000
const repeats = 3
const nodeStartRepeats = 11
const tellProcessorTime = 'const { user, system } = process.cpuUsage(); process.stdout.write(String(user + system))'

/** What the start of a program took. */
export interface Start {
  readonly seconds: number
  readonly processorSeconds: number
}

/**
 * Starts a Node that does nothing, as an ordinary program: in a session of its own, whatever the priority of who
 * measures.
 */
export async function startBareNode(): Promise<Start> {
  const script = 'renice -n 0 $$ > /dev/null 2>&1; exec "$0" -e "$1"'
  const startMs = performance.now()
  const child = spawn('sh', ['-c', script, process.execPath, tellProcessorTime], {
    stdio: ['ignore', 'pipe', 'inherit'],
    detached: true,
  })
  const [microseconds] = await Promise.all([text(child.stdout), once(child, 'exit')])
  return { seconds: (performance.now() - startMs) / 1000, processorSeconds: Number(microseconds) / 1e6 }
}

/** The medians of several such starts. */
export async function bareNodeStart(): Promise<Start> {
  const starts: Start[] = []
  while (starts.length < nodeStartRepeats) starts.push(await startBareNode())
  return {
    seconds: median(starts.map(({ seconds }) => seconds)),
    processorSeconds: median(starts.map(({ processorSeconds }) => processorSeconds)),
  }
}

/** The median time of some repeats. */
function secondsOf(work: () => void): number {
  const samples = Array.from({ length: repeats }, () => {
    const startMs = performance.now()
    work()
    return (performance.now() - startMs) / 1000
  })
  return median(samples)
}

/** The same, of work that writes to a new file. */
function secondsWithFile(work: (file: number) => void): number {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-bench-raw-'))
  try {
    return secondsOf(() => {
      const file = openSync(join(folder, 'objects'), 'w')
      work(file)
      closeSync(file)
    })
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}

function* framesOf(objects: readonly object[]): Generator<Buffer> {
  for (let first = 0; first < objects.length; first += batchObjects) {
    const lines = objects.slice(first, first + batchObjects).map((object) => JSON.stringify(object))
    yield zstdCompressSync(lines.join('\n'))
  }
}

/** Seconds to serialise the objects, compress them, write them to a file and sync it. */
export function rawSaveSeconds(objects: readonly object[]): number {
  return secondsWithFile((file) => {
    for (const frame of framesOf(objects)) writeFileSync(file, frame)
    fdatasyncSync(file)
  })
}

/** Seconds to decompress the objects, parse each, and write them to a file that is synced after every batch. */
export function rawLoadSeconds(objects: readonly object[]): number {
  const frames = [...framesOf(objects)]
  return secondsWithFile((file) => {
    for (const frame of frames) {
      const lines = zstdDecompressSync(frame)
      for (const line of lines.toString().split('\n')) JSON.parse(line)
      writeFileSync(file, lines)
      fdatasyncSync(file)
    }
  })
}

/** Seconds to read all files of a folder and compute their checksums. */
export function rawReadSeconds(folder: string): number {
  return secondsOf(() => {
    for (const name of readdirSync(folder)) crc32(readFileSync(join(folder, name)))
  })
}
