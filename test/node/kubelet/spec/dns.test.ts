// Resolvers and hosts files of Pods: Kubernetes documentation, DNS for Services and Pods; Pod /etc/hosts.
import { deepEqual, equal, match } from 'node:assert/strict'
import { hostNetworkHostsFile, hostsFile, parseResolverConfig, podHostname, resolverConfig } from '../../../../node/kubelet/spec/dns.ts'
import type { PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

const machine = parseResolverConfig('# x\nnameserver 1.1.1.1\nnameserver 8.8.8.8\nsearch office.lan\noptions timeout:1\n')
const context = { clusterDomain: 'cluster.local', clusterDns: ['10.96.0.10'], machine }

describe('kubelet / spec / dns', () => {
  it('gives a Pod the name that overrides all others, also in its hosts file', () => {
    const pod = makePod({ hostnameOverride: 'mail.example.org', hostname: 'other', subdomain: 'sub' })
    equal(podHostname(pod, 'cluster.local'), 'mail.example.org')
    match(hostsFile(pod, ['10.0.0.1'], 'cluster.local'), /^10\.0\.0\.1\tmail\.example\.org$/m)
  })
  it('reads the machine\'s resolver', () => deepEqual(machine, { servers: ['1.1.1.1', '8.8.8.8'], searches: ['office.lan'], options: ['timeout:1'] }))
  it('asks the cluster first by default', () => {
    deepEqual(resolverConfig(makePod(), context), {
      servers: ['10.96.0.10'], searches: ['default.svc.cluster.local', 'svc.cluster.local', 'cluster.local', 'office.lan'], options: ['ndots:5'],
    })
  })
  it("gives a Pod with Docker's defaults the machine's ndots, but never 0, with which musl searches no domain", () => {
    const pod = { ...makePod(), metadata: { annotations: { 'shoal.dev/docker-defaults': 'true' } } }
    const given = [[], ['ndots:2'], ['ndots:0']].flatMap((options) => resolverConfig(pod, { ...context, machine: { ...machine, options } }).options)
    deepEqual(given, ['ndots:1', 'ndots:2', 'ndots:1'])
  })
  it('asks the machine where the policy or the host network says so', () => {
    deepEqual(resolverConfig(makePod({ dnsPolicy: 'Default' }), context), machine)
    deepEqual(resolverConfig(makePod({ hostNetwork: true, dnsPolicy: 'ClusterFirst' }), context), machine)
    deepEqual(resolverConfig(makePod({ hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }), context).servers, ['10.96.0.10'])
  })
  it('adds what the Pod asks for, its options winning', () => {
    const pod = makePod({ dnsPolicy: 'None', dnsConfig: { nameservers: ['9.9.9.9'], searches: ['a.b'], options: [{ name: 'ndots', value: '2' }, { name: 'edns0' }] } })
    deepEqual(resolverConfig(pod, context), { servers: ['9.9.9.9'], searches: ['a.b'], options: ['ndots:2', 'edns0'] })
    deepEqual(resolverConfig(makePod({ dnsConfig: { options: [{ name: 'ndots', value: '1' }] } }), context).options, ['ndots:1'])
  })
  it('names the Pod', () => {
    const hostname = (spec: Partial<PodSpec>, name = 'web'): string => podHostname(makePod(spec, { name }), 'cluster.local')
    equal(hostname({}), 'web')
    equal(hostname({ hostname: 'own' }), 'own')
    equal(hostname({ hostNetwork: true }), '')
    equal(hostname({}, `${'x'.repeat(62)}-tail`), 'x'.repeat(62))
    equal(hostname({ subdomain: 'db', setHostnameAsFQDN: true }), 'web.db.default.svc.cluster.local')
    equal(hostname({ setHostnameAsFQDN: true }), 'web')
  })
  it('writes /etc/hosts with the full name and aliases', () => {
    const text = hostsFile(makePod({ hostname: 'db-0', subdomain: 'db', hostAliases: [{ ip: '1.2.3.4', hostnames: ['foo', 'bar'] }] }), ['10.1.1.1'], 'cluster.local')
    match(text, /^10\.1\.1\.1\tdb-0\.db\.default\.svc\.cluster\.local\tdb-0$/m)
    match(text, /^1\.2\.3\.4\tfoo\tbar$/m)
    match(text, /^127\.0\.0\.1\tlocalhost$/m)
    match(text, /^# Kubernetes-managed hosts file\.\n/)
  })
  it('in the host\'s network adds to the machine\'s file', () => {
    equal(hostNetworkHostsFile(makePod({ hostAliases: [{ ip: '1.2.3.4', hostnames: ['foo'] }] }), '127.0.0.1 here\n\n'),
      '# Kubernetes-managed hosts file (host network).\n127.0.0.1 here\n\n# Entries added by HostAliases.\n1.2.3.4\tfoo\n')
  })
})
