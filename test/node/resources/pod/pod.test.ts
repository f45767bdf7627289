// Pods beyond the recorded answers: grace at deletion, ephemeral containers, what an update may change.
import assert from 'node:assert/strict'
import { objectIn, objectsIn } from '../../../../node/objects/access.ts'
import { deployments } from '../../../../node/resources/workloads/deployment.ts'
import { pods } from '../../../../node/resources/pod/pod.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import type { StrategyContext } from '../../../../node/resources/types.ts'

const context: StrategyContext = { nowMs: 0, operation: 'update', subresource: 'ephemeralcontainers', random: { uid: () => 'u', suffix: () => 'x' } }
const running: JsonObject = { metadata: { name: 'p', uid: 'u' }, spec: { nodeName: 'n', terminationGracePeriodSeconds: 10, containers: [{ name: 'c', image: 'i' }] }, status: { phase: 'Running' } }

describe('resources / pod', () => {
  it('gives a running Pod its time and others none', () => {
    assert.equal(pods.gracePeriodSeconds?.(running, undefined), 10)
    assert.equal(pods.gracePeriodSeconds?.(running, 3), 3)
    assert.equal(pods.gracePeriodSeconds?.(running, -1), 1)
    assert.equal(pods.gracePeriodSeconds?.({ ...running, status: { phase: 'Failed' } }, 30), 0)
    assert.equal(pods.gracePeriodSeconds?.({ ...running, spec: {} }, 30), 0)
  })

  it('adds ephemeral containers and changes nothing else through their door', () => {
    const wanted: JsonObject = { ...running, spec: { nodeName: 'other', containers: [], ephemeralContainers: [{ name: 'e', image: 'i', targetContainerName: 'c' }] } }
    const prepared = pods.prepare(wanted, running, context)
    assert.deepEqual(prepared.spec, { nodeName: 'n', terminationGracePeriodSeconds: 10, containers: [{ name: 'c', image: 'i' }], ephemeralContainers: [{ name: 'e', image: 'i', targetContainerName: 'c' }] })
    assert.deepEqual(pods.validate(pods.defaults(prepared), running, context), [])
    assert.deepEqual(pods.validate(pods.defaults(running), pods.defaults(prepared), context).map((error) => error.type), ['FieldValueForbidden'])
  })

  it('checks an ephemeral container as any other', () => {
    const stored = pods.defaults({ ...running, spec: { ...objectIn(running, 'spec'), volumes: [{ name: 'v', emptyDir: {} }] } })
    const faults = (container: JsonObject): readonly string[] => {
      const wanted = pods.defaults({ ...stored, spec: { ...objectIn(stored, 'spec'), ephemeralContainers: [{ name: 'e', image: 'i', ...container }] } })
      return pods.validate(wanted, stored, context).map(({ field }) => field.replace('spec.ephemeralContainers[0].', ''))
    }
    assert.deepEqual(faults({ volumeMounts: [{ name: 'v', mountPath: '/v' }] }), [])
    assert.deepEqual(faults({ volumeMounts: [{ name: 'w', mountPath: '/v' }] }), ['volumeMounts[0].name'])
    assert.deepEqual(faults({ volumeMounts: [{ name: 'v', mountPath: '/v', mountPropagation: 'Bidirectional' }] }), ['volumeMounts.mountPropagation'])
    assert.deepEqual(faults({ env: [{ name: 'A', valueFrom: { fieldRef: { fieldPath: 'spec' } } }] }), ['env[0].valueFrom.fieldRef.fieldPath'])
    assert.deepEqual(faults({ securityContext: { runAsUser: -1 } }), ['securityContext.runAsUser'])
  })

  it('refuses volumes and devices that could never be used', () => {
    const faults = (spec: JsonObject): readonly string[] =>
      pods.validate(pods.defaults({ metadata: { name: 'p', namespace: 'n' }, spec: { serviceAccountName: 'a', containers: [{ name: 'c', image: 'i' }], ...spec } }), undefined, { ...context, operation: 'create', subresource: '' })
        .map(({ field, detail }) => `${field}: ${detail}`)
    const token = (path: string): JsonObject => ({ volumes: [{ name: 'v', projected: { sources: [{ serviceAccountToken: { path } }] } }] })
    assert.deepEqual(faults(token('a/token')), [])
    assert.deepEqual(faults(token('../token')), ['spec.volumes[0].projected.path: Invalid value: "../token": must not contain \'..\''])
    assert.deepEqual(faults(token('/token')), ['spec.volumes[0].projected.path: Invalid value: "/token": must be a relative path'])
    assert.deepEqual(faults({ volumes: [{ name: 'v', ephemeral: { volumeClaimTemplate: { spec: { accessModes: ['ReadWriteOnce'] } } } }] }), ['spec.volumes[0].ephemeral.volumeClaimTemplate.spec.resources[storage]: Required value'])
    assert.deepEqual(faults({ containers: [{ name: 'c', image: 'i', volumeDevices: [{ name: 'v', devicePath: '/dev/x' }] }] }), ['spec.containers[0].volumeDevices[0].name: Not found: "v"'])
    assert.deepEqual(faults({ containers: [{ name: 'c', image: 'i', resources: { requests: { 'kubernetes.io/batch-cpu': '1' } } }] }), [])
  })

  it('keeps the priority that admission gave if the Pod is replaced by a file without it', () => {
    const update = { ...context, subresource: '' }
    const file = pods.defaults({ ...running, metadata: { name: 'p', namespace: 'n', uid: 'u' } })
    const stored = { ...file, spec: { ...objectIn(file, 'spec'), priority: 0, preemptionPolicy: 'PreemptLowerPriority' } }
    const replaced = pods.prepare(file, stored, update)
    assert.deepEqual(replaced.spec, stored.spec)
    assert.deepEqual(pods.validate(replaced, stored, update), [])
  })

  it('takes ports of the Node for a Pod in its network, and writes none into a template', () => {
    const ports = (hostPort?: number): JsonObject => ({ hostNetwork: true, containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 80, ...(hostPort === undefined ? {} : { hostPort }) }] }] })
    const portsIn = (spec: JsonObject): JsonObject['ports'] => objectsIn(spec, 'containers')[0]?.ports
    assert.deepEqual(portsIn(objectIn(pods.defaults({ spec: ports() }), 'spec')), [{ containerPort: 80, hostPort: 80, protocol: 'TCP' }])
    const create = { ...context, operation: 'create', subresource: '' } as const
    const deployment = (spec: JsonObject): JsonObject => deployments.defaults({ metadata: { name: 'd' }, spec: { selector: { matchLabels: { a: 'b' } }, template: { metadata: { labels: { a: 'b' } }, spec } } })
    assert.deepEqual(portsIn(objectIn(deployment(ports()), 'spec', 'template', 'spec')), [{ containerPort: 80, protocol: 'TCP' }])
    assert.deepEqual(deployments.validate(deployment(ports()), undefined, create), [])
    assert.deepEqual(deployments.validate(deployment(ports(81)), undefined, create).map((error) => error.field), ['spec.template.spec.containers[0].ports[0].hostPort'])
  })

  it('takes AppArmor profiles from annotations of old releases, where no field names one', () => {
    const create = { ...context, operation: 'create', subresource: '' } as const
    const prefix = 'container.apparmor.security.beta.kubernetes.io/'
    const profiles = (annotations: JsonObject, containers: readonly JsonObject[], securityContext: JsonObject = {}): readonly JsonObject[] => {
      const named = Object.fromEntries(Object.entries(annotations).map(([name, value]) => [prefix + name, value]))
      const made = pods.prepare({ metadata: { name: 'p', annotations: named }, spec: { securityContext, containers } }, undefined, create)
      return objectsIn(made, 'spec', 'containers').map((container) => objectIn(container, 'securityContext', 'appArmorProfile'))
    }
    const local = { type: 'Localhost', localhostProfile: 'nginx' }
    assert.deepEqual(profiles({ a: 'localhost/nginx', b: 'unconfined', c: 'localhost/' }, [{ name: 'a', securityContext: { runAsUser: 1 } }, { name: 'b' }, { name: 'c' }]), [local, { type: 'Unconfined' }, {}])
    assert.deepEqual(profiles({ a: 'unconfined' }, [{ name: 'a', securityContext: { appArmorProfile: local } }]), [local])
    assert.deepEqual(profiles({ a: 'localhost/nginx' }, [{ name: 'a' }], { appArmorProfile: local }), [{}], "the Pod's own profile holds")
    assert.deepEqual(pods.warnings?.({ metadata: { name: 'p', annotations: { [`${prefix}a`]: 'unconfined', other: 'x' } }, spec: { containers: [{ name: 'a' }] } }, undefined), [`metadata.annotations[${prefix}a]: deprecated since v1.30; use the "appArmorProfile" field instead`])
  })

  it('wants recursive read-only mounts to be read-only, and to show nothing that is mounted later', () => {
    const create = { ...context, operation: 'create', subresource: '' } as const
    const wrong = (mount: JsonObject): readonly string[] => {
      const spec = { containers: [{ name: 'c', image: 'i', volumeMounts: [{ name: 'v', mountPath: '/x', ...mount }] }], volumes: [{ name: 'v', emptyDir: {} }] }
      return pods.validate(pods.defaults({ metadata: { name: 'p', namespace: 'default' }, spec }), undefined, create).map(({ detail }) => detail)
    }
    assert.deepEqual(wrong({ recursiveReadOnly: 'Enabled', readOnly: true, mountPropagation: 'None' }), [])
    assert.deepEqual(wrong({ recursiveReadOnly: 'Enabled' }), ['Forbidden: may only be specified when readOnly is true'])
    assert.deepEqual(wrong({ recursiveReadOnly: 'IfPossible', readOnly: true, mountPropagation: 'HostToContainer' }), ['Forbidden: may only be specified when mountPropagation is None or not specified'])
    assert.deepEqual(wrong({ recursiveReadOnly: 'yes', readOnly: true }), ['Unsupported value: "yes": supported values: "Disabled", "Enabled", "IfPossible"'])
  })

  it('lets a gated Pod narrow its choice of nodes, and any Pod change how long it tolerates', () => {
    const pod = (spec: JsonObject): JsonObject => pods.defaults({ metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })
    const isAllowed = (before: JsonObject, after: JsonObject): boolean => pods.validate(pod(after), pod(before), { ...context, subresource: '' }).length === 0
    const gated = { schedulingGates: [{ name: 'a.com/g' }] }
    const disk = { nodeSelector: { disk: 'ssd' } }
    assert.equal(isAllowed(gated, { ...gated, ...disk }), true)
    assert.equal(isAllowed(gated, disk), true, 'with the gate gone at once')
    assert.equal(isAllowed({}, disk), false)
    assert.equal(isAllowed({ ...gated, ...disk }, gated), false)
    const near = (...terms: readonly (readonly string[])[]): JsonObject => {
      const nodeSelectorTerms = terms.map((keys) => ({ matchExpressions: keys.map((key) => ({ key, operator: 'Exists' })) }))
      return { ...gated, affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } }
    }
    for (const [before, after, allowed] of [[gated, near(['a']), true], [near(['a']), near(['a', 'b']), true], [near(['a']), near(['b']), false], [near(['a']), near(['a'], ['b']), false], [near([]), near(['a']), false]] as const) {
      assert.equal(isAllowed(before, after), allowed, JSON.stringify(after))
    }
    const tolerating = (key: string, tolerationSeconds?: number): JsonObject => ({ tolerations: [{ key, operator: 'Exists', effect: 'NoExecute', ...(tolerationSeconds === undefined ? {} : { tolerationSeconds }) }] })
    assert.equal(isAllowed(tolerating('a'), tolerating('a', 5)), true)
    assert.equal(isAllowed(tolerating('a', 5), tolerating('b', 5)), false)
  })
})
