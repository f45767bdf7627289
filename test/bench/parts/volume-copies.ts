// What a round of copies costs beside restic alone, and how long the volume's Pod stands still for it. The round is the
// daemon's own, with a holder on this machine; the Pod is a process that never stops writing. Root measures on disks of
// each type, others on the temporary folder's.
import { randomBytes } from 'node:crypto'
import { closeSync, mkdirSync, mkdtempSync, openSync, readdirSync, rmSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { persistentVolumes } from '../../../node/client/resource-types.ts'
import { Repositories } from '../../../node/copies/repositories.ts'
import { FolderFiles } from '../../../node/copies/repository/folder-files.ts'
import { fingerprintOf } from '../../../node/copies/rounds/fingerprint.ts'
import { Round } from '../../../node/copies/rounds/round.ts'
import type { Learnt } from '../../../node/copies/rounds/types.ts'
import { settleMs } from '../../../node/kubelet/volumes/instant/limits.ts'
import { makeVolumeFolder } from '../../../node/kubelet/volumes/instant/subvolumes.ts'
import type { VolumeInstants } from '../../../node/kubelet/volumes/instant/types.ts'
import { assignmentAnnotation } from '../../../node/copies/model/assignment.ts'
import { copiesNamespace, keyField, keySecretName } from '../../../node/copies/model/names.ts'
import { recordOf } from '../../../node/copies/model/record.ts'
import { tagOf } from '../../../node/copies/model/requests.ts'
import { storedText } from '../../../node/copies/model/stored.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { type CommandOptions, runCommand } from '../../../node/platform/processes.ts'
import { InstantBench } from '../../support/instant/bench.ts'
import { type Disk, type FileSystem, fileSystems, makeDisk } from '../../support/instant/disks.ts'
import { type Figure, timer } from '../figures.ts'
import { compared, inTurns } from '../turns.ts'

const bounds = { roundRatio: 2, frozenSeconds: 1 } as const
const goalRoundRatio = 1.5
const mebibyte = 1024 * 1024
/** The data are made of pieces of this size; each round changes every hundredth. */
const pieceBytes = 100 * 1024
export const volume = 'data'
const [key, password] = ['0123456789abcdef', 'bench']

/** Where a piece lies. */
type Shape = (piece: number) => { readonly file: string; readonly position: number }

export const shapes = {
  'many files': (piece) => ({ file: `${Math.floor(piece / 100)}/${piece}`, position: 0 }),
  'one file': (piece) => ({ file: 'large', position: piece * pieceBytes }),
} satisfies { readonly [name: string]: Shape }

export interface CopiesSetting {
  /** Undefined for the file system of the temporary folder. */
  readonly type: FileSystem | undefined
  readonly shape: keyof typeof shapes
  readonly mebibytes: number
  readonly rounds: number
}

/**
 * With a signal it has a session of its own, as the round's restic has: the kernel shares processors out by sessions.
 */
export async function run(file: string, args: readonly string[], options: CommandOptions = {}): Promise<void> {
  const { status, stderr } = await runCommand(file, args, { ...options, signal: new AbortController().signal })
  if (status !== 0) throw new Error(`${file} ended with status ${status}: ${stderr}`)
}

function writePieces(folder: string, { shape, mebibytes }: CopiesSetting, first: number, step: number): void {
  for (let piece = first; piece < (mebibytes * mebibyte) / pieceBytes; piece += step) {
    const { file, position } = shapes[shape](piece)
    mkdirSync(dirname(join(folder, file)), { recursive: true })
    closeSync(openSync(join(folder, file), 'a'))
    const descriptor = openSync(join(folder, file), 'r+')
    writeSync(descriptor, randomBytes(pieceBytes), 0, pieceBytes, position)
    closeSync(descriptor)
  }
}

export async function seconds(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}

/** What makes a round, and answers the name of its repository. A backup has no `everyMs`. */
export function roundsOf(
  bench: InstantBench,
  home: string,
  onFrozen: (frozenMs: number) => void,
  everyMs: number | undefined,
): () => Promise<string> {
  const client = createClient(bench.api)
  const requests = everyMs === undefined ? [{ by: 'backup', id: '1', to: 'place:bench' }] : []
  const holder = requests[0]?.to ?? 'holder'
  const assignment = { key, holders: everyMs === undefined ? [] : [holder], everyMs, requests }
  bench.api.put('/api/v1/persistentvolumes', {
    metadata: { name: volume, annotations: { [assignmentAnnotation]: storedText(assignment) } },
  })
  bench.api.put(`/api/v1/namespaces/${copiesNamespace}/secrets`, {
    metadata: { name: keySecretName(key) },
    data: { [keyField]: btoa(password) },
  })
  const files = new FolderFiles(join(home, 'held'))
  const repositories = new Repositories({
    client,
    holders: { filesOf: () => Promise.resolve(files) },
    cacheDirectory: join(home, 'cache'),
  })
  const instants: VolumeInstants = {
    use: (name, wish, read) =>
      bench.instants.use(name, wish, (instant) => {
        onFrozen(instant.frozenMs)
        return read(instant)
      }),
    copyTo: (name, target) => bench.instants.copyTo(name, target),
    whenUnused: (name, signal) => bench.instants.whenUnused(name, signal),
    forget: (name) => bench.instants.forget(name),
  }
  const deps = {
    client,
    repositories,
    instants,
    clock: systemClock(),
    logger: silentLogger,
    recorder: { event: () => undefined },
    fingerprint: fingerprintOf,
    // The trial read is another machine's work.
    seeder: { seed: async () => undefined },
    readers: { ask: async () => [] },
  }
  const order = {
    assignment,
    deliveries: [{ holder, tags: requests.map(tagOf) }],
    learnt: new Map<string, Learnt>(),
    signal: new AbortController().signal,
  }
  const read = () => client.resource(persistentVolumes).get(volume, undefined)
  return async () => {
    await new Round({ ...deps, volumesDirectory: bench.volumesDirectory }, { ...order, volume: await read() }).run()
    const {
      failures: [failure],
      repositories: [repository],
    } = recordOf(await read())
    if (failure !== undefined || repository === undefined)
      throw new Error(`the round brought no copy: ${failure?.reason}`)
    return repository.name
  }
}

/** What saves the live folder with plain restic, into a clone of a repository that has had its first round. */
export async function resticAlone(bench: InstantBench, home: string, repository: string): Promise<() => Promise<void>> {
  const clone = join(home, 'alone')
  await run('cp', ['-al', join(home, 'held', repository), clone])
  const env = {
    ...process.env,
    RESTIC_REPOSITORY: clone,
    RESTIC_PASSWORD: password,
    RESTIC_CACHE_DIR: join(home, 'cache-alone'),
  }
  const backUp = (...more: string[]): Promise<void> =>
    run('nice', ['-n', '19', 'restic', 'backup', '--quiet', ...more, volume], { env, cwd: bench.volumesDirectory })
  await backUp('--parent', ...readdirSync(join(clone, 'snapshots')))
  return () => backUp()
}

export function plainFolder(): Disk {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-bench-volume-'))
  return { folder, remove: () => rmSync(folder, { recursive: true }) }
}

/** The figures of one file system and one shape of data. */
export async function measureCopies(setting: CopiesSetting, say: (line: string) => void): Promise<readonly Figure[]> {
  const { type, shape, mebibytes, rounds } = setting
  const disk = type === undefined ? plainFolder() : makeDisk(type, 3 * mebibytes + 300)
  const home = plainFolder()
  const bench = new InstantBench(disk.folder)
  try {
    const folder = join(bench.volumesDirectory, volume)
    await makeVolumeFolder(folder)
    writePieces(folder, setting, 0, 1)
    const writing =
      'open my $file, "+<", $ARGV[0] or die; syswrite STDOUT, "ready"; while (1) { sysseek $file, 0, 0; syswrite $file, ++$n; select undef, undef, undef, 0.01 }'
    await bench.run('pod', volume, ['perl', '-e', writing, shapes[shape](0).file])
    await pause(settleMs)
    const frozenMs: number[] = []
    const round = roundsOf(bench, home.folder, (tookMs) => frozenMs.push(tookMs), 300_000)
    const alone = await resticAlone(bench, home.folder, await round())
    const turns = await inTurns(rounds, {
      baseline: async (number) => {
        writePieces(folder, setting, number + 1, 100)
        // Rounds are minutes apart, so the kernel has written most changes by then.
        await run('sync', ['--file-system', folder])
        await pause(settleMs)
        return seconds(alone)
      },
      ours: () => seconds(round),
    })
    const name = `${mebibytes} MiB in ${shape}${type === undefined ? '' : ` on ${type}`}`
    say(
      `${name}: ${turns.map(({ ours, baseline }) => `${ours.toFixed(2)} s to ${baseline.toFixed(2)} s`).join(', ')}; frozen for ${frozenMs.map(Math.round).join(', ')} ms`,
    )
    return [
      ...compared(
        {
          name: `${name}: a round with 1 % changed`,
          unit: 's',
          baseline: 'restic alone',
          limit: { atMost: bounds.roundRatio },
          goal: { atMost: goalRoundRatio },
        },
        turns,
      ),
      timer(`${name}: the Pod stands still, maximum`, Math.max(...frozenMs) / 1000, 's', bounds.frozenSeconds),
    ]
  } finally {
    await bench.stop()
    disk.remove()
    home.remove()
  }
}

/** The figures of all file systems that this user can make, with both shapes. */
export async function copiesFigures(isQuick: boolean, say: (line: string) => void): Promise<readonly Figure[]> {
  const figures: Figure[] = []
  const size = isQuick ? { mebibytes: 32, rounds: 1 } : { mebibytes: 1024, rounds: 5 }
  for (const type of process.getuid?.() === 0 ? fileSystems : [undefined]) {
    for (const shape of ['many files', 'one file'] as const)
      figures.push(...(await measureCopies({ type, shape, ...size }, say)))
  }
  return figures
}
