// The conditions under which two Services may have one load balancer address.
import { equal, match } from 'node:assert/strict'
import type { Service, ServiceSpec } from '../../../../node/objects/generated/core-v1.ts'
import { sharingObstacle } from '../../../../node/objects/services/address-sharing.ts'

const service = (key: string, port: number, spec: Partial<ServiceSpec> = {}, namespace = 'default'): Service => ({
  metadata: { namespace, annotations: { 'metallb.io/allow-shared-ip': key } },
  spec: { type: 'LoadBalancer', ports: [{ port }], ...spec },
})
const local = (app: string): Partial<ServiceSpec> => ({ externalTrafficPolicy: 'Local', selector: { app } })

describe('objects / services / address sharing', () => {
  it('needs the same key, which is not empty, on two Services of the own class', () => {
    equal(sharingObstacle(service('a', 80), service('a', 443, {}, 'other')), undefined)
    for (const other of [service('b', 443), service('a', 443, { loadBalancerClass: 'example.test/other' })])
      match(sharingObstacle(service('a', 80), other) ?? '', /the same value/)
    match(sharingObstacle(service('', 80), service('', 443)) ?? '', /the same value/)
  })

  it('needs different ports', () => {
    match(sharingObstacle(service('a', 80), service('a', 80)) ?? '', /port 80\/TCP/)
  })

  it('needs the same Pods under the policy Local', () => {
    const first = service('a', 80, local('x'))
    equal(sharingObstacle(first, service('a', 443, local('x'))), undefined)
    for (const other of [service('a', 443), service('a', 443, local('y')), service('a', 443, local('x'), 'other')]) {
      match(sharingObstacle(first, other) ?? '', /externalTrafficPolicy/)
      match(sharingObstacle(other, first) ?? '', /externalTrafficPolicy/)
    }
  })
})
