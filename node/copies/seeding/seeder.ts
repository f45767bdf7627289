// Starts a volume's first repository in a backup location with the data that its predecessor has there, so that a move,
// recovery or restore uploads nothing again. The location copies the files itself. The old repository is only read: it
// may still have a writer, even in another cluster. The full peer that serves the location does this, since it needs
// both keys.
import { randomUUID } from 'node:crypto'
import { compareTexts } from '../../../protocol/base/text-order.ts'
import { ShoalError } from '../../base/errors.ts'
import type { Logger } from '../../base/logger.ts'
import type { Client } from '../../client/client.ts'
import { persistentVolumes, secrets } from '../../client/resource-types.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import { holderFailed } from '../errors.ts'
import type { Holders } from '../holding/holders.ts'
import { assignmentOf } from '../model/assignment.ts'
import { isInLineage } from '../model/lineage.ts'
import {
  copiesNamespace,
  firstRoundOf,
  keyField,
  keyOfRepository,
  keySecretName,
  placeSecretOf,
} from '../model/names.ts'
import type { Repositories, RepositoryAddress } from '../repositories.ts'
import { configFile, type RepositoryFiles } from '../repository/files.ts'
import { transferKeys } from '../repository/memory-files.ts'
import { RemoteFiles } from '../repository/remote-files.ts'
import { fieldsOf } from '../secret-fields.ts'

export interface SeederDeps {
  /** May list all keys and volumes, unless this node is a guest. */
  readonly client: Client
  readonly logger: Logger
  readonly holders: Pick<Holders, 'filesOf'>
  readonly repositories: Pick<Repositories, 'open' | 'keepCaches'>
}

export class Seeder {
  readonly #deps: SeederDeps
  /** By holder and key. */
  readonly #running = new Set<string>()

  constructor(deps: SeederDeps) {
    this.#deps = deps
  }

  /**
   * Creates the repository, without snapshots, if there is one to start from and the location can copy files. The
   * caller checks the result as it checks any repository. Rejects with holderFailed.
   */
  async seed(target: RepositoryAddress, signal: AbortSignal): Promise<void> {
    const { holder, repository } = target
    if (placeSecretOf(holder) === undefined) return
    const files = await this.#deps.holders.filesOf(holder, signal)
    if (files instanceof RemoteFiles) return files.askToSeed(repository)
    const job = `${holder}/${keyOfRepository(repository)}`
    if (this.#running.has(job)) throw holderFailed.make({ reason: 'it is still copying earlier data of the volume' })
    this.#running.add(job)
    try {
      await this.#seedHere(files, target, signal)
    } catch (error) {
      if (!(error instanceof ShoalError)) throw error
      this.#deps.logger.warn('earlier data of a volume cannot be reused, and is uploaded again', { repository, error })
    } finally {
      this.#running.delete(job)
    }
  }

  async #seedHere(
    files: RepositoryFiles,
    { holder, repository }: RepositoryAddress,
    signal: AbortSignal,
  ): Promise<void> {
    const { client, repositories } = this.#deps
    const key = keyOfRepository(repository)
    const present = await files.repositories()
    // Only a key's first repository is seeded. A later one replaces damaged data, and a guest must not multiply its own.
    for (const own of present.filter((name) => keyOfRepository(name) === key)) {
      if (own !== repository && (await files.list(own, 'snapshots')).length > 0) return
      if ((await files.size(own, configFile)) !== undefined) return
      if (own !== repository) await files.removeAll(own)
    }
    const volumes = await client.resource(persistentVolumes).list({}, signal)
    const volume = volumes.items.find((one) => assignmentOf(one)?.key === key)
    const { items: keys } = await client.resource(secrets).list({ namespace: copiesNamespace }, signal)
    const password = fieldsOf(keys.find((secret) => opens(secret, repository)))[keyField]
    if (volume === undefined || password === undefined) return
    const lineage = keys.filter((secret) => isInLineage(secret, volume))
    const source = await newestWithSnapshots(files, present, lineage)
    if (source === undefined || files.copyData === undefined) return

    const cache = `seed-${randomUUID()}`
    try {
      const { restic } = await repositories.open(cache, { holder, repository: source }, signal, true)
      const newKeys = await restic.keysFor(password)
      await files.copyData(source, repository, signal)
      await transferKeys(newKeys, files, repository)
    } finally {
      await repositories.keepCaches(cache, [])
    }
  }
}

const opens = ({ metadata }: Secret, repository: string): boolean =>
  metadata.name === keySecretName(keyOfRepository(repository))

/** Of each key only the last repository counts, since the earlier ones may have been given up as damaged. */
async function newestWithSnapshots(
  files: RepositoryFiles,
  repositories: readonly string[],
  keys: readonly Secret[],
): Promise<string | undefined> {
  const createdAt = ({ metadata }: Secret): string => metadata.creationTimestamp ?? ''
  const byRound = repositories.toSorted((a, b) => firstRoundOf(a) - firstRoundOf(b))
  for (const key of keys.toSorted((a, b) => compareTexts(createdAt(b), createdAt(a)))) {
    const last = byRound.findLast((name) => opens(key, name))
    if (last !== undefined && (await files.list(last, 'snapshots')).length > 0) return last
  }
  return undefined
}
