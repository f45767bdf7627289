// Runs in a Pod: what an operator does with the official JavaScript client. It prints what it has found as one line of
// JSON.
import { once } from 'node:events'
import { PassThrough } from 'node:stream'
import * as k8s from '@kubernetes/client-node'

const config = new k8s.KubeConfig()
config.loadFromCluster()
const core = config.makeApiClient(k8s.CoreV1Api)
const objects = k8s.KubernetesObjectApi.makeApiClient(config)
const namespace = 'default'
const name = 'made-by-client'
const found = {}

const informer = k8s.makeInformer(config, `/api/v1/namespaces/${namespace}/pods`, () =>
  core.listNamespacedPod({ namespace }),
)
informer.on('error', (error) => {
  throw error
})
const until = (verb, holds) =>
  new Promise((resolve) => informer.on(verb, (pod) => pod.metadata.name === name && holds(pod) && resolve(pod)))
const textOf = async (stream) => String((await once(stream, 'data'))[0])
await informer.start()

const container = { ...JSON.parse(process.argv[2]), resources: { requests: { memory: '16Mi' } } }
const pod = {
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace },
  spec: { terminationGracePeriodSeconds: 0, containers: [container] },
}
const ready = until('update', ({ status }) => status.containerStatuses?.[0].ready)
await objects.patch(pod, undefined, undefined, 'operator', false, k8s.PatchStrategy.ServerSideApply)
await ready
found.managers = (await core.readNamespacedPod({ name, namespace })).metadata.managedFields
  .map(({ manager }) => manager)
  .includes('operator')
found.conflict = await core.createNamespacedPod({ namespace, body: pod }).catch(({ code }) => code)
found.forbidden = await core.listNamespacedSecret({ namespace }).catch(({ code }) => code)

const [said, logged, page, request] = [new PassThrough(), new PassThrough(), new PassThrough(), new PassThrough()]
const ended = Promise.withResolvers()
await new k8s.Exec(config).exec(
  namespace,
  name,
  'web',
  ['sh', '-c', 'echo inside; exit 3'],
  said,
  null,
  null,
  false,
  ended.resolve,
)
found.exec = [await textOf(said), (await ended.promise).details.causes[0].message]
await new k8s.Log(config).log(namespace, name, 'web', logged, { follow: true })
found.log = (await textOf(logged)).slice(0, 'serving'.length)
await new k8s.PortForward(config).portForward(namespace, name, [8080], page, null, request)
request.write('GET / HTTP/1.0\r\n\r\n')
found.forwarded = (await textOf(page)).split('\r\n')[0]

const resized = until('update', ({ status }) => status.containerStatuses[0].allocatedResources?.memory === '32Mi')
await core.patchNamespacedPodResize({
  name,
  namespace,
  body: [{ op: 'replace', path: '/spec/containers/0/resources/requests/memory', value: '32Mi' }],
})
const { metadata, status } = await resized
found.resized = { generation: metadata.generation, restarts: status.containerStatuses[0].restartCount }

found.version = (await config.makeApiClient(k8s.VersionApi).getCode()).minor
const gone = until('delete', () => true)
await core.createNamespacedPodEviction({ name, namespace, body: { metadata: { name } } })
await gone
process.stdout.write(`${JSON.stringify(found)}\n`, () => process.exit(0))
