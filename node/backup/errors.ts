// What can go wrong with backups: the place where they are kept, the file itself, and what it is restored into.
import { defineError } from '../base/errors.ts'

export const badPlace = defineError<{ address: string; expected: string }>({
  code: 'SHOAL_BAD_BACKUP_PLACE',
  message: ({ address, expected }) => `${address} is no place for backups: expected ${expected}`,
  remedy:
    'Name a folder that exists, as in /mnt/nas/backups, or a bucket, as in s3://backups/home. `shoal backup --help` shows both.',
  exitStatus: 2,
})

export const noBucketAccess = defineError<{ address: string; reason: string }>({
  code: 'SHOAL_NO_BUCKET_ACCESS',
  message: ({ address, reason }) => `nothing opens ${address}: ${reason}`,
  remedy:
    'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or name a file that has them in AWS_SHARED_CREDENTIALS_FILE.',
  exitStatus: 2,
})

export const placeFailed = defineError<{ address: string; doing: string; reason: string }>({
  code: 'SHOAL_BACKUP_PLACE_FAILED',
  message: ({ address, doing, reason }) => `cannot ${doing} in ${address}: ${reason}`,
  remedy: 'What was there before is untouched, and nothing half-written took its place. Mend the cause and try again.',
})

/**
 * Reaches people as the cause of SHOAL_BACKUP_PLACE_FAILED. `code` is that of S3, or empty; `isPassing`: it may go well
 * the next time.
 */
export const placeRefused = defineError<{ reason: string; code: string; isPassing: boolean }>({
  code: 'SHOAL_BACKUP_PLACE_REFUSED',
  message: ({ reason }) => reason,
  remedy: 'The folder or bucket did not do what it was asked. Mend the cause and try again.',
})

export const notABackup = defineError<{ reason: string }>({
  code: 'SHOAL_NOT_A_BACKUP',
  message: ({ reason }) => `this is no backup of a cluster: ${reason}`,
  remedy: 'Name a file that `shoal backup` has written. Nothing was changed.',
  exitStatus: 2,
})

export const backupTooNew = defineError<{ version: number; known: number }>({
  code: 'SHOAL_BACKUP_TOO_NEW',
  message: ({ version, known }) =>
    `the backup has format ${version}, and this version of Shoal reads formats up to ${known}`,
  remedy: 'Restore it with the version that wrote it, or a later one. Nothing was changed.',
})

export const backupDamaged = defineError<{ found: string }>({
  code: 'SHOAL_BACKUP_DAMAGED',
  message: ({ found }) => `the backup is damaged: ${found}`,
  remedy: 'Nothing was changed. Copy the file again from where it was made, or take another one.',
})

export const backupSealed = defineError<Record<string, never>>({
  code: 'SHOAL_BACKUP_SEALED',
  message: () => 'the backup is sealed by a passphrase',
  remedy: 'Type it when you are asked, or name a file that has it with --passphrase-file.',
  exitStatus: 2,
})

export const wrongPassphrase = defineError<Record<string, never>>({
  code: 'SHOAL_WRONG_PASSPHRASE',
  message: () => 'the passphrase does not open the backup',
  remedy: 'Try again with the one by which it was sealed. Without it nobody can read the file. Nothing was changed.',
})

export const badPassphrase = defineError<{ least: number }>({
  code: 'SHOAL_BAD_PASSPHRASE',
  message: ({ least }) => `a passphrase has ${least} characters or more`,
  remedy: 'Whoever finds the file can try as many as they like: take four words, for example.',
  exitStatus: 2,
})

export const badSchedule = defineError<{ given: string; expected: string }>({
  code: 'SHOAL_BAD_SCHEDULE',
  message: ({ given, expected }) => `${given}: expected ${expected}`,
  remedy: 'Set it anew, as in `shoal backup s3://backups/home --every 6h --keep 30`. Nothing was changed.',
  exitStatus: 2,
})

export const notAVolumeArchive = defineError<{ claim: string; place: string }>({
  code: 'SHOAL_NO_VOLUME_ARCHIVE',
  message: ({ claim, place }) => `there is no archive of the volume of ${claim} in ${place}`,
  remedy:
    'Name a file that `shoal volume backup` has written; one of another claim may be named, too. Nothing was changed.',
  exitStatus: 2,
})

export const backupTooLarge = defineError<{ mebibytes: number }>({
  code: 'SHOAL_BACKUP_TOO_LARGE',
  message: ({ mebibytes }) => `the backup has more than ${mebibytes} MiB of objects, which is too much at a time`,
  remedy: 'Nothing was changed. Restore one namespace after the other, with --namespace.',
})

export const keysElsewhere = defineError<{ holders: readonly string[] }>({
  code: 'SHOAL_KEYS_ELSEWHERE',
  message: ({ holders }) =>
    `this peer does not vote, and so cannot open the cluster's keys; these can: ${holders.join(', ')}`,
  remedy: 'Run the command on one of them, or leave out --keys.',
})

export const secretsClosed = defineError<{ cluster: string; secrets: number; first: string }>({
  code: 'SHOAL_SECRETS_CLOSED',
  message: ({ cluster, secrets, first }) =>
    `${secrets} Secrets of the backup, such as ${first}, open only by the keys that the cluster ${cluster} had then`,
  remedy:
    'Nothing was changed. Take a backup that was sealed by a passphrase, or restore the rest with --without-secrets.',
})

export const badSelector = defineError<{ selector: string; why: string }>({
  code: 'SHOAL_BAD_SELECTOR',
  message: ({ selector, why }) => `${selector} selects nothing: ${why}`,
  remedy: 'Write it as for kubectl, such as app=web. Nothing was changed.',
  exitStatus: 2,
})

export const restoreBrokeOff = defineError<{ done: number; all: number; reason: string }>({
  code: 'SHOAL_RESTORE_BROKE_OFF',
  message: ({ done, all, reason }) => `the restore ended after ${done} of ${all} objects: ${reason}`,
  remedy: 'Mend the cause, and restore the same file again: it goes on where it was.',
})

export const noKeysInside = defineError<Record<string, never>>({
  code: 'SHOAL_NO_KEYS_INSIDE',
  message: () => 'the backup has no keys of a cluster',
  remedy:
    'Nothing was changed. Leave out --keys, and make new kubeconfigs; or take a backup that was made with --keys.',
})

export const volumesTooEarly = defineError<{ level: number; needed: number }>({
  code: 'SHOAL_VOLUMES_TOO_EARLY',
  message: ({ level, needed }) =>
    `backups of volumes need feature level ${needed}, and this cluster has ${level}: a machine of it runs an older Shoal`,
  remedy: 'Upgrade all machines with `shoal upgrade`, and try again.',
})

export const scheduleChanged = defineError<Record<string, never>>({
  code: 'SHOAL_SCHEDULE_CHANGED',
  message: () => 'the schedule was changed while a backup waited for its volumes',
  remedy: 'Nothing: the next backup follows the new schedule.',
})

export const keyClosed = defineError<{ secret: string }>({
  code: 'SHOAL_VOLUME_KEY_CLOSED',
  message: ({ secret }) => `the key of its copies is the Secret kube-system/${secret}, which does not open here`,
  remedy: 'Take a backup that was sealed by a passphrase.',
})

export const dataMissing = defineError<{ claims: number; first: string; reason: string }>({
  code: 'SHOAL_VOLUME_DATA_MISSING',
  message: ({ claims, first, reason }) =>
    `the data of ${first}${claims === 1 ? '' : ` and ${claims - 1} more`} is not found: ${reason}`,
  remedy:
    'Nothing was changed. Restore from the folder or bucket that has the folder `volumes` beside the backup, or let such claims begin empty with --without-volumes.',
})

export const folderNotConnected = defineError<{ address: string }>({
  code: 'SHOAL_FOLDER_NOT_CONNECTED',
  message: ({ address }) =>
    `${address} can be reached only while \`shoal backup\` or \`shoal restore\` runs on that machine`,
  remedy: 'Run the same command there again, and leave it running until it ends.',
})
