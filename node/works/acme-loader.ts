// Loads the controller of certificates (node/acme) once the cluster has an account.
import type { AcmeController } from '../acme/controller.ts'
import { accountName } from '../acme/model/account.ts'
import type { ProxyPorts } from '../acme/name-check.ts'
import type { Metrics } from '../base/metrics.ts'
import { together } from '../client/informer.ts'
import type { Controller, ControllerFactory } from '../controllers/controller.ts'
import { onDemand } from './on-demand.ts'

/** Makes the controller. `ports`: where the proxies listen. */
export function acmeLoader(metrics: Metrics, ports: ProxyPorts = { http: 80, https: 443 }): ControllerFactory {
  /** Only the peer that orders has metrics of certificates. */
  let running: AcmeController | undefined
  metrics.lookUp(() => running?.metrics() ?? [])

  const withMetrics = (controller: AcmeController): Controller => ({
    ...controller,
    watch: (sink) => {
      running = controller
      return together(controller.watch(sink), () => {
        if (running === controller) running = undefined
      })
    },
  })

  return (deps) =>
    onDemand(deps, { name: 'acme', secret: accountName }, async (signal) => {
      const { acmeController } = await import('../acme/controller.ts')
      return withMetrics(await acmeController(deps, ports, signal))
    })
}
