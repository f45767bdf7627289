// Security levels of namespaces: Pods that ask for more are refused, workloads that would make them are warned of, in the words that were
// recorded from the reference server.
import { deepEqual, equal } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { type SecurityLevel, securityViolations, violationsOf } from '../../../../node/objects/pods/security-levels.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { podNamespace, write } from '../../../support/api/api-writes.ts'

const unrestricted = 'allowPrivilegeEscalation != false (container "c" must set securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"]), '
const undecided = 'runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true), seccompProfile (pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")'
const modest = { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } }

describe('apiserver / admission / pod security', () => {
  let fixture: ApiFixture
  before(async () => {
    fixture = await ApiFixture.start()
    for (const level of ['restricted', 'baseline']) {
      await fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces', body: { metadata: { name: level, labels: { 'pod-security.kubernetes.io/enforce': level } } } })
      await fixture.transport().send({ method: 'POST', path: `/api/v1/namespaces/${level}/serviceaccounts`, body: { metadata: { name: 'default' } } })
    }
  })
  after(() => fixture.stop())

  const post = async (path: string, body: JsonObject): Promise<readonly [status: number, text: string]> => {
    const { status, text, headers } = await fixture.http('POST', path, { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } })
    const { message = '' }: { readonly message?: string } = JSON.parse(text)
    return [status, status < 300 ? String(headers.warning ?? '') : message]
  }
  const create = (namespace: string, spec: JsonObject): Promise<readonly [number, string]> =>
    post(`/api/v1/namespaces/${namespace}/pods?dryRun=All`, { metadata: { name: 'p' }, spec: { containers: [{ name: 'c', image: 'i' }], ...spec } })

  it('refuses as recorded', async () => {
    deepEqual(await create('restricted', {}), [403, `pods "p" is forbidden: violates PodSecurity "restricted:latest": ${unrestricted}${undecided}`])
    deepEqual(await create('restricted', { hostNetwork: true, volumes: [{ name: 'h', hostPath: { path: '/' } }] }),
      [403, `pods "p" is forbidden: violates PodSecurity "restricted:latest": host namespaces (hostNetwork=true), ${unrestricted}restricted volume types (volume "h" uses restricted volume type "hostPath"), ${undecided}`])
    deepEqual(await create('baseline', { containers: [{ name: 'c', image: 'i', securityContext: { privileged: true } }] }),
      [403, 'pods "p" is forbidden: violates PodSecurity "baseline:latest": privileged (container "c" must not set securityContext.privileged=true)'])
    deepEqual(await create('baseline', { containers: [{ name: 'c', image: 'i', ports: [{ containerPort: 80, hostPort: 80 }] }] }), [403, 'pods "p" is forbidden: violates PodSecurity "baseline:latest": hostPort (container "c" uses hostPort 80)'])
  })

  it('refuses a seccomp profile from outside the folder of profiles, where a Pod could have written it', () => {
    const using = (localhostProfile: string): JsonObject => ({
      securityContext: { runAsNonRoot: true, seccompProfile: { type: 'Localhost', localhostProfile } }, containers: [{ name: 'c', image: 'i', securityContext: modest }],
    })
    for (const level of ['baseline', 'restricted'] as const) {
      const paths = ['profiles/a.json', '/var/lib/kubelet/pods/u/a.json', '../pods/u/a.json']
      deepEqual(paths.map((path) => securityViolations({ spec: using(path) }, level) === ''), [true, false, false])
    }
  })

  it('takes what keeps to the level', async () => {
    equal((await create('baseline', {}))[0], 201)
    equal((await create('restricted', { securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } }, containers: [{ name: 'c', image: 'i', securityContext: modest }] }))[0], 201)
    equal((await create('default', { hostNetwork: true }))[0], 201)
  })

  it('warns who makes a workload whose Pods will be refused', async () => {
    const template = { metadata: { labels: { a: 'b' } }, spec: { containers: [{ name: 'c', image: 'i' }] } }
    const [status, warning] = await post('/apis/apps/v1/namespaces/restricted/deployments?dryRun=All', { metadata: { name: 'd' }, spec: { selector: { matchLabels: { a: 'b' } }, template } })
    deepEqual([status, warning], [201, `299 - ${JSON.stringify(`would violate PodSecurity "restricted:latest": ${unrestricted}${undecided}`)}`])
  })

  it('refuses a level that is none', async () => {
    deepEqual(await post('/api/v1/namespaces', { metadata: { name: 'x', labels: { 'pod-security.kubernetes.io/enforce': 'frob' } } }),
      [422, 'Namespace "x" is invalid: metadata.labels[pod-security.kubernetes.io/enforce]: Invalid value: "frob": must be one of privileged, baseline, restricted'])
  })

  it('judges by the release that the namespace names, and at most by that of the cluster', async () => {
    const probing = { containers: [{ name: 'c', image: 'i', livenessProbe: { tcpSocket: { host: 'db.example', port: 1 } } }] }
    await podNamespace(fixture, 'pinned', { 'pod-security.kubernetes.io/enforce': 'baseline', 'pod-security.kubernetes.io/enforce-version': 'v1.33' })
    deepEqual(await create('baseline', probing),
      [403, 'pods "p" is forbidden: violates PodSecurity "baseline:latest": probe or lifecycle host (container "c" uses probe or lifecycle host "db.example")'])
    equal((await create('pinned', probing))[0], 201)
    fixture.release = '1.32'
    const [status] = await create('baseline', probing)
    fixture.release = '1.36'
    equal(status, 201)
  })

  it('lets a Pod with users of its own be root, and allows what each release has added', () => {
    const ownUsers = (context: JsonObject): JsonObject => ({
      spec: {
        hostUsers: false, securityContext: { runAsUser: 0, seccompProfile: { type: 'RuntimeDefault' } }, volumes: [{ name: 'v', image: { reference: 'i' } }],
        containers: [{ name: 'c', securityContext: { ...modest, ...context } }],
      },
    })
    const faults = (pod: JsonObject, level: SecurityLevel, minor: number): readonly string[] => violationsOf(pod, level, minor).map(([what]) => what)
    deepEqual([faults(ownUsers({}), 'restricted', 34), faults(ownUsers({}), 'restricted', 35)], [['runAsNonRoot != true', 'runAsUser=0'], []])
    const unmasked = ownUsers({ procMount: 'Unmasked' })
    deepEqual([faults(unmasked, 'baseline', 34), faults(unmasked, 'baseline', 35), faults(unmasked, 'restricted', 35)], [['procMount'], [], ['procMount']])
    const tuned = { spec: { securityContext: { sysctls: [{ name: 'net.ipv4.tcp_rmem' }] } } }
    deepEqual([faults(tuned, 'baseline', 31), faults(tuned, 'baseline', 32)], [['forbidden sysctls'], []])
  })

  it('tells who raises a level of the Pods that violate it, and lets those be changed but for their images', async () => {
    const namespace = await podNamespace(fixture, 'raised')
    for (const [name, hostPID] of [['b', true], ['a', true], ['plain', false]] as const) {
      await write(fixture, 'POST', `${namespace}/pods`, { metadata: { name }, spec: { hostPID, containers: [{ name: 'c', image: 'i' }] } })
    }
    const { warnings } = await write(fixture, 'PATCH', namespace, { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } } })
    deepEqual(warnings, ['existing pods in namespace "raised" violate the new PodSecurity enforce level "baseline:latest"', 'a (and 1 other pod): host namespaces'])
    equal((await write(fixture, 'PATCH', `${namespace}/pods/a`, { spec: { activeDeadlineSeconds: 5 } })).code, 200)
    equal((await write(fixture, 'PATCH', `${namespace}/pods/a`, { spec: { containers: [{ name: 'c', image: 'other' }] } })).code, 403)
  })

  it('names all who ask for the same', () => {
    const containers = ['a', 'b'].map((name) => ({ name, securityContext: { capabilities: { add: ['SYS_ADMIN', 'CHOWN'] } } }))
    equal(securityViolations({ spec: { hostPID: true, containers, securityContext: { sysctls: [{ name: 'kernel.msgmax' }] } } }, 'baseline'),
      'non-default capabilities (containers "a", "b" must not include "SYS_ADMIN" in securityContext.capabilities.add), host namespaces (hostPID=true), forbidden sysctls (kernel.msgmax)')
    equal(securityViolations({ spec: { securityContext: { runAsUser: 0 }, containers: [] } }, 'restricted'), 'runAsUser=0 (pod must not set runAsUser=0)')
  })
})
