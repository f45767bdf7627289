// Opens repositories for the volumes of this machine: finds the holder, fetches the key, and gives restic a cache. Both
// who takes copies and who fills a volume from one go through here.
import { readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../client/client.ts'
import { ifOutOfReach } from '../client/errors.ts'
import { secrets } from '../client/resource-types.ts'
import { copiesNamespace, keyField, keyOfRepository, keySecretName } from './model/names.ts'
import { ifMissing } from '../platform/failures.ts'
import { notCopied } from './errors.ts'
import type { Holders } from './holding/holders.ts'
import type { RepositoryFiles } from './repository/files.ts'
import { Restic } from './restic/restic.ts'
import { fieldsOf } from './secret-fields.ts'

export interface RepositoriesDeps {
  /** As somebody who may read the keys of this machine's volumes. */
  readonly client: Client
  readonly holders: Pick<Holders, 'filesOf'>
  readonly cacheDirectory: string
}

/** A repository of a holder. */
export interface RepositoryAddress {
  readonly holder: string
  readonly repository: string
}

/** A repository that can be used until its signal ends that. */
export interface OpenRepository extends RepositoryAddress {
  readonly files: RepositoryFiles
  readonly restic: Restic
}

export class Repositories {
  readonly #deps: RepositoriesDeps
  /** By volume: the removal of the caches that an earlier daemon left. */
  readonly #cleared = new Map<string, Promise<void>>()

  constructor(deps: RepositoriesDeps) {
    this.#deps = deps
  }

  /** Opens a repository for a volume of this machine, by the volume's name. Rejects with notCopied, holderFailed. */
  async open(
    volume: string,
    { holder, repository }: RepositoryAddress,
    signal: AbortSignal,
    isBackground = false,
  ): Promise<OpenRepository> {
    const { client, holders, cacheDirectory } = this.#deps
    const name = keySecretName(keyOfRepository(repository))
    const secret = await client.resource(secrets).get(name, copiesNamespace, signal).catch(ifOutOfReach(undefined))
    const password = fieldsOf(secret)[keyField]
    if (password === undefined)
      throw notCopied.make({
        reason: `the encryption key for the copies is missing: the Secret ${copiesNamespace}/${name}`,
      })
    const files = await holders.filesOf(holder, signal)
    await this.#clearOnce(volume)
    const restic = new Restic({
      files,
      repository,
      password,
      signal,
      isBackground,
      cacheDirectory: join(cacheDirectory, volume, repository),
    })
    return { holder, repository, files, restic }
  }

  /** Restic does not sync its cache, and older versions keep failing on a file that a power cut has torn. */
  #clearOnce(volume: string): Promise<void> {
    const clearing =
      this.#cleared.get(volume) ??
      rm(join(this.#deps.cacheDirectory, volume), { recursive: true, force: true }).catch((error: unknown) => {
        this.#cleared.delete(volume)
        throw error
      })
    this.#cleared.set(volume, clearing)
    return clearing
  }

  /** The volumes that have a cache. */
  cached(): Promise<readonly string[]> {
    return namesIn(this.#deps.cacheDirectory)
  }

  /** Removes the caches of a volume, but for those of these repositories. */
  async keepCaches(volume: string, repositories: readonly string[]): Promise<void> {
    const folder = join(this.#deps.cacheDirectory, volume)
    if (repositories.length === 0) this.#cleared.delete(volume)
    const unused = (await namesIn(folder))
      .filter((name) => !repositories.includes(name))
      .map((name) => join(folder, name))
    for (const path of repositories.length === 0 ? [folder] : unused) await rm(path, { recursive: true, force: true })
  }
}

const namesIn = (folder: string): Promise<readonly string[]> => readdir(folder).catch(ifMissing([]))
