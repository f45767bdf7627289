// Workloads for tests of backups with volumes: each keeps a file in a claim, and notes whenever it starts without that
// file.
import { equal } from 'node:assert/strict'
import { join } from 'node:path'
import { type CommandResult, run, type TestCluster } from '../clusters/cluster.ts'

/** A Deployment and its claim of this name, in the namespace `shop`. */
export const keeper = (name: string, annotations: { readonly [name: string]: string } = {}): string => `
apiVersion: v1
kind: Namespace
metadata: { name: shop }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: ${name}, namespace: shop, annotations: ${JSON.stringify(annotations)} }
spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}, namespace: shop }
spec:
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      terminationGracePeriodSeconds: 0
      volumes: [{ name: data, persistentVolumeClaim: { claimName: ${name} } }]
      containers:
      - name: main
        image: busybox
        imagePullPolicy: IfNotPresent
        command: [sh, -c, 'test -e /data/file || echo empty >> /data/starts; exec sleep infinity']
        volumeMounts: [{ name: data, mountPath: /data }]
`

/** Runs a script in the keeper's Pod, once that is ready. */
export async function inKeeper(cluster: TestCluster, name: string, script: string): Promise<string> {
  await cluster.kubectl.ok(['rollout', 'status', '-n', 'shop', `deployment/${name}`, '--timeout=120s'])
  return (await cluster.kubectl.ok(['exec', '-n', 'shop', `deployment/${name}`, '--', 'sh', '-c', script])).trim()
}

/** Starts a keeper on this machine, with nothing in its objects that names the machine. */
export async function startKeeper(
  cluster: TestCluster,
  machine: string,
  name: string,
  annotations: { readonly [name: string]: string } = {},
): Promise<void> {
  await cluster.apply(keeper(name, { 'volume.kubernetes.io/selected-node': machine, ...annotations }))
}

/** The command, with further variables. */
export const shoalWith = (
  cluster: TestCluster,
  variables: { readonly [name: string]: string },
  ...args: readonly string[]
): Promise<CommandResult> =>
  run(join(import.meta.dirname, '../../../shoal'), args, { ...process.env, ...variables, SHOAL_HOME: cluster.home })

/** What a command has printed that must succeed. */
export function printed({ status, stdout, stderr }: CommandResult): string {
  equal(status, 0, stdout + stderr)
  return stdout
}
