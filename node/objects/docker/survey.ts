// What a node reports of the data that Docker keeps on it. It has names and paths, and no contents or variables.

/** A folder or file of the node that a container has. */
export interface DockerMount {
  readonly target: string
  /** The path on the node. */
  readonly source: string
  /** Undefined for a bind mount. */
  readonly volume?: string | undefined
  readonly isWritable: boolean
}

/** A container, running or stopped. */
export interface DockerContainer {
  readonly name: string
  /** As Docker Compose has labelled it; empty for other containers. */
  readonly project: string
  /** Also empty for a container of `docker compose run`. */
  readonly service: string
  readonly isRunning: boolean
  readonly mounts: readonly DockerMount[]
}

/** Docker's data on one node. */
export interface DockerSurvey {
  readonly containers: readonly DockerContainer[]
  /** The local volumes that are not empty. */
  readonly volumes: readonly { readonly name: string; readonly folder: string }[]
  /** The folders that are not empty, of those that the containers of the requested project bind. */
  readonly boundFolders: readonly string[]
}

/** One node's answer. */
export interface NodeSurvey {
  readonly node: string
  readonly isGuest: boolean
  readonly survey?: DockerSurvey | undefined
  /** Why there is no survey. */
  readonly failure?: string | undefined
}

/** The size and the age of a folder's contents. */
export interface FolderMeasure {
  /** On disk, so without the holes of sparse files. */
  readonly bytes: number
  /** The latest change time (ctime) in it. Any write, rename or deletion advances it. */
  readonly changedMs: number
}
