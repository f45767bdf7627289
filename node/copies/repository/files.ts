// Where the files of restic's repositories are kept: a folder of this machine, a place of backups, or another peer.
// Whoever keeps them has no key and understands nothing of them.
import type { Readable } from 'node:stream'

/** The folders of a repository. Source: restic's design document, "Repository Layout". */
export const fileKinds = ['data', 'index', 'keys', 'snapshots', 'locks'] as const

/** A folder of a repository. */
export type FileKind = (typeof fileKinds)[number]

/** A file of a repository. But for `config`, its name is the SHA-256 of its content. */
export type FileName =
  | { readonly kind: FileKind; readonly name: string }
  | { readonly kind: 'config'; readonly name: '' }

/** The file without which a repository does not exist. */
export const configFile: FileName = { kind: 'config', name: '' }

/** A file as a listing shows it; the fields are those of restic's REST protocol. */
export interface ListedFile {
  readonly name: string
  readonly size: number
}

/** The bytes from `start` to `end`, both included. */
export interface ByteRange {
  readonly start: number
  readonly end: number
}

/** The repositories of one holder. */
export interface RepositoryFiles {
  /** Their names. */
  repositories(): Promise<readonly string[]>
  /** None for a repository that is not there. */
  list(repository: string, kind: FileKind): Promise<readonly ListedFile[]>
  /** Undefined for a file that is not there. */
  size(repository: string, file: FileName): Promise<number | undefined>
  /** Undefined for a file that is not there. */
  read(repository: string, file: FileName, range?: ByteRange): Promise<Readable | undefined>
  /** Saves a file for good, whole or not at all. What `content` throws is thrown again. */
  save(repository: string, file: FileName, content: AsyncIterable<Uint8Array>, sizeBytes: number): Promise<void>
  /** Also when it is gone already. */
  remove(repository: string, file: FileName): Promise<void>
  /** Removes a whole repository. */
  removeAll(repository: string): Promise<void>
  /** Copies data and index into another repository without transferring them. Only backup locations can. */
  copyData?(from: string, to: string, signal: AbortSignal): Promise<void>
}

/**
 * Where a file lies within its repository, as restic itself lays it out: so restic alone can read a holder's folder or
 * the bucket.
 */
export function pathOf({ kind, name }: FileName): string {
  if (kind === 'config') return kind
  return kind === 'data' ? `${kind}/${name.slice(0, 2)}/${name}` : `${kind}/${name}`
}
