// An Ingress with the guards of ingress-nginx in a real cluster: closed and warned of while its Secret is missing, then
// guarded on every peer, also as one of the class nginx.
import { equal, match } from 'node:assert/strict'
import { hashSync } from 'bcryptjs'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const objects = `
apiVersion: v1
kind: Pod
metadata: {name: admin, labels: {app: admin}}
spec:
  terminationGracePeriodSeconds: 0
  containers: [{name: c, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, 'mkdir /w; echo private > /w/index.html; exec httpd -f -p 80 -h /w']}]
---
apiVersion: v1
kind: Service
metadata: {name: admin}
spec: {selector: {app: admin}, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: admin
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/auth-secret: admins
    nginx.ingress.kubernetes.io/whitelist-source-range: 192.0.2.0/24
spec: {rules: [{host: admin.example.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: admin, port: {number: 80}}}}]}}]}
`

describe('e2e / sites / ingress', () => {
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.up('--peers', '2')
  })
  after(() => cluster.purge())

  /** Waits until every peer answers a client on its own machine so. */
  async function answers(status: number, ...words: readonly string[]): Promise<void> {
    const flags = [
      '--silent',
      '--noproxy',
      '*',
      '--output',
      '/dev/null',
      '--write-out',
      '%{http_code}',
      '--header',
      'Host: admin.example.test',
    ]
    for (const name of cluster.names) {
      await eventually(
        `${name} to answer ${status}`,
        async () => (await cluster.inside(name, 'curl', ...flags, ...words, 'http://127.0.0.1/')) === String(status),
        90_000,
      )
    }
  }

  it('closes the route while its Secret is missing, and says so', async () => {
    const { status, stderr } = await cluster.kubectl.run(['apply', '-f', cluster.file('admin.yaml', objects)])
    equal(status, 0)
    match(stderr, /^Warning: .*Secret admins, which does not exist.*503/m)
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod/admin', '--timeout=90s'])
    await answers(503)
    await eventually(
      'the event',
      async () => (await cluster.kubectl.ok(['describe', 'ingress', 'admin'])).includes('RouteClosed'),
      60_000,
    )
  })

  it('keeps to the addresses and the passwords once it is there, as they change', async () => {
    const setPassword = (password: string): Promise<string> =>
      cluster.apply(
        JSON.stringify({
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { name: 'admins' },
          stringData: { auth: `ann:${hashSync(password, 5)}` },
        }),
      )
    await setPassword('first')
    await answers(403, '--user', 'ann:first')
    await cluster.kubectl.ok([
      'annotate',
      '--overwrite',
      'ingress',
      'admin',
      'nginx.ingress.kubernetes.io/whitelist-source-range=127.0.0.0/8',
    ])
    await answers(401)
    await answers(200, '--user', 'ann:first')
    await setPassword('second')
    await answers(401, '--user', 'ann:first')
    await answers(200, '--user', 'ann:second')
  })

  it('counts and logs the requests of all peers', async () => {
    await cluster.kubectl.ok(['annotate', 'ingress', 'admin', 'shoal.dev/access-log=true'])
    for (const name of cluster.names) {
      const isLogged = async (): Promise<boolean> => {
        await cluster.inside(
          name,
          'curl',
          '-s',
          '--noproxy',
          '*',
          '-H',
          'Host: admin.example.test',
          `http://127.0.0.1/${name}?a=b`,
        )
        const { stdout } = await cluster.shoal('access-log', 'admin.example.test', '-n', 'default', '--since', '1h')
        return new RegExp(`401 .* GET admin.example.test/${name}$`, 'm').test(stdout)
      }
      await eventually(`the request to ${name} in the log`, isLogged, 60_000)
    }
    const shows = (path: string, pattern: RegExp) =>
      eventually(path, async () => pattern.test(await cluster.kubectl.ok(['get', '--raw', path])), 60_000)
    await shows('/metrics', /^shoal_ingress_requests_total.*host="admin.example.test",status="2xx"\} [1-9]/m)
    await shows('/shoal/ingress/traffic?namespace=default', /"host":"admin.example.test".*"missing":\[\]/)
  })

  it('serves the class nginx once it is told to', async () => {
    await cluster.kubectl.ok([
      'patch',
      'ingress',
      'admin',
      '--type=merge',
      '--patch={"spec": {"ingressClassName": "nginx"}}',
    ])
    await answers(404)
    match(
      (await cluster.shoal('ingress', '--also-serve', 'nginx')).stdout,
      /Ingresses: 1, with routes that answer 503: 0/,
    )
    await answers(401)
  })
})
