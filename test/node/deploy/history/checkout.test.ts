// Which folders are the same application, with repositories that the real git has made.
import { deepEqual, equal } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { onThisMachine, readCheckout, remoteName } from '../../../../node/deploy/history/checkout.ts'
import { isSameOrigin } from '../../../../node/deploy/history/sources.ts'
import { projectFolder } from '../../../support/projects/folders.ts'

function git(cwd: string, ...args: readonly string[]): string {
  const author = ['-c', 'user.name=Ann', '-c', 'user.email=ann@example.test']
  const env = { PATH: process.env['PATH'] }
  return execFileSync('git', [...author, ...args], { cwd, env, encoding: 'utf8', stdio: 'pipe' }).trim()
}

function repository(remote?: string): string {
  const folder = projectFolder({ 'alpha/backend/Dockerfile': '', 'beta/backend/Dockerfile': '' })
  git(folder, 'init')
  git(folder, 'add', '.')
  git(folder, 'commit', '-m', 'first')
  if (remote !== undefined) git(folder, 'remote', 'add', 'origin', remote)
  return folder
}

const originAt = (folder: string) => ({ folder: onThisMachine(folder), repository: readCheckout(folder)?.repository })
const areSame = (one: string, other: string): boolean => isSameOrigin(originAt(one), originAt(other))

describe('deploy / history / checkout', function () {
  this.timeout(30_000)

  it('names a remote without its credentials, however it is spelt', () => {
    for (const url of [
      'git@example.test:Ann/shop.git',
      'ssh://git@example.test:2222/ann/shop',
      'https://ci:to/k@en@example.test/ann/shop.git/',
      'https://example.test/ann/shop?token=secret',
    ])
      equal(remoteName(url), 'example.test/ann/shop', url)
  })

  it('takes clones and linked work trees for the same application, and knows their commit', () => {
    const first = repository()
    const [clone, linked] = [projectFolder({}), projectFolder({})]
    git(clone, 'clone', '--depth=1', `file://${first}`, '.')
    git(clone, 'pack-refs', '--all')
    git(first, 'worktree', 'add', '--detach', linked)
    for (const folder of [first, clone, linked])
      deepEqual([areSame(first, folder), readCheckout(folder)?.commit], [true, git(first, 'rev-parse', 'HEAD')])
    equal(areSame(repository('work:ann/shop.git'), repository('https://ci:token@example.test/ann/shop')), true)
  })

  it('tells apart the folders of one repository, and repositories in one folder', () => {
    const folder = repository()
    equal(areSame(join(folder, 'alpha/backend'), join(folder, 'beta/backend')), false)
    equal(areSame(folder, repository()), false)
    const unpublished = originAt(folder)
    git(folder, 'remote', 'add', 'origin', 'example.test:ann/shop')
    const published = originAt(folder)
    git(folder, 'remote', 'set-url', 'origin', 'example.test:ann/blog')
    deepEqual([isSameOrigin(unpublished, published), isSameOrigin(published, originAt(folder))], [true, false])
  })
})
