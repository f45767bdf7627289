// Projects that show how names resolve and where ports are open. They run side by side, so each has its own ports.
import { type Cases, reporting, serve, serving } from './case.ts'

const proxyConfig = `daemon off; events {}
http { server { resolver 127.0.0.11; location / { set $$to api; proxy_pass http://$$to:8000/; } } }`
const addressCount = (name: string): string => `nslookup -type=a ${name}. 127.0.0.11 | grep -c ^Name`
/** This busybox has no UDP server, so containers watch the kernel's count of datagrams for closed ports. */
const hadClosedUdpPort = `grep -qE '^Udp: [0-9]+ [1-9]' /proc/net/snmp`
const twoNetworks = { networks: { front: {}, back: { internal: true } } }
const api = serving('api')

/** Name resolution, networks and ports. */
export const networkCases: Cases = {
  'resolver-nginx': {
    services: {
      api: serving('api', 8000),
      proxy: { image: 'nginx', command: 'nginx -c /proxy.conf', configs: [{ source: 'proxy', target: '/proxy.conf' }] },
      app: reporting('get proxy'),
    },
    sections: { configs: { proxy: { content: proxyConfig } } },
    sees: 'api',
  },
  'resolver-at-start': {
    services: {
      my_api: { ...api, networks: ['back'] },
      app: {
        ...reporting(`${addressCount('my_api')}; can nc 127.0.0.11 53 -e true`),
        depends_on: ['my_api'],
        networks: ['back'],
        user: '1000',
      },
    },
    sections: twoNetworks,
    sees: '1 yes',
  },
  'names-aliases': {
    services: {
      api: { ...api, container_name: 'named_api', networks: { default: { aliases: ['api.internal'] } } },
      app: { ...reporting('get API; get named_api; get api.internal; get linked'), links: ['api:linked'] },
    },
    sees: 'api api api api',
  },
  'names-generated': {
    services: { api, app: reporting('get names-generated-api-1; get api.names-generated_default') },
    sees: 'api api',
  },
  'names-own': {
    services: {
      app: {
        ...reporting(`hostname; ${serve('own')}; get box; get app; awk '/extra/ { print $1 }' /etc/hosts`),
        hostname: 'box',
        extra_hosts: ['extra:192.0.2.7'],
      },
    },
    sees: 'box own own 192.0.2.7',
  },
  'names-with-domain': {
    services: { app: { ...reporting('hostname'), hostname: 'mail.example.org' } },
    sees: 'mail.example.org',
    difference: { sees: 'mail', says: 'calls itself mail', at: 'hostname:' },
  },
  'names-host-gateway': {
    services: {
      machine: { ...serving('machine', 8115), network_mode: 'host' },
      app: { ...reporting('get host.docker.internal:8115'), extra_hosts: ['host.docker.internal:host-gateway'] },
    },
    sees: 'machine',
  },
  'names-shared-network': {
    beside: {
      services: {
        cloud: { ...serving('cloud'), container_name: 'my_cloud', networks: ['shared'] },
        hidden: serving('hidden'),
      },
      sections: { networks: { shared: { name: 'names-shared' } } },
    },
    services: { app: { ...reporting(`get cloud; get my_cloud; ${addressCount('hidden')}`), networks: ['shared'] } },
    sections: { networks: { shared: { name: 'names-shared', external: true } } },
    sees: 'cloud cloud 0',
  },
  // Only a name outside the project leads to a query at the container's own, closed port 53.
  'dns-servers': {
    services: {
      api,
      app: {
        ...reporting(`grep ^nameserver /etc/resolv.conf; nslookup -type=a api. | grep -c ^Name; can ${hadClosedUdpPort}
nslookup -type=a outside.test. > /dev/null; can ${hadClosedUdpPort}; get api`),
        dns: ['127.0.0.1'],
        depends_on: ['api'],
      },
    },
    sees: 'nameserver 127.0.0.11 1 no yes api',
  },
  'dns-host-network': {
    services: {
      app: { ...reporting('grep ^nameserver /etc/resolv.conf'), network_mode: 'host', dns: ['127.0.0.9'] },
    },
    sees: 'nameserver 127.0.0.9',
  },
  'dns-search': {
    services: {
      api,
      app: { ...reporting("awk '/^search/ { print $NF }' /etc/resolv.conf; get api"), dns_search: ['home.test'] },
    },
    sees: 'home.test api',
  },
  'names-of-replicas': {
    services: {
      api: { ...api, deploy: { replicas: 2 } },
      app: { ...reporting(addressCount('api')), depends_on: ['api'] },
    },
    sees: '2',
    difference: { sees: '1', says: 'one address for all replicas', at: 'replicas' },
  },
  'networks-apart': {
    services: {
      db: { ...serving('db'), networks: ['back'] },
      api: { ...reporting(`get db; ${serve('api')}`), networks: ['front', 'back'] },
      app: { ...reporting(`get api; can timeout 2 wget -O- http://db; ${addressCount('db')}`), networks: ['front'] },
    },
    sections: twoNetworks,
    sees: 'api no 0',
    difference: { sees: 'api no 1', says: 'on other networks resolve', at: 'networks' },
  },
  'networks-fixed-address': {
    services: {
      api: { ...serving('api', 8000), networks: { fixed: { ipv4_address: '10.77.7.2' } } },
      app: {
        ...reporting(`${serve('own')}; get 10.77.7.2:8000; get 10.77.7.3; can ping -c 1 10.77.7.2`),
        networks: { fixed: { ipv4_address: '10.77.7.3' } },
      },
    },
    sections: { networks: { fixed: { ipam: { config: [{ subnet: '10.77.7.0/29' }] } } } },
    sees: 'api own yes',
  },
  'networks-fixed-source': {
    services: {
      app: { ...reporting('ip address | grep -c 10.77.8.2'), networks: { fixed: { ipv4_address: '10.77.8.2' } } },
    },
    sections: { networks: { fixed: { ipam: { config: [{ subnet: '10.77.8.0/29' }] } } } },
    sees: '1',
    difference: { sees: '0', says: 'connects from another address', at: 'ipv4_address' },
  },
  'networks-none': {
    services: { app: { ...reporting('can ip link show eth0'), network_mode: 'none' } },
    sees: 'no',
    difference: { sees: 'yes', says: 'has a network interface', at: 'network_mode' },
  },
  'port-published': {
    services: {
      app: {
        ...reporting(`${serve('one')}; ${serve('two', 81)}`),
        ports: ['8101:80', '8102-8103:80-81'],
        expose: [81],
      },
    },
    onHost: 'get $HOST:8101; get $HOST:8102; get $HOST:8103; try $HOST:81',
    sees: 'one one two closed',
  },
  'port-of-dns': {
    services: {
      names: { ...serving('names'), ports: ['53:80', { target: 53, published: '53', protocol: 'udp', mode: 'host' }] },
      app: { ...reporting('get names'), depends_on: ['names'] },
    },
    onHost: 'get $HOST:53',
    sees: 'names names',
  },
  'port-over-ipv6': {
    services: {
      app: {
        ...reporting('echo four > /dev/shm/index.html; for port in 80 81; do httpd -p 0.0.0.0:$port -h /dev/shm; done'),
        ports: ['8113:80', { target: 81, published: '8114', mode: 'host' }],
      },
    },
    onHost: `six=$(ip -6 -o address show scope global | awk -F '[ /]+' '$2 !~ /shoal/ { print $4; exit }')
      get "[$six]:8113"; get "[$six]:8114"`,
    sees: 'four four',
  },
  'port-from-localhost': {
    services: { app: { ...api, ports: ['8104:80', { target: 80, published: '8116', mode: 'host' }] } },
    onHost: 'get $HOST:8104; try 127.0.0.1:8104; try localhost:8104; get 127.0.0.1:8116',
    sees: 'api api api api',
  },
  'port-loopback': {
    services: { app: { ...api, ports: ['127.0.0.1:8105:80'] } },
    onHost: 'get 127.0.0.1:8105; try $HOST:8105',
    sees: 'api closed',
  },
  'port-chosen': {
    services: { app: { ...api, ports: ['80'] } },
    onHost: 'get $HOST:$PORT; try 127.0.0.1:$PORT',
    sees: 'api api',
  },
  'port-from-range': {
    services: { app: { ...api, ports: ['8110-8112:80'] } },
    onHost: 'get $HOST:8110; try $HOST:8111',
    sees: 'api closed',
  },
  'port-host-mode': {
    services: { app: { ...api, ports: [{ target: 80, published: '8106', mode: 'host' }] } },
    onHost: 'get $HOST:8106',
    sees: 'api',
  },
  'port-host-network': {
    services: { app: { ...serving('api', 8107), network_mode: 'host' } },
    onHost: 'get $HOST:8107; get 127.0.0.1:8107',
    sees: 'api api',
  },
  'port-udp-from-localhost': {
    services: {
      app: { ...reporting(`until ${hadClosedUdpPort}; do sleep 1; done; echo udp`), ports: ['8117:80/udp'] },
    },
    onHost: 'for i in 1 2 3 4 5; do echo > /dev/udp/127.0.0.1/8117; sleep 1; done',
    sees: 'udp',
  },
  'port-udp': {
    services: {
      app: {
        ...reporting(`${serve('tcp')}; until ${hadClosedUdpPort}; do sleep 1; done; echo udp`),
        ports: ['8108:80', '8108:80/udp'],
      },
    },
    onHost: 'get $HOST:8108; echo > /dev/udp/$HOST/8108',
    sees: 'tcp udp',
  },
}
