// Finds the database servers among a project's workloads: which release each runs, and where it keeps its files. Pure.
// Sources: the Dockerfiles and entrypoint scripts of the Docker Official Images postgres, mysql, mariadb and mongo.
import { posix } from 'node:path'
import type { ImageConfig } from '../../images/model/config.ts'
import type { Container } from '../../objects/generated/core-v1.ts'
import { serverArgument } from '../../objects/volumes/writers.ts'
import { isWithin } from '../compose/disk.ts'
import { recordedConfig } from '../convert/image-record.ts'
import { type LiveMount, mountsOf, podSpecOf } from '../convert/live.ts'
import { byService } from '../convert/sidecars/views.ts'
import type { ProjectObject } from '../convert/types.ts'
import { serviceOf } from '../rollout/kinds.ts'
import { filesOf, variablesOf } from '../rollout/settings.ts'
import type { Engine, Release } from './versions.ts'

/** A workload that runs the server of a known database. */
export interface DatabaseServer extends Release {
  readonly service: string
  readonly object: ProjectObject
  readonly image: string
  /** Whether the image has told its version, which is more exact than a tag. */
  readonly isVersionRead: boolean
  /** False if its image has an entrypoint of its own, which may upgrade the data. */
  readonly hasOfficialEntrypoint: boolean
  /** Where its container has the data, if that is known. */
  readonly folder: string | undefined
  /** Whether the service names another folder than its image does. */
  readonly isFolderChosen: boolean
  /** The mount that holds `folder`. */
  readonly mount: LiveMount | undefined
}

/** What the cluster knows of images beyond what their workloads have recorded, by reference. */
export type KnownImages = ReadonlyMap<string, ImageConfig>

interface EngineFacts {
  readonly engine: Engine
  readonly program: string
  readonly versionVariable: string
  /** Matches the arguments that name another folder for the data. */
  readonly folderArgument: RegExp
}

const postgresFolder = / (?:-D ?|(?:-c ?|--)data[_-]directory=)(\S+)/
const mysqlFolder = / --datadir[= ](\S+)/
const engines: readonly EngineFacts[] = [
  { engine: 'postgres', program: 'postgres', versionVariable: 'PG_MAJOR', folderArgument: postgresFolder },
  { engine: 'mysql', program: 'mysqld', versionVariable: 'MYSQL_VERSION', folderArgument: mysqlFolder },
  { engine: 'mariadb', program: 'mariadbd', versionVariable: 'MARIADB_VERSION', folderArgument: mysqlFolder },
  { engine: 'mongo', program: 'mongod', versionVariable: 'MONGO_VERSION', folderArgument: / --dbpath[= ](\S+)/ },
]

/** Also from a mirror. The groups are the name and the tag. */
const officialImage = /^(?:docker\.io\/|(?:[^@]*\/)?library\/)?(postgres|mysql|mariadb|mongo)(?::([^@]+))?(?:@|$)/
/** Matches the line of a configuration file that names the folder. */
const folderSetting = /^[ \t]*(?:datadir|data_directory|dbPath)[ \t]*[=:][ \t]*["']?(\/[^\s"']*)/m

/** An image that is built on an official one counts while it runs the same program. */
function engineOf(name: string | undefined, config: ImageConfig | undefined): EngineFacts | undefined {
  if (name !== undefined) return engines.find(({ engine }) => engine === name)
  const byProgram = engines.find(({ program }) => program === config?.command?.[0])
  // Early images of MariaDB run mysqld.
  const byVariable = engines.find(({ versionVariable }) => config?.databaseVariables?.[versionVariable] !== undefined)
  return byProgram?.engine === 'mysql' ? (byVariable ?? byProgram) : byProgram
}

function defaultFolder({ engine, major }: Release, config: ImageConfig | undefined): string | undefined {
  if (engine !== 'postgres') return engine === 'mongo' ? '/data/db' : '/var/lib/mysql'
  const byVersion = (major ?? 0) < 18 ? '/var/lib/postgresql/data' : `/var/lib/postgresql/${major}/docker`
  return config?.databaseVariables?.['PGDATA'] ?? (major === undefined ? undefined : byVersion)
}

function chosenFolder(
  { engine, folderArgument }: EngineFacts,
  { args = [] }: Container,
  object: ProjectObject,
  all: readonly ProjectObject[],
): string | undefined {
  const variable = engine === 'postgres' ? variablesOf(object, all).find(({ name }) => name === 'PGDATA') : undefined
  const [configured] = filesOf(object, all).flatMap(({ value }) => folderSetting.exec(value)?.[1] ?? [])
  const folder = folderArgument.exec(` ${args.join(' ')}`)?.[1] ?? configured ?? variable?.value ?? ''
  return folder === '' ? undefined : posix.resolve('/', folder)
}

function serverOf(
  object: ProjectObject,
  all: readonly ProjectObject[],
  known: KnownImages,
): DatabaseServer | undefined {
  const container = podSpecOf(object)?.containers[0]
  if (container === undefined || container.command !== undefined) return undefined
  const { image = '', args: [program = '-'] = [] } = container
  const config = known.get(image) ?? recordedConfig(object)
  const [, name, tag = ''] = officialImage.exec(image) ?? []
  const facts = engineOf(name, config)
  if (facts === undefined || !serverArgument.test(program)) return undefined
  const version = config?.databaseVariables?.[facts.versionVariable]
  // MariaDB's begins with the epoch of its Debian package.
  const [, major, minor] = /^(?:\d:)?(\d+)(?:\.(\d+))?/.exec(version ?? tag) ?? []
  const numberOf = (digits: string | undefined): number | undefined => (digits === undefined ? digits : Number(digits))
  const release = { engine: facts.engine, major: numberOf(major), minor: numberOf(minor) }
  const usual = defaultFolder(release, config)
  const folder = chosenFolder(facts, container, object, all) ?? usual
  const holders = mountsOf(object).filter(({ target }) => folder !== undefined && isWithin(folder, target))
  const keepsEntrypoint = config?.entrypoint?.join(' ') === 'docker-entrypoint.sh'
  return {
    ...release,
    service: serviceOf(object),
    object,
    image,
    isVersionRead: version !== undefined,
    hasOfficialEntrypoint: name !== undefined || keepsEntrypoint,
    folder,
    isFolderChosen: folder !== usual,
    mount: holders.toSorted((a, b) => b.target.length - a.target.length)[0],
  }
}

/** The servers among `objects`. `all` has their Secrets and ConfigMaps. */
export function serversIn(
  objects: readonly ProjectObject[],
  all: readonly ProjectObject[],
  known: KnownImages,
): readonly DatabaseServer[] {
  return objects
    .filter(({ kind }) => kind === 'Deployment' || kind === 'DaemonSet')
    .flatMap(byService)
    .flatMap((object) => serverOf(object, all, known) ?? [])
}
