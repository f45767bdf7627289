// What the commands do with a path in a snapshot, whether of a backup or of a volume copy: list it, or extract it.
import { basename, join, resolve } from 'node:path'
import {
  type SavedFile,
  type SnapshotAccess,
  type SnapshotFiles,
  withSnapshotFiles,
} from '../../../backup/restic/snapshot-files.ts'
import { untilInterrupted } from '../../deploying/watching.ts'
import { badArgument } from '../../errors.ts'
import { sizeText } from '../../sizes.ts'
import type { CliContext } from '../../verb.ts'

/** A path in a snapshot. */
export interface Selection {
  readonly snapshot: SnapshotAccess
  /** The name of the volume or host folder. */
  readonly title: string
  /** What is printed in front of paths, so that they can be given to `extract` as they are. */
  readonly root: string
  readonly names: readonly string[]
}

const interruptedStatus = 130

function withFiles(
  context: CliContext,
  snapshot: SnapshotAccess,
  use: (files: SnapshotFiles) => Promise<void>,
): Promise<number> {
  return untilInterrupted({ say: context.err }, async (signal) => {
    try {
      await withSnapshotFiles(snapshot, signal, use)
      return 0
    } catch (error) {
      if (signal.aborted) return interruptedStatus
      throw error
    }
  })
}

/** An application's users choose the names of files, which must not control the terminal. */
function lineOf({ path, type, sizeBytes, modified }: SavedFile): string {
  const time = modified.replace(/\.\d+/, '')
  const size = type === 'file' ? sizeText(sizeBytes) : type
  return `${time}  ${size.padStart(9)}  ${path}`.replaceAll(/\p{Control}/gu, '?')
}

/** Prints a line for each file. Resolves with the exit status. */
export function listFiles(
  context: CliContext,
  { snapshot, root, names }: Selection,
  flags: { readonly recursive?: boolean | undefined; readonly json?: boolean | undefined },
): Promise<number> {
  const format = flags.json === true ? JSON.stringify : lineOf
  const print = (file: SavedFile): void => context.out(format({ ...file, path: join(root, file.path) }))
  return withFiles(context, snapshot, (files) => files.list(names, flags.recursive === true, print))
}

/** Writes the file or folder into `folder`, under its own name. Resolves with the exit status. */
export function extractFiles(
  context: CliContext,
  { snapshot, title, names }: Selection,
  folder: string,
): Promise<number> {
  if (folder === '-')
    throw badArgument.make({ argument: '-', expected: 'a folder, since files are not written to standard output' })
  const target = resolve(folder, names.at(-1) ?? basename(title))
  return withFiles(context, snapshot, async (files) => {
    await files.extract(names, target)
    context.out(`Extracted to ${target}`)
  })
}
