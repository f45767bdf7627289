// The texts of a release can be made of this checkout, and what would spoil them is refused.
import { doesNotMatch, equal, match, throws } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lockedPackages } from '../../node/cli/installing/native-packages.ts'
import { ownVersion } from '../../node/platform/files/version.ts'
import { dependencyList, installerFor, releaseNotes } from '../../.ci/release/texts.ts'

const read = (file: string): string => readFileSync(join(import.meta.dirname, '../..', file), 'utf8')

describe('release / texts', () => {
  it('the changelog, the upgrade guide and the lock file name this version', () => {
    equal(releaseNotes(read('CHANGELOG.md'), ownVersion).match(/^## /gm)?.length, 1)
    throws(() => releaseNotes(read('CHANGELOG.md'), '0.0.1'), /no section/)
    match(read('docs/upgrade.md'), new RegExp(`^\\| ${ownVersion} `, 'm'))
    equal(JSON.parse(read('package-lock.json')).version, ownVersion)
  })

  it('every dependency has a license, and those of tests are left out', () => {
    const list = dependencyList(lockedPackages(read('package-lock.json')), '1')
    match(list, /^\| commander \| [\d.]+ \| MIT \|$/m)
    doesNotMatch(list, /\| mocha /)
    throws(() => dependencyList([{ folder: 'node_modules/a', name: 'a' }], '1'), /no license for a/)
  })

  it('the download address stays text', () => {
    equal(installerFor("default_url=''", 'https://example.org/$&'), "default_url='https://example.org/$&'")
    throws(() => installerFor('', "https://example.org/it's"), /SHOAL_DOWNLOAD_URL/)
  })
})
