// A real WordPress and a real MariaDB, unpacked from Debian's packages. They have the names of the Docker Official Images
// and take the same variables, whatever versions Debian has. Running this file builds them, which needs the network.
import { appendFileSync, cpSync, mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buildImage, busyboxRecipe } from '../../../node/cli/machines/images.ts'
import { finishSystem, withDependencies } from './postgres-image.ts'

const cache = join(import.meta.dirname, '../../../.cache/wordpress-images')
const mariadbArchive = join(cache, 'mariadb.tar')
const wordpressArchive = join(cache, 'wordpress.tar')

/** The docker archives of both. */
export const wordpressArchives = [mariadbArchive, wordpressArchive] as const

const startMariadb = `#!/bin/sh -e
mkdir -p /run/mysqld
chown mysql /run/mysqld /var/lib/mysql
chmod 1777 /tmp
set -- --no-defaults --user=mysql --datadir=/var/lib/mysql --skip-name-resolve --innodb-log-file-size=8M --innodb-use-native-aio=0
[ -d /var/lib/mysql/mysql ] || mariadb-install-db "$@" --skip-test-db
cat > /tmp/init.sql <<END
CREATE DATABASE IF NOT EXISTS $MARIADB_DATABASE;
GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD';
END
exec /usr/sbin/mariadbd "$@" --init-file=/tmp/init.sql
`

function finishMariadb(root: string): void {
  finishSystem(root)
  appendFileSync(join(root, 'etc/passwd'), 'mysql:x:999:999:mysql:/tmp:/bin/sh\n')
  appendFileSync(join(root, 'etc/group'), 'mysql:x:999:\n')
  writeFileSync(join(root, 'start'), startMariadb, { mode: 0o755 })
  writeFileSync(join(root, 'usr/bin/healthcheck.sh'), '#!/bin/sh\nexec mariadb -e "SELECT 1"\n', { mode: 0o755 })
}

const wordpressConfig = `<?php
foreach (['HOST', 'NAME', 'USER', 'PASSWORD'] as $name) define("DB_$name", getenv("WORDPRESS_DB_$name"));
define('WP_HTTP_BLOCK_EXTERNAL', true);
define('DISABLE_WP_CRON', true);
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
`

function finishWordpress(root: string): void {
  finishSystem(root)
  const site = join(root, 'var/www/html')
  cpSync(join(root, 'usr/share/wordpress'), site, { recursive: true, verbatimSymlinks: true })
  for (const path of [join(root, 'usr/share/wordpress'), join(site, 'wp-content')])
    rmSync(path, { recursive: true, force: true })
  mkdirSync(join(site, 'wp-content/uploads'), { recursive: true })
  writeFileSync(join(site, 'wp-config.php'), wordpressConfig)
  const [version = ''] = readdirSync(join(root, 'etc/php'))
  symlinkSync(`php${version}`, join(root, 'usr/bin/php'))
  writeFileSync(join(root, 'etc/php', version, 'cli/php.ini'), 'extension=mysqlnd\nextension=mysqli\nextension=ctype\n')
}

function packagesFor(...wanted: readonly string[]): readonly string[] {
  const isNeeded = (name: string): boolean =>
    /^(lib|zlib|tzdata$|php\d|mariadb-.*-core)/.test(name) && !/perl|^libc-|^libdb/.test(name)
  return [
    ...withDependencies(...wanted)
      .filter(isNeeded)
      .toSorted(),
    'busybox-static',
  ]
}

if (import.meta.main) {
  const mariadb = {
    name: 'docker.io/library/mariadb:11',
    packages: packagesFor('mariadb-server-core', 'mariadb-client-core'),
    command: ['/start'],
    finish: finishMariadb,
  }
  const wordpress = {
    name: 'docker.io/library/wordpress:6',
    packages: [...packagesFor('php-cli', 'php-mysql'), 'wordpress'],
    command: ['php', '-S', '0.0.0.0:80', '-t', '/var/www/html'],
    stopSignal: 'SIGINT',
    finish: finishWordpress,
  }
  await buildImage({ ...busyboxRecipe, ...mariadb }, mariadbArchive, join(cache, 'packages'))
  await buildImage({ ...busyboxRecipe, ...wordpress }, wordpressArchive, join(cache, 'packages'))
}
