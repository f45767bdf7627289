// The mistakes of a new user on a real cluster, and what `shoal why` says of each: of real containers, probes and logs,
// and of URLs that the real proxy answers.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { saysSoon } from '../../node/cli/why/small-cluster.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'

const pod = (name: string, container: string, spec = ''): string =>
  `---\n{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {app: ${name}}}, spec: {terminationGracePeriodSeconds: 1, containers: [{name: c, imagePullPolicy: IfNotPresent, ${container}}], ${spec}}}\n`

const service = (name: string, app: string, targetPort: string): string =>
  `---\n{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${app}}, ports: [{port: 80, targetPort: ${targetPort}}]}}\n`

const rule = (name: string): string =>
  `{path: /${name === 'web' ? 'index.html' : name}, pathType: Prefix, backend: {service: {name: ${name}, port: {number: 80}}}}`

const mistakes = [
  pod('probed', 'image: nginx, livenessProbe: {periodSeconds: 3, httpGet: {port: 8080}}'),
  pod(
    'message',
    'image: busybox, terminationMessagePolicy: FallbackToLogsOnError, command: [sh, -c, "echo no database; exit 3"]',
  ),
  pod('no-command', 'image: busybox, command: [/app]'),
  pod('large', 'image: busybox, command: [sleep, "9999"], resources: {requests: {cpu: "4096"}}'),
  pod(
    'classless',
    'image: busybox, command: [sleep, "9999"]',
    'volumes: [{name: v, persistentVolumeClaim: {claimName: classless}}]',
  ),
  '---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: classless}, spec: {storageClassName: standard, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}\n',
  pod('named', 'image: nginx, ports: [{containerPort: 80}]'),
  service('named', 'named', 'http'),
  service('web', 'named', '80'),
  pod('inward', 'image: busybox, command: [httpd, -f, -p, "127.0.0.1:8080"]'),
  service('inward', 'inward', '8080'),
  `---\n{apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: site}, spec: {rules: [{http: {paths: [${['web', 'named', 'inward'].map(rule).join(', ')}]}}]}}\n`,
  '---\n{apiVersion: v1, kind: Namespace, metadata: {name: stuck}}\n',
  '---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: held, namespace: stuck, finalizers: [example.test/cleanup]}}\n',
].join('')

describe('e2e / why', function () {
  this.timeout(180_000)
  let cluster: TestCluster

  before(async function () {
    this.timeout(300_000)
    cluster = await TestCluster.up('--peers', '1')
    await cluster.apply(mistakes)
    await cluster.kubectl.ok(['delete', 'namespace', 'stuck', '--wait=false'])
  })
  after(() => cluster.purge())

  const says = (wanted: RegExp, ...args: readonly string[]): Promise<string> =>
    saysSoon(
      async () => {
        const { status, stdout, stderr } = await cluster.shoal('why', ...args, '--kubeconfig', cluster.kubeconfig)
        return [status === 0 ? stdout : `status ${status}: ${stderr}`]
      },
      wanted,
      150_000,
    )

  it('a Pod that is too large, a claim without its class, and a namespace that does not go', async () => {
    await says(
      /^No Node can take it: it requests 4096 CPU, and the most that is free is \d+m?\n {2}\S+: \d+m? free of \d+/,
      'large',
    )
    await says(/Its StorageClass "standard" does not exist/, 'classless')
    await says(/ConfigMap held:\n.*finalizer example\.test\/cleanup/, 'namespace/stuck')
  })

  it('a command that is missing, and one that ends with last words', async () => {
    await says(/^Container c cannot be started: its image has no program \/app\n/, 'no-command')
    await says(
      /^Container c does not stay up: it ended with status 3[^,\n]*, saying "no database", and was started again \d+ times?\n[^]*Its log ends:\n {4}no database/,
      'message',
    )
  })

  it('a Service whose port no Pod has, and URLs through the proxy', async () => {
    const url = (path: string): string => `http://${cluster.address(cluster.names[0] ?? '')}${path}`
    await says(
      /has the rule \/index\.html to the Service web, which is healthy\.\nok {2}It answers 200\.\nAll is well\.\n$/,
      url('/index.html'),
    )
    await says(/^No Pod has a port named "http"/, 'service/named')
    await says(/It leads to the Ingress site\n[^]*No Pod has a port named "http"/, url('/named'))
    await says(/It answers 502.*\n.*0\.0\.0\.0 rather than localhost/, url('/inward'))
    await says(/No rule for \S+ matches the path \/other/, url('/other'))
  })

  it('a container that its liveness probe ends, whenever one asks', async () => {
    const named =
      /^Container c fails its probe and is therefore restarted, \d+ times? so far: Liveness probe failed: .*8080.*\n.*every 3 s.*\n {2}Nothing listens on port 8080/
    await says(named, 'probed')
    for (let round = 0; round < 3; round++)
      match((await cluster.shoal('why', 'probed', '--kubeconfig', cluster.kubeconfig)).stdout, named)
  })

  it('the daemon serves the same explanations to the dashboard', async () => {
    match(await cluster.kubectl.ok(['get', '--raw', '/dashboard/lib/why.js']), /export\{.*whyAll/)
  })

  it('all of them at once, each cause once', async () => {
    const all = await says(/Pod probed in default:/)
    for (const name of [
      'Pod large',
      'Pod message',
      'Pod no-command',
      'Service named',
      'Ingress site',
      'Namespace stuck',
    ])
      match(all, new RegExp(`^${name}`, 'm'))
    equal(all.match(/No Pod has a port named/g)?.length, 1)
    doesNotMatch(all, /kube-system/)
  })
})
