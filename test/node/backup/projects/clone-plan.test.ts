// What a clone gets of its project, and which projects are refused.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { type ClonePlan, planClone } from '../../../../node/backup/projects/clone-plan.ts'
import { gapsOf } from '../../../../node/backup/projects/data.ts'
import { typed } from '../../../../node/backup/restoring/volumes.ts'
import type { Deployment } from '../../../../node/objects/generated/apps-v1.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { savedObject, savedProject } from './saved-project.ts'

const web = (pod: JsonObject, container: JsonObject = {}) =>
  savedObject('apps/deployments', 'web', {
    spec: { template: { spec: { containers: [{ name: 'web', ...container }], ...pod } } },
  })
const mounting = (path: string, mount: JsonObject = {}) =>
  web({ volumes: [{ name: 'v', hostPath: { path } }] }, { volumeMounts: [{ name: 'v', mountPath: '/data', ...mount }] })
const podOf = ({ objects }: ClonePlan) =>
  typed<Deployment>(JSON.parse(JSON.stringify(objects[0]?.object))).spec?.template.spec

describe('backup / projects / clone plan', () => {
  const operated = { ownerReferences: [{ kind: 'Cluster', controller: true }] }
  const repelling = { requiredDuringSchedulingIgnoredDuringExecution: [{ namespaceSelector: {} }] }
  const refused = {
    hostNetwork: web({ hostNetwork: true }),
    hostPID: web({ hostPID: true }),
    futurePodField: web({ futurePodField: {} }),
    volumeDevices: web({}, { volumeDevices: [{}] }),
    privileged: web({ initContainers: [{ name: 'init', securityContext: { privileged: true } }] }),
    NET_ADMIN: web({}, { securityContext: { capabilities: { add: ['NET_ADMIN'] } } }),
    'nvidia.com/gpu': web({}, { resources: { limits: { 'nvidia.com/gpu': '1' } } }),
    nfs: web({ volumes: [{ name: 'v', nfs: {} }] }),
    'docker.sock': mounting('/var/run/docker.sock', { readOnly: true }),
    '/dev/dri': mounting('//dev/dri'),
    mountPropagation: mounting('/srv/a', { mountPropagation: 'Bidirectional' }),
    'anti-affinity': web({ affinity: { podAntiAffinity: repelling } }),
    Cluster: savedObject('core/pods', 'db', { metadata: operated }),
  }
  for (const [cause, object] of Object.entries(refused)) {
    it(`refuses ${cause}`, () => match(planClone(savedProject([object]), 'test').refusals.join(), new RegExp(cause)))
  }

  it('leaves out unknown kinds, and all that publishes or schedules', () => {
    const spec = {
      type: 'LoadBalancer',
      selector: { a: 'b' },
      externalIPs: ['192.0.2.1'],
      ports: [{ port: 80, nodePort: 30_080 }],
    }
    const others = ['batch/cronjobs', 'batch/jobs', 'networking.k8s.io/networkpolicies', 'example.com/things']
    const plan = planClone(
      savedProject([
        web({}, { ports: [{ containerPort: 80, hostPort: 80 }] }),
        savedObject('core/services', 'web', { metadata: { annotations: { 'shoal.dev/on-peers': 'true' } }, spec }),
        savedObject('core/services', 'mail', { spec: { externalName: 'mail.example' } }),
        savedObject('core/secrets', 'token', { type: 'kubernetes.io/service-account-token' }),
        ...others.map((resource) => savedObject(resource, 'x')),
      ]),
      'test',
    )
    deepEqual(plan.refusals, [])
    deepEqual(plan.leftOut, ['cronjobs/x', 'jobs/x', 'networkpolicies/x', 'things/x'])
    deepEqual(
      plan.objects.map(({ type, object }) => `${type.kind} ${object.metadata.namespace}`),
      ['Service test', 'Deployment test'],
    )
    doesNotMatch(JSON.stringify(plan.objects), /hostPort|nodePort|externalIPs|LoadBalancer|on-peers/)
  })

  it('mounts claims in place of a host folder and of the folders within it', () => {
    const project = savedProject([mounting('/srv/a/b', { readOnly: true })], ['shop/n1:/srv/a', 'shop/n1:/srv/a/b/c'])
    const pod = podOf(planClone(project, 'test'))
    deepEqual(pod?.containers[0]?.volumeMounts, [
      { name: 'host-folder-1', mountPath: '/data', subPath: 'data/b', readOnly: true },
      { name: 'host-folder-2', mountPath: '/data/c', subPath: 'data', readOnly: true },
    ])
    doesNotMatch(JSON.stringify(pod), /hostPath/)
  })

  it('never writes to a host path that the backup lacks', () => {
    const project = savedProject([mounting('/srv/a')])
    doesNotMatch(JSON.stringify(planClone(project, 'test').objects), /hostPath/)
    equal(gapsOf(project).length, 1)
    const zone = planClone(savedProject([mounting('/etc/localtime')]), 'test')
    deepEqual([zone.refusals, podOf(zone)?.containers[0]?.volumeMounts?.[0]?.readOnly], [[], true])
  })

  it('refuses a path that has other data on each node', () => {
    const project = savedProject([mounting('/srv/a')], ['shop/n1:/srv/a', 'shop/n2:/srv/a'])
    match(planClone(project, 'test').refusals.join(), /on several nodes/)
  })
})
