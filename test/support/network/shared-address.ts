// Real traffic to Services that share a load balancer address, in a cluster of three peers that a test has started.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Service } from '../../../node/objects/generated/core-v1.ts'
import { addressesOf } from '../../../node/objects/services/load-balancer.ts'
import type { TestCluster } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'

const waitMs = 30_000

/** A web server that answers with its name. */
const pod = (name: string, node: string): string => `---
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { app: ${name}, test: sharing } }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 0
  containers:
    - name: web
      image: busybox
      imagePullPolicy: IfNotPresent
      command: [sh, -c, 'mkdir /www; hostname > /www/index.html; httpd -f -h /www']
`

const service = (name: string, app: string, spec: string): string => `---
apiVersion: v1
kind: Service
metadata: { name: ${name}, labels: { test: sharing }, annotations: { metallb.io/allow-shared-ip: test } }
spec: { type: LoadBalancer, selector: { app: ${app} }, ${spec} }
`

/** No program of the image listens for UDP, but the Pod's kernel counts the datagrams that nobody takes. */
async function receivesDatagram(cluster: TestCluster, name: string, address: string, port: number): Promise<void> {
  const count = (): Promise<string> =>
    cluster.kubectl.ok(['exec', name, '--', 'awk', '/^Udp: [0-9]/ { print $3 }', '/proc/net/snmp'])
  const before = await count()
  const arrives = async (): Promise<boolean> => {
    await cluster.inside('peer-3', 'bash', '-c', `echo hello > /dev/udp/${address}/${port}`)
    return (await count()) !== before
  }
  await eventually(`a datagram in ${name}`, arrives, waitMs)
}

/** Each Service gets its traffic and keeps its source ranges, one peer announces, and the first Service may go. */
export async function checkSharedAddress(cluster: TestCluster): Promise<void> {
  const answers = (address: string, port: number, name: string): Promise<boolean> =>
    eventually(
      `${name} at ${port}`,
      async () => (await cluster.local.fetch(address, port)).body === `${name}\n`,
      waitMs,
    )
  const announcers = async (address: string): Promise<readonly string[]> => {
    const shown = await Promise.all(cluster.names.map((name) => cluster.inside(name, 'ip', '-o', 'address')))
    return cluster.names.filter((_, at) => shown[at]?.includes(` ${address}/`))
  }

  await cluster.apply(pod('left', 'peer-1') + pod('right', 'peer-2'))
  await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/left', 'pod/right', '--timeout=60s'])
  await cluster.apply(service('first', 'left', 'ports: [{ port: 53, targetPort: 80 }]'))
  const address = await eventually('an address', async () => addressesOf(await cluster.get<Service>('svc', 'first'))[0])
  await answers(address, 53, 'left')
  const joining = (name: string, spec: string): string => service(name, 'right', `loadBalancerIP: ${address}, ${spec}`)
  await cluster.apply(
    joining('limited', 'ports: [{ port: 81, targetPort: 80 }], loadBalancerSourceRanges: [192.0.2.0/24]') +
      joining('udp', 'ports: [{ port: 53, protocol: UDP }]') +
      joining('open', 'ports: [{ port: 80 }]'),
  )
  await answers(address, 80, 'right')
  await receivesDatagram(cluster, 'right', address, 53)
  await answers(address, 53, 'left')
  deepEqual(addressesOf(await cluster.get<Service>('svc', 'limited')), [address])
  equal((await cluster.local.fetch(address, 81)).ok, false)
  await cluster.kubectl.ok(['patch', 'svc', 'limited', '-p', '{"spec": {"loadBalancerSourceRanges": null}}'])
  await answers(address, 81, 'right')
  deepEqual(await announcers(address), ['peer-1'])

  await cluster.kubectl.ok(['delete', 'service', 'first'])
  await eventually('the move to peer-2', async () => (await announcers(address)).join() === 'peer-2', waitMs)
  await answers(address, 80, 'right')
  await receivesDatagram(cluster, 'right', address, 53)

  // What a Service that was written for k3s's ServiceLB is told to do.
  const asking = service(
    'nodes',
    'left',
    `loadBalancerIP: ${cluster.address('peer-3')}, ports: [{ port: 8053, targetPort: 80 }]`,
  )
  match((await cluster.kubectl.run(['apply', '-f', '-'], asking)).stderr, /annotate it with shoal.dev\/on-peers=true/)
  await cluster.kubectl.ok(['annotate', 'service', 'nodes', 'shoal.dev/on-peers=true'])
  for (const name of cluster.names) await answers(cluster.address(name), 8053, 'left')
  await cluster.kubectl.ok(['delete', 'services,pods', '-l', 'test=sharing'])
}
