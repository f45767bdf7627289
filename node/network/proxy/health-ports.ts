// Answers load balancers outside the cluster that ask this peer whether it has Pods of a Service whose traffic must not go on to
// another peer: one small HTTP server for each `healthCheckNodePort`. Source: Kubernetes, Service, "Traffic to nodes"; the form of
// the answer is kube-proxy's. It follows this peer's own copy and chooses no endpoint.
import { createServer, type Server } from 'node:http'
import type { Clock, Timer } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Informers } from '../../client/informers.ts'
import { keyOf } from '../../client/object-cache.ts'
import { services } from '../../client/resource-types.ts'
import { slicesByService } from '../../client/slices-by-service.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import type { EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import { endpointsIn, hasOtherProxy } from '../../objects/services/endpoints.ts'
import { healthConnections, healthIdleMs, retryDelayMs } from '../limits.ts'

export interface HealthPortsDeps {
  readonly informers: Informers
  readonly clock: Clock
  readonly logger: Logger
}

function portOf(service: Service | undefined): number {
  if (service?.spec?.type !== 'LoadBalancer' || hasOtherProxy(service)) return 0
  return service.spec.externalTrafficPolicy === 'Local' ? service.spec.healthCheckNodePort ?? 0 : 0
}

export class HealthPorts {
  readonly #deps: HealthPortsDeps
  readonly #self: string
  readonly #slicesOf: (key: string) => readonly EndpointSlice[]
  /** Servers by the key of their Service. */
  readonly #open = new Map<string, { readonly port: number; readonly server: Server }>()
  readonly #retries = new Map<string, Timer>()
  /** Ports that somebody else has, by the key of the Service that was told so. */
  readonly #taken = new Map<string, number>()
  #end: (() => void) | undefined

  /** `self`: name of this node. */
  constructor(deps: HealthPortsDeps, self: string) {
    this.#deps = deps
    this.#self = self
    this.#slicesOf = slicesByService(deps.informers)
  }

  start(): void {
    this.#end = this.#deps.informers.of(services).onChange(({ object }) => this.#follow(keyOf(object)))
  }

  stop(): void {
    this.#end?.()
    for (const timer of this.#retries.values()) timer.cancel()
    for (const key of [...this.#open.keys()]) this.#close(key)
  }

  #follow(key: string): void {
    const port = portOf(this.#deps.informers.of(services).cache.get(key))
    if (this.#open.get(key)?.port === port) return
    this.#close(key)
    // Services of earlier versions may have any number.
    if (port > 0 && port <= 65_535) this.#listen(key, port)
    else this.#taken.delete(key)
  }

  #close(key: string): void {
    this.#retries.get(key)?.cancel()
    this.#retries.delete(key)
    const server = this.#open.get(key)?.server
    this.#open.delete(key)
    server?.close()
    server?.closeAllConnections()
  }

  #listen(key: string, port: number): void {
    const server = createServer({ keepAliveTimeout: healthIdleMs, headersTimeout: healthIdleMs, requestTimeout: healthIdleMs }, (_, answer) => {
      const count = this.#localEndpoints(key)
      const [namespace, name] = key.split('/')
      answer.writeHead(count > 0 ? 200 : 503, { 'Content-Type': 'application/json', 'X-Content-Type-Options': 'nosniff', 'X-Load-Balancing-Endpoint-Weight': String(count) })
      answer.end(JSON.stringify({ service: { namespace, name }, localEndpoints: count, serviceProxyHealthy: true }))
    })
    server.maxConnections = healthConnections
    server.on('error', (error) => {
      // It is tried again every second, and told once.
      if (this.#taken.get(key) !== port) this.#deps.logger.warn('the health check port of a Service cannot be opened', { service: key, port, error })
      this.#taken.set(key, port)
      this.#open.delete(key)
      this.#retries.set(key, this.#deps.clock.after(retryDelayMs, () => this.#follow(key)))
    })
    // Without a host, it listens on IPv6 too where the machine has that.
    server.listen(port, () => this.#taken.delete(key))
    this.#open.set(key, { port, server })
  }

  #localEndpoints(key: string): number {
    const ready = this.#slicesOf(key).flatMap(endpointsIn).filter((endpoint) => endpoint.nodeName === this.#self && endpoint.conditions?.ready !== false)
    // A dual-stack Pod is in two slices, and counts once.
    return new Set(ready.flatMap((endpoint) => endpoint.targetRef?.uid ?? endpoint.addresses)).size
  }
}
