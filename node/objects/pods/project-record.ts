// The stored record of a project of `shoal deploy`: where it came from, and which revisions it has. It is a ConfigMap
// in the project's namespace and holds no confidential value, so everybody who may view the namespace can read the
// history. Pure.

/**
 * The name of the ConfigMap. It lacks the project's labels, since a deployment prunes unknown objects that have them.
 */
export const recordName = 'shoal-project'
/** The key of the record's JSON text in the ConfigMap. */
export const recordKey = 'project.json'

/** A place in a Git repository. */
export interface RepositoryPlace {
  /** Such as `github.com/you/shop`, without credentials. A repository without remotes has `HOSTNAME:PATH`. */
  readonly remotes: readonly string[]
  /** The project's folder, relative to the top of the work tree. */
  readonly path: string
}

/** Where a project came from: an image without its tag, or a folder as `HOSTNAME:PATH`. */
export type ProjectOrigin =
  | { readonly image: string }
  | { readonly folder: string; readonly repository?: RepositoryPlace | undefined }

/** The flags that decide what is deployed from an origin. Paths are relative to the project's folder. */
export interface ProjectSettings {
  /** The compose files that were read, whether `-f` named them or not. */
  readonly files: readonly string[]
  readonly envFiles: readonly string[]
  /** The names given with `-e`, without their values. */
  readonly variables: readonly string[]
}

/** What a deployment was made from. */
export interface ProjectSource {
  readonly origin: ProjectOrigin
  readonly settings: ProjectSettings
}

/** One successful deployment or rollback. */
export interface RevisionSummary {
  readonly number: number
  /** RFC 3339, by the clock of the machine that deployed. */
  readonly time: string
  readonly user: string
  /** Such as `deploy web` or `rollback to 3`. */
  readonly description: string
  /** The Git commit that was checked out. */
  readonly commit?: string | undefined
  readonly source?: ProjectSource | undefined
  /** The image of each service. The cluster keeps uploaded images for as long as an object names them. */
  readonly images: Readonly<Record<string, string>>
  /** The images of init containers, named for the same reason. */
  readonly initImages: readonly string[]
  /** The ConfigMaps and Secrets that it needs, such as `secret/web-env-1a2b3c4d5e`. They are not pruned. */
  readonly files: readonly string[]
  /** By service, the names of the variables and secrets that differ from the revision before, if any are known to. */
  readonly changedSettings?: Readonly<Record<string, readonly string[]>> | undefined
  /** Equal for revisions with equal objects. */
  readonly digest: string
}

/** The content of the ConfigMap. */
export interface ProjectRecord {
  readonly version: 1
  /** Of what runs now. It outlasts `shoal undeploy` if volumes do. */
  readonly source?: ProjectSource | undefined
  /** Oldest first. The last one is the current one. */
  readonly revisions: readonly RevisionSummary[]
}

/** The record of a project that has none stored. */
export const emptyRecord: ProjectRecord = { version: 1, revisions: [] }

/** The record in a ConfigMap; undefined if it is damaged or of a later version. */
export function parseRecord(configMap: {
  readonly data?: Readonly<Record<string, string | undefined>> | undefined
}): ProjectRecord | undefined {
  try {
    const record: ProjectRecord | null = JSON.parse(configMap.data?.[recordKey] ?? '')
    return record?.version === 1 && Array.isArray(record.revisions) ? record : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** An origin for people. */
export function originText(origin: ProjectOrigin): string {
  if ('image' in origin) return `the image ${origin.image}`
  if (origin.repository === undefined) return origin.folder
  const { remotes, path } = origin.repository
  return [remotes[0], path].filter((part) => part !== '').join('/')
}

/** A reference to an image, shortened for a table. */
export const shortImage = (image: string): string =>
  image.replace(/^shoal\.internal\/[^@]*/, 'built').replace(/@sha256:(\w{8})\w*$/, '@$1')
