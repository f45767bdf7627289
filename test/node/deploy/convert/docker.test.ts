// What the conversion does so that a container sees what it would under Docker, and which differences it names.
import { deepEqual, equal, match } from 'node:assert/strict'
import { findingText } from '../../../../node/deploy/compose/errors.ts'
import type { Bound } from '../../../../node/deploy/compose/types.ts'
import { templateOf } from '../../../../node/deploy/convert/live.ts'
import { type ConvertOptions, type ProjectObject, serviceLabel } from '../../../../node/deploy/convert/types.ts'
import type { ImageConfig } from '../../../../node/images/model/config.ts'
import {
  dockerDefaultsAnnotation,
  privateFilesOwnerAnnotation,
  stopSignalAnnotation,
} from '../../../../node/objects/docker/annotations.ts'
import { Converted, converted, projectOf } from '../../../support/projects/folders.ts'

const compose = (app: object, others: object = {}): string =>
  JSON.stringify({ services: { app: { image: 'a', ...app }, ...others } })
const annotationsOf = (result: Converted) => templateOf(result.one('Deployment', 'app'))?.metadata?.annotations

function withImage(config: Partial<ImageConfig>): ConvertOptions {
  return { imageConfigs: new Map([['app', { user: '', exposedPorts: [], volumes: [], stopSignal: '', ...config }]]) }
}

/** The owner that a bound key of this local user gets, in a project of user 1000. */
function keyOwner(owner: number, app: object, options: ConvertOptions = {}): string | undefined {
  const project = projectOf({ 'compose.yaml': compose({ volumes: ['./key:/key:ro'], ...app }), key: '' })
  const bytes = Buffer.from('-----BEGIN PRIVATE KEY-----')
  const key: Bound = { kind: 'file', files: [{ path: '', bytes, mode: 0o600, local: { owner, mode: 0o600 } }] }
  const bound = new Map([[`${project.folder}/key`, key]])
  return annotationsOf(new Converted({ ...project, owner: 1000, bound }, options))?.[privateFilesOwnerAnnotation]
}

describe('deploy / convert / docker', () => {
  const files = {
    'compose.yaml': compose({ stop_signal: 'SIGINT', volumes: ['./site:/site:ro'] }),
    'site/a': 'resolver 127.0.0.11;',
  }
  const defaultsOf = (result: Converted): readonly unknown[] => [
    annotationsOf(result),
    result.pod('app').securityContext?.sysctls,
    result.container('app').volumeMounts?.[0]?.subPath,
  ]
  const defaults = [
    { [dockerDefaultsAnnotation]: 'true', [stopSignalAnnotation]: 'SIGINT' },
    [{ name: 'net.ipv4.ip_unprivileged_port_start', value: '0' }],
    '..data',
  ]

  it("gives a new service Docker's defaults, and keeps them", () => {
    const first = converted(files)
    deepEqual([defaultsOf(first), first.warnings], [defaults, []])
    deepEqual(defaultsOf(converted(files, { live: first.conversion.objects })), defaults)
  })

  it('leaves a service that runs without them as it is, until it restarts anyway', () => {
    const metadata = { name: 'app', labels: { [serviceLabel]: 'app' } }
    const live: ProjectObject[] = [
      { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: { selector: {}, template: {} } },
    ]
    const unchanged = converted(files, { live, imageConfigs: new Map() })
    deepEqual(defaultsOf(unchanged), [undefined, undefined, undefined])
    match(unchanged.warnings.join('\n'), /SIGINT takes effect once.*\n.*127\.0\.0\.11 takes effect once/)
    deepEqual(defaultsOf(converted(files, { live, ...withImage({}) })), defaults)
  })

  it('warns of what older nodes ignore, and of an unknown signal', () => {
    match(
      converted(files).conversion.ignoredByOlderNodes?.map(findingText).join('\n') ?? '',
      /127\.0\.0\.11 needs a newer version/,
    )
    match(converted(compose({ stop_signal: 'SIGNOPE' })).warnings.join('\n'), /SIGNOPE is not a signal/)
  })

  it('gives a private key to the user who reads it', () => {
    equal(keyOwner(501, { user: '1000:5' }), '1000')
    equal(keyOwner(501, {}, withImage({ user: '70' })), '70')
    equal(keyOwner(1000, {}, withImage({ user: 'app' })), '1000')
    equal(keyOwner(999, {}), '999')
    equal(keyOwner(1000, {}), undefined)
  })

  it("uses the image's healthcheck only if the file relies on it", () => {
    const image = withImage({ healthcheck: { test: ['CMD-SHELL', 'check'], intervalSeconds: 7 } })
    const probeOf = (text: string) => converted(text, image).container('app').readinessProbe
    const waiting = { web: { image: 'b', depends_on: { app: { condition: 'service_healthy' } } } }
    const probe = {
      exec: { command: ['/bin/sh', '-c', 'check'] },
      timeoutSeconds: 30,
      periodSeconds: 7,
      failureThreshold: 3,
    }
    deepEqual(probeOf(compose({}, waiting)), probe)
    deepEqual(probeOf(compose({ healthcheck: { retries: 9 } })), { ...probe, failureThreshold: 9 })
    equal(probeOf(compose({})), undefined)
    equal(probeOf(compose({ healthcheck: { disable: true } }, waiting)), undefined)
  })

  it('runs a task once although it is retried or depended on', () => {
    const kindOf = (text: string) => converted(text).conversion.workloads[0]?.object.kind
    const dependent = { web: { image: 'b', depends_on: ['app'] } }
    equal(kindOf(compose({ command: 'rake db:migrate', restart: 'on-failure' })), 'Job')
    equal(kindOf(compose({ command: 'rake db:migrate' }, dependent)), 'Job')
    equal(kindOf(compose({ command: 'sidekiq', restart: 'on-failure' })), 'Deployment')
    equal(kindOf(compose({ command: 'redis-server', restart: 'no' }, dependent)), 'Deployment')
  })

  it('adds the generated name of a container if the project uses it', () => {
    const text = compose({ environment: { URL: 'http://shop-db-1:80' } }, { db: { image: 'b' } })
    deepEqual(converted(text).names('Service'), ['app', 'app-ip', 'db', 'shop-db-1', 'db-ip'])
  })

  it('names each remaining difference once, and only for new services', () => {
    const text = 'services:\n  app:\n    image: a\n    ports: ["81:80"]\n  web:\n    image: a\n    ports: ["82:80"]\n'
    const { notes = [], objects, workloads } = converted(text).conversion
    deepEqual(
      notes.map(({ line }) => line),
      [2, 2],
    )
    match(notes.map(findingText).join('\n'), /compose\.yaml:2: .*loses the files outside its volumes/)
    deepEqual(
      workloads.map(({ readinessRule }) => readinessRule?.line),
      [4, 7],
    )
    deepEqual(converted(text, { live: objects }).conversion.notes, [])
  })
})
