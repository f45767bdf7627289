// Projects that show as whom a container runs, what it may do, and what it is started with.
import { type Cases, reporting, serve } from './case.ts'

const identity = reporting('id -u; id -g; id -G; echo $HOME')
const status = (fields: string): string => `awk '/^(${fields}):/ { print $2 }' /proc/self/status`
const dockerCapabilities = '00000000a80425fb'

/** Users, capabilities, sysctls and the environment. */
export const processCases: Cases = {
  'user-default': { services: { app: identity }, sees: '0 0 0 /root' },
  'user-number': { services: { app: { ...identity, user: '1000' } }, sees: '1000 0 0 /' },
  'user-groups': { services: { app: { ...identity, user: '33:44', group_add: ['55'] } }, sees: '33 44 44 55 /var/www' },
  'user-name': { services: { app: { ...identity, user: 'www-data' } }, sees: '33 33 33 /var/www' },
  'user-of-image': { services: { app: { ...identity, image: 'with-user' } }, sees: '33 33 33 /var/www' },
  'user-group-name': {
    services: { app: { ...reporting('id -G'), group_add: ['adm'] } },
    sees: '0 4',
    difference: { sees: '0', says: '"adm" is left out', at: 'group_add' },
  },
  'capabilities-default': {
    services: { app: reporting(`${status('CapEff|CapBnd|NoNewPrivs|Seccomp')}; umask; can mount -t tmpfs none /tmp`) },
    sees: `${dockerCapabilities} ${dockerCapabilities} 0 2 0022 no`,
  },
  'capabilities-changed': {
    services: { app: { ...reporting(status('CapEff')), cap_add: ['CAP_NET_ADMIN'], cap_drop: ['mknod'] } },
    sees: '00000000a00435fb',
  },
  'capabilities-hardened': {
    services: {
      app: {
        ...reporting(`${status('CapEff|NoNewPrivs')}; can touch /file; can touch /dev/shm/file`),
        cap_drop: ['ALL'],
        cap_add: ['CHOWN'],
        read_only: true,
        security_opt: ['no-new-privileges:true'],
      },
    },
    sees: '0000000000000001 1 no yes',
  },
  'sysctls-default': {
    services: {
      app: {
        ...reporting(
          `cd /proc/sys/net/ipv4; cat ip_unprivileged_port_start ping_group_range; ${serve('low', 81)}; get 127.0.0.1:81`,
        ),
        user: '1000',
      },
    },
    sees: '0 0 2147483647 low',
  },
  'sysctls-safe': {
    services: {
      app: {
        ...reporting('cd /proc/sys/net/ipv4; cat tcp_keepalive_time ping_group_range'),
        sysctls: { 'net.ipv4.tcp_keepalive_time': 77, 'net.ipv4.ping_group_range': '5 6' },
      },
    },
    sees: '77 5 6',
  },
  'sysctls-unsafe': {
    services: {
      app: {
        ...reporting('cd /proc/sys; cat net/core/somaxconn net/ipv4/conf/all/src_valid_mark kernel/msgmax'),
        sysctls: { 'net.core.somaxconn': 777, 'net.ipv4.conf.all.src_valid_mark': 1, 'kernel.msgmax': 4444 },
      },
    },
    sees: '777 1 4444',
  },
  'sysctls-without-ipv6': {
    services: {
      app: {
        ...reporting(`wc -l < /proc/net/if_inet6; ${serve('four')}`),
        sysctls: { 'net.ipv6.conf.all.disable_ipv6': 1 },
        ports: ['8118:80'],
      },
    },
    onHost: 'get $HOST:8118',
    sees: 'four 0',
  },
  'sysctls-of-node': {
    services: { app: { ...reporting('echo runs'), sysctls: { 'vm.max_map_count': 262_144 } } },
    sees: 'not deployed',
    difference: { sees: 'runs', says: 'would change the whole node', at: 'max_map_count' },
  },
  'limits-files': {
    services: { app: { ...reporting('can test $(ulimit -n) = 777'), ulimits: { nofile: 777 } } },
    sees: 'yes',
    difference: { sees: 'no', says: 'has no effect', at: 'ulimits' },
  },
  'limits-memory': {
    services: {
      app: {
        ...reporting('cd /sys/fs/cgroup; cat memory.max memory/memory.limit_in_bytes 2>/dev/null'),
        mem_limit: '64m',
      },
    },
    sees: '67108864',
  },
  'environment-variables': {
    services: {
      app: {
        ...reporting('env | cut -d= -f1 | sort; echo "$A $B"'),
        environment: { A: '$$(B) $$$$' },
        env_file: 'vars',
      },
    },
    files: { vars: 'A=hidden\nB="two words"\n' },
    sees: 'A B HOME HOSTNAME PATH PWD SHLVL $(B) $$ two words',
  },
  'environment-of-image': {
    services: {
      app: { ...reporting('echo $ENTERED $FROM $KEPT $PWD'), image: 'with-entrypoint', environment: { FROM: 'file' } },
    },
    sees: 'yes file image /etc',
  },
  'environment-entrypoint': {
    services: {
      app: {
        image: 'with-entrypoint',
        entrypoint: reporting('echo ${ENTERED:-no} $0 $PWD; can test -t 0').command,
        working_dir: '/new',
        tty: true,
      },
    },
    sees: 'no sh /new yes',
  },
}
