// The images postgres:17 and postgres:18 with real servers from conda-forge. Their variables, folders and
// entrypoints are modelled on those of the Docker Official Images, which no test can pull.
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buildImage, busyboxRecipe } from '../../../node/cli/machines/images.ts'
import { finishSystem } from './postgres-image.ts'

const root = join(import.meta.dirname, '../../..')
const cache = join(root, '.cache/postgres-image')

/** The folder with the programs of a conda-forge package, such as `postgresql=17`. The first call needs the network. */
export const serverPrograms = (release: string): string =>
  execFileSync(join(root, 'test/conda-programs.sh'), [release], { encoding: 'utf8' }).trim()

const entrypoint = `#!/bin/sh
[ "$1" = postgres ] || exec "$@"
set -e
mkdir -p "$PGDATA"
chown postgres "$PGDATA"
chmod 700 "$PGDATA"
chmod 1777 /tmp
as_postgres='busybox start-stop-daemon --start --chuid postgres --startas /bin/env --name none --'
if [ ! -s "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  $as_postgres initdb --no-sync -U postgres --pwfile /tmp/password --auth-local trust --auth-host scram-sha-256
  echo 'host all all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
fi
exec $as_postgres postgres -c listen_addresses='*' -c jit=off
`

/** The path of the image's docker archive. */
export async function postgresVersionImage(major: 17 | 18): Promise<string> {
  // Programs of conda-forge have the folder of their installation built in.
  const programs = serverPrograms(`postgresql=${major}`)
  const prefix = dirname(programs)
  const finish = (system: string): void => {
    finishSystem(system)
    mkdirSync(join(system, prefix), { recursive: true })
    const unneeded = ['*.a', 'include', 'man', 'terminfo', 'conda-meta'].map((name) => `--exclude=${name}`).join(' ')
    execFileSync('sh', ['-c', `tar -c ${unneeded} -C "$0" . | tar -x -C "$1"`, prefix, join(system, prefix)])
    symlinkSync('busybox', join(system, 'bin/du'))
    writeFileSync(join(system, 'bin/docker-entrypoint.sh'), entrypoint, { mode: 0o755 })
    appendFileSync(join(system, 'etc/passwd'), 'postgres:x:999:999:postgres:/tmp:/bin/sh\n')
    appendFileSync(join(system, 'etc/group'), 'postgres:x:999:\n')
  }
  const folder = major < 18 ? '/var/lib/postgresql/data' : `/var/lib/postgresql/${major}/docker`
  const recipe = {
    ...busyboxRecipe,
    name: `docker.io/library/postgres:${major}`,
    packages: ['busybox-static', 'libc6'],
    entrypoint: ['docker-entrypoint.sh'],
    command: ['postgres'],
    stopSignal: 'SIGINT',
    environment: [`PATH=${programs}:/usr/bin:/bin`, `PG_MAJOR=${major}`, `PGDATA=${folder}`],
    finish,
  }
  const archive = join(cache, `postgres-${major}.tar`)
  await buildImage(recipe, archive, join(cache, 'packages'))
  return archive
}
