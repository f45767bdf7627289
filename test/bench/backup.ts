// How long it takes to bring 100,000 objects into a cluster of three from a backup, and to save them again; and how
// long others wait meanwhile, who read and write at a steady pace through the same peer. The file is made here, so that
// nothing has to be created first. The baselines are the raw cost of the same objects, and what the others wait while
// nothing else happens.
import { createWriteStream, statSync } from 'node:fs'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import type { BackupEntry } from '../../node/backup/file/types.ts'
import { writeBackup } from '../../node/backup/file/writer.ts'
import type { Client } from '../../node/client/client.ts'
import { configMaps } from '../../node/client/resource-types.ts'
import { shoal } from '../support/clusters/cluster.ts'
import { BenchCluster, describeLoad } from './cluster.ts'
import { answer, benchOptions, type Figure, rounded } from './figures.ts'
import { quantile } from './load.ts'
import { rawLoadSeconds, rawSaveSeconds } from './parts/raw-costs.ts'
import { compared, inTurns, pick, type Turn } from './turns.ts'

/** Ratios to the baselines. */
const bounds = { saved: { time: 25, othersP99: 6 }, restored: { time: 200, othersP99: 20 } } as const
const sizes = { full: { objects: 100_000, rounds: 3 }, quick: { objects: 5_000, rounds: 1 } } as const
const everyMs = 20
const calmMs = 5_000
/** For the answers that this process could not take while it computed a raw cost. */
const drainMs = 500
const namespaces = 100
const name = 'others'

/** ConfigMaps of half a kilobyte in a hundred namespaces. */
function* objects(count: number): Generator<BackupEntry> {
  const entry = (key: string, revision: number, object: object): BackupEntry => ({
    key,
    revision,
    value: Buffer.from(JSON.stringify(object)),
    isEncrypted: false,
  })
  for (let at = 0; at < namespaces; at++) {
    yield entry(`/registry/core/namespaces/bench-${at}`, at + 1, {
      metadata: { name: `bench-${at}`, uid: `namespace-${at}` },
      spec: { finalizers: ['kubernetes'] },
      status: { phase: 'Active' },
    })
  }
  for (let at = namespaces; at < count; at++) {
    const metadata = {
      name: `object-${at}`,
      namespace: `bench-${at % namespaces}`,
      uid: `object-${at}`,
      creationTimestamp: '2026-01-01T00:00:00Z',
    }
    yield entry(`/registry/core/configmaps/${metadata.namespace}/${metadata.name}`, at + 1, {
      metadata,
      data: { text: String(at).padEnd(400, ' lorem ipsum') },
    })
  }
}

/** Somebody who reads and writes by turns at a steady pace. */
class Others {
  readonly #client: Client
  #samples: number[] = []
  #isOver = false
  readonly #running: Promise<void>

  constructor(client: Client) {
    this.#client = client
    this.#running = this.#run()
  }

  async #run(): Promise<void> {
    const maps = this.#client.resource(configMaps)
    const under: Promise<void>[] = []
    for (let turn = 0; !this.#isOver; turn++) {
      const startMs = performance.now()
      const request =
        turn % 2 === 0 ? maps.get(name, 'default') : maps.patch(name, 'default', { data: { turn: String(turn) } })
      under.push(request.then(() => void this.#samples.push(performance.now() - startMs)))
      await new Promise((resolve) => setTimeout(resolve, everyMs))
    }
    await Promise.all(under)
  }

  /** That quantile of what was asked since the last call. */
  waitedMs(share: number): number {
    const samples = this.#samples
    this.#samples = []
    return rounded(quantile(samples, share))
  }

  async end(): Promise<void> {
    this.#isOver = true
    await this.#running
  }
}

/** How long something took, and how long the others waited. */
interface Sample {
  readonly seconds: number
  readonly othersMs: number
}

/** The raw cost, and then the others' p90 in a cluster at rest: the p99 of so few requests would be chance. */
async function baselineOf(rawSeconds: () => number, others: Others): Promise<Sample> {
  const seconds = rawSeconds()
  await new Promise((resolve) => setTimeout(resolve, drainMs))
  others.waitedMs(0.9)
  await new Promise((resolve) => setTimeout(resolve, calmMs))
  return { seconds, othersMs: others.waitedMs(0.9) }
}

function figuresOf(count: number, what: keyof typeof bounds, turns: readonly Turn<Sample>[]): readonly Figure[] {
  const { time, othersP99 } = bounds[what]
  return [
    ...compared(
      { name: `${count} objects ${what}`, unit: 's', baseline: 'the raw cost', limit: { atMost: time } },
      pick(turns, ({ seconds }) => seconds),
    ),
    ...compared(
      {
        name: `p99 of others while they are ${what}`,
        unit: 'ms',
        baseline: 'their p90 at rest',
        limit: { atMost: othersP99 },
      },
      pick(turns, ({ othersMs }) => othersMs),
    ),
  ]
}

/** Runs the command against the first peer; answers the seconds that it took. */
async function timed(cluster: BenchCluster, ...args: readonly string[]): Promise<number> {
  const startMs = performance.now()
  const { status, stdout, stderr } = await shoal(cluster.home, ...args, '--peer', '1')
  if (status !== 0) throw new Error(`shoal ${args.join(' ')} ended with ${status}: ${stdout}${stderr}`)
  return (performance.now() - startMs) / 1000
}

async function measure(
  cluster: BenchCluster,
  { objects: count, rounds }: { readonly objects: number; readonly rounds: number },
  say: (line: string) => void,
): Promise<readonly Figure[]> {
  const file = join(cluster.home, 'bench.backup')
  const about = {
    cluster: 'bench',
    revision: count,
    objects: count,
    made: '2026-01-01T00:00:00Z',
    newest: '2026-01-01T00:00:00Z',
  }
  await pipeline(Readable.from(writeBackup(about, objects(count))), createWriteStream(file))
  const client = await cluster.client(cluster.names[0] ?? '')
  await client.resource(configMaps).create({ metadata: { name, namespace: 'default' } })
  // Made anew for each turn: kept, they would lengthen the garbage collections of this process, which the others would
  // feel.
  const parsed = (): readonly object[] =>
    Array.from(objects(count), ({ value }): object => JSON.parse(Buffer.from(value).toString()))
  const others = new Others(client)
  const run = async (verb: 'restore' | 'backup'): Promise<Sample> => {
    const seconds = await timed(cluster, verb, file)
    const othersMs = others.waitedMs(0.99)
    say(
      `${verb}: ${seconds.toFixed(1)} s, ${(statSync(file).size / 1_000_000).toFixed(1)} MB; others' p99 ${othersMs} ms`,
    )
    return { seconds, othersMs }
  }
  try {
    const restores = await inTurns(1, {
      ours: () => run('restore'),
      baseline: () => baselineOf(() => rawLoadSeconds(parsed()), others),
    })
    await new Promise((resolve) => setTimeout(resolve, calmMs))
    const saves = await inTurns(rounds, {
      ours: () => run('backup'),
      baseline: () => baselineOf(() => rawSaveSeconds(parsed()), others),
    })
    return [...figuresOf(count, 'saved', saves), ...figuresOf(count, 'restored', restores)]
  } finally {
    await others.end()
  }
}

const options = benchOptions(process.argv.slice(2))
const say = (line: string): void => void (options.json ? process.stderr : process.stdout).write(`${line}\n`)
const cluster = await BenchCluster.open(options.home)
try {
  const figures = await measure(cluster, options.quick ? sizes.quick : sizes.full, say)
  say(describeLoad())
  process.exitCode = answer(figures, options, (line) => process.stdout.write(`${line}\n`))
} finally {
  await cluster.close()
}
