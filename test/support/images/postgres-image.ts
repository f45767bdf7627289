// A base image with a real PostgreSQL and busybox, unpacked from Debian's packages, for Dockerfiles of tests: no
// registry is needed. It is made once a checkout. Only that needs the network.
import { execFileSync } from 'node:child_process'
import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { buildImage, busyboxRecipe, type ImageRecipe } from '../../../node/cli/machines/images.ts'

const cache = join(import.meta.dirname, '../../../.cache/postgres-image')

/** All packages that apt would install for these on an empty machine. */
export function withDependencies(...wanted: readonly string[]): readonly string[] {
  const onEmptyMachine = ['-o', 'Dir::State::status=/dev/null', '--simulate', '--no-install-recommends']
  const planned = execFileSync('apt-get', [...onEmptyMachine, 'install', ...wanted], { encoding: 'utf8' })
  return [...planned.matchAll(/^Inst (\S+)/gm)].map(([, name = '']) => name)
}

/**
 * The server, its client and their libraries, but not those of the query compiler and of Perl, which are larger than
 * all the rest.
 */
function askForPackages(): readonly string[] {
  const needed = withDependencies('postgresql', 'libatomic1').filter(
    (name) => /^(lib|zlib|tzdata$|postgresql-(client-)?\d+$)/.test(name) && !/llvm|z3|perl|^libc-|^libdb/.test(name),
  )
  return [...needed.toSorted(), 'busybox-static']
}

/** apt takes seconds to answer, so the list is kept. */
function packages(): readonly string[] {
  const list = join(cache, 'packages.json')
  if (!existsSync(list)) {
    mkdirSync(cache, { recursive: true })
    writeFileSync(list, JSON.stringify(askForPackages()))
  }
  return JSON.parse(readFileSync(list, 'utf8'))
}

/** Makes unpacked packages with busybox into a system that runs. */
export function finishSystem(root: string): void {
  // Releases differ in whether libraries lie under /lib or /usr/lib, and their programs ask for both.
  for (const folder of ['lib', 'lib64']) {
    if (existsSync(join(root, folder)))
      cpSync(join(root, folder), join(root, 'usr', folder), { recursive: true, verbatimSymlinks: true })
    rmSync(join(root, folder), { recursive: true, force: true })
    symlinkSync(`usr/${folder}`, join(root, folder))
  }
  busyboxRecipe.finish(root)
}

function finish(root: string): void {
  finishSystem(root)
  const [version = ''] = readdirSync(join(root, 'usr/lib/postgresql'))
  rmSync(join(root, 'usr/lib/postgresql', version, 'lib/bitcode'), { recursive: true, force: true })
  symlinkSync(version, join(root, 'usr/lib/postgresql/current'))
  appendFileSync(join(root, 'etc/passwd'), 'postgres:x:999:999:postgres:/tmp:/bin/sh\n')
  appendFileSync(join(root, 'etc/group'), 'postgres:x:999:\n')
}

async function build(file: string, recipe: Partial<ImageRecipe>): Promise<string> {
  const archive = join(cache, file)
  const environment = ['PATH=/usr/lib/postgresql/current/bin:/usr/bin:/bin']
  await buildImage({ ...busyboxRecipe, packages: packages(), environment, ...recipe }, archive, join(cache, 'packages'))
  return archive
}

/** The path of the image's docker archive. */
export const postgresImage = (): Promise<string> =>
  build('postgres.tar', { name: 'localhost/postgres-base:latest', finish })

/** The same for `localhost/postgres-node:1`, which also has Node. */
export function postgresAndNodeImage(): Promise<string> {
  const withNode = (root: string): void => {
    finish(root)
    cpSync(process.execPath, join(root, 'usr/bin/node'))
  }
  return build('postgres-node.tar', { name: 'localhost/postgres-node:1', finish: withNode })
}

/** A shell script that runs the server on /data, with the password in `PGPASSWORD`. */
export const startDatabase = `
set -e
mkdir -p /data/pg /var/run/postgresql
chown postgres /data/pg /var/run/postgresql
chmod 1777 /tmp
as_postgres='busybox start-stop-daemon --start --chuid postgres --startas /bin/env --name none --'
if [ ! -e /data/pg/PG_VERSION ]; then
  echo "$PGPASSWORD" > /tmp/password
  $as_postgres initdb --no-sync -D /data/pg -U postgres --pwfile /tmp/password --auth password
  echo 'host all all all password' >> /data/pg/pg_hba.conf
  $as_postgres initdb --sync-only -D /data/pg
fi
exec $as_postgres postgres -D /data/pg -c listen_addresses='*' -c jit=off
`

const officialEntrypoint = `#!/bin/sh
[ "$1" = postgres ] || exec "$@"
PGPASSWORD=$POSTGRES_PASSWORD
${startDatabase.replaceAll('/data/pg', '/var/lib/postgresql/data').replace('--auth ', '--auth-local trust --auth-host ')}`

/** The same as `postgres:17`, which is used as the Docker Official Image is, whatever version Debian has. */
export function officialPostgresImage(): Promise<string> {
  const withEntrypoint = (root: string): void => {
    finish(root)
    writeFileSync(join(root, 'entrypoint.sh'), officialEntrypoint, { mode: 0o755 })
  }
  return build('postgres-official.tar', {
    name: 'docker.io/library/postgres:17',
    entrypoint: ['/entrypoint.sh'],
    command: ['postgres'],
    stopSignal: 'SIGINT',
    finish: withEntrypoint,
  })
}
