// `dns`, `host-gateway`, `sysctls`, shared networks and `x-shoal.restart_unhealthy`, from the file to what a node does.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { cloneTemplate, openingsOf } from '../../../../node/backup/projects/clone-pods.ts'
import { templateOf } from '../../../../node/deploy/convert/live.ts'
import type { ConvertOptions } from '../../../../node/deploy/convert/types.ts'
import { hostsFile, resolverConfig } from '../../../../node/kubelet/spec/dns.ts'
import { fixedAddressesOf } from '../../../../node/objects/docker/network-settings.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { missingGrants } from '../../../../node/objects/team/grants.ts'
import { grantedResources } from '../../../../node/objects/team/needs.ts'
import { type Converted, converted } from '../../../support/projects/folders.ts'

const app = (keys: string, options?: ConvertOptions): Converted =>
  converted(`services: { app: { image: a, ${keys} } }`, options)

function podOf(result: Converted): Pod {
  const { metadata, spec = { containers: [] } } = templateOf(result.one('Deployment', 'app')) ?? {}
  return { metadata: { ...metadata, namespace: 'shop' }, spec }
}

const needsOf = (resource: string, object: object): readonly string[] =>
  grantedResources.find((one) => one.resource === resource)?.needsOf(JSON.parse(JSON.stringify(object))) ?? []

const warningsOf = ({ conversion }: Converted): string => conversion.warnings.map(({ text }) => text).join('\n')

describe('deploy / convert / network settings', () => {
  const machine = { servers: ['192.0.2.1'], searches: ['lan'], options: [] }
  const resolverOf = (keys: string): ReturnType<typeof resolverConfig> =>
    resolverConfig(podOf(app(keys)), { clusterDomain: 'c', clusterDns: ['10.96.0.10'], machine })
  const all = 'dns: 9.9.9.9, dns_search: ., extra_hosts: ["Host:host-gateway"], sysctls: [net.ipv4.ip_forward=1]'

  it("replaces the machine's search domains, and keeps those of the cluster", () => {
    const own = ['dns_opt: []', 'dns_search: home.test', 'dns_search: .'].map((keys) => resolverOf(keys).searches)
    const cluster = ['shop.svc.c', 'svc.c', 'c']
    deepEqual(own, [[...cluster, 'lan'], [...cluster, 'home.test'], cluster])
  })

  it('leads queries to the resolver in the Pod only if there is a server to ask', () => {
    const keys = ['dns: 9.9.9.9', 'dns: 127.0.0.11', 'dns: router', 'dns: 9.9.9.9, network_mode: host']
    const servers = keys.flatMap((each) => resolverOf(each).servers)
    deepEqual(servers, ['127.0.0.11', '10.96.0.10', '10.96.0.10', '9.9.9.9'])
    match(warningsOf(app('dns: router')), /"router" is left out/)
  })

  it("gives host-gateway the node's address, and ignores the annotations of a plain Pod", () => {
    const pod = podOf(app(all))
    match(hostsFile(pod, ['10.244.3.17', 'fd00::17'], 'c'), /^10\.244\.3\.1\thost$/m)
    const annotations = { ...pod.metadata.annotations, 'shoal.dev/docker-defaults': 'false' }
    equal(hostsFile({ ...pod, metadata: { annotations } }, ['10.244.3.17'], 'c').includes('10.244.3.1\t'), false)
  })

  it('writes the same Pod as without the settings while they are postponed, and warns of each', () => {
    const postponed = app(all, { postponed: new Map([['app', 'olderNodes']]) })
    deepEqual(postponed.one('Deployment', 'app'), app('dns_opt: []').one('Deployment', 'app'))
    equal(warningsOf(postponed).includes('shoal upgrade'), true)
    equal(warningsOf(app(all)), '')
  })

  it('needs a grant for an unsafe sysctl, and none for dns or host-gateway', () => {
    const needs = needsOf('pods', podOf(app(all)))
    deepEqual(needs, ['sysctl=net.ipv4.ip_forward'])
    deepEqual([missingGrants(needs, []), missingGrants(needs, ['unconfined'])], [needs, []])
    deepEqual(openingsOf(cloneTemplate(podOf(app(all)), [])), [])
  })

  it('leads fixed addresses to their services, and warns of those in the LAN and of a subnet that is trusted', () => {
    const project = (network: string, keys = ''): Converted =>
      converted(`services:
  app: { image: a, networks: { lan: { ipv4_address: 172.20.0.2 } }, ${keys} }
  db: { image: a, networks: { lan: { ipv4_address: 172.20.0.3 } } }
networks: { lan: ${network} }`)
    const own = '{ ipam: { config: [{ subnet: 172.20.0.0/24 }] } }'
    deepEqual(Object.fromEntries(fixedAddressesOf(podOf(project(own)))), { '172.20.0.2': '', '172.20.0.3': 'db-ip' })
    equal(warningsOf(project(own)), '')
    match(warningsOf(project(own, 'environment: [TRUSTED=172.20.0.0/24]')), /its clients have other addresses/)
    for (const other of ['{ external: true }', '{ driver: macvlan }']) {
      equal(fixedAddressesOf(podOf(project(other))).size, 0)
      match(warningsOf(project(other)), /use `ports`/)
    }
  })

  it('needs a grant for a name on a shared network', () => {
    const result = converted(
      '{ services: { app: { image: a, networks: [proxy] } }, networks: { proxy: { external: true } } }',
    )
    deepEqual(needsOf('services', result.one('Service', 'app')), ['network=proxy'])
  })
})

describe('deploy / convert / restart_unhealthy', () => {
  const check = 'test: check, interval: 10s, retries: 3, start_period: 1m'
  const containerOf = (value: string, more = '') =>
    podOf(app(`healthcheck: { ${check}${more} }, x-shoal: { restart_unhealthy: ${value} }`)).spec?.containers[0]

  it('counts failures after the start period, and then waits for the given time', () => {
    const probes = ['false', 'true', '2m'].map((value) => containerOf(value)?.livenessProbe)
    deepEqual(
      probes.map((probe) => probe && [probe.initialDelaySeconds, probe.failureThreshold]),
      [undefined, [70, 3], [70, 15]],
    )
  })

  it('also restarts a container that never becomes healthy', () => {
    equal(containerOf('true', ', start_interval: 5s')?.startupProbe?.failureThreshold, 19)
  })

  it('warns without a healthcheck, and refuses other values', () => {
    match(warningsOf(app('x-shoal: { restart_unhealthy: true }')), /without a healthcheck/)
    throws(() => containerOf('soon'), /restart_unhealthy/)
  })
})
