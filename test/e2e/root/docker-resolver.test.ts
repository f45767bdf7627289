// The rules for 127.0.0.11 in the real kernel, between two network namespaces that stand for a Pod and its neighbour.
import { equal, match } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { setUpDockerNetwork } from '../../../node/kubelet/docker/network.ts'
import { run } from '../../support/clusters/cluster.ts'
import { makePod } from '../../support/kubelet/pod-fixtures.ts'

const [address, dnsAddress] = ['198.18.0.2', '198.18.0.1']

/** A web server on port 53 of a new network namespace. */
async function serverSaying(text: string): Promise<ChildProcess> {
  const program = `http.createServer((_, response) => response.end('${text}')).listen(53, () => console.log())`
  const child = spawn('unshare', ['--net', process.execPath, '-e', program])
  await once(child.stdout, 'data')
  return child
}

async function inside({ pid }: ChildProcess, script: string): Promise<string> {
  const { status, stdout, stderr } = await run('nsenter', ['-t', String(pid), '-n', 'sh', '-ec', script])
  equal(status, 0, stderr)
  return stdout.trim()
}

const ask = (from: ChildProcess, host: string, seconds = 30): Promise<string> =>
  inside(from, `curl -s --noproxy '*' -m ${seconds} http://${host}:53 || echo closed`)

describe("e2e / root / Docker's resolver address", () => {
  let pod: ChildProcess
  let neighbour: ChildProcess
  const setUp = ({ pid }: ChildProcess): Promise<string | undefined> =>
    setUpDockerNetwork(makePod(), { pid, address, dnsAddress, isRootless: false })

  before(async () => {
    pod = await serverSaying('pod')
    neighbour = await serverSaying('neighbour')
    await inside(pod, `ip link add eth0 type veth peer name eth0 netns ${neighbour.pid}; ip link set lo up`)
    await inside(pod, `ip address add ${address}/24 dev eth0; ip link set eth0 up`)
    await inside(neighbour, `ip address add ${dnsAddress}/24 dev eth0; ip link set eth0 up`)
    equal(await setUp(pod), undefined)
  })
  after(() => {
    for (const child of [pod, neighbour]) child?.kill()
  })

  it('leads only that address to the DNS server, also when it is set up again', async () => {
    equal(await setUp(pod), undefined)
    equal(await ask(pod, '127.0.0.11'), 'neighbour')
    equal(await ask(pod, '127.0.0.1'), 'pod')
  })

  it("leaves a namespace alone that is not the Pod's", async () => {
    match((await setUp(neighbour)) ?? '', /does not have the address/)
    equal(await inside(neighbour, 'nft list ruleset'), '')
  })

  it("keeps the Pod's loopback addresses closed to its neighbour", async () => {
    await inside(
      neighbour,
      `echo 1 > /proc/sys/net/ipv4/conf/eth0/route_localnet; ip route add 127.0.0.1 via ${address}`,
    )
    equal(await ask(neighbour, '127.0.0.1', 2), 'closed')
    await inside(pod, 'nft flush chain ip shoal_resolver prerouting')
    equal(await ask(neighbour, '127.0.0.1'), 'pod')
  })
})
