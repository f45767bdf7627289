// What the owner of `bench year` may expect: which release runs, and which rows each database has. Pure.

/** Where a database has its files. An `imported` one began in a host folder and is now in a volume. */
export type Storage = 'volume' | 'folder' | 'imported'

/** One state of the compose file. */
export interface Release {
  /** A variable of the web service. No two releases have the same. */
  readonly version: number
  /** A variable of the database service. */
  readonly setting: number
  /** The name of the database service. */
  readonly service: string
  /** The name of the database, and of its volume or folder. */
  readonly database: string
  readonly hasCopy: boolean
  /** The database service's `node.hostname`. */
  readonly pinnedTo?: string | undefined
}

/** The site's answer to a visit. */
export interface Page extends Pick<Release, 'version' | 'setting' | 'database'> {
  readonly rows: readonly number[]
}

/** What a restore must bring back. */
export interface Backup {
  readonly database: string
  readonly storage: Storage | undefined
  readonly rows: ReadonlySet<number>
}

/** Something that must hold does not. */
export class Violation extends Error {}

/** Whether both services of this release have served the page. */
export const shows = (page: Page, { version, setting, database }: Release): boolean =>
  page.version === version && page.setting === setting && page.database === database

/** The owner's expectations. Steps change them, and pages are checked against them. */
export class Model {
  release: Release = { version: 1, setting: 1, service: 'db', database: 'data-1', hasCopy: false }
  /** Every release that the owner has written. */
  readonly releases = [this.release]
  /** By their number in `shoal history`. */
  readonly revisions = new Map<number, Release>()
  /** The databases that the owner has not deleted. */
  readonly storages = new Map<string, Storage>([[this.release.database, 'volume']])
  nodes: readonly string[] = ['peer-1']
  /** The last one for which the command reported success. */
  backup: Backup | undefined
  /** The databases that have been in such a backup. The last backup of each outlasts a run, deleted or not. */
  readonly backedUp = new Set<string>()
  readonly #rows = new Map<string, Set<number>>()

  /** Of the database in use. */
  get storage(): Storage | undefined {
    return this.storages.get(this.release.database)
  }

  /** The version of the next release. */
  get nextVersion(): number {
    return this.releases.length + 1
  }

  /** Records a new release, which is not deployed yet. */
  draft(changes: Partial<Release>): Release {
    const release = { ...this.release, ...changes, version: this.nextVersion }
    this.releases.push(release)
    return release
  }

  /** The owner no longer rolls back to these releases, because their node or data is gone. */
  forgetRevisions(isObsolete: (release: Release) => boolean): void {
    for (const [number, release] of this.revisions) if (isObsolete(release)) this.revisions.delete(number)
  }

  /** The owner gives up all databases but the one in use. */
  forgetOtherDatabases(): void {
    const inUse = this.release.database
    for (const name of this.storages.keys()) if (name !== inUse) this.storages.delete(name)
    this.forgetRevisions(({ database }) => database !== inUse)
  }

  /** The rows that the database in use has acknowledged so far. */
  snapshot(): Backup {
    const { database } = this.release
    return { database, storage: this.storage, rows: new Set(this.#rows.get(database)) }
  }

  /** The owner agrees to lose the rows that are newer than the backup. */
  returnTo({ database, rows }: Backup): void {
    this.#rows.set(database, new Set(rows))
  }

  /** Records an acknowledged row. Returns the earlier ones of that database that the page lacks. */
  acknowledge(row: number, page: Page): readonly number[] {
    const acknowledged = this.#rows.get(page.database) ?? new Set()
    this.#rows.set(page.database, acknowledged.add(row))
    return [...acknowledged.difference(new Set(page.rows))]
  }
}
