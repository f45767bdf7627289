// A server with k3s, as far as the guide "Move from k3s" sees it. Neither Debian nor conda-forge has k3s, so the API
// and the controllers are Kubernetes' own programs, and scripts stand in for the unit and for k3s-killall.sh. There is
// no kubelet: the unit runs PostgreSQL on the folder of its local-path volume.
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { quoted } from '../../../node/platform/standing-shells.ts'
import { type RealServer, startRealServer } from '../../compare/real-server.ts'
import { startRealControllers } from '../../compare/stories/real-side.ts'
import type { SshMachine } from '../clusters/ssh-machines.ts'
import { condaProgram } from '../conda.ts'
import { eventually } from '../eventually.ts'
import { officialPostgresImage } from '../images/postgres-image.ts'
import { Kubectl, kubectlPath } from '../kubectl.ts'

/** The chart of the release `wiki`. */
export const wikiChart = join(import.meta.dirname, 'wiki')

const waitMs = 180_000
const imageRoot = '/var/lib/rancher/postgres'
const inImage = `env PATH=/usr/lib/postgresql/current/bin:/usr/bin:/bin /usr/sbin/chroot ${imageRoot}`

/** Runs the SQL that follows it in the database on k3s. */
export const psqlOnK3s = `${inImage} psql -U postgres -qAtc`

const pod = (folder: string): string => `set -e
mount --bind ${folder} ${imageRoot}/var/lib/postgresql/data
mount --rbind /dev ${imageRoot}/dev
mount -t tmpfs tmpfs ${imageRoot}/dev/shm
mount -t proc proc ${imageRoot}/proc
POSTGRES_PASSWORD=secret exec ${inImage} /entrypoint.sh postgres`

/** As with the real unit, the API has port 6443, and containers outlive it. */
const systemctl = (socket: string, folder: string): string => `#!/bin/sh
case "$*" in
  'enable --now k3s')
    setsid socat TCP-LISTEN:6443,fork,reuseaddr UNIX-CONNECT:${socket} < /dev/null >> /var/log/k3s.log 2>&1 &
    echo $! > /run/k3s-api
    setsid unshare --mount --ipc --net --pid --kill-child sh -c ${quoted(pod(folder))} \\
      < /dev/null >> /var/log/k3s.log 2>&1 &
    echo $! > /run/k3s-pod
    until kubectl --kubeconfig /etc/rancher/k3s/k3s.yaml get --raw /readyz > /dev/null 2>&1; do sleep 0.2; done ;;
  'disable --now k3s') kill "$(cat /run/k3s-api)" ;;
  *) exec /usr/bin/systemctl "$@" ;;
esac`

/**
 * The real script also uses SIGKILL. Killing `unshare` would leave PostgreSQL running, since a process that changes its
 * user no longer gets a signal when its parent dies. `unshare` exits when the last process of the Pod has.
 */
const killAll = `#!/bin/sh
pod=$(cat /run/k3s-pod)
while kill -0 "$pod" 2> /dev/null; do pkill -KILL -P "$pod"; sleep 0.2; done`

function definition(group: string, version: string, kind: string): object {
  const plural = `${kind.toLowerCase()}s`
  const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural },
      versions: [{ name: version, served: true, storage: true, schema }],
    },
  }
}

const definitions = [
  definition('k3s.cattle.io', 'v1', 'Addon'),
  definition('helm.cattle.io', 'v1', 'HelmChart'),
  definition('traefik.io', 'v1alpha1', 'IngressRoute'),
  definition('traefik.io', 'v1alpha1', 'Middleware'),
]

/** Does what k3s's scheduler and local-path provisioner do for a claim, and returns its folder. */
async function provision(kubectl: Kubectl, namespace: string, name: string): Promise<string> {
  const claim = ['--namespace', namespace, `pvc/${name}`]
  await kubectl.ok(['wait', ...claim, '--for=create', '--timeout=55s'])
  await kubectl.ok(['annotate', ...claim, 'volume.kubernetes.io/selected-node=k3s'])
  const uid = await kubectl.ok(['get', ...claim, '-ojsonpath={.metadata.uid}'])
  const path = `/var/lib/rancher/k3s/storage/pvc-${uid}_${namespace}_${name}`
  const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['k3s'] }]
  const volume = {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `pvc-${uid}`, annotations: { 'pv.kubernetes.io/provisioned-by': 'rancher.io/local-path' } },
    spec: {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'local-path',
      persistentVolumeReclaimPolicy: name === 'wiki' ? 'Retain' : 'Delete',
      local: { path },
      claimRef: { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    },
  }
  await kubectl.ok(['create', '--field-manager=local-path-provisioner', '-f', '-'], JSON.stringify(volume))
  return path
}

/** Creates the objects, and returns the folders of the two local-path volumes. */
async function populate(plane: RealServer): Promise<{ readonly database: string; readonly wiki: string }> {
  const kubectl = new Kubectl(plane.kubeconfig, plane.folder)
  const file = (name: string): string => join(import.meta.dirname, name)
  await kubectl.ok(['create', '--field-manager=k3s', '-f', '-'], definitions.map((one) => JSON.stringify(one)).join(''))
  await kubectl.ok(['create', '--field-manager=deploy@k3s', '-f', file('packaged.yaml')])
  await kubectl.ok(['wait', '--for=condition=Established', 'crd', '--all'])
  await kubectl.ok(['apply', '-f', file('applications.yaml')])
  const env = { KUBECONFIG: plane.kubeconfig, HOME: plane.folder }
  execFileSync(condaProgram('helm'), ['install', 'wiki', wikiChart, '--set', 'title=first'], { env })

  // An operator would own the Secret that it has generated in this way.
  const uid = await kubectl.ok(['get', '--namespace=shop', 'statefulset/db', '-ojsonpath={.metadata.uid}'])
  const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid, controller: true }]
  await kubectl.ok(['patch', '--namespace=shop', 'secret/db', '-p', JSON.stringify({ metadata: { ownerReferences } })])
  // ServiceLB reports the node's own address.
  const status = JSON.stringify({ status: { loadBalancer: { ingress: [{ ip: '192.0.2.10' }] } } })
  await kubectl.ok(['patch', '--namespace=shop', 'service/api', '--subresource=status', '-p', status])

  const holds = async (args: readonly string[], expected: RegExp): Promise<boolean> =>
    expected.test(await kubectl.ok(['get', ...args]))
  await eventually('the controllers', () => holds(['pods', '--namespace=shop'], /db-0[^]*web-/), waitMs)
  const database = await provision(kubectl, 'shop', 'data-db-0')
  const wiki = await provision(kubectl, 'default', 'wiki')
  await eventually('three bound claims', () => holds(['pvc', '--all-namespaces'], /(Bound[^]*){3}/), waitMs)
  await eventually('a token', () => holds(['--namespace=kube-system', 'secret/ci', '-oyaml'], /^ {2}token:/m), waitMs)
  return { database, wiki }
}

async function install(machine: SshMachine, plane: RealServer, socket: string): Promise<void> {
  const { database, wiki } = await populate(plane)
  const kubeconfig = readFileSync(plane.kubeconfig, 'utf8').replace(/(?<=127\.0\.0\.1:)\d+/, '6443')
  await machine.sh(`set -e
    mkdir -p /etc/rancher/k3s /var/lib/kubelet/pods
    mkdir -p ${imageRoot}/proc ${imageRoot}/dev ${imageRoot}/var/lib/postgresql/data
    mkdir -p -m 777 ${database} ${wiki}
    tar -xOf ${await officialPostgresImage()} layer.tar | tar -x -C ${imageRoot}
    printf %s ${quoted(kubeconfig)} > /etc/rancher/k3s/k3s.yaml
    cd /usr/local/bin
    ln -sf ${kubectlPath()} ${condaProgram('helm')} .
    printf %s ${quoted(systemctl(socket, database))} > systemctl
    printf %s ${quoted(killAll)} > k3s-killall.sh
    chmod +x systemctl k3s-killall.sh
    chmod 700 ${database}
    systemctl enable --now k3s`)
}

/** Starts the cluster with its applications on a machine. Returns what ends the programs outside that machine. */
export async function startK3s(machine: SshMachine): Promise<() => Promise<void>> {
  const plane = await startRealServer({ services: '10.43.0.0/16' })
  const controllers = startRealControllers(plane, '--use-service-account-credentials')
  // The machine has a network of its own, but sees this folder.
  const socket = join(plane.folder, 'api.sock')
  const relay = createServer((client) => {
    const server = connect(plane.servers[0]?.port ?? 0, '127.0.0.1')
    pipeline(client, server, client, () => server.destroy())
  }).listen(socket)
  const end = async (): Promise<void> => {
    relay.close()
    if (controllers.kill('SIGKILL')) await once(controllers, 'exit')
    await plane.end()
  }
  try {
    await install(machine, plane, socket)
  } catch (error) {
    await end()
    throw error
  }
  return end
}
