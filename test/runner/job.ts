// What the test runner runs: a job is one command, such as mocha on the file of one cluster, with what it needs of the
// machine.

/** One command of a test run. */
export interface Job {
  readonly name: string
  /** For sh, in the project's folder. */
  readonly command: string
  /**
   * The cores that it keeps busy, on average; jobs run side by side while their sum fits the machine. A job with 0 only
   * computes and has no time limit inside: it runs at the lowest priority, in the time that others leave.
   */
  readonly cores: number
  /** Jobs that must have passed before it starts. They are run even if nobody asked for them. */
  readonly after?: readonly string[]
  /** Jobs that name the same lock run one after the other. */
  readonly lock?: string
  /** For a job that may take longer than an hour. */
  readonly timeoutMs?: number
  /** Why it cannot run on this machine, or for this user. */
  readonly obstacle?: string | undefined
}

/** A job that a run has left out. */
export interface NotRun {
  readonly name: string
  readonly reason: string
}

/** How a job ended. */
export interface Outcome {
  readonly job: Job
  readonly passed: boolean
  readonly seconds: number
  readonly output: string
}
