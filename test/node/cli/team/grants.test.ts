// `shoal user add --project` and `shoal grant` with an API server: what a project's user can write, and who is told.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { parseKubeconfig } from '../../../../node/cli/kubeconfig.ts'
import { accessFindings } from '../../../../node/control/access-findings.ts'
import { objectIn, objectsIn, stringIn, stringsIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { grantsLevel } from '../../../../protocol/base/levels.ts'
import type { HttpAnswer } from '../../../support/api/api-fixture.ts'
import { bearing, TeamBench } from '../../../support/identity/team.ts'

/** A path with `@` for the namespace, and an object for it. */
type Written = readonly [path: string, body: JsonObject]

const rbac = '/apis/rbac.authorization.k8s.io/v1'
const name = 'one'
const container = { name: 'main', image: 'busybox' }
const at = (path: string, spec: JsonObject, metadata: JsonObject = {}): Written => [
  path,
  { metadata: { name, ...metadata }, spec },
]
const pod = (spec: JsonObject = {}, own: JsonObject = {}, metadata: JsonObject = {}): Written =>
  at('/api/v1/@/pods', { containers: [{ ...container, ...own }], ...spec }, metadata)
const mounting = (source: JsonObject, readOnly = false): Written =>
  pod({ volumes: [{ name: 'v', ...source }] }, { volumeMounts: [{ name: 'v', mountPath: '/v', readOnly }] })
const folder = (path: string, readOnly = false): Written => mounting({ hostPath: { path } }, readOnly)
const privileged = pod({}, { securityContext: { privileged: true } })
const labels = { app: name }
const workload = (resource: string, [, { spec }]: Written, more: JsonObject = {}): Written =>
  at(`/apis/apps/v1/@/${resource}`, {
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec },
    ...more,
  })
const service = (spec: JsonObject, metadata: JsonObject = {}): Written =>
  at('/api/v1/@/services', { ports: [{ port: 53, protocol: 'UDP' }], ...spec }, metadata)
const balancer = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false }
const ingress = (spec: JsonObject, annotations: JsonObject = {}): Written =>
  at('/apis/networking.k8s.io/v1/@/ingresses', { rules: [{ host: 'a.example.org' }], ...spec }, { annotations })
const claim = (spec: JsonObject): Written =>
  at('/api/v1/@/persistentvolumeclaims', {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: '1Gi' } },
    ...spec,
  })
const [, { spec: namingVolume }] = claim({ volumeName: 'theirs' })
const job = { template: { spec: { containers: [container], restartPolicy: 'Never', hostIPC: true } } }
const repelling = [{ topologyKey: 'kubernetes.io/hostname', namespaceSelector: {}, labelSelector: {} }]
const tokenSecret = {
  metadata: { name, annotations: { 'kubernetes.io/service-account.name': 'default' } },
  type: 'kubernetes.io/service-account-token',
}

const needingGrants: readonly (readonly [grants: string, written: Written])[] = [
  ['privileged', privileged],
  ['privileged', workload('daemonsets', privileged)],
  ['privileged', pod({ initContainers: [{ ...container, name: 'init', securityContext: { privileged: true } }] })],
  ['host-network', pod({ hostNetwork: true }, { ports: [{ containerPort: 80 }] })],
  ['host-pid', workload('deployments', pod({ hostPID: true }))],
  ['host-ipc', at('/apis/batch/v1/@/jobs', job)],
  ['host-ipc', at('/apis/batch/v1/@/cronjobs', { schedule: '@daily', jobTemplate: { spec: job } })],
  ['capability=NET_RAW', pod({}, { securityContext: { capabilities: { add: ['net_raw', 'CHOWN'] } } })],
  ['unconfined', pod({ securityContext: { seccompProfile: { type: 'Unconfined' } } })],
  ['unconfined', pod({}, { readinessProbe: { httpGet: { host: 'db.shop', port: 80 } } })],
  ['folder=/srv/a', folder('/srv//a/')],
  ['folder=/:ro', folder('/', true)],
  ['folder=/etc/localtime', folder('/etc/localtime')],
  ['folder=/etc/localtime%3Aro', folder('/etc/localtime:ro')],
  ['nfs=nas:/films', mounting({ nfs: { server: 'nas', path: '/films' } })],
  ['volume-type=csi', mounting({ csi: { driver: 'example.org' } })],
  ['device=nvidia.com/gpu', pod({}, { resources: { limits: { 'nvidia.com/gpu': '1' } } })],
  ['port=22', pod({}, { ports: [{ containerPort: 80, hostPort: 22 }] })],
  ['port=127.0.0.1:81', pod({}, { ports: [{ containerPort: 80, hostPort: 81, hostIP: '127.0.0.1' }] })],
  ['network=proxy', pod({}, {}, { labels: { 'network.shoal.dev/proxy': 'member' } })],
  ['priority-class=system-node-critical', pod({ priorityClassName: 'system-node-critical' })],
  ['runtime-class=nvidia', workload('deployments', pod({ runtimeClassName: 'nvidia' }))],
  ['service-account=operator', workload('deployments', pod({ serviceAccountName: 'operator' }))],
  ['service-account=default', ['/api/v1/@/secrets', tokenSecret]],
  [
    'anti-affinity',
    pod({ affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: repelling } } }),
  ],
  ['port=53/udp', service(balancer, { annotations: { 'shoal.dev/on-peers': 'true' } })],
  ['load-balancer, node-ports, port=53/udp', service({ type: 'LoadBalancer' })],
  ['load-balancer, node-ports, port=1', service({ ...balancer, ports: [{ port: 1, nodePort: 30_001 }] })],
  ['address=192.0.2.8, load-balancer, port=53/udp', service({ ...balancer, loadBalancerIP: '192.0.2.8' })],
  [
    'address=192.0.2.9, load-balancer, port=53/udp',
    service(balancer, { annotations: { 'metallb.io/loadBalancerIPs': '192.0.2.9' } }),
  ],
  ['node-ports', service({ type: 'NodePort' })],
  ['address=192.0.2.7', service({ externalIPs: ['192.0.2.7'] })],
  ['host=*, host=*.example.org', ingress({ rules: [{ host: '*.example.org' }, {}] })],
  ['host=*', ingress({ defaultBackend: { service: { name, port: { number: 80 } } } })],
  ['auth-url=http://db.shop/', ingress({}, { 'nginx.ingress.kubernetes.io/auth-url': 'http://db.shop/' })],
  ['ingress-class=other', ingress({ ingressClassName: 'other' })],
  ['storage-class=', claim({ storageClassName: '' })],
  ['volume=theirs', claim({ volumeName: 'theirs' })],
  ['volume=theirs', [claim({})[0], { metadata: { name }, spec: namingVolume, status: { phase: 'Bound' } }]],
  ['volume=theirs', mounting({ ephemeral: { volumeClaimTemplate: { spec: namingVolume } } })],
  [
    'volume=theirs',
    workload('statefulsets', pod(), { volumeClaimTemplates: [{ metadata: { name }, spec: namingVolume }] }),
  ],
]

/** The grants that a refusal names; empty if the write succeeded. */
function missingIn({ status, text }: HttpAnswer): string {
  if (status < 300) return ''
  return /has no grant for (.*?);/.exec(stringIn(JSON.parse(text), 'message'))?.[1] ?? text
}

describe('cli / team / grants', () => {
  let bench: TeamBench
  let project = ''
  let token = ''
  let projects = 0

  const inProject = (path: string): string => path.replace('@', `namespaces/${project}`)
  const asOwner = async ([path, body]: Written): Promise<string> =>
    missingIn(await bench.send('POST', inProject(path), body))
  const dryRun = ([path, body]: Written): Promise<HttpAnswer> =>
    bench.ask(token, `${inProject(path)}?dryRun=All`, 'POST', body)
  const missingFor = async (written: Written): Promise<string> => missingIn(await dryRun(written))

  function patch(path: string, body: JsonObject, bearer?: string): Promise<HttpAnswer> {
    const headers = { ...(bearer === undefined ? {} : bearing(bearer)), 'content-type': 'application/merge-patch+json' }
    return bench.api.http('PATCH', inProject(path), {
      anonymous: bearer !== undefined,
      headers,
      body: JSON.stringify(body),
    })
  }

  /** Returns what the command says. */
  async function addUser(flags: readonly string[] = ['--project', project]): Promise<string> {
    const { status, out, err } = await bench.run(['user', 'add', 'ci', ...flags])
    equal(status, 0, err.join('\n'))
    token = (await parseKubeconfig(out.join('\n'), 'ci')).token ?? ''
    return err.join('\n')
  }

  const doctor = (nowMs = Date.now()): string =>
    accessFindings(bench.api.agreed.store, nowMs)
      .filter(({ subjects }) => subjects[0]?.name === project)
      .map(({ text }) => text)
      .join('\n')

  before(async () => void (bench = await TeamBench.start()))
  after(() => bench.stop())
  beforeEach(async () => {
    bench.api.featureLevel = grantsLevel
    project = `blog-${projects++}`
    const marks = { 'app.kubernetes.io/managed-by': 'shoal', 'app.kubernetes.io/part-of': project }
    await bench.send('POST', '/api/v1/namespaces', { metadata: { name: project, labels: marks } })
    await asOwner(['/api/v1/@/serviceaccounts', { metadata: { name: 'default' } }])
  })

  it('each way out of the namespace needs the grants that its refusal names', async () => {
    await addUser()
    for (const written of [pod(), folder('/etc/localtime', true), service({}), ingress({}), claim({})])
      equal(await missingFor(written), '')
    for (const [grants, written] of needingGrants) equal(await missingFor(written), grants)
    await bench.shoal('grant', project, ...needingGrants.flatMap(([grants]) => grants.split(', ')))
    for (const [, written] of needingGrants) equal(await missingFor(written), '')
  })

  it('the user reaches no other namespace, and cannot lift the limits', async () => {
    await addUser()
    for (const path of ['/api/v1/namespaces/default/secrets', '/api/v1/nodes', '/api/v1/@/services/one/proxy'])
      equal((await bench.ask(token, inProject(path))).status, 403, path)
    const core = ['@/endpoints', '@/serviceaccounts', '@/serviceaccounts/default/token', 'persistentvolumes']
    const others = [`${rbac}/@/rolebindings`, '/apis/resource.k8s.io/v1/@/resourceclaims']
    for (const path of [...core.map((one) => `/api/v1/${one}`), ...others])
      match(await missingFor([path, { metadata: { name } }]), /cannot create resource/, path)
    equal((await patch('/api/v1/@', { metadata: { annotations: null } }, token)).status, 403)
  })

  it('what the project uses stays usable, and no more of it', async () => {
    equal(await asOwner(workload('deployments', folder('/srv/a'))), '')
    equal(await asOwner(workload('daemonsets', folder('/srv/b', true))), '')
    const said = await addUser()
    match(said, /: folder=\/srv\/a, folder=\/srv\/b:ro$/m)
    doesNotMatch(said, /warning/)
    equal(doctor(), '')
    const mounts = [folder('/srv/a'), folder('/srv/a', true), folder('/srv/a/link'), folder('/srv/b')]
    deepEqual(await Promise.all(mounts.map(missingFor)), ['', '', 'folder=/srv/a/link', 'folder=/srv/b'])
    match(await bench.refusal('grant', project, '--revoke', 'folder=/srv/a'), /deployments\/one/)
    await bench.send('DELETE', inProject('/apis/apps/v1/@/deployments/one'), {})
    equal(await bench.shoal('grant', project, '--revoke', 'folder=/srv/a'), 'folder=/srv/b:ro')
    equal(await missingFor(folder('/srv/a')), 'folder=/srv/a')
  })

  it('checks updates and ephemeral containers, whoever writes them', async () => {
    equal(await asOwner(pod()), '')
    match(await addUser(), /running Pods keep raw sockets/)
    const label = async (key: string): Promise<string> =>
      missingIn(await patch('/api/v1/@/pods/one', { metadata: { labels: { [key]: 'member' } } }, token))
    deepEqual([await label('plain'), await label('network.shoal.dev/db')], ['', 'network=db'])
    const debug = (securityContext: JsonObject): Promise<HttpAnswer> =>
      patch('/api/v1/@/pods/one/ephemeralcontainers', {
        spec: { ephemeralContainers: [{ ...container, name: 'debug', securityContext }] },
      })
    equal(missingIn(await debug({ privileged: true })), 'privileged')
    match((await debug({})).text, /"drop":\["NET_RAW"\]/)
    equal(await asOwner(claim({ volumeName: 'restored' })), '')
  })

  it('Pods get a seccomp profile and no raw sockets, unless that is granted', async () => {
    await addUser()
    const defaults = async (): Promise<readonly string[]> => {
      const answer: JsonObject = JSON.parse((await dryRun(pod())).text)
      const spec = objectIn(answer, 'spec')
      const [main] = objectsIn(spec, 'containers')
      ok(main)
      return [
        stringIn(spec, 'securityContext', 'seccompProfile', 'type'),
        ...stringsIn(main, 'securityContext', 'capabilities', 'drop'),
      ]
    }
    deepEqual(await defaults(), ['RuntimeDefault', 'NET_RAW'])
    await bench.shoal('grant', project, 'unconfined', 'capability=NET_RAW')
    deepEqual(await defaults(), [''])
  })

  it('stays confined without its annotation, until its users are revoked', async () => {
    await asOwner(workload('deployments', privileged))
    await addUser()
    await patch('/api/v1/@', { metadata: { annotations: null } })
    equal(await missingFor(privileged), 'privileged')
    equal(missingIn(await patch('/apis/apps/v1/@/deployments/one', { spec: { replicas: 0 } }, token)), '')
    await bench.shoal('user', 'revoke', token.split('.')[1] ?? '')
    equal(await asOwner(privileged), '')
  })

  it('says which grants and service accounts lead out', async () => {
    await asOwner(privileged)
    const subjects = [{ kind: 'ServiceAccount', name: 'default', namespace: project }]
    const roleRef = { kind: 'ClusterRole', name: 'view' }
    equal(await asOwner([`${rbac}/clusterrolebindings`, { metadata: { name }, roleRef, subjects }]), '')
    for (const said of [await addUser(), doctor()])
      match(said, /privileged amounts to root.*default gives its Pods the role view in the whole cluster/s)
  })

  it('`--role edit -n` keeps its reach and is named, until the project is confined', async () => {
    doesNotMatch(await addUser(['--role', 'view', '-n', project]), /warning/)
    equal(doctor(), '')
    match(await addUser(['--role', 'edit', '-n', project]), /amounts to root on every node.*--project/)
    equal(await missingFor(privileged), '')
    match(doctor(), /role edit in blog-\d+, ci \(kubeconfig \w+\) .* root on every node.*--project blog/)
    equal(doctor(Date.now() + 31 * 86_400_000), '')
    await bench.shoal('grant', project, '--confine')
    deepEqual([doctor(), await missingFor(privileged)], ['', 'privileged'])
    match(await addUser(['--role', 'cluster-admin', '-n', project]), /amounts to root/)
  })

  it('prepares a project that is not deployed', async () => {
    project = 'new'
    match(await addUser(), /its namespace was created/)
    equal(await missingFor(workload('deployments', privileged)), 'privileged')
  })

  it('refuses wrong arguments, and a cluster with older nodes', async () => {
    const add = ['user', 'add', 'fay', '--project']
    match(await bench.refusal(...add, 'kube-system'), /a namespace with the labels/)
    match(await bench.refusal(...add, ''), /name of a project/)
    match(await bench.refusal(...add, project, '--role', 'edit'), /no --role/)
    match(await bench.refusal('user', 'add', 'fay', '--role', 'shoal:project'), /--project/)
    match(await bench.refusal('grant', 'absent'), /a project that exists/)
    match(await bench.refusal('grant', project, '--revoke', 'port=1'), /a grant that blog-\d+ has/)
    for (const wrong of [
      'root',
      'folder=srv',
      'folder=/srv/',
      'folder=/srv/../etc',
      'port=80/tcp',
      'nfs=a\nprivileged',
    ])
      match(await bench.refusal('grant', project, wrong), /a grant, such as/, wrong)
    bench.api.featureLevel = grantsLevel - 1
    match(await bench.refusal(...add, project), /once all nodes run this release/)
    doesNotMatch(await bench.shoal('user', 'list'), /fay/)
  })
})
