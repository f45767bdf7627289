// A server as people have it before they move: the system's Docker, with Traefik in front of three Compose projects.
// Each site stores a row for every visit, and lists its rows.
import { condaProgram } from '../conda.ts'
import type { SshMachine } from '../clusters/ssh-machines.ts'
import { eventually } from '../eventually.ts'
import { officialPostgresImage } from '../images/postgres-image.ts'
import { testImage } from '../kubelet/containerd.ts'
import { quoted } from '../../../node/platform/standing-shells.ts'

/** Each is in /srv, and serves NAME.example.org. */
export const sites = ['shop', 'wiki', 'blog'] as const

/** `/cgi-bin/rows?N` stores the row N, and `/cgi-bin/rows` lists all. Both end with `ok`. */
const rowsProgram = (add: string, list: string): string => `#!/bin/sh
printf 'Content-Type: text/plain\\r\\n\\r\\n'
if [ -n "$QUERY_STRING" ]; then ${add}; else ${list}; fi && echo ok`

const inFile = rowsProgram('echo "$QUERY_STRING" >> /data/rows', 'cat /data/rows')
const psql = 'PGPASSWORD=secret /usr/lib/postgresql/current/bin/psql -h db -U postgres -qAtc'
const inDatabase = rowsProgram(
  `${psql} "create table if not exists visits (n int); insert into visits values ($QUERY_STRING)" 2>/dev/null`,
  `${psql} 'select n from visits'`,
)

function web(site: string, image: string, volumes: readonly string[]): object {
  const labels = {
    'traefik.enable': 'true',
    'traefik.docker.network': 'proxy',
    [`traefik.http.routers.${site}.rule`]: `Host(\`${site}.example.org\`)`,
    [`traefik.http.routers.${site}.entrypoints`]: 'websecure',
    [`traefik.http.routers.${site}.tls`]: 'true',
    [`traefik.http.services.${site}.loadbalancer.server.port`]: '8080',
  }
  return {
    image,
    init: true,
    restart: 'unless-stopped',
    command: ['httpd', '-f', '-p', '8080', '-h', '/www'],
    networks: ['default', 'proxy'],
    volumes: ['./www:/www:ro', ...volumes],
    labels,
  }
}

const networks = { proxy: { external: true } }
const db = {
  image: 'postgres:17',
  restart: 'unless-stopped',
  environment: { POSTGRES_PASSWORD: 'secret' },
  volumes: ['db:/var/lib/postgresql/data'],
}
const traefik = {
  // The program needs the loader of the C library, which this image has.
  image: 'postgres:17',
  restart: 'unless-stopped',
  command: [
    ...['/traefik', '--global.checknewversion=false', '--global.sendanonymoususage=false'],
    ...['--providers.docker.exposedbydefault=false', '--entrypoints.web.address=:80'],
    '--entrypoints.websecure.address=:443',
  ],
  ports: ['80:80', '443:443'],
  networks: ['proxy'],
  volumes: ['/usr/local/bin/traefik:/traefik:ro', '/run/docker.sock:/var/run/docker.sock'],
}

const projects = {
  proxy: { services: { traefik }, networks },
  shop: {
    services: { web: { ...web('shop', 'postgres:17', []), depends_on: ['db'] }, db },
    volumes: { db: {} },
    networks,
  },
  wiki: { services: { web: { ...web('wiki', 'busybox', ['./data:/data']), user: '1000' } }, networks },
  blog: { services: { web: web('blog', 'busybox', ['/data']) }, networks },
}

/** No registry is there, so Debian's socat stands for that image. */
const setUp = (images: readonly string[]): string => `set -e
${images.map((archive) => `docker load --quiet --input ${archive}`).join('\n')}
tar -ch /usr/bin/socat $(ldd /usr/bin/socat | grep -o '/[^ ]*') 2>/dev/null | docker import - alpine/socat
docker network create proxy
mkdir -p /srv/wiki/data
head -c 20M /dev/urandom > /srv/wiki/data/pictures
chown -R 1000:1000 /srv/wiki/data
chmod 700 /srv/wiki/data`

/** Starts Docker and the projects. The machine has its own /run and /var/lib, so the daemon is the test's own. */
export async function startHomeServer(server: SshMachine): Promise<void> {
  await server.sh(`set -e
    mkdir -p /var/lib/srv /usr/local/lib/docker/cli-plugins; mount --bind /var/lib/srv /srv
    rm -rf /usr/local/bin/docker /etc/docker; echo 'nameserver 127.0.0.1' > /etc/resolv.conf
    ln -s ${condaProgram('docker-compose')} /usr/local/lib/docker/cli-plugins/
    ln -s ${condaProgram('traefik')} /usr/local/bin/traefik
    setsid dockerd < /dev/null > /var/log/dockerd.log 2>&1 &`)
  const images = await Promise.all([testImage('busybox'), officialPostgresImage()])
  const log = (): Promise<string> => server.sh('cat /var/log/dockerd.log')
  await eventually('dockerd to listen', async () => (await log()).includes('API listen on'), 120_000)
  await server.sh(setUp(images))
  for (const [name, project] of Object.entries(projects)) {
    await server.sh(`set -e; mkdir -p /srv/${name}/www/cgi-bin; cd /srv/${name}
      printf %s ${quoted(JSON.stringify(project, undefined, 2))} > compose.yaml
      printf %s ${quoted(name === 'shop' ? inDatabase : inFile)} > www/cgi-bin/rows; chmod +x www/cgi-bin/rows
      docker compose up --detach --pull=never`)
  }
}

/** Docker removes its containers' control groups only if it ends in good order. */
export async function stopDocker(server: SshMachine): Promise<void> {
  await server.sh(`[ -e /run/docker.pid ] || exit 0
    docker ps --quiet | xargs --no-run-if-empty docker rm --force
    kill "$(cat /run/docker.pid)"; while [ -e /run/docker.pid ]; do sleep 0.2; done`)
}
