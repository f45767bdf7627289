// What services become: workloads, containers, and the same bytes for the same project.
import { deepEqual, equal, match, notEqual, ok, throws } from 'node:assert/strict'
import * as fc from 'fast-check'
import { convert } from '../../../../node/deploy/convert/convert.ts'
import { literal } from '../../../../node/deploy/convert/environment.ts'
import { expand } from '../../../../node/kubelet/spec/expansion.ts'
import { Converted, converted, type Files, projectOf } from '../../../support/projects/folders.ts'
import { samples } from '../../../support/projects/samples.ts'

const sample = (name: string): Converted => new Converted(projectOf(samples[name]?.files ?? '', samples[name]?.options))
const web = (keys: string): Converted => converted(`services: { web: { image: app, ${keys} } }`)
const refuses = (files: Files, message: RegExp): void =>
  throws(() => converted(files), { code: 'SHOAL_PROJECT_REFUSED', message })

describe('deploy / convert', () => {
  it('gives the same bytes for the same project, wherever it lies', () => {
    for (const name of Object.keys(samples))
      equal(JSON.stringify(sample(name).conversion.objects), JSON.stringify(sample(name).conversion.objects), name)
  })

  it('changes only the service whose file or secret has changed, under new names', () => {
    const compose =
      'services: { a: { image: a, volumes: ["./a.conf:/a:ro"] }, b: { image: b, environment: [KEY=$KEY] }, c: { image: c } }'
    const of = (conf: string, key: string): readonly string[] =>
      converted({ 'compose.yaml': compose, 'a.conf': conf, '.env': `KEY=${key}` }).conversion.workloads.map(
        ({ object }) => JSON.stringify(object),
      )
    const changed = (after: readonly string[]): readonly boolean[] =>
      of('1', '1').map((text, index) => text !== after[index])
    deepEqual(
      [changed(of('2', '1')), changed(of('1', '2'))],
      [
        [true, false, false],
        [false, true, false],
      ],
    )
  })

  it('allows a second Pod on another machine if only the machine makes the first one stop', () => {
    const surges = (keys: string): unknown =>
      web(keys).one('Deployment', 'web').metadata.annotations?.['shoal.dev/surge-elsewhere']
    equal(surges('network_mode: host'), 'true')
    equal(surges('deploy: { replicas: 2, placement: { max_replicas_per_node: 1 } }'), 'true')
    equal(surges('network_mode: host, deploy: { update_config: { order: stop-first } }'), undefined)
    equal(surges('network_mode: host, volumes: [./data:/data]'), undefined)
  })

  it('writes any text so that the kubelet expands it to itself', async () => {
    const text = fc.string({ unit: fc.constantFrom('$', '(', ')', 'A', ' ', '\n'), maxLength: 12 })
    await fc.assert(
      fc.property(text, (each) => expand(literal(each), () => 'replaced') === each),
      { seed: 42, numRuns: 500 },
    )
    deepEqual(web('command: [echo, "$$(A)", "$$A"]').container('web').args, ['echo', '$$(A)', '$A'])
  })

  it('keeps in a Secret what came from outside the file, or looks confidential', () => {
    const result = converted(
      {
        'compose.yaml':
          'services: { web: { image: a, env_file: e, environment: { MODE: on, DB_PASSWORD: p1, URL: "pg://u:p2@db", FROM: $X } } }',
        '.env': 'X=p3',
        e: 'a[0]=p4',
      },
      { environment: { FLAG: 'p5' } },
    )
    const { env = [] } = result.container('web')
    deepEqual(
      env.filter(({ value }) => value !== undefined),
      [{ name: 'MODE', value: 'on' }],
    )
    const values = env.flatMap(({ valueFrom: { secretKeyRef: from } = {} }) =>
      from === undefined ? [] : atob(result.one('Secret', from.name).data?.[from.key] ?? ''),
    )
    deepEqual(values, ['p1', 'p5', 'p3', 'pg://u:p2@db', 'p4'])
  })

  it('runs entrypoint and command as Docker does', () => {
    const run = (keys: string): unknown => [web(keys).container('web').command, web(keys).container('web').args]
    deepEqual(run('command: a "b c"'), [undefined, ['a', 'b c']])
    deepEqual(run('entrypoint: e f'), [['e', 'f'], undefined])
    deepEqual(run('entrypoint: [], command: [a]'), [['a'], undefined])
    deepEqual(run('entrypoint: [""], command: [a]'), [['a'], undefined])
    match(web('command: a && b').warnings.join(), /services.web.command: ends before "&"/)
  })

  it('keeps the kubelet from expanding the command of a healthcheck', () => {
    const { readinessProbe } = web(
      'environment: { date: x }, healthcheck: { test: [CMD, "kill -0 $$$$", "$$(date)", "$$(hostname)"] }',
    ).container('web')
    deepEqual(readinessProbe?.exec?.command, ['kill -0 $$$', '$$(date)', '$(hostname)'])
  })

  it('makes readiness of a healthcheck, and nothing that restarts', () => {
    const { readinessProbe, livenessProbe, startupProbe } = web(
      'healthcheck: { test: check, interval: 1500ms, retries: 7 }',
    ).container('web')
    deepEqual(readinessProbe, {
      exec: { command: ['/bin/sh', '-c', 'check'] },
      timeoutSeconds: 30,
      periodSeconds: 2,
      failureThreshold: 7,
    })
    deepEqual([livenessProbe, startupProbe], [undefined, undefined])
    equal(
      web('healthcheck: { test: check, start_period: 20m }').one('Deployment', 'web').spec?.progressDeadlineSeconds,
      1352,
    )
  })

  it('waits without a healthcheck for a port that the project names', () => {
    const portOf = (result: Converted): unknown => result.container('web').readinessProbe?.tcpSocket?.port
    const beside = (url: string): Converted =>
      converted(`services: { web: { image: a }, other: { image: a, environment: { U: "${url}" } } }`)
    deepEqual([web('ports: ["443:443", "80:80"]'), web('expose: [9]'), web('ports: ["53:53/udp"]')].map(portOf), [
      80,
      9,
      undefined,
    ])
    equal(portOf(web('expose: [9], healthcheck: { disable: true }')), undefined)
    deepEqual(
      [beside('http://web:8000/a'), beside('pg://u:p@web:5432'), beside('pg://web:1234@db'), beside('web:16')].map(
        portOf,
      ),
      [8000, 5432, undefined, undefined],
    )
  })

  it('orders workloads by depends_on, and makes Jobs of those that end', () => {
    const { workloads, inactive } = sample('workloads').conversion
    deepEqual(
      workloads.map(({ name, object }) => `${object.kind} ${name}`),
      ['DaemonSet agent', 'Deployment db', 'Job migrate', 'Deployment api', 'Deployment one-each', 'Deployment spread'],
    )
    deepEqual(
      workloads[3]?.dependsOn.map(({ condition }) => condition),
      ['service_healthy', 'service_completed_successfully'],
    )
    deepEqual(inactive, ['debug'])
    deepEqual(
      [
        sample('workloads').all('Job')[0]?.spec?.backoffLimit,
        web('restart: "no", command: a').all('Job')[0]?.spec?.backoffLimit,
      ],
      [3, 0],
    )
    notEqual(web('restart: "no", command: a').names('Job')[0], web('restart: "no", command: b').names('Job')[0])
    match(web('restart: "no", ports: [80]').warnings.join(), /started again whenever it ends/)
  })

  it('takes no server for a Job because it says restart: no', () => {
    const result = converted(
      'services: { cache: { image: a, restart: "no", command: serve }, web: { image: a, restart: "no", environment: [HOST=cache] } }',
    )
    deepEqual(result.names('Deployment'), ['cache', 'web'])
  })

  it('restarts a service with one that it depends on only if it says so', () => {
    const of = (tag: string): readonly string[] =>
      converted(`
services:
  a: { image: "a:${tag}" }
  b: { image: b, depends_on: { a: { condition: service_started, restart: true } } }
  c: { image: c, depends_on: [a] }`).conversion.workloads.map(({ object }) => JSON.stringify(object))
    deepEqual(
      of('1').map((text, index) => text !== of('2')[index]),
      [true, true, false],
    )
  })

  it('starts the new Pod first, and lets the old one drain', () => {
    const result = web('ports: ["80:80"], stop_grace_period: 20s')
    const { strategy, replicas } = result.one('Deployment', 'web').spec ?? {}
    deepEqual(
      [strategy, replicas],
      [{ type: 'RollingUpdate', rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }, undefined],
    )
    deepEqual(
      [result.container('web').lifecycle, result.pod('web').terminationGracePeriodSeconds],
      [{ preStop: { sleep: { seconds: 5 } } }, 25],
    )
    const stopping = web('deploy: { replicas: 4, update_config: { order: stop-first, parallelism: 2 } }')
    deepEqual(stopping.one('Deployment', 'web').spec?.strategy?.rollingUpdate, { maxSurge: 0, maxUnavailable: 2 })
  })

  it('sets resources and placement, and reserves nothing that was not reserved', () => {
    const result = sample('workloads')
    deepEqual(result.container('api').resources, {
      limits: { cpu: '500m', memory: '512Mi' },
      requests: { cpu: '250m', memory: '100Mi' },
    })
    deepEqual(result.container('db').resources, {
      limits: { cpu: '2', memory: '1Gi' },
      requests: { cpu: '0', memory: '0' },
    })
    deepEqual(
      result.pod('api').affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms,
      [
        {
          matchExpressions: [
            { key: 'zone', operator: 'In', values: ['a'] },
            { key: 'kubernetes.io/hostname', operator: 'NotIn', values: ['old'] },
          ],
        },
      ],
    )
    refuses(
      'services: { a: { image: a, deploy: { placement: { constraints: [node.id==x] } } } }',
      /"node.id==x" cannot be honoured/,
    )
  })

  it('confines a container as Docker does, or refuses', () => {
    const result = web(
      'user: "1:2", read_only: true, cap_drop: [all], cap_add: [CAP_CHOWN], security_opt: [no-new-privileges]',
    )
    deepEqual(result.container('web').securityContext, {
      runAsUser: 1,
      runAsGroup: 2,
      readOnlyRootFilesystem: true,
      capabilities: { add: ['CHOWN'], drop: ['ALL'] },
      allowPrivilegeEscalation: false,
    })
    const { securityContext, automountServiceAccountToken, enableServiceLinks } = result.pod('web')
    deepEqual(
      [securityContext, automountServiceAccountToken, enableServiceLinks],
      [
        {
          seccompProfile: { type: 'RuntimeDefault' },
          sysctls: [{ name: 'net.ipv4.ip_unprivileged_port_start', value: '0' }],
        },
        false,
        false,
      ],
    )
    refuses(
      'services:\n  a:\n    image: a\n    security_opt: [seccomp=./own.json]\n    network_mode: container:vpn',
      /compose.yaml:4: .*less confined.*\n.*compose.yaml:5: /,
    )
  })

  it('never runs as root for a user whose number it does not know', () => {
    equal(
      converted('services: { db: { image: "postgres:17-alpine", user: postgres } }').container('db').securityContext
        ?.runAsUser,
      70,
    )
    const named = web('user: "unit:root"')
    deepEqual(
      named.conversion.builds.map(({ dockerfileInline }) => dockerfileInline),
      ['FROM app\nUSER unit:root\n'],
    )
    deepEqual([named.container('web').image, named.conversion.images], ['to-be-built.invalid/shop/web', []])
    ok(
      sample('workloads').conversion.builds.some(({ dockerfileInline }) =>
        dockerfileInline?.endsWith('\nFROM final\nUSER app\n'),
      ),
    )
    refuses('services: { a: { image: a, user: "a\\nRUN x" } }', /must be USER or USER:GROUP/)
  })

  it('builds an image once for all that use it, and runs it where it can run', () => {
    const project = projectOf(
      'services: { a: { build: ., image: own }, b: { build: . }, c: { image: "own:latest" }, d: { image: theirs } }',
    )
    const { builds, images } = convert(project)
    deepEqual(
      [builds.map(({ services }) => services), images],
      [[['a', 'b', 'c']], [{ image: 'theirs', services: ['d'] }]],
    )
    const result = new Converted(project, {
      images: new Map([['c', 'sent@sha256:1']]),
      architectures: new Map([['c', ['arm64']]]),
    })
    deepEqual(web('build: { platforms: [linux/arm64] }').conversion.builds[0]?.platforms, ['linux/arm64'])
    equal(result.container('c').image, 'sent@sha256:1')
    match(JSON.stringify(result.pod('c').affinity), /"kubernetes.io\/arch","operator":"In","values":\["arm64"\]/)
  })

  it('refuses two services that would have one name', () =>
    refuses('services: { a_b: { image: a }, a-b: { image: a } }', /would both be called a-b/))
})
