// What can go wrong with backups: the place where they are kept, the file itself, and what it is restored into.
import { defineError } from '../base/errors.ts'

export const badPlace = defineError<{ address: string; expected: string }>({
  code: 'SHOAL_BAD_BACKUP_PLACE',
  message: ({ address, expected }) => `${address} is not a valid backup location: expected ${expected}`,
  remedy: 'Specify an existing folder, such as /mnt/nas/backups, or a bucket, such as s3://backups/home.',
  exitStatus: 2,
})

export const noBucketAccess = defineError<{ address: string; reason: string }>({
  code: 'SHOAL_NO_BUCKET_ACCESS',
  message: ({ address, reason }) => `no usable credentials for ${address}: ${reason}`,
  remedy: 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or set AWS_SHARED_CREDENTIALS_FILE to a credentials file.',
  exitStatus: 2,
})

export const placeFailed = defineError<{ address: string; doing: string; reason: string }>({
  code: 'SHOAL_BACKUP_PLACE_FAILED',
  message: ({ address, doing, reason }) => `cannot ${doing} in ${address}: ${reason}`,
  remedy: 'Fix the cause and try again. No existing file was replaced by an incomplete one.',
})

/**
 * Reaches people as the cause of SHOAL_BACKUP_PLACE_FAILED. `code` is that of S3, or empty; `isPassing`: it may go well
 * the next time.
 */
export const placeRefused = defineError<{ reason: string; code: string; isPassing: boolean }>({
  code: 'SHOAL_BACKUP_PLACE_REFUSED',
  message: ({ reason }) => reason,
  remedy: 'Check that the folder or bucket is accessible, then try again.',
})

export const notABackup = defineError<{ reason: string }>({
  code: 'SHOAL_NOT_A_BACKUP',
  message: ({ reason }) => `not a cluster backup: ${reason}`,
  remedy: 'Specify a file created by `shoal backup`. Nothing was changed.',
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
  remedy: 'Nothing was changed. Copy the file again from its source, or use another backup.',
})

export const backupSealed = defineError<Record<string, never>>({
  code: 'SHOAL_BACKUP_SEALED',
  message: () => 'the backup is encrypted with a passphrase',
  remedy: 'Enter the passphrase at the prompt, or use --passphrase-file.',
  exitStatus: 2,
})

export const wrongPassphrase = defineError<Record<string, never>>({
  code: 'SHOAL_WRONG_PASSPHRASE',
  message: () => 'wrong passphrase for this backup',
  remedy: 'Use the passphrase that the backup was created with. It cannot be read without it. Nothing was changed.',
})

export const badPassphrase = defineError<{ least: number }>({
  code: 'SHOAL_BAD_PASSPHRASE',
  message: ({ least }) => `the passphrase must have at least ${least} characters`,
  remedy: 'Choose a longer one, such as four random words. Anyone who has the file can make unlimited guesses.',
  exitStatus: 2,
})

export const badSchedule = defineError<{ given: string; expected: string }>({
  code: 'SHOAL_BAD_SCHEDULE',
  message: ({ given, expected }) => `${given}: expected ${expected}`,
  remedy:
    'Set the schedule again, for example `shoal backup s3://backups/home --every 6h --keep 30`. Nothing was changed.',
  exitStatus: 2,
})

export const noPolicy = defineError<Record<string, never>>({
  code: 'SHOAL_NO_BACKUP_POLICY',
  message: () => 'this cluster has no backup policy',
  remedy: 'Create one, for example with `shoal backup s3://backups/home --every 1d --volumes`. Nothing was changed.',
})

export const policyTooEarly = defineError<{ what: string }>({
  code: 'SHOAL_BACKUP_POLICY_TOO_EARLY',
  message: ({ what }) => `${what} is not available while a node runs an older Shoal`,
  remedy:
    'Upgrade all nodes with `shoal upgrade`. Until then, repeat the command that set the schedule to back up now.',
})

export const backupUnfinished = defineError<{ what: string }>({
  code: 'SHOAL_BACKUP_UNFINISHED',
  message: ({ what }) => what,
  remedy:
    'Fix the cause, then run `shoal backup --now`. `shoal backups policy` shows the settings and the last result.',
})

export const notAVolumeArchive = defineError<{ claim: string; place: string }>({
  code: 'SHOAL_NO_VOLUME_ARCHIVE',
  message: ({ claim, place }) => `there is no archive of the volume of ${claim} in ${place}`,
  remedy: 'Specify a file created by `shoal volume backup`, of this volume or another. Nothing was changed.',
  exitStatus: 2,
})

export const backupTooLarge = defineError<{ mebibytes: number }>({
  code: 'SHOAL_BACKUP_TOO_LARGE',
  message: ({ mebibytes }) => `the backup exceeds the limit of ${mebibytes} MiB of objects per restore`,
  remedy: 'Nothing was changed. Restore one namespace at a time with --namespace.',
})

export const backupSetBack = defineError<{ newest: string; ahead: readonly string[] }>({
  code: 'SHOAL_BACKUP_SET_BACK',
  message: ({ newest, ahead }) =>
    `the newest backup, ${newest}, was made after a rollback to a snapshot, and lacks data of ${ahead.join(' and ')}`,
  remedy: 'Nothing was changed. Name the file that you want, or choose it with --at.',
  exitStatus: 2,
})

export const keysElsewhere = defineError<{ holders: readonly string[] }>({
  code: 'SHOAL_KEYS_ELSEWHERE',
  message: ({ holders }) =>
    `this node is not a voter, so it cannot decrypt the cluster's keys; these nodes can: ${holders.join(', ')}`,
  remedy: 'Run the command on a voter, or omit --keys.',
})

export const secretsClosed = defineError<{ cluster: string; secrets: number; first: string }>({
  code: 'SHOAL_SECRETS_CLOSED',
  message: ({ cluster, secrets, first }) =>
    `${secrets} Secrets in the backup, such as ${first}, can be decrypted only with the keys that cluster ${cluster} had at the time`,
  remedy: 'Nothing was changed. Use a backup created with --seal, or restore everything else with --without-secrets.',
})

export const badSelector = defineError<{ selector: string; why: string }>({
  code: 'SHOAL_BAD_SELECTOR',
  message: ({ selector, why }) => `invalid selector ${selector}: ${why}`,
  remedy: 'Use a label selector as in kubectl, such as app=web. Nothing was changed.',
  exitStatus: 2,
})

export const restoreBrokeOff = defineError<{ done: number; all: number; reason: string }>({
  code: 'SHOAL_RESTORE_BROKE_OFF',
  message: ({ done, all, reason }) => `the restore stopped after ${done} of ${all} objects: ${reason}`,
  remedy: 'Fix the cause, then restore the same file again to resume.',
})

export const noKeysInside = defineError<Record<string, never>>({
  code: 'SHOAL_NO_KEYS_INSIDE',
  message: () => "the backup does not contain the cluster's keys",
  remedy: 'Nothing was changed. Use a backup created with --keys, or omit --keys and create new kubeconfigs.',
})

export const volumesTooEarly = defineError<{ level: number; needed: number }>({
  code: 'SHOAL_VOLUMES_TOO_EARLY',
  message: ({ level, needed }) =>
    `volume backups need feature level ${needed}, and this cluster has ${level}: a node runs an older Shoal`,
  remedy: 'Upgrade all nodes with `shoal upgrade`, then try again.',
})

export const badExclusion = defineError<{ pattern: string }>({
  code: 'SHOAL_BAD_EXCLUSION',
  message: ({ pattern }) => `--exclude ${pattern}: expected NAMESPACE/CLAIM[/PATH], /HOST/PATH or a file name`,
  remedy: 'The only wildcards are * and ?, which match within a name. Escape a bracket with a backslash.',
  exitStatus: 2,
})

export const badReplacement = defineError<{ given: string }>({
  code: 'SHOAL_BAD_NODE_REPLACEMENT',
  message: ({ given }) => `--node ${given}: expected OLD=NEW, where only NEW is a node of this cluster`,
  remedy: '`shoal status` lists the nodes. Remove a lost node with `shoal peer remove` first. Nothing was changed.',
  exitStatus: 2,
})

export const scheduleChanged = defineError<Record<string, never>>({
  code: 'SHOAL_SCHEDULE_CHANGED',
  message: () => 'the schedule was changed while a backup was running',
  remedy: 'No action is needed. The next backup uses the new schedule.',
})

export const keyClosed = defineError<{ secret: string }>({
  code: 'SHOAL_VOLUME_KEY_CLOSED',
  message: ({ secret }) =>
    `the key for its copies, the Secret kube-system/${secret}, cannot be decrypted in this cluster`,
  remedy: 'Use a backup created with --seal.',
})

export const dataMissing = defineError<{ claims: number; first: string; reason: string }>({
  code: 'SHOAL_VOLUME_DATA_MISSING',
  message: ({ claims, first, reason }) =>
    `the data of ${first}${claims === 1 ? '' : ` and ${claims - 1} more`} was not found: ${reason}`,
  remedy:
    'Nothing was changed. Restore from the location that has the `volumes` folder next to the backup, ' +
    'or use --without-volumes to start those volumes empty.',
})

export const folderNotConnected = defineError<{ address: string }>({
  code: 'SHOAL_FOLDER_NOT_CONNECTED',
  message: ({ address }) =>
    `${address} can be reached only while \`shoal backup\` or \`shoal restore\` runs on that machine`,
  remedy: 'Run the same command there again, and let it finish.',
})
