// The commands that go back to an earlier state, and what each is for. They are easy to confuse, so each names the
// others in its help, and in the errors that somebody meets who needs another one. Pure.
import { ShoalError } from '../base/errors.ts'
import { requestRefused } from './errors.ts'

/** What somebody wants, and the command for it. */
export const waysBack = {
  rollback: ["To return to a project's previous images and settings", 'shoal rollback'],
  undo: ['To bring back a deleted project, volume or other object', 'shoal undo'],
  cluster: ['To rebuild a lost cluster from a backup', 'shoal restore LOCATION'],
  project: [
    'To return a project and its data to a backup',
    'shoal restore LOCATION --namespace PROJECT --replace-data',
  ],
  savedFile: ['To get a file from a backup', 'shoal backups extract LOCATION PATH'],
  copiedFile: ["To get a file from a volume's copy", 'shoal volume extract PROJECT/VOLUME PATH'],
  copy: ['To return a volume to a copy, or to data that was set aside', 'shoal volume recover PROJECT/VOLUME'],
  archive: ['To fill a volume from a file of `shoal volume backup`', 'shoal volume restore PROJECT/VOLUME FILE'],
  revert: ['To take back a `shoal volume restore`', 'shoal volume revert PROJECT/VOLUME'],
  quorum: ['To continue after most nodes are permanently lost', 'shoal recover'],
} as const satisfies Record<string, readonly [purpose: string, command: string]>

type Ways = readonly (keyof typeof waysBack)[]

/** For each command, the errors that may mean that it is the wrong one, with the ways that fit then. */
export const mistakes: Readonly<Record<string, Readonly<Record<`SHOAL_${string}`, Ways>>>> = {
  rollback: {
    SHOAL_BAD_ARGUMENT: ['project', 'copy', 'undo'],
    SHOAL_NO_SUCH_REVISION: ['project', 'undo'],
    SHOAL_NOT_DEPLOYED: ['undo', 'cluster'],
  },
  undo: {
    SHOAL_NO_SUCH_CHANGE: ['rollback', 'project'],
    SHOAL_NO_SUCH_KIND: ['rollback', 'project', 'copy', 'revert'],
    SHOAL_NOTHING_CHANGED: ['rollback', 'project', 'savedFile'],
    SHOAL_NO_JOURNAL: ['rollback', 'project'],
  },
  restore: {
    SHOAL_NOT_A_BACKUP: ['archive', 'copy', 'undo'],
    SHOAL_BACKUP_PLACE_FAILED: ['project', 'rollback', 'undo', 'copy', 'savedFile'],
    SHOAL_NO_AGREEMENT: ['quorum'],
  },
  'backups extract': {
    SHOAL_NOT_A_BACKUP: ['copiedFile', 'archive'],
    SHOAL_BACKUP_PLACE_FAILED: ['copiedFile'],
    SHOAL_NO_SUCH_SAVED_FILE: ['copiedFile'],
  },
  'volume extract': { SHOAL_BAD_ARGUMENT: ['savedFile'], SHOAL_NO_SUCH_SAVED_FILE: ['savedFile'] },
  'volume recover': {
    SHOAL_NO_SUCH_COPY: ['project', 'archive', 'revert'],
    SHOAL_NO_SUCH_CLAIM: ['undo'],
    SHOAL_BAD_ARGUMENT: ['project', 'quorum'],
  },
  'volume restore': {
    SHOAL_NO_VOLUME_ARCHIVE: ['project', 'savedFile', 'copy'],
    SHOAL_BACKUP_PLACE_FAILED: ['copy'],
    SHOAL_OTHER_PEER_FAILED: ['project', 'copy'],
    SHOAL_NO_SUCH_CLAIM: ['undo'],
    SHOAL_BAD_ARGUMENT: ['project'],
  },
  'volume revert': {
    SHOAL_OTHER_PEER_FAILED: ['copy', 'project'],
    SHOAL_NO_SUCH_CLAIM: ['undo'],
    SHOAL_BAD_ARGUMENT: ['rollback', 'project'],
  },
  recover: { SHOAL_RECOVERY_NOT_NEEDED: ['copy', 'project', 'undo'], SHOAL_RECOVERY_IMPOSSIBLE: ['cluster'] },
}

function linesOf(ways: Ways): readonly string[] {
  if (ways.length === 0) return []
  const lines = [...new Set(ways)].map((way) => `  ${waysBack[way].join(': ')}`)
  return ['Other ways to go back (docs/protect.md#choose-a-command):', ...lines]
}

/** For the help of a command, and for a command line that does not fit it. Empty unless the command goes back. */
export const otherWaysBack = (command: string): readonly string[] =>
  linesOf(Object.values(mistakes[command] ?? {}).flat())

/** The lines that follow an error of the command. Empty unless the error may mean that it is the wrong command. */
export function waysBackAfter(command: string, error: unknown): readonly string[] {
  if (!(error instanceof ShoalError)) return []
  const code = requestRefused.is(error) ? error.details.code : error.code
  return linesOf(Object.entries(mistakes[command] ?? {}).find(([known]) => known === code)?.[1] ?? [])
}
