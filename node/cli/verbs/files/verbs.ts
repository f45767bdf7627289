// The verbs that list backups, and list or extract the files of a backup or a volume copy. Those for backups begin with
// `backups`, since any word after `shoal backup` is the name of a file to write.
import { passphraseFlag } from '../../passphrase.ts'
import { targetFlags } from '../../remote/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'

const times = 'up to this time, such as 2d, 14:05 or 2026-01-31 (default: the newest)'
const backupFlags = [['--at <time>', `use the last backup ${times}`], passphraseFlag] as const
const copyFlags = [
  ['--at <time>', `use the last copy ${times}`],
  ['--from <id>', 'use this copy, which `shoal volume copies` lists'],
  ...targetFlags,
] as const
const listFlags = [
  ['-r, --recursive', 'also list the contents of subfolders'],
  ['--json', 'print one JSON object per line'],
] as const

const backupDetails =
  'The source is a folder, a bucket or one backup file. A path begins with PROJECT/VOLUME, NAMESPACE/CLAIM or a host ' +
  'folder. Needs restic on this machine, but no cluster.'
const copyDetails = 'Paths are relative to the volume. Needs restic on this machine. The volume is not changed.'

const actions = () => import('./actions.ts')
const inBackups = () => import('./in-backups.ts')
const inCopies = () => import('./in-copies.ts')

/** `shoal backups …`. */
export const backupsVerbs: readonly Verb[] = [
  defineVerb({
    usage: 'backups list <location>',
    summary: 'list the backups in a folder or bucket',
    flags: [jsonFlag],
    examples: ['shoal backups list s3://backups/home'],
    run: async (context, [location], flags) => (await inBackups()).listBackups(context, location, flags),
  }),
  defineVerb({
    usage: 'backups files <source> [path]',
    summary: "list a backup's volumes and host folders, or the files in one",
    details: backupDetails,
    flags: [...listFlags, ...backupFlags],
    examples: [
      'shoal backups files s3://backups/home',
      'shoal backups files s3://backups/home shop/data/photos --at 2d',
    ],
    run: async (context, [source, path], flags) => {
      const { openBackup, selectInBackup, volumeLines } = await inBackups()
      const opened = await openBackup(context, source, flags)
      if (path !== undefined)
        return (await actions()).listFiles(context, await selectInBackup(context, opened, path), flags)
      for (const line of volumeLines(opened.backup, flags)) context.out(line)
      return 0
    },
  }),
  defineVerb({
    usage: 'backups extract <source> <path> [folder]',
    summary: 'extract a file or folder from a backup into a local folder (default: the current one)',
    details: backupDetails,
    flags: backupFlags,
    examples: ['shoal backups extract s3://backups/home /srv/uploads/cat.jpg --at 2d'],
    run: async (context, [source, path, folder = '.'], flags) => {
      const { openBackup, selectInBackup } = await inBackups()
      const selection = await selectInBackup(context, await openBackup(context, source, flags), path)
      return (await actions()).extractFiles(context, selection, folder)
    },
  }),
  defineVerb({
    usage: 'backups restic-env <source> <path>',
    summary: 'print the repository, password and snapshot of a volume or host folder, for plain restic',
    flags: backupFlags,
    examples: ['shoal backups restic-env s3://backups/home shop/data'],
    run: async (context, [source, path], flags) => {
      const { openBackup, resticEnvironment, selectInBackup } = await inBackups()
      const opened = await openBackup(context, source, flags)
      const selection = await selectInBackup(context, opened, path)
      for (const line of await resticEnvironment(context, opened.place, selection)) context.out(line)
      return 0
    },
  }),
]

/** `shoal volume files` and `extract`. */
export const copyFilesVerbs: readonly Verb[] = [
  defineVerb({
    usage: 'volume files <volume> [path]',
    summary: 'list the files in a copy of a volume',
    details: copyDetails,
    flags: [...listFlags, ...copyFlags],
    examples: ['shoal volume files shop/data photos --at 1h'],
    run: async (context, [claim, path = ''], flags) => {
      const selection = await (await inCopies()).selectInCopy(context, flags, claim, path)
      return (await actions()).listFiles(context, selection, flags)
    },
  }),
  defineVerb({
    usage: 'volume extract <volume> <path> [folder]',
    summary: 'extract a file or folder from a copy into a local folder (default: the current one)',
    details: copyDetails,
    flags: copyFlags,
    examples: ['shoal volume extract shop/data photos/cat.jpg --at 1h'],
    run: async (context, [claim, path, folder = '.'], flags) => {
      const selection = await (await inCopies()).selectInCopy(context, flags, claim, path)
      return (await actions()).extractFiles(context, selection, folder)
    },
  }),
]
