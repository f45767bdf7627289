// Declares the flags that set or run the backup policy. The table of guarded commands has its `--dry-run`.
import type { FlagTable } from '../flag-table.ts'

const settings = [
  ...['--at', '--no-at', '--time-zone', '--keep-daily', '--keep-weekly', '--keep-monthly', '--keep-yearly'],
  ...['--keep-removed', '--no-seal', '--no-volumes', '--no-host-folders', '--no-exclude', '--no-allow-live'],
  '--no-trial-start',
]
const olderSettings = ['--every', '--keep', '--seal', '--volumes', '--host-folders', '--exclude', '--allow-live']
const ofPolicy = [...settings, ...olderSettings, '--trial-start', '--passphrase-file', '--to']

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  ordinary: {
    'sets a field of the stored policy, which backup-policy.test.ts reads back': [
      ...settings.map((flag) => `backup ${flag}`),
      ...ofPolicy.map((flag) => `backups policy ${flag}`),
    ],
    'adds a backup': ['backup --now'],
    'confirms a folder, as for `shoal backup`': ['backups policy --on-peers'],
    'changes only how the result is printed': ['backups policy --json'],
  },
}
