// What a clone gets of its project, and which projects are refused.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { type ClonePlan, planClone } from '../../../../node/backup/projects/clone-plan.ts'
import { gapsOf } from '../../../../node/backup/projects/data.ts'
import { typed } from '../../../../node/backup/restoring/volumes.ts'
import { volumesPrefix } from '../../../../node/backup/state/objects.ts'
import { devicesAnnotation } from '../../../../node/objects/docker/annotations.ts'
import type { Deployment } from '../../../../node/objects/generated/apps-v1.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { recordName } from '../../../../node/objects/pods/project-record.ts'
import { managerLabel, projectLabel, webPortName } from '../../../../node/objects/pods/projects.ts'
import { machineClaimSource } from '../../../../node/objects/volumes/host-folders.ts'
import { onNode } from '../../../support/volumes/volume-fixtures.ts'
import { copy, savedObject, savedProject } from './saved-project.ts'

const web = (pod: JsonObject, container: JsonObject = {}) =>
  savedObject('apps/deployments', 'web', {
    spec: { template: { spec: { containers: [{ name: 'web', ...container }], ...pod } } },
  })
const mounting = (path: string, mount: JsonObject = {}) =>
  web({ volumes: [{ name: 'v', hostPath: { path } }] }, { volumeMounts: [{ name: 'v', mountPath: '/data', ...mount }] })
const podOf = ({ objects }: ClonePlan) =>
  typed<Deployment>(JSON.parse(JSON.stringify(objects[0]?.object))).spec?.template.spec

const cloneOf = (...project: Parameters<typeof savedProject>): ClonePlan => planClone(savedProject(...project), 'test')
const namesIn = ({ objects }: ClonePlan) => objects.map(({ object }) => object.metadata.name)
const mountsIn = (plan: ClonePlan) => podOf(plan)?.containers[0]?.volumeMounts
const hostPaths = (...paths: string[]) => paths.map((path, at) => ({ name: `v${at}`, hostPath: { path } }))
const mountedAt = (...paths: string[]) => ({
  volumeMounts: paths.map((mountPath, at) => ({ name: `v${at}`, mountPath })),
})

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

  it('keeps only the safe sysctls, and adds no security context', () => {
    const sysctls = ['net.ipv4.ip_local_port_range', 'net.core.somaxconn'].map((name) => ({ name, value: '1' }))
    deepEqual(podOf(cloneOf([web({ securityContext: { sysctls } })]))?.securityContext, {
      sysctls: sysctls.slice(0, 1),
    })
    equal(podOf(cloneOf([web({})]))?.securityContext, undefined)
  })

  it('keeps the annotation of the claim that ties a project to its node, and of no other', () => {
    const annotations = { 'shoal.dev/source': machineClaimSource }
    const claims = ['machine', 'data'].map((name) =>
      savedObject('core/persistentvolumeclaims', name, { metadata: { annotations } }),
    )
    const kept = cloneOf(claims).volumes.map(({ claim }) => claim.metadata.annotations)
    deepEqual(kept, [annotations, undefined])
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

  it('refuses it also beside other volumes, but not if the Pod names its node or does not use it', () => {
    const titles = ['shop/n1:/srv/a', 'shop/n2:/srv/a', 'shop/n1:/srv/b']
    const both = { volumes: hostPaths('/srv/a', '/srv/b') }
    const { refusals } = cloneOf([web(both, mountedAt('/a', '/b'))], titles)
    deepEqual([/srv.a on several/.test(refusals.join()), refusals.join().includes('/srv/b')], [true, false])
    const other = cloneOf([mounting('/srv/b')], titles)
    deepEqual([other.refusals, podOf(other)?.volumes?.map(({ name }) => name)], [[], ['host-folder-3']])
    for (const n of [1, 2]) {
      const pinned = cloneOf([web({ volumes: hostPaths('/srv/a'), nodeName: `n${n}` }, mountedAt('/a'))], titles)
      deepEqual([pinned.refusals, mountsIn(pinned)?.[0]?.name], [[], `host-folder-${n}`])
    }
  })

  it('accepts what stays within the namespace', () => {
    const affinity = { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{}] } }
    const securityContext = { capabilities: { add: ['IPC_LOCK'] } }
    const volumes = hostPaths('/srv/read')
    const volumeMounts = [{ name: 'v0', mountPath: '/a', readOnly: true }]
    const plan = cloneOf([web({ affinity, hostNetwork: false, volumes }, { securityContext, volumeMounts })])
    deepEqual([plan.refusals, podOf(plan)?.containers[0]?.securityContext], [[], { capabilities: { add: [] } }])
  })

  it('leaves the objects of controllers to them', () => {
    const ofSet = { ownerReferences: [{ kind: 'ReplicaSet', controller: true }] }
    const pod = savedObject('core/pods', 'web-1', { metadata: ofSet })
    const plan = cloneOf([pod, savedObject('example.com/things', 'x', { metadata: operated })])
    deepEqual([plan.refusals, plan.objects, plan.leftOut], [[], [], []])
  })

  it('has the settings of the project, but not its record or the Service of a host', () => {
    const labels = { [projectLabel]: 'shop', [managerLabel]: 'shoal' }
    const spec = { selector: labels, ports: [{ port: 80, targetPort: webPortName }] }
    const settings = [recordName, 'settings'].map((name) => savedObject('core/configmaps', name))
    const host = savedObject('core/services', 'web', { metadata: { labels }, spec })
    deepEqual(namesIn(cloneOf([savedObject('core/secrets', 'key'), ...settings, host])), ['key', 'settings'])
  })

  it('renames only its own project, and takes no address of production', () => {
    const service = (clusterIP: string, project: string) => {
      const labels = { [projectLabel]: project }
      const spec = { clusterIP, selector: { ...labels, app: 'shop' } }
      const [cloned] = cloneOf([savedObject('core/services', 'db', { metadata: { labels }, spec })]).objects
      const { metadata, spec: made } = JSON.parse(JSON.stringify(cloned?.object))
      return [metadata.labels, made]
    }
    const [own, other] = [{ [projectLabel]: 'test' }, { [projectLabel]: 'blog' }]
    deepEqual(service('10.96.0.7', 'shop'), [own, { selector: { ...own, app: 'shop' } }])
    deepEqual(service('None', 'blog'), [other, { selector: { ...other, app: 'shop' }, clusterIP: 'None' }])
  })

  it('gives each claim its copy and the node that had it', () => {
    const claims = ['a', 'b'].map((name) =>
      savedObject('core/persistentvolumeclaims', name, { spec: { volumeName: name } }),
    )
    const project = savedProject(claims, ['shop/a'])
    const object = JSON.parse(JSON.stringify({ metadata: {}, spec: { nodeAffinity: onNode('n1') } }))
    const entries = [{ key: `${volumesPrefix}a`, revision: 1, encrypted: undefined, text: '', object }]
    const { volumes } = planClone({ ...project, backup: { ...project.backup, entries } }, 'test')
    deepEqual(
      volumes.map((one) => [one.title, one.node, one.copy]),
      [
        ['shop/a', 'n1', copy],
        ['shop/b', '', undefined],
      ],
    )
  })

  it('redirects each mount by its own volume, and leaves the others as they are', () => {
    const volumes = [...hostPaths('/srv/a', '/srv/b'), { name: 'v2', emptyDir: {} }]
    const titles = ['shop/n1:/srv/a', 'shop/n1:/srv/b', 'shop/n1:/srv/a/c']
    const { volumeMounts } = mountedAt('/a', '/b', '/a/c')
    deepEqual(mountsIn(cloneOf([web({ volumes }, { volumeMounts: volumeMounts.toReversed() })], titles)), [
      { name: 'v2', mountPath: '/a/c' },
      { name: 'host-folder-2', mountPath: '/b', subPath: 'data' },
      { name: 'host-folder-1', mountPath: '/a', subPath: 'data' },
    ])
    deepEqual(mountsIn(cloneOf([mounting('/srv/b', { subPathExpr: '$(POD)' })], titles)), [
      { name: 'host-folder-2', mountPath: '/data', subPathExpr: 'data/$(POD)' },
    ])
  })

  it('has no devices', () => {
    const spec = { containers: [mountedAt('/dev/dri')], volumes: hostPaths('/dev/dri') }
    const template = { metadata: { annotations: { [devicesAnnotation]: 'v0' } }, spec }
    const plan = cloneOf([savedObject('apps/deployments', 'web', { spec: { template } })])
    deepEqual([plan.refusals, mountsIn(plan), podOf(plan)?.volumes], [[], [], []])
  })
})
