// Projects that show when containers start, how they are stopped, and how often they run.
import { type Case, type Cases, reporting, serving, shell } from './case.ts'

const sections = { volumes: { shared: {} } }
const sharing = { volumes: [{ type: 'volume', source: 'shared', target: '/shared', volume: { nocopy: true } }] }
const healthcheck = { test: 'test -e /shared/ready', interval: '1s', retries: 300 }
const after = (service: string, condition: string): object => ({ ...sharing, depends_on: { [service]: { condition } } })

/** `app` must start only when a slow service is healthy. */
function waitingFor(settings: object): Case {
  const slow = { ...sharing, ...reporting('sleep 6; echo ready > /shared/ready'), ...settings }
  return {
    sections,
    services: { slow, app: { ...reporting('cat /shared/ready'), ...after('slow', 'service_healthy') } },
    sees: 'ready',
  }
}

/** A worker is stopped. It notes each signal, and takes a moment to finish. */
function stopping(settings: object, sees: string): Case {
  const command = shell(`for name in TERM INT USR1; do trap "echo $name >> /shared/log; stopped=1" $name; done
can test $$ = 1 >> /shared/log; touch /shared/ready
until [ -n "$stopped" ]; do sleep 1; done; sleep 3; echo finished > /shared/end`)
  const worker = { ...sharing, command, healthcheck, stop_grace_period: '90s', ...settings }
  const app = { ...reporting('await /shared/end; cat /shared/log /shared/end'), ...after('worker', 'service_healthy') }
  return { sections, services: { worker, app }, stops: 'worker', sees }
}

/** `app` shows each run of a task. */
function runningOnce(ofTask: object, ofApp: object = {}): Case {
  const seed = { ...sharing, command: shell('echo ran >> /shared/runs'), ...ofTask }
  const app = { ...sharing, ...reporting('await /shared/runs; sleep 4; cat /shared/runs'), ...ofApp }
  return { sections, services: { seed, app }, sees: 'ran' }
}

const failsOnce = '[ -e /shared/failed ] || { touch /shared/failed /own; exit 1; }'

/** Readiness, signals, hooks, restarts and services that run once. */
export const lifecycleCases: Cases = {
  'ready-never-healthy': {
    services: { app: { ...reporting('echo runs'), healthcheck: { test: 'false', interval: '20s' } } },
    flags: ['--timeout=5'],
    sees: 'runs',
    difference: { sees: 'not deployed', says: 'an unhealthy container receives no connections', at: 'healthcheck' },
  },
  'ready-port-unused': {
    services: { app: { ...reporting('echo runs'), ports: ['8120:9229'] } },
    sees: 'runs',
  },
  'ready-by-healthcheck': waitingFor({ healthcheck }),
  'ready-by-image': waitingFor({ image: 'with-healthcheck' }),
  'ready-image-check-unused': {
    services: { api: { ...serving('api'), image: 'with-healthcheck' }, app: reporting('get api') },
    sees: 'api',
  },
  'signal-default': stopping({}, 'yes TERM finished'),
  'signal-of-file': stopping({ stop_signal: 'SIGINT', image: 'with-signal' }, 'yes INT finished'),
  'signal-of-image': stopping({ image: 'with-signal' }, 'yes USR1 finished'),
  'signal-with-init': stopping({ init: true }, 'no TERM finished'),
  'signal-after-hook': stopping(
    { pre_stop: [{ command: shell('echo hook >> /shared/log') }] },
    'yes hook TERM finished',
  ),
  'init-reaps': {
    services: { app: { ...reporting('orphan=$(sleep 1 & echo $!); sleep 5; can test -e /proc/$orphan'), init: true } },
    sees: 'no',
  },
  'once-by-default': runningOnce({}),
  'once-awaited': runningOnce({}, after('seed', 'service_completed_successfully')),
  'once-depended-on': runningOnce({}, after('seed', 'service_started')),
  'once-retried': runningOnce({ restart: 'on-failure', command: shell(`${failsOnce}; echo ran >> /shared/runs`) }),
  'once-failed': {
    ...runningOnce({ command: ['false'] }, after('seed', 'service_completed_successfully')),
    sees: 'not deployed',
  },
  'restart-keeps-mounts': {
    sections,
    services: {
      app: {
        ...reporting(`${failsOnce}; ls -A /site; can nslookup -type=a app. 127.0.0.11`),
        volumes: [...sharing.volumes, './site:/site:ro'],
        restart: 'always',
      },
    },
    files: { 'site/a': 'a' },
    sees: 'a yes',
  },
  'restart-not-if-unhealthy': {
    sections,
    services: {
      app: {
        ...sharing,
        ...reporting(`touch /well; [ -e /shared/ran ] && echo restarted && exec sleep 9999
touch /shared/ran; sleep 30; rm /well; sleep 15; echo kept`),
        healthcheck: { test: 'test -e /well', interval: '2s', retries: 3 },
        restart: 'always',
      },
    },
    sees: 'kept',
  },
  'restart-files': {
    sections,
    services: { app: { ...sharing, ...reporting(`${failsOnce}; can test -e /own`), restart: 'always' } },
    sees: 'yes',
    difference: { sees: 'no', says: 'loses the files outside its volumes', at: 'app:' },
  },
}
