// Rounds of one volume by the real restic, to holders that are folders. The volume's own folder is its instant, and
// time stands still unless a test moves it.
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { required } from '../../../protocol/base/assert.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Repositories } from '../../../node/copies/repositories.ts'
import type { RepositoryFiles } from '../../../node/copies/repository/files.ts'
import { FolderFiles } from '../../../node/copies/repository/folder-files.ts'
import { fingerprintOf } from '../../../node/copies/rounds/fingerprint.ts'
import { Round } from '../../../node/copies/rounds/round.ts'
import type { Learnt, RoundDeps } from '../../../node/copies/rounds/types.ts'
import { Seeder } from '../../../node/copies/seeding/seeder.ts'
import type { PersistentVolume } from '../../../node/objects/generated/core-v1.ts'
import { assignmentOf, type CopyAssignment } from '../../../node/copies/model/assignment.ts'
import { type Copy, newestCopy } from '../../../node/copies/model/copies.ts'
import { keyField, keySecretName } from '../../../node/copies/model/names.ts'
import { type CopyRecord, recordOf } from '../../../node/copies/model/record.ts'
import { FakeApi } from '../api/fake-api.ts'
import { copiedVolume, makeAssignment, testKey } from './fixtures.ts'

const volumePath = '/api/v1/persistentvolumes/v'

export class CopiesBench {
  readonly directory = mkdtempSync(join(tmpdir(), 'shoal-copies-'))
  /** Of the volume. */
  readonly folder = join(this.directory, 'volumes', 'v')
  readonly api = new FakeApi()
  readonly events: string[] = []
  /** Holders that are something else than a folder of `directory`. */
  readonly holders = new Map<string, RepositoryFiles>()
  readonly deps: RoundDeps
  instants = 0
  #learnt = new Map<string, Learnt>()

  constructor(assignment: Partial<CopyAssignment> = {}) {
    mkdirSync(this.folder, { recursive: true })
    this.api.put('/api/v1/persistentvolumes', copiedVolume({ assignment: makeAssignment(assignment) }))
    this.api.put('/api/v1/namespaces/kube-system/secrets', {
      metadata: { name: keySecretName(testKey) },
      data: { [keyField]: btoa('password of the test') },
    })
    const client = createClient(this.api)
    const holders = { filesOf: async (holder: string) => this.holders.get(holder) ?? this.folderFiles(holder) }
    const repositories = new Repositories({ client, holders, cacheDirectory: join(this.directory, 'cache') })
    this.deps = {
      client,
      clock: this.api.clock,
      logger: silentLogger,
      recorder: { event: (_about, _type, reason, message) => void this.events.push(`${reason}: ${message}`) },
      repositories,
      seeder: new Seeder({ client, holders, repositories, logger: silentLogger }),
      readers: { ask: async () => [] },
      volumesDirectory: join(this.directory, 'volumes'),
      fingerprint: (folder, signal) => fingerprintOf(folder, signal, 0),
      instants: {
        use: (_volume, _wish, read) => {
          this.instants++
          return read({ folder: this.folder, atMs: this.api.clock.wallMs(), frozenMs: 0 })
        },
        whenUnused: () => Promise.resolve(),
        forget: () => Promise.resolve(),
      },
    }
  }

  get volume(): PersistentVolume {
    return required(this.api.get<PersistentVolume>(volumePath), 'the volume')
  }

  get record(): CopyRecord {
    return recordOf(this.volume)
  }

  get newest(): Copy {
    return required(newestCopy(this.volume), `a copy, in spite of ${JSON.stringify(this.record.failures)}`)
  }

  folderFiles(holder: string): FolderFiles {
    return new FolderFiles(join(this.directory, holder))
  }

  write(name: string, content: string | Uint8Array): void {
    writeFileSync(join(this.folder, name), content)
  }

  /** A round to all holders, so much later. */
  async round(laterMs = 0, signal = new AbortController().signal): Promise<void> {
    this.api.clock.advance(laterMs)
    const assignment = required(assignmentOf(this.volume), 'the assignment')
    const deliveries = assignment.holders.map((holder) => ({ holder, tags: [] }))
    await new Round(this.deps, { volume: this.volume, assignment, deliveries, learnt: this.#learnt, signal }).run()
  }

  /** As a new daemon is, which has learnt nothing. */
  restart(): void {
    this.#learnt = new Map()
  }

  /** Restores a copy, and answers where. */
  async restore(copy = this.newest): Promise<string> {
    const target = mkdtempSync(join(this.directory, 'restored-'))
    const { restic } = await this.deps.repositories.open('restored', copy, new AbortController().signal)
    await restic.restore(copy.id, target)
    return join(target, 'v')
  }

  /** The files of a folder of the copy's repository, the largest first. */
  filesOf({ holder, repository }: Copy, kind: string): readonly string[] {
    const entries = readdirSync(join(this.directory, holder, repository, kind), {
      recursive: true,
      withFileTypes: true,
    })
    const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
    return paths.sort((a, b) => statSync(b).size - statSync(a).size)
  }

  remove(): void {
    rmSync(this.directory, { recursive: true })
  }
}

/** The same holder, with some of its functions replaced. */
export const filesWith = (files: RepositoryFiles, changes: Partial<RepositoryFiles>): RepositoryFiles => ({
  repositories: () => files.repositories(),
  list: (...args) => files.list(...args),
  size: (...args) => files.size(...args),
  read: (...args) => files.read(...args),
  save: (...args) => files.save(...args),
  remove: (...args) => files.remove(...args),
  removeAll: (...args) => files.removeAll(...args),
  ...changes,
})
