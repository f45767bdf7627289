// Helm 4 with the chart that `helm create` writes, and what charts add to that: a definition, a hook, a lookup, a least
// version.
import { deepEqual, equal, match } from 'node:assert/strict'
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { snapshotDefinitions } from '../../../../node/apiserver/snapshots/definitions.ts'
import { run, type TestCluster } from '../../../support/clusters/cluster.ts'
import { condaProgram } from '../../../support/conda.ts'

const definition = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: menus.example.org }
spec:
  group: example.org
  scope: Namespaced
  names: { kind: Menu, plural: menus }
  versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object, x-kubernetes-preserve-unknown-fields: true } } }]
`
const menu = `
apiVersion: example.org/v1
kind: Menu
metadata: { name: today }
spec:
  dish: {{ .Values.dish }}
  phase: {{ (lookup "v1" "Namespace" "" "kube-system").status.phase }}
  hasClaims: {{ .Capabilities.APIVersions.Has "resource.k8s.io/v1/ResourceClaim" }}
`
const migration = `
apiVersion: batch/v1
kind: Job
metadata: { name: migrate, annotations: { helm.sh/hook: pre-upgrade, helm.sh/hook-delete-policy: hook-succeeded } }
spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: ["true"] }] } } }
`

/** Installs, tests, upgrades, rolls back and uninstalls. */
export async function testHelm(cluster: TestCluster): Promise<void> {
  const chart = join(cluster.home, 'shop')
  const helm = async (...args: readonly string[]): Promise<string> => {
    const environment = { HOME: cluster.home, KUBECONFIG: cluster.kubeconfig, HELM_NAMESPACE: 'shop' }
    const { status, stdout, stderr } = await run(condaProgram('helm'), args, environment)
    deepEqual({ status, stderr }, { status: 0, stderr: '' }, `helm ${args.join(' ')}: ${stdout}${stderr}`)
    return stdout
  }
  const specOfMenu = async (): Promise<unknown> =>
    (await cluster.get<{ spec: unknown }>('menu', 'today', '-n', 'shop')).spec
  await helm('create', chart)
  appendFileSync(join(chart, 'Chart.yaml'), "kubeVersion: '>=1.35.0'\n")
  mkdirSync(join(chart, 'crds'))
  const files = { 'crds/menus.yaml': definition, 'templates/menu.yaml': menu, 'templates/migrate.yaml': migration }
  for (const [name, text] of Object.entries(files)) writeFileSync(join(chart, name), text)
  // The chart's own test asks for `busybox` without a tag, which would be pulled.
  await cluster.must(
    'sed',
    '-i',
    's/image: busybox/image: busybox\\n      imagePullPolicy: IfNotPresent/',
    join(chart, 'templates/tests/test-connection.yaml'),
  )
  const server =
    "s|^\\( *\\)imagePullPolicy: .*|&\\n\\1command: [timeout, '600', sh, -c, 'echo here > /tmp/index.html; httpd -f -h /tmp']|"
  await cluster.must('sed', '-i', server, join(chart, 'templates/deployment.yaml'))
  const values = [
    '--set',
    'image.repository=busybox,image.tag=latest,readinessProbe.periodSeconds=1,ingress.enabled=true,autoscaling.enabled=true',
    '--wait',
  ]

  await helm('install', 'shop', chart, '--create-namespace', '--set', 'dish=soup', ...values)
  deepEqual(await specOfMenu(), { dish: 'soup', phase: 'Active', hasClaims: true })
  match(await helm('test', 'shop'), /Phase:\s+Succeeded/)
  await helm('upgrade', 'shop', chart, '--set', 'dish=stew,podLabels.round=second', ...values)
  deepEqual(await specOfMenu(), { dish: 'stew', phase: 'Active', hasClaims: true })
  await helm('rollback', 'shop', '1', '--wait')
  deepEqual(await specOfMenu(), { dish: 'soup', phase: 'Active', hasClaims: true })
  const history: readonly { status: string }[] = JSON.parse(await helm('history', 'shop', '-o', 'json'))
  deepEqual(
    history.map(({ status }) => status),
    ['superseded', 'superseded', 'deployed'],
  )
  await helm('uninstall', 'shop', '--wait')
  equal(
    await cluster.kubectl.ok([
      'get',
      'deployments,services,ingresses,hpa,menus,jobs,secrets',
      '-n',
      'shop',
      '-o',
      'name',
    ]),
    '',
  )
}

/** Installs and uninstalls a chart whose templates have the built-in definitions of snapshots. */
export async function testHelmWithBuiltIn(cluster: TestCluster): Promise<void> {
  const chart = join(cluster.home, 'driver')
  mkdirSync(join(chart, 'templates'), { recursive: true })
  writeFileSync(join(chart, 'Chart.yaml'), 'apiVersion: v2\nname: driver\nversion: 1.0.0\n')
  const documents = snapshotDefinitions.map((one) => JSON.stringify(one, null, 2))
  writeFileSync(join(chart, 'templates/definitions.yaml'), documents.join('\n---\n'))
  const helm = async (...args: readonly string[]): Promise<string> => {
    const environment = { HOME: cluster.home, KUBECONFIG: cluster.kubeconfig }
    const { status, stderr } = await run(condaProgram('helm'), [...args, '--wait'], environment)
    equal(status, 0, stderr)
    return stderr
  }
  await helm('install', 'driver', chart)
  await helm('upgrade', 'driver', chart)
  match(await helm('uninstall', 'driver'), /volumesnapshots.* were kept/)
  match(await cluster.kubectl.ok(['get', 'volumesnapshotclasses']), /local-path/)
}
