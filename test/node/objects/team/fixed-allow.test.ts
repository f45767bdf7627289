// Which entrances an object opens, and which of them exceed what an administrator has fixed.
import { deepEqual, equal } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import {
  accepting,
  entrancesOf,
  excessOf,
  isAllowLine,
  lineOf,
  linesFor,
  parseEntrance,
} from '../../../../node/objects/team/fixed-allow.ts'
import { grantedResources } from '../../../../node/objects/team/needs.ts'

const nginx = 'nginx.ingress.kubernetes.io/'
const office = '192.0.2.0/24'
const parsed = (lines: string) => lines.split(' ').map(parseEntrance)

const opened = (resource: string, spec: JsonObject, annotations: JsonObject = {}): string =>
  grantedResources
    .filter((kind) => kind.resource === resource)
    .flatMap((kind) => entrancesOf(kind, { metadata: { annotations }, spec }))
    .map(lineOf)
    .join(' ')

describe('objects / team / fixed allow', () => {
  it('reads who can reach a Service', () => {
    const open = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ports: [{ port: 53, protocol: 'UDP' }] }
    const limited = { ...open, loadBalancerSourceRanges: [` ${office}`] }
    const site = { 'shoal.dev/allow-site': 'true' }
    const older = { 'service.beta.kubernetes.io/load-balancer-source-ranges': '10.0.0.0/8, ::/0' }
    equal(opened('services', { ports: open.ports }), '')
    equal(opened('services', open), '53/udp=all')
    equal(opened('services', open, older), '53/udp=10.0.0.0/8,::/0')
    equal(opened('services', limited, older), `53/udp=${office}`)
    equal(opened('services', limited, site), `53/udp=site,${office}`)
    equal(opened('services', { ...open, loadBalancerSourceRanges: ['127.0.0.1/32'] }, site), '53/udp=site')
    equal(opened('services', { ...limited, externalIPs: ['192.0.2.7'] }), '53/udp=all')
    equal(opened('services', { ports: open.ports, externalIPs: ['192.0.2.7'] }), '53/udp=all')
    equal(opened('services', { ...limited, allocateLoadBalancerNodePorts: true }), `53/udp=${office} node-ports=all`)
  })

  it('reads who can reach an Ingress', () => {
    const spec = { rules: [{ host: 'a.test', http: { paths: [{ path: '/x=\n' }] } }] }
    const list = { [`${nginx}allowlist-source-range`]: office }
    const name = 'a.test/x%3D%0A'
    equal(opened('ingresses', spec), `${name}=all`)
    equal(opened('ingresses', spec, { [`${nginx}whitelist-source-range`]: office }), `${name}=${office}`)
    equal(opened('ingresses', spec, { ...list, [`${nginx}whitelist-source-range`]: '::/0' }), `${name}=${office}`)
    for (const more of [{ satisfy: 'any' }, { canary: 'true' }, { 'allowlist-source-range': `${office},nonsense` }]) {
      const annotations = Object.fromEntries(Object.entries(more).map(([key, value]) => [nginx + key, value]))
      equal(opened('ingresses', spec, { ...list, ...annotations }), `${name}=all`)
    }
    for (const key of ['ssl-passthrough', 'use-regex', 'rewrite-target'])
      equal(opened('ingresses', spec, { [nginx + key]: 'true' }), `${name}=all a.test/*=all`)
    equal(opened('ingresses', { ...spec, defaultBackend: {} }), `${name}=all a.test/*=all */*=all`)
  })

  it('reads who can reach a Pod', () => {
    const ports = ['', '127.0.0.1', '::1', '192.0.2.7'].map((hostIP, at) => ({ hostIP, hostPort: 80 + at }))
    equal(opened('pods', { containers: [{ ports }] }), '80=all 83=all')
    equal(opened('pods', { hostNetwork: true }), 'host-network=all')
  })

  it('an entrance has its own limit, or else those of its host, or else those of the project', () => {
    const fixed = parsed(`5432=site,${office} 53=all a.test/=all a.test/admin=${office} b.test/=all`)
    const exceeds = (line: string): boolean => excessOf(parsed(line), fixed).length > 0
    const within = `5432=site 5432=192.0.2.128/25 53=all a.test/=all b.test/new=all a.test/x=${office} 1=${office}`
    const wider = '5432=all 5432=192.0.2.0/23 5432=192.0.3.0/24 5432=site,::/0 a.test/admin=site'
    const added = 'a.test/admin/x=all c.test/=all c.test/=site 53/udp=all node-ports=all'
    deepEqual(within.split(' ').filter(exceeds), [])
    for (const line of `${wider} ${added}`.split(' ')) equal(exceeds(line), true, line)
  })

  it('an object keeps what it has, and gains nothing by that', () => {
    const [fixed, kept] = [parsed(`80=${office}`), parsed('80=10.0.0.0/8')]
    const lines = ['80=10.0.0.0/8', '80=all', '81=10.0.0.0/8']
    deepEqual(
      lines.map((line) => excessOf(parsed(line), fixed, kept).length),
      [0, 1, 1],
    )
  })

  it('a damaged line admits nobody', () => {
    for (const line of ['80', '80=', '80=everybody', '=all', '80/tcp=all', 'a.test=all', '80=all=all']) {
      equal(isAllowLine(line), false, line)
      if (!line.includes('all')) equal(excessOf(parsed(`80=${office}`), parsed(line)).length, 1, line)
    }
  })

  it('accepting keeps absent limits, forgets absent openings, and prefers a limit to its open twin', () => {
    const fixed = parsed('1=site 2=all 3=site')
    deepEqual(linesFor(accepting(fixed, parsed('3=all 4=site 4=all'))), ['1=site', '3=all', '4=site'])
    deepEqual(linesFor(accepting(parsed('1=site'), parsed('1=all 2=all'))), [])
  })
})
