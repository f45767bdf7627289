// Runs trials in a worker process under bubblewrap. A mutant may delete the wrong files or signal the wrong process, so
// the worker can write only to a /tmp of its own, and sees no other process and no network but its own loopback.
import { type ChildProcess, spawn } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Machine, Result, Trial, TrialRunner } from './types.ts'

/** The project's folder. */
export const root = join(import.meta.dirname, '../../..')

const compileCache = join(root, '.cache/mutants/compile')
const loadTimeoutMs = 300_000
const maxErrorChars = 2000

/** This folder exists only on an `empty` machine. */
export const emptyMachineMark = '/empty-machine'

/** What the worker sees of this machine, as arguments of `bwrap`. */
const machines = {
  readOnly: ['--ro-bind', '/', '/'],
  /** Only its programs. The worker is root, and whatever it writes to /etc, /opt or /var stays in memory. */
  empty: [
    ...['/usr', '/bin', '/sbin', '/lib', '/lib64'].flatMap((path) => ['--ro-bind-try', path, path]),
    ...['/usr/local', '/usr/lib/systemd'].filter(existsSync).flatMap((path) => ['--tmpfs', path]),
    ...['--ro-bind', process.execPath, process.execPath, '--dir', emptyMachineMark],
    ...(process.getuid?.() === 0 ? [] : ['--unshare-user', '--uid', '0']),
  ],
}

const isolation = [
  ...['--dev', '/dev', '--proc', '/proc', '--remount-ro', '/proc'],
  ...['--tmpfs', '/tmp', '--tmpfs', '/run', '--setenv', 'TMPDIR', '/tmp'],
  // Once more, since it may lie in /tmp.
  ...['--ro-bind', root, root, '--chdir', root],
  ...['--unshare-net', '--unshare-pid', '--unshare-ipc', '--die-with-parent', '--cap-drop', 'ALL'],
  // Root may run the tests in another user's clone.
  ...(process.getuid?.() === 0 ? ['--cap-add', 'CAP_DAC_OVERRIDE'] : []),
]

interface Worker {
  readonly child: ChildProcess
  /** Resolves with the end of what it has written to stderr. */
  readonly ended: Promise<string>
  readonly loadedFiles: Set<string>
}

const aborted = (outcome: Result['outcome'], message: string): Result => ({
  outcome,
  message,
  ms: 0,
  covered: [],
  titles: [],
})

/** A worker that is started when needed, and again after a mutant has ended or blocked it. */
export class Sandbox implements TrialRunner {
  readonly #sources: readonly string[]
  readonly #purpose: 'coverage' | 'mutants'
  readonly #machine: Machine
  #worker: Worker | undefined

  /** A sandbox for `coverage` runs no mutants, and may therefore write the compile cache. */
  constructor(sources: readonly string[], purpose: 'coverage' | 'mutants', machine: Machine = 'readOnly') {
    this.#sources = sources
    this.#purpose = purpose
    this.#machine = machine
  }

  /** Loads a test file, and returns the titles of its tests. */
  async load(file: string): Promise<readonly string[]> {
    const { outcome, message, titles } = await this.#ask({ test: { file, title: '' }, timeoutMs: loadTimeoutMs })
    if (outcome !== 'passed') throw new Error(`${file} cannot be loaded in the sandbox: ${message}`)
    this.#worker?.loadedFiles.add(file)
    return titles
  }

  async run(trial: Trial): Promise<Result> {
    // The time that imports take must not count against the test.
    if (this.#worker?.loadedFiles.has(trial.test.file) !== true) await this.load(trial.test.file)
    return this.#ask(trial)
  }

  async stop(): Promise<void> {
    this.#worker?.child.kill('SIGKILL')
    await this.#worker?.ended
    this.#worker = undefined
  }

  async #ask(trial: Trial): Promise<Result> {
    const { child, ended } = (this.#worker ??= this.#start())
    const { promise, resolve } = Promise.withResolvers<Result>()
    // Mocha's own timer never fires in an endless loop.
    const timer = setTimeout(() => resolve(aborted('timeout', 'the worker does not answer')), 1.5 * trial.timeoutMs)
    child.once('message', resolve).send(trial)
    void ended.then((errors) => resolve(aborted('crashed', errors)))
    const result = await promise
    clearTimeout(timer)
    // What is left of such a test would disturb the next.
    if (result.outcome === 'timeout' || result.outcome === 'crashed') await this.stop()
    return result
  }

  #start(): Worker {
    mkdirSync(compileCache, { recursive: true })
    const writable = this.#purpose === 'coverage' ? ['--bind', compileCache, compileCache] : []
    const command = [process.execPath, '--no-warnings', join(import.meta.dirname, 'worker.ts'), ...this.#sources]
    const child = spawn('bwrap', [...machines[this.#machine], ...isolation, ...writable, ...command], {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      env: { ...process.env, NODE_COMPILE_CACHE: compileCache },
    })
    let errors = ''
    child.stderr?.on('data', (chunk: Buffer) => (errors = (errors + chunk.toString()).slice(-maxErrorChars)))
    child.on('error', ({ message }) => (errors += `${message}. Is the package bubblewrap installed?\n`))
    const ended = new Promise<string>((resolve) => child.once('close', () => resolve(errors)))
    return { child, ended, loadedFiles: new Set() }
  }
}
