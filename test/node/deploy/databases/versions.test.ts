// The edges of the rules by which one version of a database opens the data of another.
import { deepEqual } from 'node:assert/strict'
import { compatibilityOf, type Engine, type Release, releaseText } from '../../../../node/deploy/databases/versions.ts'

const of =
  (engine: Engine) =>
  (major?: number, minor?: number): Release => ({ engine, major, minor })
const [postgres, mysql, mariadb, mongo] = [of('postgres'), of('mysql'), of('mariadb'), of('mongo')]

describe('deploy / databases / versions', () => {
  for (const [from, to, outcome] of [
    [mysql(5, 7), mysql(5, 6), 'unsupported'],
    [mysql(8, 0), mysql(5, 7), 'fails'],
    [mysql(5, 5), mysql(5, 7), 'unsupported'],
    [mysql(5, 7), mysql(8, 3), 'unsupported'],
    [mysql(5, 6), mysql(8, 0), 'fails'],
    [mariadb(10, 11), mariadb(10, 8), 'unsupported'],
    [mariadb(10, 8), mariadb(10, 7), 'fails'],
    [mariadb(10, 7), mariadb(10, 6), 'unsupported'],
    [mariadb(10, 1), mysql(5, 7), 'unsupported'],
    [postgres(16), mariadb(11), 'unsupported'],
    [postgres(16), mysql(8), 'unsupported'],
    [mysql(8), postgres(17), 'unsupported'],
    [mariadb(11), postgres(17), 'unsupported'],
    [postgres(10, 1), postgres(10, 2), 'opens'],
    [postgres(), postgres(17), 'opens'],
    [mongo(5, 1), mongo(5, 0), 'opens'],
    [mongo(4, 4), mongo(6), 'fails'],
  ] as const) {
    it(`${JSON.stringify(from)} to ${JSON.stringify(to)}: ${outcome}`, () =>
      deepEqual(compatibilityOf(from, to).outcome, outcome))
  }

  it('advises a step for an upgrade that skips one, and a dump for a downgrade', () => {
    const advice = [compatibilityOf(mongo(5), mongo(7)).advice, compatibilityOf(mongo(7), mongo(5)).advice]
    deepEqual(advice, ['Upgrade to 6.0 first.', 'Dump the data, and load the dump into a new volume.'])
  })

  it('names the numbers that tell a release apart', () =>
    deepEqual([postgres(9, 6), postgres(10, 3), mysql(8), mongo()].map(releaseText), [
      'PostgreSQL 9.6',
      'PostgreSQL 10',
      'MySQL 8',
      'MongoDB',
    ]))
})
