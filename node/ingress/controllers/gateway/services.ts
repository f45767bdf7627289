// Keeps one LoadBalancer Service for each dedicated Gateway, see model/gateway/dedicated.ts.
import { dedicatedGatewaysLevel } from '../../../../protocol/base/levels.ts'
import { ApiError } from '../../../client/errors.ts'
import { splitKey } from '../../../client/object-cache.ts'
import { services } from '../../../client/resource-types.ts'
import type { ControllerDeps } from '../../../controllers/controller.ts'
import { deleteObject } from '../../../controllers/writing.ts'
import { sameJson } from '../../../objects/pods/fnv.ts'
import { controllerReference } from '../../../objects/pods/owners.ts'
import { proxyNameLabel } from '../../../objects/services/endpoints.ts'
import { isServiceOf, requestedAddresses, serviceKeyOf } from '../../model/gateway/dedicated.ts'
import { gatewayGroup } from '../../model/gateway/names.ts'
import type { Gateway } from '../../model/gateway/types.ts'

const proxyName = 'shoal-gateway'

async function writeService({ client, informers }: ControllerDeps, gateway: Gateway): Promise<void> {
  const informer = informers.of(services)
  const key = serviceKeyOf(gateway)
  const found = informer.cache.get(key)
  const all = gateway.spec.listeners.map(({ port, protocol: spoken }) => {
    const protocol = spoken === 'UDP' ? 'UDP' : 'TCP'
    return { name: `${protocol.toLowerCase()}-${port}`, protocol, port, targetPort: port }
  })
  const ports = [...new Map(all.map((port) => [port.name, port])).values()]
  const [loadBalancerIP] = requestedAddresses(gateway)
  if (found !== undefined && isServiceOf(gateway, found)) {
    if (found.spec?.loadBalancerIP === loadBalancerIP && sameJson(found.spec?.ports, ports)) return
    return informer.assume(
      await client.resource(services).update({ ...found, spec: { ...found.spec, ports, loadBalancerIP } }),
    )
  }
  const owner = controllerReference(`${gatewayGroup}/v1`, 'Gateway', gateway.metadata)
  const metadata = { ...splitKey(key), labels: { [proxyNameLabel]: proxyName }, ownerReferences: [owner] }
  const balancer = { type: 'LoadBalancer', allocateLoadBalancerNodePorts: false, ipFamilyPolicy: 'PreferDualStack' }
  informer.assume(await client.resource(services).create({ metadata, spec: { ...balancer, ports, loadBalancerIP } }))
}

/**
 * Writes the Services of these Gateways, and deletes those of others. Returns why a Gateway's could not be written: the
 * quota of one namespace must not hold up the status of all.
 */
export async function keepServices(
  deps: ControllerDeps,
  dedicated: readonly Gateway[],
): Promise<ReadonlyMap<Gateway, string>> {
  if (deps.featureLevel() < dedicatedGatewaysLevel)
    return new Map(dedicated.map((gateway) => [gateway, 'Upgrade all nodes first.']))
  const informer = deps.informers.of(services)
  for (const service of informer.cache.list()) {
    const { labels, deletionTimestamp } = service.metadata
    if (labels?.[proxyNameLabel] !== proxyName || deletionTimestamp !== undefined) continue
    if (!dedicated.some((gateway) => isServiceOf(gateway, service))) await deleteObject(deps.client, informer, service)
  }
  const failures = new Map<Gateway, string>()
  for (const gateway of dedicated) {
    await writeService(deps, gateway).catch((error: unknown) => {
      if (!(error instanceof ApiError)) throw error
      failures.set(gateway, `Its Service cannot be written: ${error.message}`)
    })
  }
  return failures
}
