// Certificates in a real cluster, from pebble: every peer answers its challenges, the peer that orders is killed in the
// middle of an order, HTTP is sent to HTTPS, and a name that leads elsewhere orders nothing.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { Client } from '../../../node/client/client.ts'
import { configMaps, ingresses } from '../../../node/client/resource-types.ts'
import { acmeLabel, acmeNamespace } from '../../../node/acme/model/account.ts'
import { type CertificateRecord, readRecord } from '../../../node/acme/model/records.ts'
import { gateways, httpRoutes } from '../../../node/ingress/client/resource-types.ts'
import { gatewayOf, ingressOf } from '../../node/acme/model/fixtures.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Pebble } from '../../support/ingress/pebble.ts'

const application = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'echo hello > /tmp/index.html; exec httpd -f -p 8080 -h /tmp']}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
`

describe('sites / certificates', function () {
  this.timeout(240_000)
  let cluster: TestCluster
  let pebble: Pebble
  let root: string
  let client: Client

  before(async () => {
    cluster = await TestCluster.up('--peers', '3')
    client = cluster.local.client()
    // It tells the peer that orders to come back in some seconds: time enough to hold an order still.
    pebble = await Pebble.beside(cluster, { config: { retryAfter: { authz: 5, order: 5 } } })
    root = await pebble.rootFile()
    await cluster.apply(application)
    const authority = ['--directory', pebble.directory, '--ca', pebble.caFile, '--dns-server', pebble.dnsServer]
    const { status, stdout, stderr } = await cluster.shoal(
      'acme',
      'setup',
      '--email',
      'me@example.test',
      '--agree-terms',
      ...authority,
      '--kubeconfig',
      cluster.kubeconfig,
    )
    equal(status, 0, stdout + stderr)
  })
  after(async () => {
    await pebble?.stop()
    await cluster?.purge()
  })

  /** Waits until the record of a host is as `holds` wants it. The API may be out of reach for a moment. */
  function recordOf(host: string, holds: (record: CertificateRecord) => boolean): Promise<CertificateRecord> {
    return eventually(
      `the record of ${host}`,
      async () => {
        const list = await client
          .resource(configMaps)
          .list({ namespace: acmeNamespace, labelSelector: acmeLabel })
          .catch(() => undefined)
        return list?.items.map(readRecord).find((record) => record?.hosts.includes(host) === true && holds(record))
      },
      90_000,
    )
  }

  /** Waits until the page comes from this peer, by HTTP, a redirect, and HTTPS with a certificate that curl trusts. */
  async function isServed(host: string, peer: string): Promise<void> {
    const resolving = [80, 443].flatMap((port) => ['--resolve', `${host}:${port}:${cluster.address(peer)}`])
    const page = (): Promise<string> =>
      pebble
        .curl('--location', '--cacert', root, ...resolving, '--write-out', '%{url_effective}', `http://${host}/?a=1`)
        .catch(String)
    await eventually(
      `${host} on HTTPS at ${peer}`,
      async () => (await page()) === `hello\nhttps://${host}/?a=1`,
      90_000,
    ).catch(async (error: unknown) => {
      throw new Error(`${await page()}\n${pebble.log}`, { cause: error })
    })
  }

  it('a Gateway that listens for HTTPS alone gets the Secret that it names', async () => {
    await pebble.point('gate.example.test', ...cluster.names.map((name) => cluster.address(name)))
    await client.resource(gateways).create(gatewayOf('gate', 'gate.example.test'))
    const rules = [{ backendRefs: [{ name: 'web', port: 80 }] }]
    await client
      .resource(httpRoutes)
      .create({ metadata: { namespace: 'default', name: 'gate' }, spec: { parentRefs: [{ name: 'gate' }], rules } })
    for (const name of cluster.names) await isServed('gate.example.test', name)
  })

  it('each peer answers the challenge of the name that leads to it, and all of them show the certificates', async () => {
    const hosts = cluster.names.map((name) => `${name}.example.test`)
    for (const name of cluster.names) await pebble.point(`${name}.example.test`, cluster.address(name))
    await client.resource(ingresses).create(ingressOf('each', hosts))
    for (const host of hosts) for (const name of cluster.names) await isServed(host, name)
    deepEqual(pebble.counts, { orders: 4, certificates: 4 })
    match(await cluster.kubectl.ok(['get', 'secret', `shoal-tls.${hosts[0]}`]), /kubernetes\.io\/tls/)
  })

  it('a name that leads elsewhere orders nothing, stays on HTTP, and people are told', async () => {
    const elsewhere = pebble.dnsServer.split(':')[0] ?? ''
    await pebble.point('wrong.example.test', elsewhere)
    await client.resource(ingresses).create(ingressOf('wrong', ['wrong.example.test']))
    await recordOf('wrong.example.test', ({ problems }) => problems.length > 0)
    const told = `The A record of wrong.example.test leads to ${elsewhere}, where nothing answers on port 80`
    ok((await cluster.shoal('acme', 'status', '--kubeconfig', cluster.kubeconfig)).stdout.includes(told))
    ok((await cluster.shoal('why', 'ingress/wrong', '--kubeconfig', cluster.kubeconfig)).stdout.includes(told))
    await eventually(
      'the event',
      async () => (await cluster.kubectl.ok(['describe', 'ingress', 'wrong'])).includes(told),
      30_000,
    )
    equal(
      (await cluster.local.fetch(cluster.address(cluster.names[0] ?? ''), 80, '/', 10_000, 'wrong.example.test')).body,
      'hello\n',
    )
    equal(pebble.counts.orders, 4)
  })

  it('when the peer that orders is killed, another one finishes the same order', async () => {
    const orderer = await eventually(
      'the peer with the controllers',
      async () => (await cluster.local.status()).works.find(({ work }) => work === 'controllers')?.peer,
    )
    const survivors = cluster.others(orderer)
    await pebble.point('late.example.test', ...survivors.map((name) => cluster.address(name)))
    await client.resource(ingresses).create(ingressOf('late', ['late.example.test'], [{ secretName: 'late' }]))
    await eventually('the validation', () => pebble.log.includes('http://late.example.test'), 90_000)
    await pebble.whilePaused(async () => {
      await recordOf('late.example.test', ({ order }) => order !== undefined)
      await cluster.local.killMachine(orderer)
    })
    for (const name of survivors) await isServed('late.example.test', name)
    deepEqual(pebble.counts, { orders: 5, certificates: 5 })
    deepEqual(cluster.crashes(), [])
  })
})
