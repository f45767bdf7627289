// Which host folders and files go into a backup.
import { deepEqual, equal, rejects, throws } from 'node:assert/strict'
import { listSources, planFolders } from '../../../../node/backup/state/contents.ts'
import { exclusionsIn, selectionIn } from '../../../../node/backup/volumes/selection.ts'
import { answered } from '../../../../node/cli/verbs/backups/selecting.ts'
import { excluding, literalPattern } from '../../../../node/objects/volumes/exclusions.ts'
import { BackupSite } from '../state/backup-site.ts'
import { type Objects, pinnedTo, project } from './fixtures.ts'

describe('backup / folders / contents', () => {
  let site: BackupSite
  beforeEach(() => void (site = new BackupSite()))
  afterEach(() => site.remove())

  async function planned(objects: Objects, ...patterns: readonly string[]): Promise<readonly string[]> {
    await site.store(objects)
    const folders = await planFolders(site.parts, patterns)
    return folders.map(
      ({ node, path, namespaces, exclude }) => `${node}:${path} ${namespaces.join()} [${exclude?.join()}]`,
    )
  }

  it('takes writable data, also of a stopped service', async () => {
    const paths = ['/srv//a/', '/srv/b:ro', '/', '/etc', '/proc', '/var/lib/docker', '/opt/x.sock', '/run/media/usb']
    deepEqual(await planned(project('shop', paths, [], pinnedTo('b'))), [
      'b:/srv/a shop []',
      'b:/run/media/usb shop []',
    ])
  })

  it('takes shared and nested folders once', async () => {
    const objects = { ...project('a', ['/srv', '/films']), ...project('b', ['/srv/b', '/films']) }
    deepEqual(await planned(objects, '/films', '/srv/*/cache'), [
      'a:/srv a [/*/cache,/b]',
      'a:/films a,b [undefined]',
      'a:/srv/b a,b [/cache]',
    ])
  })

  it('takes nothing for a namespace that may not use host paths', async () => {
    const metadata = { name: 'shop', labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } }
    deepEqual(
      await planned({
        ...project('shop', ['/root'], [], pinnedTo('a')),
        '/registry/core/namespaces/shop': { metadata },
      }),
      [],
    )
  })

  it('refuses a selection that an older node would ignore', () =>
    rejects(listSources(site.parts, selectionIn({ exclude: 'x' })), /feature level/))

  it('tells claims, paths and names apart', () => {
    const patterns = ['shop/media', '*/data/thumbs', '/shop/data', '*.tmp']
    deepEqual(
      ['shop/media', 'shop/data', '/shop/media', '/shop/data/x'].map((name) => exclusionsIn(name, patterns)),
      [undefined, ['/thumbs', '*.tmp'], ['*.tmp'], undefined],
    )
    const isExcluded = excluding(['/a/b', '*.tm?', literalPattern('/[x]*')])
    deepEqual(['a/b/c', 'a/bc', 'x/a/b', 'x/y.tmp', 'xtmp', '[x]*', '[x]y'].filter(isExcluded), [
      'a/b/c',
      'x/y.tmp',
      '[x]*',
    ])
    for (const exclude of ['./data', '/a/../b', '**/x', '[ab]', '!x'])
      throws(() => selectionIn({ exclude }), /expected/)
  })

  it('includes folders only on a clear answer', () => {
    const sources = ['shop/db', '/films'].map((name) => ({ name, node: 'a', namespaces: [] }))
    const after = (answer: string) => answered(answer, sources, selectionIn())
    deepEqual(
      ['', 'n', 'Y', '2', '3', 'all'].map((answer) => after(answer)?.withFolders),
      [false, false, true, true, undefined, undefined],
    )
    equal(after('2, 1')?.exclude.join(), '/films,shop/db')
  })
})
