// Stands in for the controller of certificates (node/acme) until the cluster has an account, and then loads it. A
// cluster without one pays for a watch of one Secret, and for none of the ACME library.
import type { AcmeController } from '../acme/controller.ts'
import type { ProxyPorts } from '../acme/name-check.ts'
import type { Metrics } from '../base/metrics.ts'
import { secrets } from '../client/resource-types.ts'
import { type ControllerFactory, type KeySink, settled } from '../controllers/controller.ts'
import { accountName, acmeNamespace } from '../acme/model/account.ts'

const loadKey = 'load'

/** Makes the controller. `ports`: where the proxies listen. */
export function acmeLoader(metrics: Metrics, ports: ProxyPorts = { http: 80, https: 443 }): ControllerFactory {
  /** Only the peer that orders has metrics of certificates. */
  let running: AcmeController | undefined
  metrics.lookUp(() => running?.metrics() ?? [])
  return (deps) => {
    const accounts = deps.informers.of(secrets, `metadata.namespace=${acmeNamespace},metadata.name=${accountName}`)
    let loaded: AcmeController | undefined
    let watching: { readonly sink: KeySink; readonly ends: (() => void)[] } | undefined

    function handOver(): void {
      if (loaded === undefined || watching === undefined) return
      watching.ends.push(loaded.watch(watching.sink))
      running = loaded
    }

    return {
      name: 'acme',
      watch: (sink) => {
        const ends = [accounts.onChange(() => sink.add(loadKey))]
        watching = { sink, ends }
        handOver()
        return () => {
          for (const end of ends) end()
          watching = undefined
          if (running === loaded) running = undefined
        }
      },
      reconcile: async (key, signal) => {
        if (loaded !== undefined) return key === loadKey ? settled : loaded.reconcile(key, signal)
        const { acmeController } = await import('../acme/controller.ts')
        loaded = await acmeController(deps, ports, signal)
        handOver()
        return settled
      },
    }
  }
}
