// The rows of the access table that a node's firewall and its listeners decide.
import { deepEqual, equal } from 'node:assert/strict'
import type { Pod, Service } from '../../../node/objects/generated/core-v1.ts'
import { type Family, familyOf } from '../../../node/objects/services/ip-families.ts'
import { required } from '../../../protocol/base/assert.ts'
import { listedPorts } from './scan.ts'
import type { Client, Part, World } from './world.ts'

const serving = (port: number) => ['sh', '-c', `echo hello > /tmp/index.html; exec httpd -f -p ${port} -h /tmp`]

const serviceOn = (node: string, port: number, more: object) => ({
  image: 'busybox',
  command: serving(port),
  deploy: { placement: { constraints: [`node.hostname == ${node}`] } },
  ...more,
})

/** No network policy selects this Pod. */
const plainObjects = (nodeName: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${nodeName}, labels: { plain: ${nodeName} } }
spec:
  nodeName: ${nodeName}
  containers: [{ name: main, image: busybox, imagePullPolicy: Never, command: ${JSON.stringify(serving(80))} }]
---
apiVersion: v1
kind: Service
metadata: { name: ${nodeName} }
spec: { selector: { plain: ${nodeName} }, ports: [{ port: 80 }], ipFamilyPolicy: RequireDualStack }`

const addressesOf = ({ status }: Pod): readonly string[] => (status?.podIPs ?? []).map(({ ip }) => ip)
const nodeNear = (world: World, client: Client): string => (client === 'lan' ? world.box : world.server)

const ofFamily = (addresses: readonly string[] | undefined, family: Family): string =>
  required(
    addresses?.find((address) => familyOf(address) === family),
    `an ${family} address`,
  )

const byClient = (attempt: (client: Client, family: Family) => Promise<boolean>) => ({
  stranger: (family: Family) => attempt('stranger', family),
  lan: (family: Family) => attempt('lan', family),
  container: (family: Family) => attempt('container', family),
})

/** An outsider is a neighbour of the node here, and uses it as a router. */
async function reachesInside(world: World, client: Client, address: string): Promise<boolean> {
  if (client !== 'container') {
    const gateway = world.address(nodeNear(world, client), familyOf(address))
    equal(await world.attempt(client, 'ip', 'route', 'replace', address, 'via', gateway), '')
  }
  return (await world.get(client, address, 80)) !== undefined
}

/** Whether a client reaches a Pod without a network policy, directly or through its cluster IP. */
export async function reachesPlainPod(world: World, client: Client, family: Family): Promise<boolean> {
  const name = nodeNear(world, client)
  const pod = await world.cluster.get<Pod>('pod', name)
  const service = await world.cluster.get<Service>('service', name)
  const addresses = [addressesOf(pod), service.spec?.clusterIPs].map((all) => ofFamily(all, family))
  const [direct, byService] = await Promise.all(addresses.map((address) => reachesInside(world, client, address)))
  equal(direct, byService, 'the Pod and its cluster IP')
  return direct === true
}

async function prepare(world: World): Promise<void> {
  const { server, box, cluster } = world
  for (const node of cluster.names) await cluster.apply(plainObjects(node))
  const ports = ['8080:80', '8081:80']
  const services = {
    web: serviceOn(server, 80, { ports, 'x-shoal': { host: 'shop.example.test', port: 80 } }),
    db: serviceOn(server, 80, { expose: [80] }),
    agent: serviceOn(server, 8085, { network_mode: 'host' }),
    closed: serviceOn(server, 8086, { network_mode: 'host' }),
    home: serviceOn(box, 8086, { network_mode: 'host' }),
  }
  await world.deploy('shop', { services })
  await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pods', '--selector=plain', '--timeout=55s'])
}

async function checkOwners(world: World, family: Family): Promise<void> {
  const listedOn = async (node: string): Promise<readonly string[]> =>
    (await listedPorts(world, node, family))
      .filter(({ project, port }) => project === 'shop' || port === 'any')
      .map(({ port, openedBy, network, only }) => `${port} ${openedBy.split(' ')[0]}: ${only.join() || network}`)
  const everywhere = (network: string): readonly string[] => [
    `80/tcp Ingress: ${network}`,
    `443/tcp Ingress: ${network}`,
    `8080/tcp Service: ${network}`,
    '8081/tcp Service: what the firewall allows',
  ]
  deepEqual(await listedOn(world.server), [...everywhere('Internet'), '8085/tcp Pod: Internet'])
  deepEqual(await listedOn(world.box), everywhere('LAN'))
}

/** See the head of this file. */
export function firewallPart(world: World): Part {
  const near = (client: Client, family: Family): string => world.address(nodeNear(world, client), family)
  const served = (port: number, host = '') =>
    byClient(async (client, family) => (await world.get(client, near(client, family), port, { host })) === 'hello\n')
  const connected = (port: number) =>
    byClient(async (client, family) => {
      const address = near(client, family)
      const command =
        client === 'container'
          ? ['nc', '-w', '3', address, String(port), '-e', 'true']
          : ['timeout', '3', 'bash', '-c', `: > /dev/tcp/${address}/${port}`]
      return (await world.attempt(client, ...command)) !== undefined
    })
  const database = async (family: Family): Promise<string> => {
    const selector = '--selector=app.kubernetes.io/name=db'
    const { items } = await world.cluster.get<{ items: readonly Pod[] }>('pods', '--namespace=shop', selector)
    return ofFamily(items.flatMap(addressesOf), family)
  }
  return {
    prepare: () => prepare(world),
    rows: {
      'Visit a host of a project': served(80, 'shop.example.test'),
      'Connect to a published port': served(8080),
      'Connect to a port that `DOCKER-USER` limits to an office': served(8081),
      'Connect to an unpublished port of a project': byClient(async (client, family) =>
        reachesInside(world, client, await database(family)),
      ),
      'Connect to a Pod without a network policy, or to its cluster IP': byClient((client, family) =>
        reachesPlainPod(world, client, family),
      ),
      "Connect to a program behind the node's firewall": served(8086),
      'Connect to the API (6443)': connected(6443),
      'Connect to the kubelet (10250) outside the tunnel': connected(10_250),
    },
    checks: {
      'DOCKER-USER admits the office': async (family) =>
        equal(await world.get('office', near('office', family), 8081), 'hello\n'),
      'doctor names the project behind each port': (family) => checkOwners(world, family),
    },
  }
}
