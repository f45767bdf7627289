// What the commands that put older data into a volume or cluster tell the user about it.

/** A completed Job outlasts the data that it changed. Repeating it unasked could duplicate or overwrite rows. */
export const migrationNote =
  '`shoal deploy` does not repeat a completed migration. If the data is older than one, use `shoal run SERVICE`.'

/** What a passive cluster does not do. `made` is the time of its backup. */
export const rehearsalNote = (made: string): string =>
  `This cluster is a rehearsal of the backup of ${made}. Its containers cannot connect to the outside.\n` +
  'CronJobs, notifications, backups, DNS updates and certificate orders wait for `shoal promote`.'
