// `shoal why` for objects of every kind and for all at once, as an administrator and as somebody with rights in one
// namespace.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import type { Finding } from '../../../../node/base/findings/finding.ts'
import { everyPortLabel } from '../../../../node/objects/services/every-port.ts'
import { onPeersAnnotation } from '../../../../node/objects/services/on-peers.ts'
import { deployment, pod, service, SmallCluster, unready } from './small-cluster.ts'

const claim = (name: string, spec: string): string =>
  `---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: ${name}}, spec: {resources: {requests: {storage: 1Gi}}, ${spec}}}\n`
const using = (name: string): string => `volumes: [{name: v, persistentVolumeClaim: {claimName: ${name}}}]`

describe('cli / why / objects', function () {
  this.timeout(120_000)
  let cluster: SmallCluster
  before(async () => {
    cluster = await SmallCluster.start()
  })
  after(() => cluster.stop())
  const says = (target: string, namespace: string, wanted: RegExp, ...more: readonly string[]): Promise<string> =>
    cluster.says([target, '-n', namespace, ...more], wanted)

  it('says briefly that all is well', async () => {
    await cluster.fill(
      'well',
      deployment('web', 2, 'resources: {requests: {cpu: 250m, memory: 256Mi}}') + service('web') + pod('one'),
    )
    await says('deploy/web', 'well', /^All its Pods are healthy \(2\)\.$/)
    await says('one', 'well', /^It is Ready\.$/)
    await says('svc/web', 'well', /^It has 2 ready endpoints\.$/)
    await cluster.says(['namespace/well'], /^Nothing in it is in trouble \(3 Pods\)\.$/)
    await cluster.says(
      ['node/n1'],
      /^It is Ready, and has 3 Pods\. They reserve 500m of 2 CPU and 512Mi of [\d.]+Gi of memory\.$/,
    )
    await cluster.says([], /^Nothing is in trouble\.$/)
  })

  it("speaks of a project's services and containers, but not of other objects, and not in JSON", async () => {
    const labels = 'labels: {app.kubernetes.io/managed-by: shoal, app.kubernetes.io/part-of: mixed}'
    const ofProject = (yaml: string): string => yaml.replace('{name: web}', `{name: web, ${labels}}`)
    const ofKubectl = deployment('plain', 1, unready) + service('plain')
    await cluster.fill('mixed', ofProject(deployment('web', 1, unready)) + ofProject(service('web')) + ofKubectl)
    await says('web', 'mixed', /^0 of 1 container is ready\n {2}Container web-[^]*Its healthcheck runs/)
    await says('deploy/plain', 'mixed', /^0 of 1 Pod is Ready\n {2}Pod plain-[^]*Its readinessProbe runs/)
    await says('web', 'mixed', /0 of 1 Pod is Ready/, '--json')
    const titles = (await cluster.why('-n', 'mixed')).out.filter((line) => line.endsWith(' in mixed:'))
    deepEqual(titles.toSorted(), ['Deployment plain in mixed:', 'Service plain in mixed:', 'Service web in mixed:'])
    await cluster.delete('/api/v1/namespaces/mixed')
    await cluster.says(['namespace/mixed'], /there is no Namespace mixed/)
  })

  it('ends with 2 for what is no kind and with 1 for what is not there', async () => {
    deepEqual(
      (await Promise.all(['boat/dory', 'pod/', 'ftp://example.test'].map((target) => cluster.why(target)))).map(
        ({ status }) => status,
      ),
      [2, 2, 2],
    )
    const { status, err } = await cluster.why('deployments.apps/none')
    equal(status, 1)
    match(err.join('\n'), /there is no Deployment none in the namespace default/)
    match(
      (await cluster.why('shop.example.test')).err.join('\n'),
      /there is no Pod shop\.example\.test .*https:\/\/shop\.example\.test/,
    )
  })

  it('a Pod that fits nowhere: what it asks for and what is free', async () => {
    await cluster.fill(
      'room',
      pod('large', 'resources: {requests: {cpu: "64"}}') +
        pod('late', 'resources: {requests: {cpu: 1600m}}') +
        pod('choosy', '', 'nodeSelector: {disk: ssd}'),
    )
    deepEqual((await says('large', 'room', /taint only/)).split('\n'), [
      'No Node can take it: it requests 64 CPU, and the most that is free is 1500m',
      '  n1: 1500m free of 2',
      '  Request at most 1500m in resources.requests, or add a node that has that much.',
      'Besides, 1 Node has the taint only=few, which it does not tolerate',
      '  Tolerate the taint, or take it off a Node (`kubectl taint`).',
    ])
    await says('late', 'room', /requests 1600m CPU[^]*stop something else/)
    await says('choosy', 'room', /it requires disk=ssd, which 1 Node lacks/)
    await says(
      'large',
      'room',
      /it requests 64 CPU, which is more than is free on 1 Node\n/,
      ...(await cluster.viewerOf('room')),
    )
  })

  it('a claim, and the Pod that waits for it', async () => {
    const claims =
      claim('classless', 'storageClassName: standard, accessModes: [ReadWriteOnce]') +
      claim('wide', 'accessModes: [ReadWriteMany]') +
      claim('unused', 'accessModes: [ReadWriteOnce]')
    await cluster.fill('data', claims + pod('classless', '', using('classless')) + pod('lost', '', using('none')))
    await says(
      'classless',
      'data',
      new RegExp(
        '^It waits for its volume claim classless\n {2}PersistentVolumeClaim classless:\n' +
          ' {4}Its StorageClass "standard" does not exist\n {6}The cluster has copied and local-path\\.',
      ),
    )
    await says(
      'pvc/classless',
      'data',
      /^Its StorageClass "standard" does not exist\n/,
      ...(await cluster.viewerOf('data')),
    )
    await says('pvc/wide', 'data', /cannot be ReadWriteMany/)
    await says('pvc/unused', 'data', /^Nothing is wrong with it\.\nIt gets its volume when a Pod/)
    await says('lost', 'data', /^Its volume claim none does not exist/)
  })

  it('a workload: Pods that fail alike are told once, and a quota is named though some Pods run', async () => {
    await cluster.fill('work', deployment('slow', 3, unready) + deployment('idle', 0))
    const told = await says(
      'deployment/slow',
      'work',
      /^0 of 3 Pods are Ready\n {2}Pod slow-\S+, and 2 more like it:\n.*Readiness probe failed: no database\n.*runs `false` every 10 s/,
    )
    equal(told.match(/Container c/g)?.length, 1)
    await says('deployment/idle', 'work', /scaled to zero/)
    await cluster.apply('work', deployment('rolled', 1))
    await says('deployment/rolled', 'work', /^All its Pods are healthy/)
    await cluster.apply('work', deployment('rolled', 1, unready))
    await says('deployment/rolled', 'work', /^Its earlier Pods run, but a new one does not\n {2}Pod rolled-/)
    await cluster.fill(
      'quota',
      '{apiVersion: v1, kind: ResourceQuota, metadata: {name: few}, spec: {hard: {pods: "1"}}}',
    )
    await cluster.apply('quota', deployment('many', 2))
    await says(
      'deployment/many',
      'quota',
      /^It cannot create its Pods: .*exceeded quota: few.*\n {2}Raise that ResourceQuota/,
    )
  })

  it('a project that an unfinished restore keeps stopped', async () => {
    await cluster.fill(
      'restoring',
      '{apiVersion: v1, kind: ResourceQuota, metadata: {name: shoal-restore-in-progress}, spec: {hard: {pods: "0"}}}',
    )
    await cluster.apply('restoring', deployment('held', 1))
    await says('deployment/held', 'restoring', /--replace-data` was interrupted, repeat it/)
  })

  it('a Job that has failed, and a CronJob', async () => {
    const template = '{spec: {restartPolicy: Never, containers: [{name: c, image: "busybox:1"}]}}'
    await cluster.fill(
      'batch',
      `{apiVersion: batch/v1, kind: Job, metadata: {name: late}, spec: {activeDeadlineSeconds: 1, template: ${template}}}
---
{apiVersion: batch/v1, kind: CronJob, metadata: {name: yearly}, spec: {schedule: "0 0 29 2 *", suspend: true, jobTemplate: {spec: {template: ${template}}}}}`,
    )
    await says('cj/yearly', 'batch', /has not run yet\.\nIt is suspended/)
    await says('job/late', 'batch', /^It has failed: Job was active longer than specified deadline/)
  })

  it('a Service: ports that no Pod has, a selector that misses, Pods that are not Ready, no address', async () => {
    const pods = pod('named', 'ports: [{containerPort: 80}]') + pod('sick', unready) + deployment('none', 0)
    const services =
      service('named', 'named', 'targetPort: http') +
      service('number', 'named', 'targetPort: 8080') +
      service('typo', 'nmaed') +
      service('sick') +
      service('none')
    const ofProject = `---
apiVersion: v1
kind: Service
metadata: { name: renamed, labels: { app.kubernetes.io/managed-by: shoal, app.kubernetes.io/part-of: doors } }
spec: { selector: { app: renamed }, ports: [{ port: 80 }] }
`
    await cluster.fill('doors', pods + services + ofProject + service('outside', 'named', '', 'type: LoadBalancer'))
    await says('named', 'doors', /^It is Ready/)
    deepEqual((await says('service/named', 'doors', /./)).split('\n'), [
      'No Pod has a port named "http", to which its port 80 leads',
      '  Its Pods declare 80.',
      '  Set targetPort to 80, or give a port of the container the name http.',
    ])
    await says(
      'service/number',
      'doors',
      /^No Pod declares port 8080, to which its port 80 leads\n {2}Its Pods declare 80\./,
    )
    await says('service/renamed', 'doors', /^No container runs behind it\n.*Run `shoal deploy` again/)
    await says('service/typo', 'doors', /^No Pod has the labels app=nmaed\n {2}Pod named has app=named, not app=nmaed/)
    await says(
      'service/sick',
      'doors',
      /^Its only Pod is unhealthy\n {2}Pod sick:\n {4}Container c runs but is not ready: Readiness/,
    )
    await says(
      'service/none',
      'doors',
      /^No Pod has the labels app=none\n {2}Scale its workload up\.\n {2}Deployment none:/,
    )
    await says('service/outside', 'doors', /^It has no external address\n {2}There is no address pool/)
    await says('service/outside', 'doors', /ServiceLB[^]*shoal\.dev\/on-peers=true/)
    await cluster.apply(
      'doors',
      '{apiVersion: v1, kind: Service, metadata: {name: classed}, ' +
        'spec: {type: LoadBalancer, loadBalancerClass: metallb.io/metallb, ports: [{port: 80}]}}',
    )
    await says('service/classed', 'doors', /loadBalancerClass metallb\.io\/metallb to another.*\n.*with no class/)
  })

  it('the Services that `shoal deploy` makes are well: on the peers, with every port, and of a Job that does not run', async () => {
    const marked = (name: string, metadata: string, spec: string): string =>
      `---\n{apiVersion: v1, kind: Service, metadata: {name: ${name}, ${metadata}}, spec: {selector: {app: db}, ${spec}}}\n`
    const published = marked(
      'published',
      `annotations: {${onPeersAnnotation}: "true"}`,
      'type: LoadBalancer, ports: [{port: 5432}]',
    )
    const every = marked('every', `labels: {${everyPortLabel}: "true"}`, 'ports: [{name: none, port: 9}]')
    const template =
      '{metadata: {labels: {app: once}}, spec: {restartPolicy: Never, containers: [{name: c, image: "busybox:1"}]}}'
    const job = `---\n{apiVersion: batch/v1, kind: Job, metadata: {name: once}, spec: {suspend: true, template: ${template}}}`
    await cluster.fill(
      'project',
      pod('db', 'ports: [{containerPort: 5432}]') + published + every + service('once') + job,
    )
    await cluster.says(['-n', 'project'], /^Nothing is in trouble in project\.$/)
  })

  it('a Service behind a policy, which names the port of the Pod', async () => {
    const policy = (port: number): string =>
      `---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: wall}, spec: {podSelector: {}, ingress: [{ports: [{port: ${port}}]}]}}`
    await cluster.fill(
      'walled',
      pod('web', 'ports: [{name: http, containerPort: 8080}]') + service('web', 'web', 'targetPort: http') + policy(80),
    )
    await says('service/web', 'walled', /^Port 8080 of its Pods is closed by the NetworkPolicy wall\n/)
    await cluster.apply('walled', policy(8080))
    await says('service/web', 'walled', /^It has 1 ready endpoint\.$/)
  })

  it('a Pod that a policy lets in and another does not let out, and one that fails behind egress rules', async () => {
    const policy = (name: string, app: string, rules: string): string =>
      `---\n{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: ${name}}, spec: {podSelector: {matchLabels: {app: ${app}}}, ${rules}}}\n`
    const outward = (port: number): string =>
      policy(
        'out',
        'front',
        `policyTypes: [Egress], egress: [{to: [{podSelector: {matchLabels: {app: db}}}], ports: [{port: ${port}}]}]`,
      )
    const inward = policy('in', 'db', 'ingress: [{from: [{podSelector: {matchLabels: {app: front}}}]}]')
    await cluster.fill(
      'kept',
      pod('db') + pod('front', unready) + service('db', 'db', 'targetPort: 5432') + inward + outward(80),
    )
    await says(
      'service/db',
      'kept',
      /^Port 5432 of its Pods is open to front, but the NetworkPolicy out blocks their egress to it\n {2}Add an egress rule/,
    )
    await says(
      'front',
      'kept',
      /Readiness probe failed[^]*\nThe NetworkPolicy out lets it connect only where its egress rules say/,
    )
    await cluster.apply('kept', outward(5432))
    await says('service/db', 'kept', /^It has 1 ready endpoint\.\nPort 5432 of its Pods is open only to those/)
  })

  it('a namespace that does not go: the object, its finalizer, and a command that frees it', async () => {
    const finalizers = 'finalizers: [example.test/cleanup]'
    await cluster.fill(
      'stuck',
      `{apiVersion: v1, kind: ConfigMap, metadata: {name: held, ${finalizers}}}\n---\n{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: "it's=odd", ${finalizers}}}`,
    )
    await cluster.delete('/api/v1/namespaces/stuck')
    const told = await cluster.says(
      ['ns/stuck'],
      /waits for 2 objects.*\n {2}ConfigMap held:\n {4}It is being deleted and waits for the finalizer example\.test\/cleanup/,
    )
    match(told, /Role it's=odd:[^]*kubectl patch 'roles\.rbac\.authorization\.k8s\.io\/it'\\''s=odd' -n stuck/)
    const [, target = '', patch = ''] = /kubectl patch (\S+) -n stuck --type json -p '(.*)'/.exec(told) ?? []
    await cluster.api.kubectl.ok(['patch', target, '-n', 'stuck', '--type', 'json', '-p', patch])
    doesNotMatch(await cluster.says(['ns/stuck'], /Role it's=odd/), /ConfigMap held/)
  })

  it('a Node', async () => {
    await cluster.patch('/api/v1/nodes/n2', { spec: { unschedulable: true } })
    await cluster.says(['node/n2'], /^It is Ready.*\nIt is cordoned[^]*tolerate the taint only=few:NoSchedule/)
    await cluster.patch('/api/v1/nodes/n2/status', {
      status: {
        conditions: [
          { type: 'Ready', status: 'False', message: 'the container runtime is down' },
          { type: 'DiskPressure', status: 'True' },
        ],
      },
    })
    await cluster.says(
      ['no/n2'],
      /^It has not been Ready: the container runtime is down\n.*shoal doctor.*\nIts disk is nearly full/,
    )
  })

  it('a Service that `shoal stop` has stopped', async () => {
    await cluster.fill(
      'stopped',
      `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, annotations: {shoal.dev/stopped: '2'}}
spec:
  replicas: 0
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: 'busybox:1'}]}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80}]}
`,
    )
    doesNotMatch(await cluster.says(['-n', 'stopped'], /Service web in stopped:[^]*`shoal start web`/), /Scale its/)
    await cluster.patch('/apis/apps/v1/namespaces/stopped/deployments/web', { metadata: { annotations: null } })
    doesNotMatch(await cluster.says(['-n', 'stopped'], /Scale its workload up/), /shoal start/)
  })

  it('--json lists the findings with their codes, and what each depends on', async () => {
    const findingsOf = async (...args: string[]): Promise<readonly Finding[]> =>
      JSON.parse((await cluster.why('--json', ...args)).out.join('')).findings
    const [effect, root] = await findingsOf('deployment/slow', '-n', 'work')
    deepEqual(
      [effect?.code, effect?.subjects],
      ['pods-failing', [{ kind: 'Deployment', namespace: 'work', name: 'slow' }]],
    )
    deepEqual(effect?.dependsOn[0], { code: root?.code, subjects: root?.subjects })
    equal((await findingsOf()).filter(({ code }) => code === 'storage-class-missing').length, 1)
    equal((await findingsOf('http://named.doors.svc'))[0]?.code, 'target-port-missing')
  })

  it('all that is in trouble, each cause once; of one namespace for whoever may read no more', async () => {
    const all = await cluster.says([], /Node n2:[^]*Service named in doors:/)
    for (const title of [
      'Namespace stuck:',
      'Pod large in room:',
      'Deployment slow in work:',
      'Job late in batch:',
      'PersistentVolumeClaim classless: see above',
    ])
      match(all, new RegExp(`^ *${title}$`, 'm'))
    equal(all.match(/StorageClass "standard" does not exist/g)?.length, 1)
    doesNotMatch(all, / in well:|^Pod slow-/m)
    const viewer = await cluster.viewerOf('doors')
    doesNotMatch(await cluster.says(viewer, /Service named in doors:/), /Node n2| in room/)
    await cluster.says(['ns/doors', ...viewer], /^\d objects in it are unhealthy\n {2}Service named:/)
    await cluster.says(await cluster.viewerOf('well'), /^Nothing is in trouble in well\.$/)
    match((await cluster.why('large', '-n', 'room', ...viewer)).err.join('\n'), /forbidden/)
    match(
      (await cluster.why('-n', 'room', ...viewer)).err.join('\n'),
      /you do not have permission to read Pods in the namespace room/,
    )
    match((await cluster.why('-n', 'rom')).err.join('\n'), /there is no namespace rom/)
  })
})
