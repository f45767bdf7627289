// What a dry run of manifests from k3s says, through the API.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { write } from '../../../support/api/api-writes.ts'
import { establish } from '../../../support/api/custom-resources.ts'

const traefik = 'traefik.ingress.kubernetes.io'
const core = '/api/v1/namespaces/default'
const networking = '/apis/networking.k8s.io/v1'

describe('apiserver / admission / foreign settings', function () {
  this.timeout(60_000)
  let api: ApiFixture
  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  async function warnings(path: string, object: JsonObject): Promise<string> {
    const written = await write(api, 'POST', `${path}?dryRun=All`, object)
    equal(written.code, 201, written.message)
    return written.warnings.join('\n')
  }
  const ofService = (metadata: JsonObject, spec: JsonObject = {}): Promise<string> =>
    warnings(`${core}/services`, { metadata: { name: 'web', ...metadata }, spec: { ports: [{ port: 80 }], ...spec } })
  const ofIngress = (annotations: JsonObject = {}, ingressClassName = 'traefik'): Promise<string> =>
    warnings(`${networking}/namespaces/default/ingresses`, {
      metadata: { name: 'web', annotations },
      spec: { ingressClassName, defaultBackend: { service: { name: 'web', port: { number: 80 } } } },
    })

  it('names the object, the annotation and what is closed', async () => {
    const annotations = { [`${traefik}/service.middlewares`]: 'password@file' }
    match(await ofService({ annotations }), /^Service default\/web: .*service\.middlewares.*closes all Ingress and Gat/)
    const labels = { 'svccontroller.k3s.cattle.io/lbpool': 'inside' }
    match(await ofService({ labels }, { type: 'LoadBalancer' }), /label \S+lbpool.*closes its external addresses\.$/)
    match(await ofService({ labels }), /label \S+lbpool.*instead\.$/)
  })

  it('warns of each program on any kind', async () => {
    const domains = [
      traefik,
      'nginx.ingress.kubernetes.io',
      'metallb.io',
      'metallb.universe.tf',
      'kube-vip.io',
      'k3s.io',
    ]
    for (const domain of domains) {
      const metadata = { name: 'map', annotations: { [`${domain}/auth-new`]: 'x' } }
      const expected = `The annotation ${domain}/auth-new has no effect on this ConfigMap in Shoal.`
      equal(await warnings(`${core}/configmaps`, { metadata }), `ConfigMap default/map: ${expected}`)
    }
  })

  it('says nothing of records, and of what it honours', async () => {
    const annotations = {
      'objectset.rio.cattle.io/id': '',
      'metallb.universe.tf/ip-allocated-from-pool': 'lan',
      'kube-vip.io/vipHost': 'one',
      [`${traefik}/service.serversscheme`]: 'h2c',
    }
    equal(await ofService({ annotations, labels: { 'svccontroller.k3s.cattle.io/svcname': 'web' } }), '')
  })

  it("names the way for a cluster IP of k3s's range, and that way works", async () => {
    const service = { metadata: { name: 'old' }, spec: { clusterIP: '10.43.7.7', ports: [{ port: 80 }] } }
    match(
      (await write(api, 'POST', `${core}/services?dryRun=All`, service)).message,
      /remove spec\.clusterIP.*ServiceCIDR/,
    )
    await write(api, 'POST', `${networking}/servicecidrs`, {
      metadata: { name: 'k3s' },
      spec: { cidrs: ['10.43.0.0/16'] },
    })
    equal(await warnings(`${core}/services`, service), '')
  })

  it('warns of an external name that no Ingress may follow', async () => {
    match(await ofService({}, { type: 'ExternalName', externalName: 'localhost' }), /ExternalName localhost answer 503/)
    equal(await ofService({}, { type: 'ExternalName', externalName: 'nas.example.test' }), '')
  })

  it('says nothing of the Ingress of a proxy that it does not know', async () => {
    const ofClass = { metadata: { name: 'other' }, spec: { controller: 'example.test/proxy' } }
    await write(api, 'POST', `${networking}/ingressclasses`, ofClass)
    equal(await ofIngress({ [`${traefik}/router.middlewares`]: 'password@file' }, 'other'), '')
  })

  it('names the way for the class and the kinds of Traefik, until Traefik is installed', async () => {
    const guarded = await ofIngress({ [`${traefik}/router.middlewares`]: 'password@file' })
    match(guarded, /--also-serve traefik\nIngress default\/web: Once Shoal serves it: .*router\.middlewares.*503/)
    const ofClass = { metadata: { name: 'traefik' }, spec: { controller: 'traefik.io/ingress-controller' } }
    await write(api, 'POST', `${networking}/ingressclasses`, ofClass)
    match(await ofIngress(), /--also-serve traefik/)
    const definition = {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'middlewares.traefik.io' },
      spec: {
        group: 'traefik.io',
        scope: 'Namespaced',
        names: { kind: 'Middleware', plural: 'middlewares' },
        versions: [{ name: 'v1alpha1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
      },
    }
    match(await warnings('/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition), /Only Traefik acts/)
    await establish(api, definition)
    const ofMiddleware = (): Promise<string> =>
      warnings('/apis/traefik.io/v1alpha1/namespaces/default/middlewares', {
        apiVersion: 'traefik.io/v1alpha1',
        kind: 'Middleware',
        metadata: { name: 'password' },
      })
    match(await ofMiddleware(), /^Middleware default\/password: Only Traefik .* Ingress annotations/)
    const labels = { app: 'proxy' }
    const containers = [{ name: 'proxy', image: 'rancher/mirrored-library-traefik:3.7' }]
    await write(api, 'POST', '/apis/apps/v1/namespaces/default/deployments', {
      metadata: { name: 'proxy' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { containers } } },
    })
    deepEqual([await ofMiddleware(), await ofIngress()], ['', ''])
  })
})
