// What the copy of a project's existing data into a new volume works with.
import type { Readable, Writable } from 'node:stream'
import type { FolderMeasure } from '../../objects/docker/survey.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'

/** Data that a new volume begins with. */
export interface DataSource {
  readonly claim: string
  /** For messages, such as `./data`. */
  readonly title: string
  /** Absolute. */
  readonly path: string
  /** The node that has the path. Undefined: the computer that runs the command has it. */
  readonly node?: string | undefined
  readonly isFile?: boolean
}

/** The ends of a command in a container. */
export interface ExecStreams {
  readonly stdin: Readable | undefined
  readonly stdout: Writable
  readonly stderr: Writable
  readonly signal: AbortSignal
}

/** The copies that a deployment makes, and how it reaches their sources. */
export interface DataCopies {
  readonly sources: readonly DataSource[]
  /** `HOST:PATH`, for the volume's record. */
  readonly addressOf: (source: DataSource) => string
  /** Throws SHOAL_DATA_IN_USE if a running container can write to the source. */
  readonly checkUnused: (source: DataSource) => Promise<void>
  readonly measure: (source: DataSource) => Promise<FolderMeasure>
  /** Answers the exit status. */
  readonly exec: (pod: Pod, command: readonly string[], streams: ExecStreams) => Promise<number>
  /** Such as `3.4 MB`. */
  readonly sizeText: (bytes: number) => string
}
