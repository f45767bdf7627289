// Which volume or host folder of a backup a path means.
import { deepEqual, throws } from 'node:assert/strict'
import { noSuchFile } from '../../../../../node/backup/restic/errors.ts'
import { locate } from '../../../../../node/cli/verbs/files/paths.ts'

const volumes = [
  'shop/db',
  'shop/db-old',
  'shop/ant:/srv/shop',
  'blog/ant:/srv/shop',
  'shop/ant:/srv/shop/media',
  'logs/ant:/srv/logs',
  'logs/bee:/srv/logs',
].map((claim) => ({ claim }))

describe('cli / files / paths', () => {
  for (const [path, ...expected] of [
    ['shop/db-old//a/./b/', 'shop/db-old', ['a', 'b'], []],
    ['/srv/shop', 'shop/ant:/srv/shop', [], ['/srv/shop/media']],
    ['/srv/shop/media/cat.jpg', 'shop/ant:/srv/shop/media', ['cat.jpg'], []],
    ['logs/bee:/srv/logs/today', 'logs/bee:/srv/logs', ['today'], []],
  ] as const) {
    it(`finds ${path}`, () => {
      const { volume, names, nested } = locate(path, volumes)
      deepEqual([volume.claim, names, nested], expected)
    })
  }

  it('refuses a path that is in none, on several nodes, or leads upwards', () => {
    for (const path of ['', 'shop', '/shop/db', '/srv/shopping']) throws(() => locate(path, volumes), noSuchFile.is)
    throws(() => locate('/srv/logs/today', volumes), /logs\/ant:\/srv\/logs or logs\/bee:/)
    throws(() => locate('shop/db/../x', volumes), /without `\.\.`/)
  })
})
