// Runs a program of this machine in a Pod of a test's cluster, under a service account. The machines of `shoal up` see
// this machine's files, so the program and the C library are mounted, and no image of hundreds of megabytes has to be
// made and spread.
import { existsSync } from 'node:fs'
import type { TestCluster } from '../../../support/clusters/cluster.ts'

export interface ProgramPod {
  readonly name: string
  readonly command: readonly string[]
  /** Further files and folders that it needs, which it sees where they are here. */
  readonly paths?: readonly string[]
  /** What its account may do in the whole cluster. */
  readonly rules: readonly object[]
  readonly container?: object
}

/** Starts the Pod in the namespace `default`, with the label `app`. */
export async function startProgram(
  cluster: TestCluster,
  { name, command, paths = [], rules, container }: ProgramPod,
): Promise<void> {
  const mounted = [command[0] ?? '', ...paths, '/lib', '/lib64', '/usr/lib'].filter((path) => existsSync(path))
  const metadata = { name, labels: { app: name } }
  const rbac = 'rbac.authorization.k8s.io'
  const spec = {
    serviceAccountName: name,
    restartPolicy: 'Never',
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'main',
        image: 'busybox',
        imagePullPolicy: 'IfNotPresent',
        command,
        ...container,
        volumeMounts: mounted.map((mountPath, at) => ({ name: `host-${at}`, mountPath, readOnly: true })),
      },
    ],
    volumes: mounted.map((path, at) => ({ name: `host-${at}`, hostPath: { path } })),
  }
  const items = [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    { apiVersion: `${rbac}/v1`, kind: 'ClusterRole', metadata, rules },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata,
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', namespace: 'default', name }],
    },
    { apiVersion: 'v1', kind: 'Pod', metadata, spec },
  ]
  await cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
}

/** What the Pod has printed; nothing before it runs. */
export const logOf = async (cluster: TestCluster, name: string): Promise<string> =>
  (await cluster.kubectl.run(['logs', name])).stdout

/** The verbs of one who only looks. */
export const reading = ['get', 'list', 'watch']

/** A container that answers on port 8080 with the name of its Pod, and prints that it does. */
export const webContainer = {
  name: 'web',
  image: 'busybox',
  imagePullPolicy: 'IfNotPresent',
  ports: [{ containerPort: 8080 }],
  command: ['sh', '-c', 'hostname > /tmp/index.html; echo "serving since $(date)"; exec httpd -f -p 8080 -h /tmp'],
  readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 },
}
