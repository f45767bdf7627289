// Traefik in a Pod as the controller of a second IngressClass, behind a Service of type LoadBalancer, as its chart
// installs it.
import { deepEqual, equal } from 'node:assert/strict'
import type { Service } from '../../../../node/objects/generated/core-v1.ts'
import type { Ingress } from '../../../../node/objects/generated/networking-v1.ts'
import type { TestCluster } from '../../../support/clusters/cluster.ts'
import { condaProgram } from '../../../support/conda.ts'
import { eventually } from '../../../support/eventually.ts'
import { logOf, reading, startProgram, webContainer } from './in-pod.ts'

const objects = `
apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata: { name: traefik }
spec: { controller: traefik.io/ingress-controller }
---
apiVersion: v1
kind: Service
metadata: { name: traefik }
spec: { type: LoadBalancer, selector: { app: traefik }, ports: [{ port: 8000 }] }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: behind }
spec:
  selector: { matchLabels: { app: behind } }
  template: { metadata: { labels: { app: behind } }, spec: { terminationGracePeriodSeconds: 0, containers: [${JSON.stringify(webContainer)}] } }
---
apiVersion: v1
kind: Service
metadata: { name: behind }
spec: { selector: { app: behind }, ports: [{ name: http, port: 80, targetPort: 8080 }] }
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: { name: behind }
spec:
  ingressClassName: traefik
  rules: [{ http: { paths: [{ path: /, pathType: Prefix, backend: { service: { name: behind, port: { name: http } } } }] } }]
`

/** Requests go through Traefik to the Pods that there are, and the Ingress gets Traefik's address. */
export async function testTraefik(cluster: TestCluster): Promise<void> {
  await cluster.apply(objects)
  await startProgram(cluster, {
    name: 'traefik',
    command: [
      condaProgram('traefik'),
      '--entrypoints.web.address=:8000',
      '--global.checknewversion=false',
      '--global.sendanonymoususage=false',
      '--log.level=WARN',
      '--log.format=json',
      '--providers.providersthrottleduration=100ms',
      '--providers.kubernetesingress.ingressendpoint.publishedservice=default/traefik',
    ],
    rules: [
      { apiGroups: [''], resources: ['services', 'secrets', 'nodes', 'configmaps'], verbs: reading },
      {
        apiGroups: ['discovery.k8s.io', 'networking.k8s.io'],
        resources: ['endpointslices', 'ingresses', 'ingressclasses'],
        verbs: reading,
      },
      { apiGroups: ['networking.k8s.io'], resources: ['ingresses/status'], verbs: ['update'] },
    ],
  })
  const addressOf = async (kind: string, name: string): Promise<string | undefined> =>
    (await cluster.get<Service | Ingress>(kind, name)).status?.loadBalancer?.ingress?.[0]?.ip
  const address = await eventually('an address of Traefik', () => addressOf('service', 'traefik'), 60_000)
  const answered = new Set<string>()
  const reachesAll = async (count: number): Promise<void> => {
    await eventually(
      `answers of ${count} Pods`,
      async () => {
        const { ok, body } = await cluster.local.fetch(address, 8000, '/', 2_000)
        return ok && answered.add(body.trim()).size === count
      },
      120_000,
    )
    deepEqual(
      [...answered].toSorted(),
      (await cluster.pods('app=behind')).map(({ metadata }) => metadata.name ?? '').toSorted(),
    )
  }
  await reachesAll(1)
  await cluster.kubectl.ok(['scale', 'deployment', 'behind', '--replicas=2'])
  await reachesAll(2)
  equal(await eventually('the address in the Ingress', () => addressOf('ingress', 'behind'), 60_000), address)
  deepEqual(
    (await logOf(cluster, 'traefik')).split('\n').filter((line) => /reflector|Failed to watch|forbidden/.test(line)),
    [],
  )
  await cluster.kubectl.ok(['delete', 'pod/traefik', 'deployment/behind', '--wait=false'])
}
