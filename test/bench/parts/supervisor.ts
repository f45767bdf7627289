// supervisor.ts SCRIPT ARGUMENT…: runs a benchmark, and removes what it has started, however it ends.
// A benchmark cannot do that itself on a signal: it may be in the middle of `shoal up`, and its clusters and load
// generators have sessions of their own. So each run gets its own TMPDIR, which its processes inherit and in which its
// clusters lie. A cluster that was given by --home is neither, and keeps running.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, globSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { endingSignals } from '../../../node/cli/child.ts'
import { expecting } from '../../../node/platform/failures.ts'
import { childrenOf, killProcess } from '../../../node/platform/process-table.ts'

const launcher = join(import.meta.dirname, '../../../shoal')

/** Its name is short, because the paths of sockets in it are limited to 108 bytes. */
const folder = mkdtempSync(join(tmpdir(), 'shoal-'))

function belongsToRun(pid: number): boolean {
  try {
    const variables = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
    // A Docker daemon gives its processes a subfolder.
    return variables.some((variable) => `${variable}/`.startsWith(`TMPDIR=${folder}/`))
  } catch (error) {
    // It has ended, or belongs to another user.
    return expecting(['ENOENT', 'ESRCH', 'EACCES', 'EPERM'], false)(error)
  }
}

const withDescendants = (pid: number): readonly number[] => [pid, ...childrenOf(pid).flatMap(withDescendants)]

/** Repeats until it finds no new process, since one may start another before it is killed. */
function killProcesses(): void {
  const killed = new Set<number>()
  for (;;) {
    const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
    const found = all
      .filter(belongsToRun)
      .flatMap(withDescendants)
      .filter((pid) => !killed.has(pid))
    if (found.length === 0) return
    for (const pid of found) {
      killProcess(pid)
      killed.add(pid)
    }
  }
}

/** The loop disks of machines. Their devices are released with the last mount. */
function unmountDisks(): void {
  for (const path of globSync(join(folder, 'shoal-e2e-*/m*/lib'))) {
    if (statSync(path).dev !== statSync(folder).dev) execFileSync('umount', ['--lazy', path])
  }
}

/** Clusters also leave links, routes and cgroups on the host. */
async function stopClusters(flags: readonly string[]): Promise<void> {
  for (const name of globSync('shoal-e2e-*', { cwd: folder })) {
    // Detached, so that a second Ctrl-C does not reach it.
    const down = spawn(launcher, ['down', '--home', join(folder, name), ...flags], {
      stdio: ['ignore', 'ignore', 'inherit'],
      detached: true,
    })
    await once(down, 'exit')
  }
}

/** Resolves with the benchmark's exit status, or with the signal that has ended it or is to end it. */
function runBenchmark(): Promise<number | NodeJS.Signals> {
  return new Promise((resolve) => {
    for (const signal of endingSignals) process.on(signal, () => resolve(signal))
    // Detached, so that Ctrl-C does not end it before its descendants have been found.
    const benchmark = spawn(process.execPath, [...process.execArgv, ...process.argv.slice(2)], {
      stdio: 'inherit',
      env: { ...process.env, TMPDIR: folder },
      detached: true,
    })
    benchmark.once('exit', (status, signal) => resolve(signal ?? status ?? 1))
  })
}

// Some baselines run as another user.
chmodSync(folder, 0o755)
const ending = await runBenchmark()
killProcesses()
unmountDisks()

// The error of a benchmark that has failed may point to its logs.
const keepsFiles = typeof ending === 'number' && ending !== 0 && readdirSync(folder).length > 0
await stopClusters(keepsFiles ? [] : ['--purge'])
const inMemory = globSync(`/dev/shm/${basename(folder)}-*`)
for (const path of keepsFiles ? inMemory : [...inMemory, folder])
  rmSync(path, { recursive: true, force: true, maxRetries: 5 })
process.exitCode = typeof ending === 'number' ? ending : 128 + constants.signals[ending]
