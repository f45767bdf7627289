// What the mutation tester and its worker process tell each other.

/** What the worker sees of this machine. `empty` is for tests that install and remove system files. */
export type Machine = 'readOnly' | 'empty'

/** Files are named by glob patterns. */
export interface Area {
  readonly name: string
  /** Names of functions may follow a file, if only those are guards. `[NAME]:TEXT` selects code with that text. */
  readonly sources: readonly string[]
  readonly tests: readonly string[]
  readonly machine?: Machine
}

/** One test by its full title, or all tests of a file. */
export interface TestName {
  readonly file: string
  readonly title?: string | undefined
}

/** A run of a test, with one mutant or none. */
export interface Trial {
  readonly test: TestName
  readonly mutant?: string | undefined
  readonly timeoutMs: number
}

/** How a trial ended. */
export interface Result {
  /** `crashed`: an exception that nothing caught, or the end of the process. */
  readonly outcome: 'passed' | 'failed' | 'timeout' | 'crashed'
  readonly message: string
  readonly ms: number
  /** The mutants that would have changed the run. */
  readonly covered: readonly string[]
  /** The full titles of all tests in the file. */
  readonly titles: readonly string[]
}

/** Runs trials, one at a time. */
export interface TrialRunner {
  run(trial: Trial): Promise<Result>
  /** The next trial gets a new process. */
  stop(): Promise<void>
}
