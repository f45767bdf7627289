// Endpoints change far more often than routes, so the proxy is told of them Service by Service, without a new table.
// This is what it is told, and how that takes the place of the backends in its table. Pure.
import { isolated } from '../../base/exceptions.ts'
import type { Service } from '../../objects/generated/core-v1.ts'
import { type Backend, type ServingInput, servingBackends } from '../../network/proxy/model.ts'
import type { Share } from './gateway-table.ts'
import type { RouteTable } from './routing.ts'
import type { Target } from './types.ts'

/** The backends of Services, by `namespace/name` and then by the name of the port. */
export type EndpointNews = ReadonlyMap<string, ReadonlyMap<string, readonly Backend[]>>

/** Who serves the Services of these keys now. One that is gone has no ports. */
export function endpointNews(
  keys: Iterable<string>,
  serviceOf: (key: string) => Service | undefined,
  input: ServingInput,
): EndpointNews {
  const portsOf = (service: Service | undefined): ReadonlyMap<string, readonly Backend[]> =>
    new Map(service?.spec?.ports?.map((port) => [port.name ?? '', servingBackends(service, port, input)]))
  return new Map(
    [...keys].map((key) => {
      const object = serviceOf(key)
      return [key, isolated({ loop: 'ingress', object }, () => portsOf(object), new Map())]
    }),
  )
}

/** `address:port`. */
export const backendKey = ({ address, port }: Backend): string => `${address}:${port}`

/** The backends of one table, over time. */
export class Endpoints {
  /** By the key of their Service. */
  readonly #targets: ReadonlyMap<string, readonly Target[]>
  /** How many Services have each backend, by its `backendKey`. */
  readonly #uses = new Map<string, number>()
  readonly #inService = new Set<string>()
  readonly #newer = new Map<string, ReadonlyMap<string, readonly Backend[]>>()

  constructor({ routes, gateways, streams = [] }: Pick<RouteTable, 'routes' | 'gateways' | 'streams'>) {
    const rules = (gateways?.routes ?? []).flatMap((route) => route.rules)
    const shares = [...rules, ...(gateways?.datagrams ?? [])].flatMap((rule): readonly Share[] => rule.shares)
    const ofPolicies = routes.flatMap(({ policy }) => [policy?.canary?.target, policy?.external?.target])
    const ofStreams = streams.flatMap((stream) => stream.shares.map(({ target }) => target))
    const others = [...ofPolicies, ...ofStreams].filter((target) => target !== undefined)
    const ofShares = shares.flatMap(({ target, mirrors = [] }) => [
      ...(target === undefined ? [] : [target]),
      ...mirrors.map((mirror) => mirror.target),
    ])
    const targets: readonly Target[] = [...routes, ...others, ...ofShares]
    this.#targets = Map.groupBy(targets, ({ service }) => service)
    for (const service of this.#targets.keys()) for (const key of this.#keysOf(service)) this.#use(key, 1)
  }

  /** Takes in what has changed since the table was made, at the cost of those Services. */
  change(news: EndpointNews): void {
    for (const [service, ports] of news) {
      const before = this.#keysOf(service)
      this.#newer.set(service, ports)
      const after = this.#keysOf(service)
      for (const key of after.difference(before)) this.#use(key, 1)
      for (const key of before.difference(after)) this.#use(key, -1)
    }
  }

  /** The target and its copies with their backends of now. */
  current(target: Target): Target {
    const backends = this.#backendsOf(target)
    if (target.copies !== undefined)
      return { ...target, backends, copies: target.copies.map((copy) => this.current(copy)) }
    return backends === target.backends ? target : { ...target, backends }
  }

  /** All backends, by their `backendKey`. The set follows later changes. */
  inService(): ReadonlySet<string> {
    return this.#inService
  }

  #keysOf(service: string): ReadonlySet<string> {
    return new Set(this.#targets.get(service)?.flatMap((target) => this.#backendsOf(target).map(backendKey)))
  }

  #use(key: string, more: number): void {
    const uses = (this.#uses.get(key) ?? 0) + more
    if (uses > 0) {
      this.#uses.set(key, uses)
      this.#inService.add(key)
    } else {
      this.#uses.delete(key)
      this.#inService.delete(key)
    }
  }

  #backendsOf({ service, portName, backends }: Target): readonly Backend[] {
    const ports = this.#newer.get(service)
    return ports === undefined || portName === undefined ? backends : (ports.get(portName) ?? [])
  }
}
