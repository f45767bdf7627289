// The repositories in a folder or bucket of backups, laid out as restic does it. A snapshot that a backup names cannot
// be removed here, nor its repository: whoever tries finds it still listed. So snapshots must be forgotten and pruned
// in two calls of restic, not in one.
import type { Readable } from 'node:stream'
import { marksAt, repositoriesFolder } from '../places/marks.ts'
import { openPlace } from '../places/place.ts'
import type { Place } from '../places/types.ts'
import { isRepositoryName } from '../../copies/model/names.ts'
import {
  type ByteRange,
  type FileKind,
  type FileName,
  type ListedFile,
  pathOf,
  type RepositoryFiles,
} from '../../copies/repository/files.ts'

/** The repositories of a place. Its functions throw SHOAL_BACKUP_PLACE_FAILED. */
export const placeFiles = (place: Place): RepositoryFiles => new PlaceFiles(place)

/** The same for a place that is not open yet. Rejects as `openPlace` does. */
export const openPlaceFiles = async (...place: Parameters<typeof openPlace>): Promise<RepositoryFiles> =>
  placeFiles(await openPlace(...place))

/** So many files are copied at a time. */
const copiesAtOnce = 8

const folderOf = (repository: string): string => `${repositoriesFolder}/${repository}`
const nameOf = (repository: string, file: FileName): string => `${folderOf(repository)}/${pathOf(file)}`

class PlaceFiles implements RepositoryFiles {
  readonly #place: Place

  constructor(place: Place) {
    this.#place = place
  }

  async repositories(): Promise<readonly string[]> {
    return (await this.#place.folders(repositoriesFolder)).filter(isRepositoryName)
  }

  async list(repository: string, kind: FileKind): Promise<readonly ListedFile[]> {
    const files = await this.#place.listBelow(`${folderOf(repository)}/${kind}`)
    return files.map(({ name, sizeBytes }) => ({ name: name.slice(name.lastIndexOf('/') + 1), size: sizeBytes }))
  }

  async size(repository: string, file: FileName): Promise<number | undefined> {
    const wanted = nameOf(repository, file)
    return (await this.#place.list(wanted)).find(({ name }) => name === wanted)?.sizeBytes
  }

  async read(repository: string, file: FileName, range?: ByteRange): Promise<Readable | undefined> {
    try {
      return await this.#place.open(nameOf(repository, file), range)
    } catch (error) {
      // Only a place that answers, and does not list the file, is believed that it is missing.
      if ((await this.size(repository, file)) === undefined) return undefined
      throw error
    }
  }

  async save(repository: string, file: FileName, content: AsyncIterable<Uint8Array>): Promise<void> {
    await this.#place.save(nameOf(repository, file), content)
  }

  async remove(repository: string, file: FileName): Promise<void> {
    const isMarked =
      file.kind === 'snapshots' && (await this.#marked(repository)).some((id) => file.name.startsWith(id))
    if (!isMarked) await this.#place.remove(nameOf(repository, file))
  }

  async removeAll(repository: string): Promise<void> {
    if ((await this.#marked(repository)).length > 0) return
    await this.#place.removeBelow(folderOf(repository))
  }

  async copyData(from: string, to: string, signal: AbortSignal): Promise<void> {
    // The index first: a writer saves data before the index that names it.
    for (const kind of ['index', 'data'] as const) {
      const present = new Set((await this.list(to, kind)).map(({ name }) => name))
      const missing = (await this.list(from, kind)).filter(({ name }) => !present.has(name))
      while (missing.length > 0) {
        signal.throwIfAborted()
        const batch = missing.splice(0, copiesAtOnce).map(({ name }) => ({ kind, name }))
        const copying = batch.map((file) => this.#place.copy(nameOf(from, file), nameOf(to, file)))
        // After a failure the repository is begun anew, and no file may arrive in it later.
        await Promise.all(copying).finally(() => Promise.allSettled(copying))
      }
    }
  }

  async #marked(repository: string): Promise<readonly string[]> {
    return (await marksAt(this.#place)).filter((mark) => mark.repository === repository).map(({ snapshot }) => snapshot)
  }
}
