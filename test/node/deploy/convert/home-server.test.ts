// Guessed readiness probes, devices, and hosts that several services share.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { cloneTemplate, openingsOf } from '../../../../node/backup/projects/clone-pods.ts'
import { templateOf } from '../../../../node/deploy/convert/live.ts'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { hostsOf, pathsOf } from '../../../../node/deploy/rollout/kinds.ts'
import { isDeviceVolume, readyAfterMsOf } from '../../../../node/objects/docker/annotations.ts'
import { grantedResources } from '../../../../node/objects/team/needs.ts'
import { type Converted, converted } from '../../../support/projects/folders.ts'

const app = (keys: string, options?: ConvertOptions): Converted =>
  converted(`services: { app: { image: a, ${keys} } }`, options)
const templateIn = (result: Converted) => templateOf(result.one('Deployment', 'app')) ?? {}

describe('deploy / convert / guessed probes', () => {
  const waitOf = (result: Converted) => readyAfterMsOf(templateIn(result))

  it('limits the wait only for a port that the service may not need', () => {
    const wizard = 'ports: ["80:80", "3000:3000"]'
    const hosts = ['a.test']
    deepEqual([app(wizard), app(wizard, { hosts })].map(waitOf), [60_000, 60_000])
    const strict = [
      app(wizard, { hosts, port: 80 }),
      app('ports: ["80:80", "443:443"]', { hosts }),
      app(`${wizard}, healthcheck: { test: check }`),
      converted('services: { app: { image: postgres, expose: [5432] } }'),
    ]
    deepEqual(strict.map(waitOf), [undefined, undefined, undefined, undefined])
  })

  it('does not probe a port that is published only for UDP', () => {
    equal(app('ports: ["7:7/udp"], expose: [7]').container('app').readinessProbe, undefined)
    equal(app('ports: ["7:7/udp", "7:7"]').container('app').readinessProbe?.tcpSocket?.port, 7)
  })

  it('leaves the probe of a deployed service as it is, until its port changes', () => {
    const { objects } = app('expose: [7]').conversion
    equal(waitOf(app('expose: [7]', { live: objects })), 60_000)
    // As Shoal 0.2.0 wrote them.
    const live = JSON.parse(JSON.stringify(objects).replace(',"shoal.dev/ready-after-seconds":"60"', ''))
    const again = app('ports: ["7:7/udp"], expose: [7]', { live })
    deepEqual([waitOf(again), again.container('app').readinessProbe?.tcpSocket?.port], [undefined, 7])
    equal(waitOf(app('expose: [8]', { live })), 60_000)
  })
})

describe('deploy / convert / devices', () => {
  const devices = 'devices: [/dev/dri, "/dev/a:r", "/dev/b:/dev/c:rw", { source: /dev/d, target: /dev/e }]'

  it('marks their volumes, and stops the old container first', () => {
    const result = app(`${devices}, volumes: ["/dev/dri:/dev/dri", "/dev/f:/dev/f"]`)
    const marked = result.container('app').volumeMounts?.filter(({ name }) => isDeviceVolume(templateIn(result), name))
    equal(marked?.map(({ mountPath }) => mountPath).join(), '/dev/dri,/dev/a,/dev/c,/dev/e')
    equal(result.one('Deployment', 'app').spec?.strategy?.type, 'Recreate')
    match(result.warnings.join(), /must exist on the node/)
  })

  it('needs the grants of host folders', () => {
    const deployment = JSON.parse(JSON.stringify(app(devices).one('Deployment', 'app')))
    const needs = grantedResources.find(({ resource }) => resource === 'deployments')?.needsOf(deployment)
    deepEqual(needs, ['folder=/dev/dri', 'folder=/dev/a:ro', 'folder=/dev/b', 'folder=/dev/d'])
  })

  it('gives none to a clone, by volumes_from, or a second time to a privileged container', () => {
    const clone = cloneTemplate(templateIn(app(devices)), [])
    deepEqual([clone.spec?.volumes, openingsOf(clone)], [[], []])
    const borrowing = converted(`services: { a: { image: a, ${devices} }, app: { image: a, volumes_from: [a] } }`)
    equal(borrowing.pod('app').volumes, undefined)
    deepEqual(templateIn(app('privileged: true, devices: [/dev/dri]')), templateIn(app('privileged: true')))
  })

  it('names what is no device', () => {
    for (const item of ['nvidia.com/gpu=all', '/dev/../srv'])
      match(app(`devices: [${item}]`).warnings.join(), /name a path under \/dev/)
    throws(() => app('devices: ["/dev/a:/dev/b:ro"]'), /must be r, w or m/)
    throws(() => app('devices: ["/dev/a:/dev/b:r:w"]'), /is not a device/)
  })
})

describe('deploy / convert / paths of a host', () => {
  const pair = (web: string, live: string, options?: ConvertOptions): Converted =>
    converted(`services: { web: { image: a, x-shoal: { ${web} } }, live: { image: a, x-shoal: { ${live} } } }`, options)
  const routesOf = (result: Converted): string =>
    result
      .all('Ingress')
      .flatMap((ingress) => [ingress.metadata.name, ...hostsOf(ingress), ...pathsOf(ingress)])
      .join(' ')

  it('routes each path to its service, also under --host', () => {
    equal(routesOf(pair('host: a.test', 'host: a.test, path: [/x/, /y]')), 'live a.test /x /y web a.test /')
    const flags = { hosts: ['b.test'], port: 81 }
    equal(routesOf(pair('', 'path: /x', flags)), 'live b.test /x web b.test /')
    equal(
      routesOf(pair('host: a.test', 'host: [a.test, c.test], path: /x', flags)),
      'live b.test c.test /x web b.test /',
    )
  })

  it('refuses a path that is taken or malformed', () => {
    throws(() => pair('host: a.test, path: /x/', 'host: a.test, path: /x'), /a.test\/x is the host of live already/)
    for (const path of ['x', '/x/*', '/x//y', '/x/..', '/x?y', ''])
      throws(() => pair('', `path: "${path}"`), /must be a path prefix/)
  })

  it('warns of a path that the limit of its host does not cover', () => {
    match(pair('host: a.test, allow: site', 'host: a.test, path: /x').warnings.join(), /is open to everyone/)
  })
})
