// Loads the controller of DNS records (node/public-dns) once the cluster has a provider.
import type { ControllerFactory } from '../controllers/controller.ts'
import { dnsName } from '../public-dns/model/status.ts'
import { onDemand } from './on-demand.ts'

/** Makes the controller for the cluster with this id. */
export function dnsLoader(cluster: string): ControllerFactory {
  return (deps) =>
    onDemand(deps, { name: 'public-dns', secret: dnsName }, async (signal) => {
      const { DnsController } = await import('../public-dns/controller.ts')
      const { challengesIn } = await import('../acme/model/records.ts')
      const controller = new DnsController({ ...deps, challengesIn }, cluster)
      await deps.informers.whenSynced(signal)
      signal.throwIfAborted()
      return controller
    })
}
