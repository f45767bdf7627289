// Services: what a client is warned of, and what the recorded answers that test/golden holds them to do not show: two families,
// and ports from another time.
import { deepEqual, equal, match, throws } from 'node:assert/strict'
import { objectsIn } from '../../../../node/objects/access.ts'
import { allocationRefused } from '../../../../node/resources/errors.ts'
import { services } from '../../../../node/resources/networking/service.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import type { StrategyContext } from '../../../../node/resources/types.ts'

describe('resources / service', () => {
  const warnings = (spec: object): readonly string[] => services.warnings?.({ metadata: { name: 's' }, spec: { ...spec } }, undefined) ?? []

  it('says that addresses of anybody are not served, and what is', () => {
    const told = warnings({ type: 'ClusterIP', externalIPs: ['192.0.2.7'] })
    equal(told.length, 1)
    match(told[0] ?? '', /externalIPs has no effect.*type LoadBalancer/)
    deepEqual(warnings({ type: 'ClusterIP' }), [])
  })

  const context: StrategyContext = { nowMs: 0, operation: 'create', subresource: '', random: { uid: () => '1', suffix: () => 'x' } }

  it('says what asks for two families when one is wanted', () => {
    const causes = (spec: JsonObject): readonly string[] => {
      const service = services.defaults({ metadata: { name: 's', namespace: 'default' }, spec: { ports: [{ port: 80 }], ipFamilyPolicy: 'SingleStack', ...spec } })
      return services.validate(services.prepare(service, undefined, context), undefined, context).map((error) => `${error.field}: ${error.detail}`)
    }
    const words = (what: string): string => `spec.ipFamilyPolicy: Invalid value: "SingleStack": must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`
    deepEqual(causes({ ipFamilies: ['IPv4', 'IPv6'] }), [words('IP families')])
    deepEqual(causes({ clusterIP: '10.96.7.7', clusterIPs: ['10.96.7.7', 'fd00::7'] }), [words('cluster IPs')])
  })

  it('keeps the node port of a port whose number changes, unless another one asks for it', () => {
    const service = (...ports: readonly JsonObject[]): JsonObject => ({ metadata: { name: 's' }, spec: { type: 'NodePort', clusterIP: '10.96.7.7', ports } })
    const nodePorts = (...ports: readonly JsonObject[]): readonly unknown[] =>
      objectsIn(services.prepare(service(...ports), service({ name: 'a', port: 80, nodePort: 31000 }, { name: 'b', port: 81, nodePort: 31001 }), context), 'spec', 'ports').map((port) => port.nodePort)
    deepEqual(nodePorts({ name: 'a', port: 8080 }, { name: 'b', port: 80, nodePort: 0 }), [31000, 31001])
    deepEqual(nodePorts({ name: 'a', port: 80 }, { name: 'c', port: 8080, nodePort: 31000 }), [undefined, 31000])
  })

  it('keeps a health check port that would not be given out today, and takes no other like it', () => {
    const service = (port: number, nodePort = 30080): JsonObject => ({
      metadata: { name: 's' }, spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', clusterIP: 'None', healthCheckNodePort: port, ports: [{ port: 80, nodePort }] },
    })
    const allocate = (wanted: JsonObject, old?: JsonObject): JsonObject | undefined => services.allocate?.(wanted, old, () => false, context)
    deepEqual(allocate(service(9000), service(9000)), service(9000))
    throws(() => allocate(service(9001), service(9000)), allocationRefused.is)
    throws(() => allocate(service(9000)), allocationRefused.is)
    throws(() => allocate(service(30001, 30001), service(30001)), allocationRefused.is)
  })
})
