// Writes the compose project of `bench year`: PostgreSQL, and a web service that inserts a row for each visit.
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { host } from '../uptime/project.ts'
import type { Release, Storage } from './model.ts'

/** Of the project. */
export const namespace = 'shop'

/** Where a database that is not in a volume has its files. */
export const hostFolderOf = (database: string): string => `/var/lib/shop/${database}`

const dataFolder = '/var/lib/postgresql/data'

/** A new database records its name. It is created under another path, so that a power cut leaves all or nothing. */
const startDatabase = `#!/bin/sh
set -e
cd ${dataFolder}
as_postgres='busybox start-stop-daemon --start --chuid postgres --startas /bin/env --name none --'
if [ ! -e pg ]; then
  rm -rf new && mkdir new && chown postgres new
  $as_postgres initdb --no-sync --wal-segsize 1 --auth trust -D "$PWD/new"
  echo 'host all all all trust' >> new/pg_hba.conf
  echo "create table visits (id integer); create table about as select '$DATABASE'::text as name" |
    $as_postgres postgres --single -D "$PWD/new" postgres
  sync -f . && mv new pg && sync .
fi
exec $as_postgres postgres -D "$PWD/pg" -k '' -h '*' -c jit=off -c shared_buffers=8MB \\
  -c recovery_init_sync_method=syncfs -c cluster_name="$SETTING"
`

/** While this file exists in the web service, every visit fails. */
export const brokenMark = '/tmp/broken'

/** A site check has no query, and writes no row. */
const visitScript = `#!/bin/sh
[ -z "$QUERY_STRING" ] || insert="insert into visits values ($QUERY_STRING);"
if [ ! -e ${brokenMark} ] && page=$(psql -qAt -c "$insert
  select json_build_object('version', $VERSION, 'setting', current_setting('cluster_name')::integer,
    'database', (select name from about), 'rows', (select json_agg(id) from visits))" 2>&1)
then printf 'Content-Type: application/json\\r\\n\\r\\n%s' "$page"
else printf 'Status: 500 Error\\r\\n\\r\\n%s' "$page"
fi
`

function mountOf(name: string, storage: Storage): object {
  if (storage === 'volume') return { type: 'volume', source: name, target: dataFolder }
  const folder = { type: 'bind', source: hostFolderOf(name), target: dataFolder, bind: { create_host_path: true } }
  return storage === 'folder' ? folder : { ...folder, 'x-shoal': { volume: name } }
}

function composeFile({ version, setting, service, database, pinnedTo, hasCopy }: Release, storage: Storage): object {
  const placement = { constraints: [`node.hostname == ${pinnedTo}`] }
  const server = {
    image: 'postgres:17',
    restart: 'always',
    stop_grace_period: '3s',
    environment: { DATABASE: database, SETTING: String(setting) },
    expose: [5432],
    volumes: [mountOf(database, storage), './start-database:/entrypoint.sh:ro'],
    deploy: pinnedTo === undefined ? undefined : { placement },
  }
  const web = {
    image: 'postgres:17',
    restart: 'always',
    stop_grace_period: '3s',
    command: ['sh', '-c', 'trap exit INT TERM; busybox httpd -f -p 8080 -h /www & wait'],
    environment: { VERSION: String(version), PGHOST: service, PGUSER: 'postgres', PGCONNECT_TIMEOUT: '2' },
    volumes: ['./visit:/www/cgi-bin/visit:ro'],
    depends_on: [service],
    'x-shoal': { host, port: 8080, check: '/cgi-bin/visit' },
  }
  const volume = hasCopy ? { 'x-shoal': { copies: 1 } } : {}
  const volumes = storage === 'folder' ? {} : { [database]: volume }
  return { name: namespace, services: { [service]: server, web }, volumes }
}

/** Writes all files of the project into the folder. */
export async function writeProject(folder: string, release: Release, storage: Storage): Promise<void> {
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'compose.yaml'), JSON.stringify(composeFile(release, storage), undefined, 2))
  await writeFile(join(folder, 'start-database'), startDatabase, { mode: 0o755 })
  await writeFile(join(folder, 'visit'), visitScript, { mode: 0o755 })
}

/** Writes a second project, with a proxy that wants port 80 on this address. */
export async function writeProxyProject(folder: string, node: string, address: string): Promise<void> {
  const proxy = {
    image: 'nginx',
    ports: [`${address}:80:80`],
    deploy: { placement: { constraints: [`node.hostname == ${node}`] } },
  }
  await mkdir(folder, { recursive: true })
  await writeFile(join(folder, 'compose.yaml'), JSON.stringify({ services: { proxy } }))
}
