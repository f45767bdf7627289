// Projects that show the owners, modes and contents of what is mounted into a container.
import { type Cases, reporting } from './case.ts'

const key = {
  files: { 'key.pem': '-----BEGIN PRIVATE KEY-----\n' },
  permissions: { 'key.pem': [33, 0o600] },
  sees: '33 600 yes',
} as const
const readsKey = { ...reporting('stat -c "%u %a" /key.pem; can cat /key.pem'), volumes: ['./key.pem:/key.pem:ro'] }
const token = { files: { token: 'hush\n' }, sections: { secrets: { token: { file: 'token' } } } }
const volume = { sections: { volumes: { kept: {} } } }

/** Binds, secrets, configs, volumes and tmpfs. */
export const fileCases: Cases = {
  'key-of-user': { ...key, services: { app: { ...readsKey, user: '33' } } },
  'key-of-image-user': { ...key, services: { app: { ...readsKey, image: 'with-user' } } },
  'key-of-later-user': { ...key, services: { app: readsKey } },
  'bind-folder': {
    services: {
      app: {
        ...reporting('cd /site; ls -A; find . -type f | sort; stat -c %a . a deep/run.sh; deep/run.sh; can touch a'),
        volumes: ['./site:/site:ro'],
      },
    },
    files: { 'site/a': 'a', 'site/deep/run.sh': '#!/bin/sh\necho ran\n' },
    sees: 'a deep ./a ./deep/run.sh 755 644 755 ran no',
  },
  'bind-nested': {
    services: {
      app: {
        ...reporting('cat /site/a /site/b; can touch /site/tmp/c'),
        volumes: ['./site:/site:ro', './b:/site/b:ro'],
        tmpfs: ['/site/tmp'],
      },
    },
    files: { 'site/a': 'outer\n', 'site/b': 'covered\n', 'site/tmp/': '', b: 'inner\n' },
    sees: 'outer inner yes',
  },
  'bind-owner': {
    services: { app: { ...reporting('stat -c %u /a'), volumes: ['./a:/a:ro'] } },
    files: { a: 'a' },
    permissions: { a: [1000, 0o644] },
    sees: '1000',
    difference: { sees: '0', says: 'files belong to root', at: './a:/a' },
  },
  'bind-private': {
    services: { app: { ...reporting('stat -c %a /pgpass'), volumes: ['./pgpass:/pgpass:ro'] } },
    files: { pgpass: 'a' },
    permissions: { pgpass: [0, 0o600] },
    sees: '600',
    difference: { sees: '644', says: 'every user may read pgpass', at: './pgpass' },
  },
  'bind-empty-folder': {
    services: { app: { ...reporting('ls /site'), volumes: ['./site:/site:ro'] } },
    files: { 'site/a': 'a', 'site/empty/': '' },
    sees: 'a empty',
    difference: { sees: 'a', says: 'empty folders', at: './site' },
  },
  'bind-written': {
    services: { app: { ...reporting('can touch /app.conf'), volumes: ['./app.conf:/app.conf'] } },
    files: { 'app.conf': 'a' },
    sees: 'yes',
    difference: { sees: 'no', says: 'the container cannot change', at: './app.conf' },
  },
  'bind-data': {
    services: {
      app: {
        ...reporting('echo second >> /data/a; cat /data/a; can mkdir /data/b'),
        user: '1000',
        volumes: ['./data:/data'],
      },
    },
    files: { 'data/a': 'first\n' },
    permissions: { data: [1000, 0o700], 'data/a': [1000, 0o600] },
    sees: 'first second yes',
  },
  'secret-and-config': {
    ...token,
    services: {
      app: {
        ...reporting('cat /run/secrets/token /plain; stat -c %a /plain'),
        user: '1000',
        secrets: ['token'],
        configs: ['plain'],
      },
    },
    sections: { ...token.sections, configs: { plain: { content: 'inline\n' } } },
    sees: 'hush inline 444',
  },
  'secret-with-mode': {
    ...token,
    services: {
      app: {
        ...reporting('cd /run/secrets; cat token; stat -c "%u %a" token'),
        user: '1000',
        secrets: [{ source: 'token', mode: '0400' }],
      },
    },
    permissions: { token: [1000, 0o400] },
    sees: 'hush 1000 400',
  },
  'volume-filled': {
    ...volume,
    services: {
      app: { ...reporting('stat -c "%u %a" /etc /etc/passwd; can touch /etc/a'), user: '1000', volumes: ['kept:/etc'] },
    },
    sees: '0 755 0 644 no',
  },
  'volume-new': {
    ...volume,
    services: { app: { ...reporting('ls -A /new; can touch /new/a'), user: '1000', volumes: ['kept:/new'] } },
    sees: 'no',
    difference: { sees: 'yes', says: 'every user may write to a new volume', at: 'kept:/new' },
  },
  'tmpfs-mode-and-size': {
    services: {
      app: {
        ...reporting(`stat -c %a /scratch /dev/shm; df -k /scratch /dev/shm | awk 'NR > 1 { print $2 }'`),
        tmpfs: ['/scratch:size=8m'],
        shm_size: '16m',
      },
    },
    sees: '1777 1777 8192 16384',
  },
  'tmpfs-programs': {
    services: { app: { ...reporting('cp /bin/busybox /scratch/true; can /scratch/true'), tmpfs: ['/scratch'] } },
    sees: 'no',
    difference: { sees: 'yes', says: 'without noexec', at: '- /scratch' },
  },
}
