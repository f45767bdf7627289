// A small cluster that plays a large one: three of its five machines hold the state, and two follow.
import { equal } from 'node:assert/strict'
import type { PeerStatus } from '../../../node/base/control.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

/**
 * The daemons find them in the environment of `shoal up`. A holder that starts slowly on a busy machine must not count
 * as lost.
 */
const variables = { SHOAL_HOLDERS: '3', SHOAL_HOLDER_LOST_SECONDS: '20' }

export async function upWithFollowers(...options: readonly string[]): Promise<TestCluster> {
  Object.assign(process.env, variables)
  try {
    return await TestCluster.up('--peers', '5', ...options)
  } finally {
    for (const name of Object.keys(variables)) Reflect.deleteProperty(process.env, name)
  }
}

/** The names of those that have one of these roles, as the machine `through` shows them. */
export async function named(
  cluster: TestCluster,
  through: string,
  ...roles: readonly PeerStatus['role'][]
): Promise<readonly string[]> {
  return (await cluster.local.status(through)).peers.filter(({ role }) => roles.includes(role)).map(({ name }) => name)
}

/** Standard output of a command on this machine, which must succeed. */
export async function shoalOn(cluster: TestCluster, name: string, ...words: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await cluster.shoal(...words, '--data-dir', cluster.dataDirectory(name))
  equal(status, 0, `shoal ${words.join(' ')} on ${name}: ${stdout}${stderr}`)
  return stdout
}

/** Waits until the daemon of a machine serves as one that holds the state, or as one that does not. */
export async function servesAs(
  cluster: TestCluster,
  name: string,
  role: 'peer' | 'follower' | 'guest',
  withinMs = 90_000,
): Promise<void> {
  const said = { peer: 'this peer serves', follower: 'runs Pods as a follower', guest: 'runs Pods as a guest' }
  await eventually(
    `${name} to serve as a ${role}`,
    () =>
      cluster
        .log(name)
        .match(/this peer serves|runs Pods as a \w+/g)
        ?.at(-1) === said[role],
    withinMs,
  )
  await cluster.member(name)
}

/** A page on one machine, behind an Ingress and a load balancer address that only this machine can answer for. */
export const pageOn = (name: string): string => `
apiVersion: v1
kind: Secret
metadata: { name: word }
stringData: { word: followed }
---
apiVersion: v1
kind: Pod
metadata: { name: page, labels: { app: page } }
spec:
  nodeName: ${name}
  terminationGracePeriodSeconds: 0
  containers:
  - name: main
    image: busybox
    imagePullPolicy: IfNotPresent
    envFrom: [{ secretRef: { name: word } }]
    command: [sh, -c, 'echo $word > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']
---
apiVersion: v1
kind: Service
metadata: { name: page }
spec: { type: LoadBalancer, selector: { app: page }, ports: [{ port: 8080 }], externalTrafficPolicy: Local }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: page }
spec: { defaultBackend: { service: { name: page, port: { number: 8080 } } } }
`
