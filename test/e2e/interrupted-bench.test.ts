// `shoal bench` is ended by SIGTERM while its cluster runs: no process, network link or file of it is left.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { yardId } from '../../node/cli/machines/yard-process.ts'
import { commandLine } from '../../node/platform/process-table.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { eventually } from '../support/eventually.ts'

const launcher = join(import.meta.dirname, '../../shoal')

describe('e2e / an interrupted benchmark', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bench-'))
  after(() => rmSync(folder, { recursive: true }))

  const processes = (): readonly string[] =>
    readdirSync('/proc')
      .map((pid) => commandLine(Number(pid)).join(' '))
      .filter((line) => line.includes(folder))

  const hasLink = (home: string): boolean => execFileSync('ip', ['link'], { encoding: 'utf8' }).includes(yardId(home))

  const runningCluster = (): string | undefined =>
    globSync(`${folder}/*/shoal-e2e-*`).find((home) => globSync(`${home}/m*/lib/shoal/shoal.sock`).length > 0)

  it('leaves nothing of its cluster', async () => {
    const bench = spawn(launcher, ['bench', 'idle'], { env: { ...process.env, TMPDIR: folder }, stdio: 'inherit' })
    const exit = once(bench, 'exit')
    let home: string
    try {
      home = await eventually('a daemon of the benchmark', runningCluster, 180_000)
      deepEqual([processes().length > 0, hasLink(home)], [true, !rootless])
    } finally {
      bench.kill('SIGTERM')
      await exit
    }
    equal(bench.exitCode, 143)
    deepEqual(processes(), [])
    equal(hasLink(home), false)
    deepEqual(readdirSync(folder), [])
  })
})
