// What is said of manifests that name a proxy, load balancer, StorageClass or node of another cluster, through the API.
import { equal, match } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { write } from '../../../support/api/api-writes.ts'

const core = '/api/v1/namespaces/default'
const apps = '/apis/apps/v1/namespaces/default'
const dry = '?dryRun=All'
const hostname = 'kubernetes.io/hostname'
const labels = { app: 'web' }

const workload = (pod: JsonObject, image = 'web'): JsonObject => ({
  selector: { matchLabels: labels },
  template: { metadata: { labels }, spec: { containers: [{ name: 'main', image }], ...pod } },
})
const claim = (storageClassName: string): JsonObject => ({
  storageClassName,
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Gi' } },
})

describe('apiserver / admission / missing references', function () {
  this.timeout(60_000)
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
    await write(api, 'POST', '/api/v1/nodes', {
      metadata: { name: 'one', labels: { [hostname]: 'one' } },
      spec: { podCIDRs: ['10.244.1.0/24'] },
    })
    await write(api, 'POST', '/apis/storage.k8s.io/v1/storageclasses', {
      metadata: { name: 'usual', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'example.test/disk',
    })
  })
  after(() => api.stop())

  async function warnings(path: string, spec: JsonObject, name = 'web'): Promise<string> {
    const written = await write(api, 'POST', path, { metadata: { name }, spec })
    equal(written.code, 201, written.message)
    return written.warnings.join('\n')
  }

  it('a policy that admits only another proxy, until the nodes are admitted or that proxy is installed', async () => {
    const path = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies'
    const of = (...ingress: readonly JsonObject[]): Promise<string> => warnings(path + dry, { ingress })
    const traefik = { podSelector: { matchLabels: { 'app.kubernetes.io/name': 'traefik' } } }
    const rule = { from: [traefik], ports: [{ port: 80 }] }
    const closed = /^NetworkPolicy default\/web: It admits the Pods of traefik.*502.*without `from`, or with an ipBlock/
    match(await of(rule), closed)
    match(await warnings(path, { ingress: [rule] }, 'stored'), /stored: It admits the Pods of traefik/)
    match(await of(rule, { ports: [{ port: 9090 }] }), closed)
    match(await of({ from: [traefik, { ipBlock: { cidr: '10.42.0.0/16' } }] }), closed)
    const named = (operator: string): JsonObject => ({
      from: [{ namespaceSelector: { matchExpressions: [{ key: 'name', operator, values: ['ingress-nginx'] }] } }],
    })
    match(await of(named('In')), /the Pods of ingress-nginx/)
    equal(await of(named('NotIn')), '')
    equal(await of({ from: [{ podSelector: { matchLabels: labels } }] }), '')
    equal(await of(rule, { ports: [{ port: 80 }] }), '')
    equal(await of({ from: [traefik, { ipBlock: { cidr: '10.244.0.0/16' } }] }), '')
    await warnings(`${apps}/deployments`, workload({}, 'traefik:3'), 'traefik')
    equal(await of(rule), '')
  })

  it('a class that neither a StorageClass nor a volume has, in a dry run only', async () => {
    const path = `${core}/persistentvolumeclaims`
    const missing = /default\/web: There is no StorageClass longhorn/
    match(await warnings(path + dry, claim('longhorn')), missing)
    const volumeClaimTemplates = [{ metadata: { name: 'data' }, spec: claim('longhorn') }]
    match(await warnings(`${apps}/statefulsets${dry}`, { ...workload({}), volumeClaimTemplates }), missing)
    await warnings('/api/v1/persistentvolumes', {
      storageClassName: 'manual',
      accessModes: ['ReadWriteOnce'],
      capacity: { storage: '1Gi' },
      csi: { driver: 'example.test', volumeHandle: 'a' },
    })
    for (const name of ['', 'usual', 'manual']) equal(await warnings(path + dry, claim(name)), '')
    equal(await warnings(path, claim('longhorn')), '')
  })

  it('a hostname that no Node has, in a dry run only', async () => {
    const path = `${apps}/deployments`
    const on = (name: string): JsonObject => workload({ nodeSelector: { [hostname]: name } })
    const near = (operator: string): JsonObject => {
      const nodeSelectorTerms = [{ matchExpressions: [{ key: hostname, operator, values: ['one', 'pi'] }] }]
      return workload({
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      })
    }
    for (const spec of [on('pi'), near('In')])
      match(await warnings(path + dry, spec), /^Deployment default\/web: It selects the hostname pi, which no Node.*$/)
    for (const spec of [on('one'), near('NotIn')]) equal(await warnings(path + dry, spec), '')
    equal(await warnings(path, on('pi')), '')
  })

  it('the class of a load balancer that is not installed', async () => {
    const of = (loadBalancerClass: string): Promise<string> =>
      warnings(`${core}/services${dry}`, { type: 'LoadBalancer', loadBalancerClass, ports: [{ port: 80 }] })
    for (const name of ['metallb.io/metallb', 'kube-vip.io/kube-vip-class', 'servicelb'])
      match(await of(name), /^Service default\/web: No load balancer of its loadBalancerClass .* with no class/)
    await warnings(`${apps}/deployments`, workload({}, 'quay.io/metallb/controller:v0.15'), 'metallb')
    for (const name of ['metallb.io/metallb', 'example.test/other']) equal(await of(name), '')
  })
})
