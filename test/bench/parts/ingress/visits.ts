// The rows of `bench ingress` in which Shoal takes turns with nginx and Caddy: what a distant visitor waits for, and
// what a request costs the proxy.
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadGallery } from '../../../support/ingress/gallery.ts'
import { type DistantVisitor, serverAddress } from '../../../support/network/distant-visitor.ts'
import { type Figure, type Limit, median, ratio, shown, withGoal } from '../../figures.ts'
import { medianRatio } from '../../turns.ts'
import { cpuMicroseconds, type Load, type MeasuredProxy, Programs } from './loads.ts'

const rivals = ['nginx', 'Caddy'] as const
type Rival = (typeof rivals)[number]

/** What the rows are measured with. */
export interface Contest {
  readonly proxies: Readonly<Record<Rival | 'Shoal', MeasuredProxy>>
  readonly rounds: number
  readonly folder: string
  /** In the network of the proxies. */
  readonly programs: Programs
  readonly visitor: DistantVisitor
}

type Row = (contest: Contest) => Promise<readonly Figure[]>

/** For the ratio to each rival. A bound is the measured ratio with a margin for noise. */
type Limits = Partial<Record<Rival, { readonly bound: Limit; readonly goal: Limit }>>

interface Measured extends Limits {
  readonly name: string
  readonly unit: string
}

async function takeTurns(
  { proxies, rounds }: Contest,
  { name, unit, ...limits }: Measured,
  measure: (proxy: MeasuredProxy) => Promise<number>,
): Promise<readonly Figure[]> {
  process.stderr.write(`measuring ${name}\n`)
  const all = []
  for (let round = 0; round <= rounds; round++) {
    all.push({
      nginx: await measure(proxies.nginx),
      Caddy: await measure(proxies.Caddy),
      ours: await measure(proxies.Shoal),
    })
  }
  // The first round warms up.
  const turns = all.slice(1)
  const comparisons = rivals.flatMap((rival) => {
    const times = medianRatio(turns.map((turn) => ({ ours: turn.ours, baseline: turn[rival] })))
    const title = `${name}: ratio to ${rival}`
    const limit = limits[rival]
    return [
      shown(`${name}: ${rival}`, median(turns.map((turn) => turn[rival])), unit),
      limit === undefined ? shown(title, times, 'x') : withGoal(ratio(title, times, limit.bound), limit.goal),
    ]
  })
  return [shown(name, median(turns.map(({ ours }) => ours)), unit), ...comparisons]
}

/** The flags of h2load for a body of this size. */
function bodyFlags({ folder }: Contest, bytes: number): readonly string[] {
  if (bytes === 0) return []
  const file = join(folder, 'body')
  writeFileSync(file, randomBytes(bytes))
  return ['--data', file]
}

const pageLoad: Row = async (contest) => {
  const browser = await contest.visitor.startBrowser(contest.folder)
  const nginx = { bound: { atMost: 1.35 }, goal: { atMost: 1.05 } }
  const measured = { name: 'Chromium loads 100 pictures, 80 ms away', unit: 'ms', nginx }
  try {
    return await takeTurns(contest, measured, async ({ port }) => {
      // Each page has its own cache and connections.
      const page = await browser.newPage()
      const load = await loadGallery(page, `https://localhost:${port}/site/gallery?count=100&bytes=20000`)
      await page.close()
      if (load.pictures !== 100 || load.protocol !== 'h2') throw new Error(`port ${port} gave ${JSON.stringify(load)}`)
      return load.ms
    })
  } finally {
    await browser.close()
  }
}

const transferBytes = 10_000_000

function transfer(what: string, path: string, bodyBytes = 0): Row {
  return (contest) => {
    const programs = new Programs(contest.visitor.prefix)
    const body = bodyFlags(contest, bodyBytes)
    const nginx = { bound: { atLeast: 0.9 }, goal: { atLeast: 1 } }
    const measured = { name: `${what} of 10 MB by HTTP/2, 80 ms away`, unit: 'Mb/s', nginx }
    return takeTurns(contest, measured, async ({ port }) => {
      const flags = [...body, `--connect-to=${serverAddress}:${port}`]
      return (transferBytes * 8) / 1e6 / (await programs.h2load(port, { path, flags }, 1))
    })
  }
}

const cpuLimits = (toNginx: number, toCaddy: number): Limits => ({
  nginx: { bound: { atMost: toNginx }, goal: { atMost: 2 } },
  Caddy: { bound: { atMost: toCaddy }, goal: { atMost: 1 } },
})

function cpuTime(contest: Contest, measured: Omit<Measured, 'unit'>, load: Load, requests: number): ReturnType<Row> {
  return takeTurns(contest, { ...measured, unit: 'us' }, async ({ port, pids }) => {
    const before = cpuMicroseconds(pids())
    await contest.programs.h2load(port, load, requests)
    return (cpuMicroseconds(pids()) - before) / requests
  })
}

const small = { requests: 4_000, 'HTTP/1.1': ['--h1', '-c16'], 'HTTP/2': ['-c4', '-m4'] }
const large = { requests: 20, 'HTTP/1.1': ['--h1', '-c2'], 'HTTP/2': ['-c2'] }

/** V8 compiles a path during its first 30,000 requests, which happens once in the life of a process. */
const warmUpRounds = 10

function byBothProtocols(what: string, path: string, clients: typeof small, limits: Limits, bodyBytes = 0): Row {
  return async (contest) => {
    const figures: Figure[] = []
    for (const protocol of ['HTTP/1.1', 'HTTP/2'] as const) {
      const load = { path, flags: [...clients[protocol], ...bodyFlags(contest, bodyBytes)] }
      const measured = { name: `CPU time of ${what}, ${protocol}`, ...limits }
      await contest.programs.h2load(contest.proxies.Shoal.port, load, warmUpRounds * clients.requests)
      figures.push(...(await cpuTime(contest, measured, load, clients.requests)))
    }
    return figures
  }
}

/** By their names for `--only`. */
export const visitRows: Readonly<Record<string, Row>> = {
  'far-page': pageLoad,
  'far-upload': transfer('an upload', '/site/buffered', transferBytes),
  'far-download': transfer('a download', `/site/large.gif?bytes=${transferBytes}`),
  'cpu-page': byBothProtocols('a 2 kB page', '/page', small, cpuLimits(3.3, 1.15)),
  'cpu-post': byBothProtocols('a 2 kB POST', '/site/upload', small, cpuLimits(3.3, 1), 2_000),
  'cpu-download': byBothProtocols('a 5 MB download', '/download', large, cpuLimits(1.3, 1.3)),
  'cpu-upload': byBothProtocols('a 5 MB upload', '/site/upload', large, cpuLimits(2, 2.3), 5_000_000),
  'cpu-connection': (contest) =>
    cpuTime(contest, { name: 'CPU time of a new connection with one page' }, { path: '/page', flags: ['-c200'] }, 200),
}
