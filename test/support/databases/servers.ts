// Real database servers of several versions, from conda-forge and Debian, on folders of a test. They listen only on
// Unix sockets. Run as a program, this file downloads them and builds the images of PostgreSQL.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Engine } from '../../../node/deploy/databases/versions.ts'
import { postgresVersionImage, serverPrograms } from '../images/postgres-versions.ts'

/** One version of a database. */
export interface RealServer {
  readonly engine: Engine
  readonly major: number
  readonly minor: number
  /** Fills a new folder as the official image does. */
  readonly initialize: (folder: string) => Promise<void>
  /** Starts the server on a folder and stops it again. Answers its log if it has ended by itself. */
  readonly failure: (folder: string) => Promise<string | undefined>
}

type Programs = Pick<RealServer, 'initialize' | 'failure'>

/** The servers refuse to run as root. */
const asNobody = ['--map-user=65534', '--map-group=65534']

function runToEnd(command: readonly string[], input = ''): Promise<void> {
  execFileSync('unshare', [...asNobody, ...command], { input, stdio: 'pipe' })
  return Promise.resolve()
}

async function failureOf(
  command: readonly string[],
  ready: string,
  stopSignal: NodeJS.Signals = 'SIGTERM',
): Promise<string | undefined> {
  const limit = { timeout: 200_000, killSignal: 'SIGKILL' } as const
  const child = spawn('unshare', [...asNobody, ...command], { stdio: ['ignore', 'pipe', 'pipe'], ...limit })
  let log = ''
  const read = (chunk: Buffer): void => {
    log += chunk.toString()
    if (log.includes(ready) && !child.killed) child.kill(stopSignal)
  }
  for (const stream of [child.stdout, child.stderr]) stream.on('data', read)
  await once(child, 'close')
  if (log.includes(ready)) return undefined
  if (child.killed) throw new Error(`the server neither starts nor ends:\n${log}`)
  return log
}

function postgres(version: string): Programs {
  const programs = serverPrograms(`postgresql=${version}`)
  const server = [join(programs, 'postgres'), '-c', 'listen_addresses=']
  return {
    initialize: (folder) => runToEnd([join(programs, 'initdb'), '--no-sync', '--no-locale', folder]),
    failure: (folder) => failureOf([...server, '-D', folder, '-k', folder], 'ready to accept connections'),
  }
}

const mysqlFlags = (folder: string): readonly string[] => [
  '--no-defaults',
  `--datadir=${folder}`,
  `--socket=${folder}.sock`,
  '--skip-networking',
  '--loose-mysqlx=off',
]

function mysql(version: string): Programs {
  const server = join(serverPrograms(`${version === '5.7' ? 'mysql' : 'mysql-server'}=${version}`), 'mysqld')
  // This build of 5.7 lacks the texts of most messages.
  const ready = version === '5.7' ? 'End of list of non-natively partitioned tables' : 'ready for connections'
  return {
    initialize: (folder) => runToEnd([server, ...mysqlFlags(folder), '--initialize-insecure']),
    // A SIGTERM that comes just before the server waits for connections can leave it hanging in its shutdown.
    failure: (folder) => failureOf([server, ...mysqlFlags(folder)], ready, 'SIGKILL'),
  }
}

function mariadb(release: string, name: string, libraries: readonly string[]): Programs {
  const unpacked = (each: string): string =>
    execFileSync(join(import.meta.dirname, '../../later-package.sh'), [release, each], { encoding: 'utf8' }).trim()
  const base = join(unpacked(name), 'usr')
  const folders = libraries.map((each) => join(unpacked(each), 'usr/lib'))
  const path = folders.flatMap((folder) => readdirSync(folder).map((each) => join(folder, each))).join(':')
  const server = ['env', `LD_LIBRARY_PATH=${path}`, join(base, 'sbin/mariadbd')]
  const flags = (folder: string): readonly string[] => [...mysqlFlags(folder), `--basedir=${base}`]
  const scripts = ['mysql_system_tables.sql', 'mysql_system_tables_data.sql']
  const tables = scripts.map((script) => readFileSync(join(base, 'share/mysql', script), 'utf8')).join('\n')
  return {
    initialize: (folder) => {
      mkdirSync(folder)
      return runToEnd([...server, ...flags(folder), '--bootstrap'], `create database mysql;\nuse mysql;\n${tables}`)
    },
    failure: (folder) => failureOf([...server, ...flags(folder)], 'ready for connections'),
  }
}

function mongo(version: string): Programs {
  const server = join(serverPrograms(`mongodb=${version}`), 'mongod')
  const failure = (folder: string): Promise<string | undefined> =>
    failureOf([server, '--dbpath', folder, '--nounixsocket', '--bind_ip', `${folder}.sock`], 'Waiting for connections')
  const initialize = async (folder: string): Promise<void> => {
    mkdirSync(folder)
    const log = await failure(folder)
    if (log !== undefined) throw new Error(log)
  }
  return { initialize, failure }
}

const programs: Readonly<Record<Engine, (version: string) => Programs>> = {
  postgres,
  mysql,
  mongo,
  mariadb: (version) =>
    version === '10.5'
      ? mariadb('bullseye', 'mariadb-server-core-10.5', ['libsnappy1v5', 'libaio1', 'libssl1.1'])
      : mariadb('bookworm', 'mariadb-server-core', ['liburing2', 'libaio1']),
}

/** The versions that are to be had. */
export const serverVersions: readonly (readonly [Engine, readonly string[]])[] = [
  ['postgres', ['17', '18']],
  ['mysql', ['5.7', '8.0', '8.3', '8.4', '9.6']],
  ['mariadb', ['10.5', '10.11']],
  ['mongo', ['6.0', '7.0', '8.0', '8.3']],
]

/** Needs the network the first time. */
export function realServer(engine: Engine, version: string): RealServer {
  const [major = 0, minor = 0] = version.split('.').map(Number)
  return { engine, major, minor, ...programs[engine](version) }
}

if (import.meta.main) {
  for (const [engine, versions] of serverVersions) for (const version of versions) realServer(engine, version)
  await postgresVersionImage(17)
  await postgresVersionImage(18)
}
