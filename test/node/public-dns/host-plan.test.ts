// Which hosts of routes get records that lead to the nodes.
import { deepEqual } from 'node:assert/strict'
import { servedHosts } from '../../../node/public-dns/host-plan.ts'

describe('public dns / host plan', () => {
  it('leaves out the hosts that only a dedicated Gateway serves', () => {
    const all = ['gateway', 'dedicated-gateway'].map((name) => ({ name, namespace: 'default' }))
    const listeners = [{ name: 'http', port: 80, protocol: 'HTTP' }]
    const served = servedHosts({
      gatewayClasses: all.map((metadata) => ({ metadata, spec: { controllerName: `shoal.dev/${metadata.name}` } })),
      gateways: all.map((metadata) => ({ metadata, spec: { gatewayClassName: metadata.name, listeners } })),
      httpRoutes: all.map((metadata) => ({
        metadata,
        spec: { parentRefs: [metadata], hostnames: [`${metadata.name}.test`], rules: [{}] },
      })),
      ingresses: [],
      ingressClasses: [],
      grants: [],
      secret: () => undefined,
      labelsOfNamespace: () => undefined,
    })
    deepEqual(
      served.map(({ host }) => host),
      ['gateway.test'],
    )
  })
})
