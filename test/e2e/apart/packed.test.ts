// Shoal as npm installs it, from a package file and from a git address, into a prefix of one's own: the command starts
// a cluster and shows that it heals. What the demo does is told by the tests of the clusters.
import { equal, match } from 'node:assert/strict'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freshHome, report, run } from '../../support/clusters/cluster.ts'

const root = join(import.meta.dirname, '../../..')

/** What a clone has and a package may take from it. */
const cloned = ['package.json', 'package-lock.json', 'README.md', 'shoal', 'docs', 'node', 'protocol', 'sim'] as const

describe('e2e / installed by npm', function () {
  this.timeout(300_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-packed-'))
  const clone = join(folder, 'clone')
  // What runs are copies of the sources, in a cache.
  const environment = { ...process.env, XDG_CACHE_HOME: join(folder, 'cache') }

  const must = async (file: string, ...args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await run(file, args, environment, undefined, 280_000)
    equal(status, 0, `${file} ${args.join(' ')} ended with ${status}: ${stdout}${stderr}`)
    return stdout
  }
  const git = (...args: readonly string[]): Promise<string> =>
    must('git', '-C', clone, '-c', 'user.name=test', '-c', 'user.email=test@example.org', ...args)
  /** Installs into a prefix; answers the command. */
  const install = async (prefix: string, what: string): Promise<string> => {
    const startMs = performance.now()
    await must(
      'npm',
      'install',
      '--global',
      '--prefer-offline',
      '--no-audit',
      '--no-fund',
      '--prefix',
      join(folder, prefix),
      what,
    )
    report(`npm install -g of a ${prefix}`, startMs)
    return join(folder, prefix, 'bin/shoal')
  }

  before(() => {
    mkdirSync(clone)
    for (const part of cloned) cpSync(join(root, part), join(clone, part), { recursive: true })
  })
  after(() => rmSync(folder, { recursive: true, force: true }))

  it('from a package file: up and demo', async () => {
    const packageFile = await must('npm', 'pack', '--silent', '--pack-destination', folder, clone)
    const command = await install('package', join(folder, packageFile.trim()))
    equal(existsSync(join(folder, 'package/lib/node_modules/shoal/test')), false)
    const home = freshHome()
    try {
      match(await must(command, 'up', '--home', home), /3 nodes are Ready/)
      match(await must(command, 'demo', '--home', home), /rejoined by itself and serves/)
    } finally {
      await must(command, 'down', '--purge', '--home', home)
    }
  })

  it('from a git address: the same files, and a command that runs', async () => {
    await git('init', '--quiet')
    await git('add', '--all')
    await git('commit', '--quiet', '--message', 'all')
    const command = await install('repository', `git+file://${clone}`)
    const installed = (prefix: string): string => join(folder, prefix, 'lib/node_modules/shoal')
    equal(
      await must('diff', '--recursive', '--exclude=node_modules', installed('repository'), installed('package')),
      '',
    )
    match(await must(command, '--version'), /^shoal \d/)
  })
})
