// What quotas say of themselves, by the names that they may have.
import { deepEqual, equal } from 'node:assert/strict'
import { isSameUse, kindOf, kindsOf, planUsage } from '../../../../node/controllers/resource-quota/plan.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { Footprints } from '../../../../node/objects/footprints.ts'

const pod = (cpu: string, phase = 'Running', more: JsonObject = {}): JsonObject =>
  ({ metadata: {}, spec: { containers: [{ name: 'c', resources: { requests: { cpu }, limits: { cpu: '1', memory: '64Mi' } } }], ...more }, status: { phase } })
/** It has grown to 3Gi, and the driver refused the rest. */
const regretted: JsonObject = { spec: { resources: { requests: { storage: '2Gi' } } }, status: { allocatedResources: { storage: '3Gi' } } }
const objects: { readonly [kind: string]: readonly JsonObject[] } = {
  pods: [pod('250m'), pod('1500m'), pod('4', 'Succeeded'), pod('100m', 'Running', { activeDeadlineSeconds: 5 })],
  services: [{ spec: { type: 'LoadBalancer', ports: [{}, {}] } }, { spec: { type: 'ClusterIP', ports: [{}] } }],
  persistentvolumeclaims: [{ spec: { storageClassName: 'fast', resources: { requests: { storage: '2Gi' } } } }, { spec: { resources: { requests: { storage: '1Gi' } } } }, regretted],
  deployments: [{}, {}],
}
const used = (hard: readonly string[], spec: JsonObject = {}): JsonObject => {
  const quota = { spec: { hard: Object.fromEntries(hard.map((name) => [name, '9'])), ...spec } }
  return planUsage(quota, kindsOf(quota).flatMap(({ group, resource }) => [...new Footprints<JsonObject>().count(group, resource, objects[resource] ?? [], (object) => object)])).used
}

describe('controllers / resource quota / plan', () => {
  it('counts what Pods ask for, but not of those that have ended', () => {
    deepEqual(used(['pods', 'cpu', 'requests.cpu', 'limits.memory', 'count/pods']), { 'count/pods': '4', cpu: '1850m', 'limits.memory': '192Mi', pods: '3', 'requests.cpu': '1850m' })
    deepEqual(used(['pods'], { scopes: ['Terminating'] }), { pods: '1' })
  })

  it('counts Services, claims and objects of any kind', () => {
    deepEqual(used(['services', 'services.loadbalancers', 'services.nodeports']), { services: '2', 'services.loadbalancers': '1', 'services.nodeports': '2' })
    deepEqual(used(['persistentvolumeclaims', 'requests.storage', 'fast.storageclass.storage.k8s.io/requests.storage']), { 'fast.storageclass.storage.k8s.io/requests.storage': '2Gi', persistentvolumeclaims: '3', 'requests.storage': '6Gi' })
    deepEqual(used(['count/deployments.apps', 'configmaps']), { configmaps: '0', 'count/deployments.apps': '2' })
    deepEqual(kindOf('count/widgets.facts.example.com'), { group: 'facts.example.com', resource: 'widgets' })
  })

  it('is written when something is different', () => {
    const status = { hard: { pods: '2' }, used: { pods: '1' } }
    equal(isSameUse({ hard: { pods: '2' }, used: { pods: '1' } }, status), true)
    equal(isSameUse({ hard: { pods: '2' }, used: { pods: '0' } }, status), false)
    equal(isSameUse({}, status), false)
  })
})
