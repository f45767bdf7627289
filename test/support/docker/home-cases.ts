// Projects with the needs of a home server's usual services.
import { type Cases, reporting, serving } from './case.ts'

/** Docker has no Ingress, so this proxy takes its place. Shoal does not publish its port. */
const proxyConfiguration = `events {}
http { server { location / { proxy_pass http://app; } location /api/live/ { proxy_pass http://live:4000; } } }`

const host = 'social.example.test'
const answering = (word: string, port: number): object =>
  reporting(`for path in . api/live api/lively; do mkdir -p /www/$path; echo ${word} > /www/$path/index.html; done
httpd -p ${port} -h /www`)

/** Ports that are not open, devices, paths of a host, and data from Docker. */
export const homeCases: Cases = {
  'home-udp-service': {
    services: { app: { ...reporting('echo runs'), ports: ['7000:7000/udp'], expose: [7000] } },
    // Less than the wait for a guessed port.
    flags: ['--timeout=55'],
    sees: 'runs',
  },
  'home-setup-wizard': {
    services: { app: { ...serving('wizard', 3000), ports: ['8171:80', '8172:3000'] } },
    onHost: 'get $HOST:8172; try $HOST:8171',
    sees: 'wizard closed',
  },
  'home-devices': {
    services: {
      app: {
        ...reporting(`stat -c %t:%T /dev/stick /dev/folder/tun
for path in /dev/stick /dev/folder/tun /dev/read; do can sh -c ": < $path"; can sh -c ": > $path"; done`),
        devices: ['/dev/fuse:/dev/stick', '/dev/net:/dev/folder', '/dev/loop-control:/dev/read:r'],
      },
    },
    sees: 'a:e5 a:c8 yes yes yes yes yes no',
  },
  'home-device-only-bound': {
    services: { app: { ...reporting('can sh -c ": < /dev/fuse"'), volumes: ['/dev/fuse:/dev/fuse'] } },
    sees: 'no',
  },
  'home-device-missing': {
    services: { app: { ...reporting('echo runs'), devices: ['/dev/ttyUnplugged'] } },
    sees: 'not deployed',
  },
  'home-paths': {
    services: {
      app: { ...answering('web', 80), 'x-shoal': { host, port: 80 } },
      live: { ...answering('live', 4000), 'x-shoal': { host, port: 4000, path: '/api/live' } },
      proxy: {
        image: 'nginx',
        ports: ['80:80'],
        volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro'],
        depends_on: ['app', 'live'],
      },
    },
    files: { 'nginx.conf': proxyConfiguration },
    onHost: `for path in / /api/live/ /api/lively/; do
curl -fs --noproxy '*' --retry 30 --retry-delay 1 --retry-all-errors -H 'Host: ${host}' $HOST$path; done`,
    sees: 'web live web',
  },
  'home-imported-volume': {
    // A file capability is an extended attribute that BusyBox can show.
    prepare: `data=$PWD-data; mkdir "$data"; echo "DATA=$data" > .env; cd "$data"
truncate -s 64M sparse
tar -xOf ../../images/busybox.tar layer.tar | tar -x ./bin/busybox
setcap cap_net_raw=p bin/busybox`,
    services: {
      app: {
        ...reporting('stat -c "%s %b" /data/sparse; /data/bin/busybox grep CapPrm /proc/self/status'),
        user: '1000',
        volumes: [{ type: 'bind', source: '${DATA}', target: '/data', 'x-shoal': { volume: 'data' } }],
      },
    },
    sees: '67108864 0 CapPrm: 0000000000002000',
  },
}
