// A full peer and a guest are stolen. What their disks open at the API and the kubelets of others is what
// docs/security.md says, and nothing once they are removed. A certificate alone gives away what the Pods of its machine
// refer to and no more, as a worker's does in Kubernetes. What other peers give for the key of a machine is stolen in
// test/node/peer/stolen-keys.test.ts.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { yardLayout } from '../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../node/cli/machines/tunnel.ts'
import { kubeconfig } from '../../../node/control/kubeconfig.ts'
import type { CommandResult } from '../../support/clusters/cluster.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { thefts, type Deed, type Extent } from '../../support/identity/thefts.ts'

const stolen = 'peer-3'
const other = 'peer-2'
const guest = 'peer-4'

/** A Pod on a machine, with a Secret and a ConfigMap of its own. */
const podWithSecret = (name: string, machine: string): string => `
apiVersion: v1
kind: Secret
metadata: { name: ${name} }
stringData: { word: of-${name} }
---
apiVersion: v1
kind: ConfigMap
metadata: { name: ${name} }
data: { menu: soup-of-${name} }
---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: words } }
spec:
  nodeName: ${machine}
  terminationGracePeriodSeconds: 0
  containers:
  - { name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, infinity], envFrom: [{ secretRef: { name: ${name} } }, { configMapRef: { name: ${name} } }] }
`

describe('e2e / a stolen machine', function () {
  this.timeout(90_000)
  let cluster: TestCluster
  let thief: string

  before(async function () {
    this.timeout(180_000)
    // The test connects to kubelets from outside the tunnel.
    process.env['SHOAL_KUBELET_LISTEN_ALL'] = 'true'
    cluster = await TestCluster.up('--guests', '1')
    await cluster.apply(
      [podWithSecret('near', stolen), podWithSecret('far', other), podWithSecret('afar', guest)].join('---'),
    )
    await eventually('the Pods', async () => (await cluster.readyPods('app=words')).length === 3, 60_000)
    thief = withCertificate(stolen)
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  const certificateFile = (machine: string, name: string): string =>
    readFileSync(join(cluster.dataDirectory(machine), 'certificates', name), 'utf8')

  /** A kubeconfig of what lies on a machine's disk, for the API of another. */
  const withCertificate = (machine: string): string =>
    cluster.file(
      `kubeconfig-thief-${machine}`,
      kubeconfig({
        cluster: 'stolen',
        server: `https://${cluster.address(other)}:6443`,
        authority: certificateFile(machine, 'authority.crt'),
        certificate: certificateFile(machine, 'node.crt'),
        privateKey: certificateFile(machine, 'node.key'),
      }),
      0o600,
    )

  /** The status that the kubelet of another machine answers with. */
  const kubeletAnswer = (machine: string, path: string, method: string): Promise<number | undefined> =>
    new Promise((resolve, reject) => {
      const socket = openTunnel(yardLayout(cluster.home).tunnel, cluster.address(other), 10250)
      const identity = {
        ca: certificateFile(machine, 'authority.crt'),
        cert: certificateFile(machine, 'node.crt'),
        key: certificateFile(machine, 'node.key'),
      }
      request(
        { path, method, createConnection: () => connect({ socket, servername: other, ...identity }) },
        (answer) => {
          answer.destroy()
          resolve(answer.statusCode)
        },
      )
        .on('error', reject)
        .end()
    })

  /** kubectl with the certificate of the stolen machine, against another one. */
  const steal = (...args: readonly string[]): Promise<CommandResult> =>
    cluster.kubectlOn(other, ['--kubeconfig', thief, ...args])
  const refused = async (why: RegExp, ...args: readonly string[]): Promise<void> => {
    const { status, stderr } = await steal(...args)
    match(stderr, why, args.join(' '))
    equal(status, 1)
  }

  /** By kind of machine: the best that its disk has for a thief, and the Pod that runs there. */
  const loot = {
    peer: { name: stolen, pod: 'near', kubeconfig: '' },
    guest: { name: guest, pod: 'afar', kubeconfig: '' },
  }
  const deeds: readonly Deed[] = ['secrets', 'objects', 'changes', 'containers', 'images', 'signatures']

  /** Everything that he can do at the machine of others. */
  const rob = async (kind: keyof typeof loot): Promise<{ readonly [deed: string]: Extent }> => {
    const { name, pod, kubeconfig } = loot[kind]
    const can = async (...args: readonly string[]): Promise<boolean> =>
      (await cluster.kubectlOn(other, ['--kubeconfig', kubeconfig, ...args])).status === 0
    const extent = async (command: (pod: string) => readonly string[]): Promise<Extent> =>
      (await can(...command('far'))) ? 'all' : (await can(...command(pod))) ? 'own' : 'none'
    const uids = new Map((await cluster.pods('app=words')).map(({ metadata }) => [metadata.name, metadata.uid]))
    const opens = async (path: string, method: string): Promise<boolean> =>
      (await kubeletAnswer(name, path, method)) !== 403
    return {
      secrets: await extent((of) => ['get', 'secret', of]),
      objects: await extent((of) => ['get', 'configmap', of]),
      changes: (await can('annotate', 'pod', 'far', 'stolen=yes', '--overwrite'))
        ? 'all'
        : (await can('annotate', 'node', name, 'stolen=yes', '--overwrite'))
          ? 'own'
          : 'none',
      containers:
        (await can('exec', 'far', '--', 'true')) ||
        (await opens('/containerLogs/default/far/main', 'GET')) ||
        (await opens('/exec/default/far/main?command=id&output=1', 'GET'))
          ? 'all'
          : 'none',
      images: (await opens('/shoal/images', 'POST')) ? 'all' : 'none',
      signatures: await extent((of) => [
        'create',
        'token',
        'default',
        '--bound-object-kind=Pod',
        `--bound-object-name=${of}`,
        `--bound-object-uid=${uids.get(of)}`,
      ]),
    }
  }

  it('opens what the page says', async () => {
    const made = await cluster.shoal(
      'kubeconfig',
      '--server',
      `https://${cluster.address(other)}:6443`,
      '--data-dir',
      cluster.dataDirectory(stolen),
    )
    loot.peer.kubeconfig = cluster.file('kubeconfig-copied', made.stdout, 0o600)
    loot.guest.kubeconfig = withCertificate(guest)
    for (const kind of ['peer', 'guest'] as const) {
      // In the containers of the machine itself he is without asking anybody.
      const expected = deeds.map((deed) => [
        deed,
        deed === 'containers' && thefts[deed][kind][0] === 'own' ? 'none' : thefts[deed][kind][0],
      ])
      deepEqual(await rob(kind), Object.fromEntries(expected), kind)
    }
  })

  it('a guest has no word of what only others use, and a full peer has', async () => {
    const holds = async (machine: string, word: string): Promise<boolean> =>
      (await cluster.inside(machine, 'sh', '-c', 'grep -rlaF -D skip -e "$0" /var/lib /var/log || true', word)) !== ''
    const secret = (name: string): string => Buffer.from(`of-${name}`).toString('base64')
    ok(await holds(guest, 'soup-of-afar'))
    for (const word of ['soup-of-far', 'soup-of-near', 'of-far', 'of-near', secret('far'), secret('near')])
      equal(await holds(guest, word), false, word)
    ok(await holds(stolen, 'soup-of-far'))
  })

  it('gives away by its certificate what its Pods refer to, and no more', async () => {
    equal(
      (await steal('get', 'secret', 'near', '-o', 'jsonpath={.data.word}')).stdout,
      Buffer.from('of-near').toString('base64'),
    )
    const strange = /no relationship found between node 'peer-3' and this object/
    await refused(strange, 'get', 'secret', 'far')
    await refused(/No Object name found/, 'get', 'secrets')
    await refused(/cannot list resource "secrets"/, 'get', 'secrets', '-A')
    await refused(strange, 'get', 'pod', 'far')
    await refused(/cannot read all nodes, only its own Node object/, 'get', 'nodes')
    await refused(/cannot read 'peer-2', only its own Node object/, 'get', 'node', other)
    const uid = await cluster.kubectl.ok(['get', 'pod', 'near', '-o', 'jsonpath={.metadata.uid}'])
    const bound = ['--bound-object-kind=Pod', '--bound-object-name=near', `--bound-object-uid=${uid}`]
    equal((await steal('create', 'token', 'default', ...bound)).status, 0)
    await refused(/node requested token not bound to a pod/, 'create', 'token', 'default')
    await refused(strange, 'create', 'token', 'replicaset-controller', '-n', 'kube-system')
  })

  it('changes nothing that is not its own', async () => {
    await refused(/can only delete pods with spec.nodeName set to itself/, 'delete', 'pod', 'far')
    await refused(/can only create mirror pods/, 'run', 'mine', '--image=busybox')
    await refused(
      /is not allowed to modify taints/,
      'patch',
      'node',
      stolen,
      '-p',
      '{"spec":{"taints":[{"key":"a","effect":"NoSchedule"}]}}',
    )
    await refused(
      /is not allowed to modify labels: node-restriction.kubernetes.io\/safe/,
      'label',
      'node',
      stolen,
      'node-restriction.kubernetes.io/safe=yes',
    )
    await refused(
      /cannot create resource "clusterrolebindings"/,
      'create',
      'clusterrolebinding',
      'mine',
      '--clusterrole=cluster-admin',
      '--group=system:nodes',
    )
    await refused(/cannot impersonate/, 'get', 'secrets', '--as=kubernetes-admin', '--as-group=system:masters')
    equal((await cluster.readyPods('app=words')).length, 3)
  })

  it('is nobody once it is removed', async () => {
    const nothing = Object.fromEntries(deeds.map((deed) => [deed, 'none']))
    const asAdministrator = (): Promise<CommandResult> =>
      cluster.kubectlOn(other, ['--kubeconfig', loot.peer.kubeconfig, 'get', 'secrets'])
    await cluster.local.killMachine(stolen)
    equal((await steal('get', 'services')).status, 0)
    const removed = await cluster.shoal('peer', 'remove', stolen, '--force', '--data-dir', cluster.dataDirectory(other))
    equal(removed.status, 0, removed.stderr)
    match(
      removed.stdout,
      /The cluster replaces the keys that are on its disk[.][^]*Kubeconfigs that it issued are no longer valid [(]shoal-admin[)]/,
    )
    match((await asAdministrator()).stderr, /made by a machine that was removed/)
    await eventually('status to show the rotation', async () => (await cluster.local.status(other)).rotation)
    equal((await cluster.kubectl.run(['get', 'secrets'])).status, 0)
    for (const args of [
      ['get', 'secret', 'near'],
      ['get', 'services'],
    ])
      await refused(/the certificate of system:node:peer-3 is of no machine that belongs to the cluster now/, ...args)
    await cluster.local.killMachine(guest)
    equal(
      (await cluster.shoal('peer', 'remove', guest, '--force', '--data-dir', cluster.dataDirectory(other))).status,
      0,
    )
    for (const kind of ['peer', 'guest'] as const) deepEqual(await rob(kind), nothing, kind)
  })
})
