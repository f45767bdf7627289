// Which routes the filter of "Move from k3s" marks as protected, so that Shoal closes them. Runs the real jq.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { mayProtect } from '../../node/objects/foreign/annotations.ts'
import type { ObjectMeta } from '../../node/objects/generated/meta-v1.ts'
import type { JsonObject } from '../../node/objects/json.ts'

const filter = join(import.meta.dirname, '../../docs/examples/from-k3s.jq')

const object = (apiVersion: string, kind: string, name: string, spec: JsonObject): JsonObject => ({
  apiVersion,
  kind,
  metadata: { name, namespace: 'home' },
  spec,
})
const ofTraefik = (kind: string, name: string, spec: JsonObject): JsonObject =>
  object('traefik.io/v1alpha1', kind, name, spec)
const ingress = (name: string, spec: JsonObject): JsonObject => object('networking.k8s.io/v1', 'Ingress', name, spec)
const httpRoute = (name: string, spec: JsonObject): JsonObject =>
  object('gateway.networking.k8s.io/v1', 'HTTPRoute', name, spec)
const ingressRoute = (match: string, middleware = 'auth', spec: JsonObject = {}): JsonObject =>
  ofTraefik('IngressRoute', 'admin', { routes: [{ match, middlewares: [{ name: middleware }] }], ...spec })
const chartConfig = (valuesContent: string): JsonObject =>
  object('helm.cattle.io/v1', 'HelmChartConfig', 'traefik', { valuesContent })
const deployment = (container: JsonObject): JsonObject =>
  object('apps/v1', 'Deployment', 'traefik', {
    template: { spec: { containers: [{ image: 'rancher/mirrored-library-traefik:3.7', ...container }] } },
  })

const clientAuth = { clientAuthType: 'RequireAndVerifyClientCert' }
const always = [
  ingress('a', { rules: [{ host: 'a.test' }] }),
  ingress('b', { rules: [{ host: 'b.test' }] }),
  httpRoute('c', { hostnames: ['other.test', 'c.test'] }),
  ofTraefik('Middleware', 'auth', { basicAuth: { secret: 'users' } }),
  ofTraefik('Middleware', 'https', { redirectScheme: { scheme: 'https' } }),
  ofTraefik('TLSOption', 'clients', { clientAuth }),
  ofTraefik('TLSOption', 'modern', { minVersion: 'VersionTLS13' }),
]
const all = ['a', 'b', 'c']

/** The names of the objects that leave the filter with an annotation that closes them. */
function closedBy(...objects: readonly JsonObject[]): readonly string[] {
  const input = JSON.stringify({ items: [...always, ...objects] })
  const flags = ['-c', '--arg', 'file', 'objects.json', '--arg', 'without', 'traefik', '-f', filter]
  const lines = execFileSync('jq', flags, { input, encoding: 'utf8' }).trim().split('\n')
  return lines
    .map((line): ObjectMeta => JSON.parse(line).metadata)
    .filter(({ annotations = {} }) => Object.entries(annotations).some(([key, value]) => mayProtect(key, value)))
    .map(({ name = '' }) => name)
}

describe('integration / the filter of "Move from k3s"', function () {
  this.timeout(60_000)

  const rules: readonly (readonly [string, readonly string[]])[] = [
    ['Host(`A.test`) && PathPrefix(`/admin`)', ['a']],
    ['Host("a.test", "c.test")', ['a', 'c']],
    ['(Host(`a.test`) || Host(`b.test`)) && !Path(`/(`)', ['a', 'b']],
    ['Host(`a.test`) && (Path(`/x`) || Path(`/y`))', ['a']],
    ['Host(`elsewhere.test`)', []],
    ['Host(`*.test`)', all],
    ['Host(`a.test`) && Path(`/x`) || Path(`/y`)', all],
    ['!Host(`a.test`)', all],
    ['!(Host(`a.test`) && Path(`/x`))', all],
    ['HostRegexp(`^a`)', all],
    ['PathPrefix(`/admin`)', all],
    ['Host(`a.test`', all],
    ['', all],
  ]
  for (const [rule, closed] of rules)
    it(`closes [${closed.join()}] for the rule ${rule}`, () => deepEqual(closedBy(ingressRoute(rule)), closed))

  it('closes routes that serve the host without naming it', () => {
    const routes = [
      ingress('wildcard', { rules: [{ host: '*.test' }] }),
      ingress('hostless', { rules: [{}] }),
      ingress('fallback', { defaultBackend: {} }),
      httpRoute('any', {}),
    ]
    deepEqual(closedBy(ingressRoute('Host(`a.test`)'), ...routes), ['a', 'wildcard', 'hostless', 'fallback', 'any'])
  })

  it("closes for an unknown middleware, but not for a redirect or for the dashboard's port", () => {
    deepEqual(closedBy(ingressRoute('Host(`a.test`)', 'https@file')), ['a'])
    deepEqual(closedBy(ingressRoute('Host(`a.test`)', 'https')), [])
    deepEqual(closedBy(ingressRoute('PathPrefix(`/api`)', 'auth', { entryPoints: ['traefik'] })), [])
  })

  it('closes for TLS options with client certificates', () => {
    const withOption = (name: string): JsonObject =>
      ingressRoute('Host(`a.test`)', 'https', { tls: { options: { name } } })
    deepEqual(closedBy(withOption('clients')), ['a'])
    deepEqual(closedBy(withOption('modern')), [])
    deepEqual(closedBy(ofTraefik('TLSOption', 'default', { clientAuth })), all)
    deepEqual(closedBy(ofTraefik('TLSOption', 'default', { sniStrict: true })), [])
  })

  it('closes every route for what protects an entry point', () => {
    const guards = [
      deployment({ args: ['--entryPoints.web.http.middlewares=home-https@kubernetescrd,home-auth@kubernetescrd'] }),
      deployment({ args: ['--entrypoints.websecure.http.tls.options', 'home-clients@kubernetescrd'] }),
      deployment({ env: [{ name: 'TRAEFIK_ENTRYPOINTS_WEB_HTTP_MIDDLEWARES', value: 'auth@file' }] }),
      chartConfig('additionalArguments:\n- "--entrypoints.web.http.middlewares=home-auth@kubernetescrd"'),
      chartConfig('ports:\r\n  web:\r\n\r\n# Who may ask.\r\n    middlewares:\r\n      - auth@file\r\n'),
      chartConfig('ports:\n  web:\n    http:\n      middlewares: [home-https@kubernetescrd,\n        auth@file]'),
      chartConfig('ports:\n  websecure:\n    tls:\n      options: home-clients@kubernetescrd'),
    ]
    for (const guard of guards) deepEqual(closedBy(guard), all, JSON.stringify(guard))
  })

  it('closes nothing for other settings of Traefik', () => {
    const settings = [
      deployment({ args: ['--entryPoints.web.forwardedHeaders.trustedIPs=10.0.0.0/8'] }),
      deployment({ args: ['--entryPoints.web.http.middlewares=home-https@kubernetescrd'] }),
      deployment({ args: ['--entryPoints.websecure.http.tls.options=default'] }),
      chartConfig('additionalArguments:\n# - --entrypoints.web.http.middlewares=auth@file'),
      chartConfig('ports:\n  web:\n    middlewares: []\ningressRoute:\n  dashboard:\n    middlewares: [auth@file]'),
    ]
    for (const setting of settings) deepEqual(closedBy(setting), [], JSON.stringify(setting))
  })
})
