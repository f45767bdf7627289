// What is said about a change of a database, from one compose file to the next.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { readProject } from '../../../../node/deploy/compose/project.ts'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import type { ProjectObject } from '../../../../node/deploy/convert/types.ts'
import { databaseFindings } from '../../../../node/deploy/databases/findings.ts'
import { imageConfigOf } from '../../../../node/images/model/config.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { projectFolder, writeFiles } from '../../../support/projects/folders.ts'

interface Version {
  readonly db: object
  readonly others?: object
  readonly files?: Readonly<Record<string, string>>
  /** The `config` of the image. */
  readonly image?: JsonObject
}

const targets = { postgres: '/var/lib/postgresql/data', mysql: '/var/lib/mysql', mongo: '/data/db' }
const targetOf = (image: string): string =>
  image.includes('post') ? targets.postgres : image.startsWith('mongo') ? targets.mongo : targets.mysql
const on = (image: string, more: object = {}): Version => ({
  db: { image, volumes: [`data:${targetOf(image)}`], ...more },
})
const official = (program: string, ...Env: readonly string[]): JsonObject => ({
  Entrypoint: ['docker-entrypoint.sh'],
  Cmd: [program],
  Env,
})

describe('deploy / databases / findings', () => {
  const folder = projectFolder({})

  function objectsOf({ db, others, files, image }: Version): readonly ProjectObject[] {
    const secrets = { key: { file: './key' }, other: { file: './other' } }
    const compose = JSON.stringify({ services: { db, ...others }, volumes: { data: {}, next: {} }, secrets })
    writeFiles(folder, { 'compose.yaml': compose, key: 'one', other: 'one', ...files })
    const imageConfigs = new Map(image === undefined ? [] : [['db', imageConfigOf({ config: image })]])
    return convert(readProject({ folder, environment: {} }), { imageConfigs }).objects
  }

  function said(before: Version | undefined, after: Version, status: object = { readyReplicas: 1 }): string {
    const live = (before === undefined ? [] : objectsOf(before)).map((object) =>
      object.kind === 'Deployment' || object.kind === 'DaemonSet' ? Object.assign({}, object, { status }) : object,
    )
    const findings = databaseFindings(objectsOf(after), live)
    return findings.map(({ harm, problem, advice }) => `${harm}: ${problem}. ${advice}`).join('\n')
  }
  const harmOf = (before: Version, after: Version): string => said(before, after).replace(/:.*/s, '')

  it('judges a change of version by what the servers can open', () => {
    const cases = {
      'postgres:16 postgres:17-alpine': 'certain',
      'postgres:17 docker.io/library/postgres:16': 'certain',
      'postgres:9.5 postgres:9.6': 'certain',
      'postgres:17.5 postgres:17.2-bookworm': '',
      'postgres:17 postgres:latest': '',
      'postgres:17 postgres:alpine3.22': '',
      'postgres:16 example.org/postgres:17': '',
      'mysql:8.0 mysql:8.4': 'possible',
      'mysql:8.4.3 mysql:8.4.1': '',
      'mysql:8.0 mysql:9': 'certain',
      'mysql:8 mysql:9': 'possible',
      'mysql:8.4 mysql:8': '',
      'mysql:8.4 mysql:8.0': 'certain',
      'mysql:5.7 mysql:8.0': 'possible',
      'mysql:5.7 mysql:8.4': 'certain',
      'mysql:8.4 mariadb:11': 'certain',
      'mysql:5.7 mariadb:10.11': 'likely',
      'mariadb:11.4 mysql:8.4': 'certain',
      'mariadb:10.5 mariadb:11.8': 'possible',
      'mariadb:11.4 mariadb:10.11': 'likely',
      'mariadb:10.11 mariadb:10.5': 'certain',
      'mongo:4.4 mongo:5': 'possible',
      'mongo:4.2 mongo:5': 'certain',
      'mongo:6 mongo:8': 'certain',
      'mongo:7 mongo:8.3': 'certain',
      'mongo:8.0 mongo:8.3': 'possible',
      'mongo:8.0 mongo:7': 'likely',
      'mongo:8.0 mongo:6': 'certain',
    }
    const judged = Object.keys(cases).map((pair) => {
      const [from = '', to = ''] = pair.split(' ')
      return [pair, harmOf(on(from), on(to))]
    })
    deepEqual(Object.fromEntries(judged), cases)
    match(said(on('mysql:8.0'), on('mysql:9.6')), /of MySQL 8\.0, which MySQL 9\.6 cannot open\. Upgrade to 8\.4 first/)
  })

  it('takes the version from the image, also from one that is built on an official one', () => {
    const postgres = (name: string, major: number): Version => ({
      ...on(name),
      image: official('postgres', `PG_MAJOR=${major}`, `PGDATA=${targets.postgres}`),
    })
    equal(harmOf(postgres('postgres', 16), postgres('postgres', 17)), 'certain')
    equal(said(postgres('postgres:17', 15), on('postgres:17')), '')
    equal(harmOf(postgres('postgis/postgis:16-3.4', 16), postgres('postgis/postgis:17-3.4', 17)), 'certain')
    const upgrading = postgres('postgres-that-upgrades', 17)
    const ownEntrypoint = { ...upgrading.image, Entrypoint: ['/usr/local/bin/docker-entrypoint.sh'] }
    equal(harmOf(on('postgres:16'), { ...upgrading, image: ownEntrypoint }), 'likely')
    equal(harmOf(on('postgres:16'), { ...on('my-postgres-client'), image: official('node', 'PG_MAJOR=17') }), '')
    const mariadb = (version: string): Version => ({
      ...on('mariadb:lts'),
      image: official('mariadbd', `MARIADB_VERSION=1:${version}+maria~ubu2404`),
    })
    match(said(mariadb('10.11.9'), mariadb('11.8.8')), /from MariaDB 10\.11 to MariaDB 11\.8.*MARIADB_AUTO_UPGRADE/)
    doesNotMatch(JSON.stringify(imageConfigOf({ config: { Env: ['PG_MAJOR=17', 'TOKEN=hunter2'] } })), /hunter2/)
  })

  it('knows that PostgreSQL 18 keeps its data elsewhere', () => {
    const at = (major: number, ...volumes: readonly string[]): Version => on(`postgres:${major}`, { volumes })
    const parent = 'data:/var/lib/postgresql'
    match(said(on('postgres:17'), on('postgres:18')), /^certain: .*mount it at \/var\/lib\/postgresql\.$/)
    const declaring = { ...on('postgres:18'), image: { Volumes: { '/var/lib/postgresql': {} } } }
    equal(harmOf(on('postgres:17'), declaring), 'certain')
    equal(harmOf(on('postgres:17'), at(18, parent)), 'certain')
    equal(harmOf(at(17, parent), at(18, parent)), 'certain')
    equal(harmOf(at(17), at(18)), 'certain')
    equal(harmOf(at(18, parent), at(19, parent)), 'certain')
    equal(said(on('postgres:17'), at(18, 'next:/var/lib/postgresql')), '')
    equal(said(at(18, 'next:/var/lib/postgresql'), on('postgres:17')), '')
    match(said(undefined, on('postgres:18')), /^likely: .*18\/docker.*Mount it at \/var\/lib\/postgresql\.$/)
  })

  it('refuses nothing where the data may be upgraded, or are not the same', () => {
    const [old, next] = [on('postgres:16'), on('postgres:17')]
    match(said(old, next, { readyReplicas: 0 }), /^likely: db is not running/)
    const upgrade = { image: 'upgrader', volumes: ['data:/data'], deploy: { mode: 'replicated-job' } }
    equal(harmOf(old, { ...next, others: { upgrade } }), 'likely')
    equal(harmOf({ ...old, others: { upgrade } }, { ...next, others: { upgrade } }), 'certain')
    equal(said(old, on('postgres:17', { entrypoint: '/upgrade.sh' })), '')
    equal(said(old, on('postgres:17', { command: 'psql' })), '')
    equal(said(old, on('postgres:17', { volumes: [`next:${targets.postgres}`] })), '')
    const inMemory = { volumes: [], tmpfs: [targets.postgres] }
    equal(said(on('postgres:16', inMemory), on('postgres:17', inMemory)), '')
    const subfolder = on('postgres:17', { environment: { PGDATA: `${targets.postgres}/17` } })
    match(said(old, subfolder), /^likely: db would look for its data in another place.*without the data/)
  })

  it('follows the data to a renamed service, and into a folder of a node', () => {
    equal(harmOf(on('postgres:16'), { db: { image: 'proxy' }, others: { pg: on('postgres:17').db } }), 'certain')
    const bound = { volumes: [`/srv/db:${targets.postgres}`] }
    equal(harmOf(on('postgres:16', bound), on('postgres:17', bound)), 'certain')
    const at = (node: string): object => ({
      ...bound,
      deploy: { placement: { constraints: [`node.hostname==${node}`] } },
    })
    equal(harmOf(on('postgres:16', at('a')), on('postgres:17', at('a'))), 'certain')
    equal(said(on('postgres:16', at('a')), on('postgres:17', at('b'))), '')
  })

  it('names a changed password that existing data ignore, and never its value', () => {
    const variables = {
      'postgres:17': 'POSTGRES_PASSWORD',
      postgres: 'POSTGRES_PASSWORD',
      'mysql:8.4': 'MYSQL_PASSWORD',
      'mariadb:11.4': 'MYSQL_ROOT_PASSWORD',
      'mongo:8.0': 'MONGO_INITDB_ROOT_PASSWORD',
    }
    for (const [image, name] of Object.entries(variables)) {
      const [old, next] = ['hunter1', 'hunter2'].map((value) => on(image, { environment: { [name]: value } }))
      const text = said(old, next ?? on(image))
      match(text, new RegExp(`^likely: db gets another ${name}, .* locked out`))
      doesNotMatch(text, /hunter/)
      equal(said(undefined, next ?? on(image)), '')
    }
  })

  it('compares the password itself, however it is given', () => {
    const given = (environment: object, key = 'o$$ne\n'): Version => ({
      ...on('mariadb:11.4', { environment, secrets: ['key'] }),
      files: { key },
    })
    const inFile = { MARIADB_PASSWORD_FILE: '/run/secrets/key' }
    equal(said(given({ MYSQL_PASSWORD: 'o$$$$ne' }), given(inFile)), '')
    match(said(given(inFile), given(inFile, 'two')), /another MARIADB_PASSWORD_FILE/)
    equal(said(given(inFile), given({})), '')
    equal(said(on('postgres:17'), on('postgres:17', { environment: { POSTGRES_USER: 'postgres' } })), '')
    const elsewhere = { environment: { POSTGRES_PASSWORD: 'two' }, volumes: [`next:${targets.postgres}`] }
    equal(said(on('postgres:17'), on('postgres:17', elsewhere)), '')
  })

  it('names the volume that a mistyped target leaves without the data', () => {
    const typos = [
      ['postgres:17', '/var/lib/postgres/data'],
      ['postgres:17', '/var/lib/postgresql'],
      ['mysql:8.4', '/var/lib/msql'],
      ['mariadb:11.4', '/var/lib/mariadb'],
      ['mongo:8.0', '/data'],
    ] as const
    for (const [image, target] of typos) {
      const mistyped = { ...on(image, { volumes: [`data:${target}`] }), image: { Volumes: { [targetOf(image)]: {} } } }
      const problem = `db keeps its data in ${targetOf(image)}, in an anonymous volume, and not in the volume data`
      const expected = `${problem}, which is mounted at ${target}. Mount it at ${targetOf(image)}.`
      equal(said(undefined, mistyped), `likely: ${expected}`)
      equal(
        said(on(image), mistyped),
        `likely: ${expected} It would start without the data that it has in the volume data.`,
      )
      match(said(mistyped, mistyped), /^possible: .*does not move the data/)
    }
    const unmounted = on('postgres:17', { environment: { PGDATA: '/pg' }, volumes: ['/srv/db:/pgdata'] })
    match(said(undefined, unmounted), /in \/pg, which no volume holds, and not in the folder \/srv\/db/)
  })

  it('says nothing of mounts with another purpose, or of data that were moved on purpose', () => {
    const volumes = ['data:/backups', 'next:/var/run/mysqld', '/etc/localtime:/etc/localtime', '/srv/seed:/seed:ro']
    equal(said(undefined, on('mysql:8.4', { volumes })), '')
    equal(said(undefined, on('mysql:8.4', { volumes: ['data:/sql'], command: '--datadir=/sql/data' })), '')
    equal(said(undefined, on('postgres:17', { volumes: ['data:/pg'], environment: { PGDATA: '/pg/data' } })), '')
    const configured = on('mongo:8.0', { volumes: ['data:/db', './mongod.conf:/etc/mongod.conf:ro'] })
    equal(said(undefined, { ...configured, files: { 'mongod.conf': 'storage:\n  dbPath: "/db"\n' } }), '')
  })

  it('takes only a server that runs its present template as proof of the version', () => {
    for (const status of [{ observedGeneration: 1 }, { replicas: 2, updatedReplicas: 1 }])
      match(said(on('postgres:16'), on('postgres:17'), { readyReplicas: 1, ...status }), /^likely: db is not running/)
    const stopped = on('postgres:16', { deploy: { replicas: 0 } })
    match(said(stopped, on('postgres:17'), { readyReplicas: 1 }), /^likely: db is not running/)
    const everywhere = { deploy: { mode: 'global' }, volumes: [`/srv/db:${targets.postgres}`] }
    const [old, next] = [on('postgres:16', everywhere), on('postgres:17', everywhere)]
    match(said(old, next, { numberReady: 1 }), /^certain/)
    match(said(old, next, { numberReady: 0 }), /^likely: db is not running/)
  })

  it('expects no upgrade of a Job that cannot write the data', () => {
    for (const volume of ['data:/data:ro', 'next:/data']) {
      const job = { image: 'upgrader', volumes: [volume], deploy: { mode: 'replicated-job' } }
      equal(harmOf(on('postgres:16'), { ...on('postgres:17'), others: { job } }), 'certain', volume)
    }
  })

  it('takes a folder for the same if only one side names its node', () => {
    const bound = { volumes: [`/srv/db:${targets.postgres}`] }
    const pinned = { ...bound, deploy: { placement: { constraints: ['node.hostname==a'] } } }
    equal(harmOf(on('postgres:16', bound), on('postgres:17', pinned)), 'certain')
    equal(harmOf(on('postgres:16', pinned), on('postgres:17', bound)), 'certain')
  })

  it('compares each database only with itself', () => {
    const other = on('postgres:17', { volumes: [`next:${targets.postgres}`] }).db
    const both = { ...on('postgres:16'), others: { other } }
    equal(said(on('postgres:16'), both), '')
    equal(said(both, both), '')
    equal(harmOf(both, { ...both, others: { other: { ...other, image: 'postgres:16' } } }), 'certain')
    const renamed = { db: on('postgres:16').db, others: { pg: { ...other, image: 'postgres:16' } } }
    equal(harmOf(both, renamed), 'certain')
  })

  it("advises another mount only on the way to PostgreSQL 18's folder", () => {
    const parent = { volumes: ['data:/var/lib/postgresql'] }
    doesNotMatch(said(on('postgres:16'), on('postgres:17')), /mount it/)
    doesNotMatch(said(on('mysql:8.0'), on('mysql:26.7')), /mount it/)
    doesNotMatch(said(on('postgres:18', parent), on('postgres:19', parent)), /mount it/)
  })

  it('names a changed password if the folder is unknown and any volume stays', () => {
    const given = (image: string, POSTGRES_PASSWORD: string, ...volumes: string[]): Version =>
      on(image, { environment: { POSTGRES_PASSWORD }, volumes })
    const [data, next] = [`data:${targets.postgres}`, `next:${targets.postgres}`]
    const changed = /another POSTGRES_PASSWORD/
    match(said(given('postgres', 'a', data, 'next:/old'), given('postgres:17', 'b', data)), changed)
    match(said(given('postgres:17', 'a', data), given('postgres', 'b', data)), changed)
    equal(said(given('postgres', 'a', data), given('postgres', 'b', next)), '')
    equal(
      said(given('postgres:17', 'a', data, '/srv/b:/backup'), given('postgres:17', 'b', next, '/srv/b:/backup')),
      '',
    )
    const inMemory = (POSTGRES_PASSWORD: string): Version =>
      on('postgres:17', { environment: { POSTGRES_PASSWORD }, volumes: [], tmpfs: [targets.postgres] })
    equal(said(inMemory('a'), inMemory('b')), '')
    equal(said(given('postgres:17', 'a', data), given('postgres:17', '', data)), '')
  })

  it('reads the password from the file that the variable names', () => {
    const environment = { POSTGRES_PASSWORD_FILE: '/run/secrets/key' }
    const secrets = [{ source: 'other', target: 'first' }, 'key']
    const given = (files: Readonly<Record<string, string>>): Version => ({
      ...on('postgres:17', { environment, secrets }),
      files,
    })
    equal(said(given({}), given({ other: 'two' })), '')
    match(said(given({}), given({ key: 'two' })), /another POSTGRES_PASSWORD_FILE/)
  })

  it('tells an early MariaDB from MySQL, though both run mysqld', () => {
    const built = (variable: string): Version => ({ ...on('my-db'), image: official('mysqld', variable) })
    match(said(built('MARIADB_VERSION=1:10.3.9'), on('mariadb:10.5')), /from MariaDB 10\.3 to/)
  })

  it('knows what is no server, no folder of the data, and no storage', () => {
    equal(said(on('postgres:16'), on('postgres:17', { command: 'sleep infinity' })), '')
    equal(said(on('postgres:16'), on('postgres:17', { deploy: { mode: 'replicated-job' } })), '')
    equal(said(undefined, on('mysql:8.4', { environment: { PGDATA: '/pg' } })), '')
    equal(said(undefined, on('postgres', { volumes: ['data:/var/lib/postgresql'] })), '')
    equal(said(on('mysql:8.4'), on('postgres', { volumes: [`data:${targets.mysql}`] })), '')
    const inMemory = on('mysql:8.4', { volumes: [], tmpfs: [targets.mysql] })
    equal(said(inMemory, on('mysql:8.4', { tmpfs: ['/scratch'] })), '')
    equal(said(undefined, on('mysql:8.4', { volumes: ['/proc:/host'], tmpfs: ['/scratch'] })), '')
  })

  it('expects the old data in an anonymous volume only if it is new, or the old volume stays', () => {
    const image = { Volumes: { '/var/lib/postgresql': {} } }
    const running = objectsOf(on('postgres:17')).map((object) =>
      Object.assign({}, object, { status: { readyReplicas: 1 } }),
    )
    function harms(volumes: readonly string[], kind: string): readonly string[] {
      const wanted = objectsOf({ ...on('postgres:18', { volumes }), image })
      const claims = wanted.filter((object) => object.kind === 'PersistentVolumeClaim')
      const earlier = claims.map((claim) => Object.assign({}, claim, { kind }))
      return databaseFindings(wanted, [...running, ...earlier]).map(({ harm }) => harm)
    }
    deepEqual(harms([], 'PersistentVolumeClaim'), [])
    deepEqual(harms([], 'ConfigMap'), ['certain'])
    deepEqual(harms([`data:${targets.postgres}`], 'PersistentVolumeClaim'), ['certain'])
    equal(harmOf(on('postgres:16'), on('postgres:17', { volumes: ['data:/old'] })), 'likely')
  })
})
