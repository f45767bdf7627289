// What the mutation tester and its worker process tell each other.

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
