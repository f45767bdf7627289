// Restic's cache is used only by the daemon that wrote it, since a power cut may have torn its files.
import { equal } from 'node:assert/strict'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { keyField, keySecretName } from '../../../node/copies/model/names.ts'
import { Repositories } from '../../../node/copies/repositories.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { BackupSite } from '../backup/state/backup-site.ts'

describe('copies / repositories', () => {
  let site: BackupSite
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  it('drops the cache of an earlier daemon, and keeps its own', async () => {
    const secret = { metadata: { namespace: 'kube-system', name: keySecretName('k') }, data: { [keyField]: 'eA==' } }
    await site.add('secrets', secret)
    const holders = { filesOf: () => Promise.resolve(placeFiles(site.place)) }
    const repositories = new Repositories({ client: site.parts.client, holders, cacheDirectory: site.directory })
    const cached = join(site.directory, 'v/k-1/index')
    for (const isKept of [false, true]) {
      mkdirSync(cached, { recursive: true })
      await repositories.open('v', { holder: 'b', repository: 'k-1' }, new AbortController().signal)
      equal(existsSync(cached), isKept)
    }
  })
})
