// Which host folders a restore fills, on which node, and what it says of the others.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import type { Backup } from '../../../../node/backup/file/types.ts'
import { type FoldersView, RestoredFolders } from '../../../../node/backup/state/restoring-folders.ts'
import { volumesNamed } from '../../../../node/backup/state/objects.ts'
import { folderFillOf } from '../../../../node/copies/api.ts'
import { awaitedFolder } from '../../../../node/objects/volumes/host-folders.ts'
import { hostFoldersLevel } from '../../../../protocol/base/levels.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'
import { BackupSite } from '../state/backup-site.ts'
import { type Objects, pinnedTo, project } from './fixtures.ts'

const copy = { ...makeSnapshot(1), repository: `${testKey}-1`, holder: 'place:p' }
const occupied: Partial<FoldersView> = { survey: async () => ({ kind: 'data' }) }

const backupOf = (objects: Objects, ...titles: readonly string[]): Backup => ({
  head: { cluster: 'c', revision: 1, objects: 1, made: '', newest: '', volumes: { saved: 0, lacking: 0 } },
  entries: Object.entries(objects).map(([key, object]) => ({
    key,
    object,
    revision: 1,
    text: '',
    encrypted: undefined,
  })),
  keys: undefined,
  volumes: titles.map((claim) => ({ claim, copy })),
})
const shopOn = (node: string, more = {}): Backup =>
  backupOf(project('shop', ['/srv'], [node], more), `shop/${node}:/srv`)
const titles = (folders: RestoredFolders): readonly string[] => folders.described().map(({ claim }) => claim)

describe('backup / folders / restoring', () => {
  let site: BackupSite
  beforeEach(async () => {
    site = new BackupSite()
    await site.add('nodes', makeNode('a'), makeNode('here'))
    await site.store({ [featureLevelKey]: hostFoldersLevel })
  })
  afterEach(() => site.remove())

  async function plan(backup: Backup, more: Partial<FoldersView> = {}): Promise<RestoredFolders> {
    const view: FoldersView = {
      ...site.parts,
      backup,
      peer: 'here',
      nowMs: 1,
      survey: async () => ({ kind: 'empty' }),
      ...more,
    }
    const folders = new RestoredFolders(view, async ({ lack }) => (lack === undefined ? { copy } : { missing: lack }))
    await folders.plan(new Set(['shop']))
    return folders
  }

  it('chooses the same node, the named one, its own, or the one that has the project now', async () => {
    deepEqual(titles(await plan(shopOn('a'))), ['shop/a:/srv'])
    deepEqual(titles(await plan(shopOn('lost'), { nodes: ['lost=a'] })), ['shop/a:/srv'])
    equal((await plan(shopOn('lost'))).nodeFor('shop', 'lost'), 'here')
    await site.store(project('shop', ['/srv']))
    deepEqual(titles(await plan(shopOn('lost'))), ['shop/a:/srv'])
    for (const given of ['a=here', 'lost=none', 'a']) await rejects(plan(shopOn('a'), { nodes: [given] }), /OLD=NEW/)
  })

  it('waits for the node that a service is pinned to, and never mixes the folders of two nodes', async () => {
    match((await plan(shopOn('lost', pinnedTo('lost')))).failed.join(), /when a node named lost joins/)
    const both = await plan(backupOf(project('shop', ['/srv'], ['lost', 'here']), 'shop/lost:/srv', 'shop/here:/srv'))
    deepEqual(
      both.fills.map(({ saved }) => saved.claim),
      ['shop/here:/srv'],
    )
    match(both.failed.join(), /--node lost=NODE/)
  })

  it('fills only what the restored workloads mount, with the folders in that', async () => {
    const objects = { ...project('shop', ['/srv']), ...project('blog', ['/srv/blog', '/opt']) }
    const backup = backupOf(objects, 'shop/a:/srv', 'shop/a:/srv/blog', 'blog/a:/opt', 'shop/a:/root')
    deepEqual(titles(await plan(backup)), ['shop/a:/srv', 'shop/a:/srv/blog'])
  })

  it("keeps contents, which is a failure if they cannot be the project's", async () => {
    const [own, foreign] = [await plan(shopOn('a'), occupied), await plan(shopOn('lost'), occupied)]
    deepEqual([own.fills, own.failed, foreign.fills], [[], [], []])
    match(foreign.failed.join(), /keeps its contents.*--replace-data/)
  })

  it('holds Pods back, and resumes a folder that is half filled', async () => {
    for (const more of [{}, { ...occupied, nowMs: 2 }]) {
      const folders = await plan(shopOn('a'), more)
      equal(folders.fills.length, 1)
      await folders.order(site.parts.client)
      await site.catchUp()
    }
    const volumes = volumesNamed(site.parts.store)
    deepEqual(volumes.map(folderFillOf), [{ id: '1', mode: 'if-empty', exclude: [] }])
    deepEqual(
      ['/srv/x', '/srv2'].map((path) => awaitedFolder(volumes, { node: 'a', path })?.path),
      ['/srv', undefined],
    )
  })

  it('fails for a folder that the backup lacks, unless that was chosen', async () => {
    const older = backupOf(project('shop', ['/srv']))
    match((await plan(older)).failed.join(), /shop\/a:\/srv begins empty.*--host-folders/)
    for (const more of [occupied, { withoutVolumes: true }]) deepEqual((await plan(older, more)).failed, [])
    deepEqual((await plan({ ...older, omitted: ['shop/a:/srv'] })).failed, [])
    await rejects(plan({ ...older, volumes: [{ claim: 'shop/a:/srv', lack: 'late' }] }), /not found: late/)
  })
})
