// Holds the rules on which version of a database opens which data against real servers: each gets the data of each.
import { equal, notEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { compatibilityOf, type Engine, releaseText } from '../../../node/deploy/databases/versions.ts'
import { type RealServer, realServer, serverVersions } from '../../support/databases/servers.ts'

type Version = readonly [Engine, string]

describe('e2e / unattended / versions of databases', function () {
  this.timeout(300_000)
  let folder: string
  before(() => (folder = mkdtempSync(join(tmpdir(), 'shoal-versions-'))))
  after(() => rmSync(folder, { recursive: true }))

  /** A copy of the data that the server has written. */
  async function dataOf(server: RealServer): Promise<string> {
    const [original, copy] = [join(folder, releaseText(server).replace(' ', '-')), join(folder, 'copy')]
    if (!existsSync(original)) await server.initialize(original)
    rmSync(copy, { recursive: true, force: true })
    execFileSync('cp', ['-a', original, copy])
    return copy
  }

  const versions = serverVersions.flatMap(([engine, all]) => all.map((version): Version => [engine, version]))
  const pairs = versions.flatMap((from) =>
    versions.filter(([engine]) => engine === from[0]).map((to): readonly [Version, Version] => [from, to]),
  )
  const forks: readonly (readonly [Version, Version])[] = [
    [
      ['mysql', '8.4'],
      ['mariadb', '10.11'],
    ],
    [
      ['mariadb', '10.11'],
      ['mysql', '8.4'],
    ],
  ]
  for (const [from, to] of [...pairs, ...forks]) {
    const releaseOf = ([engine, version]: Version) => {
      const [major, minor] = version.split('.').map(Number)
      return { engine, major, minor }
    }
    const { outcome } = compatibilityOf(releaseOf(from), releaseOf(to))
    // The rules promise nothing about these.
    if (outcome === 'unsupported') continue
    it(`${to.join(' ')} on the data of ${from.join(' ')}: ${outcome}`, async () => {
      const failure = await realServer(...to).failure(await dataOf(realServer(...from)))
      if (outcome === 'fails') notEqual(failure, undefined)
      else equal(failure, undefined)
    })
  }

  it('MongoDB goes back one version only while the feature compatibility version is the old one', async () => {
    const [old, next] = [realServer('mongo', '7.0'), realServer('mongo', '8.0')]
    equal(compatibilityOf(next, old).outcome, 'unsupported')
    const data = await dataOf(old)
    equal(await next.failure(data), undefined)
    equal(await old.failure(data), undefined)
    notEqual(await old.failure(await dataOf(next)), undefined)
  })
})
