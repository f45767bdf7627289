// Services in a real cluster: out of a further range, by a name that begins with a digit, and with endpoints on the
// client's own machine.
import { deepEqual, equal, match } from 'node:assert/strict'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { PodEach, podPort } from '../../support/clusters/pod-each.ts'

const objects = `
apiVersion: networking.k8s.io/v1
kind: ServiceCIDR
metadata: { name: more }
spec: { cidrs: [10.100.0.0/24] }
---
apiVersion: v1
kind: Service
metadata: { name: 7up }
spec: { clusterIP: 10.100.0.77, trafficDistribution: PreferSameNode, selector: { app: each }, ports: [{ port: 80, targetPort: ${podPort} }] }
`
const curl = (url: string): string => `curl --noproxy '*' -s -m 2 ${url} || true`

describe('e2e / kubernetes / services', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let pods: PodEach
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)

  before(async () => {
    cluster = await TestCluster.up()
    await cluster.apply(objects)
    pods = await PodEach.start(cluster)
  })
  after(() => cluster?.purge())
  afterEach(() => deepEqual(cluster.crashes(), []))

  it('Pods and machines reach an address of a further range, and each gets the endpoint on its own machine', async () => {
    const tenTimes = `for n in 0 1 2 3 4 5 6 7 8 9; do ${curl('http://10.100.0.77/')}; done | cut -d ' ' -f 1 | uniq -c`
    for (const name of cluster.names) {
      await eventually(
        `ten answers from the Pod on ${name}`,
        async () => (await pods.run(name, 'sh', '-c', tenTimes)).trim() === `10 ${name}`,
        60_000,
      )
      equal((await cluster.inside(name, 'sh', '-c', tenTimes)).trim(), `10 ${name}`)
    }
  })

  it('a name that begins with a digit is in DNS, both ways, and in the environment', async () => {
    const [name = ''] = cluster.names
    match(await kubectl('exec', name, '--', 'wget', '-qO-', 'http://7up/'), new RegExp(`^${name} `))
    match(await kubectl('exec', name, '--', 'nslookup', '10.100.0.77'), /7up\.default\.svc\.cluster\.local/)
    match(await kubectl('exec', name, '--', 'env'), /^7UP_SERVICE_HOST=10\.100\.0\.77$/m)
  })

  it('kube-dns answers for the names of nodes and for the hosts of coredns-custom', async () => {
    const hosts = '--from-literal=lan.override=hosts { 192.0.2.77 printer.test }'
    await kubectl('create', 'configmap', '-n', 'kube-system', 'coredns-custom', hosts)
    const [name = ''] = cluster.names
    const lookUp = (host: string): Promise<string> =>
      kubectl(
        'exec',
        name,
        '--',
        'sh',
        '-c',
        `nslookup -type=a ${host}. kube-dns.kube-system.svc.cluster.local || true`,
      )
    await eventually('the custom host', async () => (await lookUp('printer.test')).includes('192.0.2.77'), 30_000)
    match(await lookUp(name), new RegExp(`^Name:\\s+${name}$`, 'm'))
  })

  it('each address has its IPAddress, and a deleted range stays until its last one has gone', async () => {
    const listed = await kubectl('get', 'ipaddresses')
    match(listed, /10\.96\.0\.1 +services\/default\/kubernetes/)
    match(listed, /10\.100\.0\.77 +services\/default\/7up/)
    await kubectl('delete', 'servicecidr', 'more', '--wait=false')
    await kubectl('wait', 'servicecidr', 'more', '--for=condition=Ready=False', '--timeout=60s')
    await kubectl('delete', 'service', '7up')
    await kubectl('wait', '--for=delete', 'servicecidr/more', 'ipaddress/10.100.0.77', '--timeout=60s')
  })
})
