// `network_mode: service:NAME`: one Pod for several services, each of which keeps what is its own.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { containerRows } from '../../../../node/cli/running/containers.ts'
import { mountsOf, templateOf } from '../../../../node/deploy/convert/live.ts'
import { withDependencies, withPodMates } from '../../../../node/deploy/convert/selection.ts'
import { byService } from '../../../../node/deploy/convert/sidecars/views.ts'
import { databaseFindings } from '../../../../node/deploy/databases/findings.ts'
import { factsOf } from '../../../../node/deploy/history/revisions.ts'
import { podsOfServices, settingsOf, sharedNetworkOf } from '../../../../node/objects/docker/shared-network.ts'
import { type Converted, converted, projectOf } from '../../../support/projects/folders.ts'

const joined = 'network_mode: "service:vpn"'
const pair = (app = '', vpn = '', more = ''): Converted =>
  converted(`name: shop\nservices:\n  vpn: { image: v, ${vpn} }\n  app: { image: a, ${joined}, ${app} }\n${more}`)
const template = (result: Converted) => templateOf(result.one('Deployment', 'vpn')) ?? {}
const refuses = (convert: () => unknown, message: RegExp): void =>
  throws(convert, { code: 'SHOAL_PROJECT_REFUSED', message })

describe('deploy / convert / services in the network of a sidecar', () => {
  it('share one Pod, which is replaced as a whole, and lose no setting', () => {
    const result = pair('', 'ports: ["8096:8096"]')
    deepEqual([result.names('Deployment'), result.warnings], [['vpn'], []])
    deepEqual(
      result.pod('vpn').containers.map(({ name }) => name),
      ['vpn', 'app'],
    )
    equal(result.one('Deployment', 'vpn').spec?.strategy?.type, 'Recreate')
    equal(result.container('vpn').readinessProbe, undefined)
    equal(result.one('Service', 'vpn-published').spec?.publishNotReadyAddresses, true)
    equal(result.one('Service', 'vpn-published').spec?.selector?.['app.kubernetes.io/managed-by'], 'shoal')
  })

  it('find a container of the project by its name, also by way of another service', () => {
    const more = `  b: { image: a, network_mode: "container:box" }
  c: { image: a, network_mode: "container:shop-app-1" }`
    deepEqual(pair('', 'container_name: box', more).conversion.workloads[0]?.members, ['app', 'b', 'c'])
    refuses(() => pair('', '', '  b: { image: a, network_mode: "container:far" }'), /far is not a container of this/)
    throws(() => pair('', 'network_mode: "service:app"'), /services wait for each other/)
    throws(() => pair('', 'profiles: [vpn]'), /"vpn" is in no active profile/)
  })

  it('keep their own volumes, also at the same path', () => {
    const object = pair('volumes: [/srv/a:/config]', 'volumes: [/srv/v:/config]').one('Deployment', 'vpn')
    deepEqual(
      mountsOf(object).map(({ service, volume }) => `${service} ${volume.hostPath?.path}`),
      ['vpn /srv/v', 'app /srv/a'],
    )
  })

  it('keep their own signals and images', () => {
    const result = pair('stop_signal: SIGINT')
    const signalOf = (name: string): unknown =>
      settingsOf(template(result), 'containers', name).metadata?.annotations?.['shoal.dev/stop-signal']
    deepEqual(['vpn', 'app'].map(signalOf), [undefined, 'SIGINT'])
    deepEqual(factsOf({ version: 1, objects: result.conversion.objects, services: [] }).images, { vpn: 'v', app: 'a' })
    equal(byService(result.one('Deployment', 'vpn')).flatMap(byService).length, 2)
  })

  it('wait for each other in the Pod, and together for the others', () => {
    const more = `  db: { image: d, healthcheck: { test: [CMD, ok] } }
  seed: { image: a, ${joined} }
  last: { image: a, depends_on: [app] }`
    const needs = 'db: { condition: service_healthy }, seed: { condition: service_completed_successfully }'
    const result = pair(`depends_on: { ${needs} }`, '', more)
    deepEqual(sharedNetworkOf(template(result))?.services['app']?.after, {
      seed: 'service_completed_successfully',
      vpn: 'service_started',
    })
    equal(result.pod('vpn').containers[1]?.restartPolicy, 'Never')
    deepEqual(
      result.conversion.workloads.map(({ service, dependsOn }) => [service, ...dependsOn.map((one) => one.service)]),
      [['db'], ['vpn', 'db'], ['last', 'vpn']],
    )
    deepEqual(withDependencies(result.conversion, ['last'], []), ['last', 'vpn', 'seed', 'app', 'db'])
  })

  it('each have a row in ps, whether they run, are done or are stopped', () => {
    const more = `  seed: { image: a, ${joined}, deploy: { mode: replicated-job } }`
    const deployed = pair('', '', more).one('Deployment', 'vpn')
    const annotations = { 'shoal.dev/stopped-containers': 'app' }
    const { metadata, spec } = deployed.spec?.template ?? {}
    const status = (name: string, state: object) => ({
      name,
      state,
      ready: true,
      restartCount: 0,
      image: '',
      imageID: '',
    })
    const pod = {
      metadata: { ...metadata, annotations: { ...metadata?.annotations, ...annotations } },
      spec,
      status: { containerStatuses: [status('vpn', { running: {} }), status('seed', { terminated: { exitCode: 0 } })] },
    }
    const services = byService({ ...deployed, metadata: { ...deployed.metadata, annotations } })
    deepEqual(
      containerRows(services, podsOfServices(pod), 0).map(({ Service, State }) => `${Service} ${State}`),
      ['vpn running', 'app exited', 'seed exited'],
    )
  })

  it('name a dependency that cannot be kept', () => {
    const result = pair('depends_on: [db]', '', '  db: { image: d, depends_on: [vpn] }')
    match(result.warnings.join(), /db.depends_on: does not wait for vpn/)
  })

  it('are selected together', () => {
    const project = projectOf(`services: { vpn: { image: v }, app: { image: a, ${joined} }, other: { image: a } }`)
    deepEqual(withPodMates(project, ['app']), ['app', 'vpn'])
  })

  it('wait for a tunnel if the sidecar may make one', () => {
    const tunnel = (keys: string): unknown => sharedNetworkOf(template(pair('', keys)))?.tunnel
    const vpn = 'cap_add: [net_admin], devices: [/dev/net/tun]'
    const kinds = [
      '',
      'privileged: true',
      vpn,
      `${vpn}, healthcheck: { test: [CMD, ok] }`,
      `${vpn}, network_mode: host`,
    ]
    deepEqual(kinds.map(tunnel), [undefined, 'possible', 'required', 'possible', undefined])
  })

  it("each serve a host, and open no port of the sidecar's", () => {
    const site = (host: string, port: number): string => `x-shoal: { host: ${host}, port: ${port}`
    const result = pair(`${site('a.example.org', 81)} }`, `${site('v.example.org', 82)}, allow: site }`)
    const { selector, ports } = result.one('Service', 'app-http').spec ?? {}
    deepEqual([selector?.['app.kubernetes.io/name'], ports?.[0]?.targetPort], ['vpn', 81])
    deepEqual(result.one('NetworkPolicy', 'app').spec?.ingress?.[1], { ports: [{ protocol: 'TCP', port: 81 }] })
  })

  it('follow the rules for databases', () => {
    const objects = (major: number) =>
      pair(
        '',
        '',
        `  db: { image: postgres:${major}, ${joined}, volumes: [d:/var/lib/postgresql/data] }\nvolumes: { d: }`,
      ).conversion.objects
    const running = objects(16).map((object) =>
      object.kind === 'Deployment' ? { ...object, status: { readyReplicas: 1 } } : object,
    )
    deepEqual(
      databaseFindings(objects(17), running).map(({ harm }) => harm),
      ['certain'],
    )
    const templates = objects(16).flatMap((object) => templateOf(object) ?? [])
    equal(templates[0]?.metadata?.labels?.['shoal.dev/one-per-machine'], 'vpn')
  })

  it('refuse what Docker refuses, and what one Pod cannot be', () => {
    for (const keys of ['ports: ["80:80"]', 'hostname: a', 'dns: 192.0.2.1', 'extra_hosts: ["a:192.0.2.1"]'])
      refuses(() => pair(keys), /cannot go together with network_mode, as in Docker; set it on vpn/)
    refuses(() => pair('deploy: { replicas: 2 }'), /must be one container/)
    refuses(() => pair('pid: host'), /must be the same as for vpn/)
    const sysctl = (value: number): string => `sysctls: { net.ipv4.ip_forward: ${value} }`
    refuses(() => pair(sysctl(0), sysctl(1)), /vpn sets another value/)
  })
})
