// What a backup of a cluster consists of: a head that anybody can read, and entries. docs/internals/backup.md describes
// the file.
import type { JsonObject } from '../../objects/json.ts'
import type { Copy } from '../../copies/api.ts'
import type { BackupImages } from './images.ts'

/**
 * The newest format; this version reads every earlier one. A backup without volumes is written in the first, which all
 * releases read.
 */
export const formatVersion = 3
/** For a backup with volumes, unless its key has the low memory cost, which needs the third. */
export const volumesVersion = 2
export const firstVersion = 1

/** The first line, up to the version. */
export const signature = 'shoal-backup '

/** How a passphrase became the key. */
export interface Seal {
  readonly salt: string
  /** The logarithm of scrypt's N. */
  readonly cost: number
}

/** The second line, which also says of which state the file is. */
export interface BackupHead {
  readonly cluster: string
  readonly revision: number
  readonly objects: number
  readonly made: string
  /** When the newest thing in it was written: long before, if the peer had no majority in reach. */
  readonly newest: string
  /** When the cluster's latest backups were taken, with this one. Absent if the cluster has not recorded it. */
  readonly history?: readonly string[]
  /** The last backup before each of these times has data that this one lacks, because of a rollback. */
  readonly rollbacks?: readonly string[]
  readonly seal?: Seal
  /** Of a backup with volumes: how many it has, and how many it lacks. */
  readonly volumes?: { readonly saved: number; readonly lacking: number }
  /** Of a backup with volumes: how many other volumes, host folders and images a restore would miss, if any. */
  readonly leftOut?: number
  /** How many it has and lacks of the images that no registry has, if its objects name any. */
  readonly images?: { readonly saved: number; readonly lacking: number }
}

/** The data of a claim or host folder. It lies beside the file, in a repository of restic. */
export interface BackupVolume {
  /** `namespace/name`, or `namespace/node:/path` for a host folder (`folderIn`). */
  readonly claim: string
  /** With `lack` it is an earlier one, if there was any. */
  readonly copy?: Omit<Copy, 'holder'> | undefined
  /** Why no copy was made for this backup. */
  readonly lack?: string | undefined
  /** The files that the copy leaves out (objects/volumes/exclusions.ts). */
  readonly exclude?: readonly string[] | undefined
}

/** An object, by its key in the state. */
export interface BackupEntry {
  readonly key: string
  readonly revision: number
  /** As it is stored: JSON, or the bytes of a Secret that is encrypted under the cluster's data key. */
  readonly value: Uint8Array
  readonly isEncrypted: boolean
}

/** The cluster's keys, PEM and base64. Only in a sealed file. */
export interface BackupKeys {
  readonly authority: { readonly certificate: string; readonly privateKey: string }
  readonly token: { readonly keyId: string; readonly publicKey: string; readonly privateKey: string }
  /** Under which Secrets are encrypted, in the state and in files that are not sealed; the present one first. */
  readonly data: readonly string[]
}

/** An entry as it is read again: one of the two is there. Both are read anew each time that somebody asks for them. */
export interface ReadEntry {
  readonly key: string
  readonly revision: number
  readonly object: JsonObject | undefined
  readonly encrypted: Uint8Array | undefined
  /** Its line in the file. */
  readonly text: string
}

/** All of a file. */
export interface Backup {
  readonly head: BackupHead
  readonly entries: readonly ReadEntry[]
  readonly keys: BackupKeys | undefined
  readonly volumes: readonly BackupVolume[]
  /** The claims and host folders that were excluded, and the host folders that are no data. */
  readonly omitted?: readonly string[] | undefined
  readonly images?: BackupImages | undefined
}
