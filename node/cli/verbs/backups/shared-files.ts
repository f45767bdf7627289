// Decides which files of a folder on this machine the peers may use. The folder may also hold the user's own files and
// the backups of other clusters. Pure.
import type { FolderRules } from '../../../backup/places/client/folder-server.ts'
import { imagesFolder } from '../../../backup/places/image-lists.ts'
import type { Mark } from '../../../backup/places/marks.ts'
import { clusterPrefix } from '../../../backup/places/names.ts'
import { isRepositoryName, keyOfRepository } from '../../../copies/api.ts'

/** The keys of the volumes that only backups of other clusters name. A repository's own name has no cluster in it. */
function foreignKeys(cluster: string, marks: readonly Mark[]): ReadonlySet<string> {
  const keys = new Set(marks.map(({ repository }) => keyOfRepository(repository)))
  for (const { backup, repository } of marks)
    if (backup.startsWith(clusterPrefix(cluster))) keys.delete(keyOfRepository(repository))
  return keys
}

/** The repository that a file is in, or that it marks. So no cluster can claim another's repository with a mark. */
function repositoryOfFile(name: string): string | undefined {
  const found = /^volumes\/in-backups\/[^/]+_([^/_]+)_[\da-f]+$/.exec(name) ?? /^volumes\/([^/]+)\//.exec(name)
  return found?.[1]
}

/**
 * The rules for writing a backup of `cluster`, or for restoring one that it made. `marks` are those in the folder. A
 * repository without any is shared: it is new, or its first backup was interrupted.
 */
export function folderRules(cluster: string, marks: readonly Mark[], isWritable: boolean): FolderRules {
  const foreign = foreignKeys(cluster, marks)
  const isShared = (name: string): boolean => {
    const repository = repositoryOfFile(name)
    if (repository !== undefined) return isRepositoryName(repository) && !foreign.has(keyOfRepository(repository))
    if (name.startsWith(imagesFolder(cluster))) return true
    // A restore sends its backup file as the body of the request.
    return isWritable && name.startsWith(clusterPrefix(cluster)) && /^[\w-]+\.backup$/.test(name)
  }
  return { isWritable, isShared }
}
