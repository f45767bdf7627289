// Projects whose services share the network of a sidecar.
import { type Cases, reporting, serve, serving, shell } from './case.ts'

const joined = { network_mode: 'service:side' }

/** `network_mode: service:NAME` and `container:NAME`. */
export const sidecarCases: Cases = {
  'sidecar-network': {
    services: {
      side: { ...serving('side'), hostname: 'box', extra_hosts: ['extra:192.0.2.7'], ports: ['18461:81'] },
      api: serving('api'),
      app: {
        ...reporting(`hostname; get 127.0.0.1; get api; grep -c extra /etc/hosts; ${serve('app', 81)}; get side:81`),
        ...joined,
      },
    },
    onHost: 'get $HOST:18461',
    sees: 'app box side api 1 app',
  },
  'sidecar-by-container': {
    services: {
      side: { ...serving('side'), container_name: 'named-side' },
      app: { ...reporting('get 127.0.0.1'), network_mode: 'container:named-side', depends_on: ['side'] },
    },
    sees: 'side',
  },
  'sidecar-keeps-apart': {
    services: {
      side: { ...reporting('echo side > /data/who'), volumes: ['one:/data'], environment: { WHO: 'side' } },
      app: {
        ...reporting('ls /data | wc -l; echo "[$WHO]" $$; id -u'),
        ...joined,
        volumes: ['two:/data'],
        user: '1000',
      },
    },
    sections: { volumes: { one: {}, two: {} } },
    sees: '0 [] 1 1000',
  },
  'sidecar-order': {
    services: {
      side: {
        ...reporting('sleep 3; echo side >> /shared/order'),
        volumes: ['shared:/shared'],
        healthcheck: { test: ['CMD', 'test', '-s', '/shared/order'], interval: '1s', retries: 300 },
      },
      seed: {
        command: shell('sleep 2; echo seed >> /shared/order'),
        ...joined,
        volumes: ['shared:/shared'],
        depends_on: { side: { condition: 'service_healthy' } },
      },
      app: {
        ...reporting('cat /shared/order'),
        ...joined,
        volumes: ['shared:/shared'],
        depends_on: { seed: { condition: 'service_completed_successfully' } },
      },
    },
    sections: { volumes: { shared: {} } },
    sees: 'side seed',
  },
  'sidecar-with-ports': {
    services: { side: serving('side'), app: { ...serving('app', 81), ...joined, ports: ['18462:81'] } },
    sees: 'not deployed',
  },
}
