// Packs a folder as a .tar.gz file. The system's tar is not used, since that of macOS has other options and adds files.
import { basename, dirname, resolve } from 'node:path'
import { messageOf } from '../../base/errors.ts'
import { replaceFile } from '../../platform/files/atomic-write.ts'
import { bundleFailed } from '../errors.ts'

/**
 * Writes the archive, with the folder at its top; a partial one never bears its name. The default level of gzip is the
 * fastest. Throws SHOAL_BUNDLE_FAILED.
 */
export async function packFolder(folder: string, archive: string, level = 1): Promise<void> {
  const { create } = await import('tar')
  const write = async (file: string): Promise<void> =>
    create(
      {
        file,
        cwd: dirname(folder),
        gzip: { level },
        portable: true,
        strict: true,
        filter: (path) => !/\/(\.DS_Store|\._[^/]*)$/.test(path),
        onWriteEntry: (entry) => {
          // What a private umask made would be closed to the users of the machine.
          entry.mode = ((entry.mode ?? 0) & 0o100) === 0 ? 0o644 : 0o755
        },
      },
      [basename(folder)],
    )
  try {
    await replaceFile(archive, resolve(`${archive}.part`), write)
  } catch (error) {
    throw bundleFailed.make({ step: 'write the archive', reason: messageOf(error) }, error)
  }
}
