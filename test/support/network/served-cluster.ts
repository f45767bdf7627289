// A cluster of any size as the network of one machine sees it: Nodes with 30 Pods each, Services with 10, an Ingress
// before every fifth Service and a load balancer address for every tenth. A rolling update goes through it, one
// endpoint at a time.
import type { MembershipView, MemberView } from '../../../node/base/views.ts'
import type { ApiObject } from '../../../node/client/types.ts'
import type { Node, Service } from '../../../node/objects/generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../../node/objects/generated/discovery-v1.ts'
import type { Ingress, IngressClass } from '../../../node/objects/generated/networking-v1.ts'
import { serviceNameLabel } from '../../../node/objects/services/endpoints.ts'
import { ToldApi } from '../api/told-api.ts'

export const podsPerMachine = 30
export const podsPerService = 10

const addressIn = (network: string, number: number): string => `${network}.${number >> 8}.${number & 255}`
const metadataOf = (number: number): Service['metadata'] => ({
  name: `s${number}`,
  namespace: 'default',
  uid: `s${number}`,
  resourceVersion: '1',
})

function serviceOf(number: number): Service {
  const clusterIP = addressIn('10.97', number)
  const spec = { clusterIP, clusterIPs: [clusterIP], ports: [{ port: 80, protocol: 'TCP' as const }] }
  if (number % 10 !== 0) return { metadata: metadataOf(number), spec }
  const loadBalancer = { ingress: [{ ip: addressIn('198.18', number) }] }
  return { metadata: metadataOf(number), spec: { ...spec, type: 'LoadBalancer' }, status: { loadBalancer } }
}

function ingressOf(number: number): Ingress {
  const backend = { service: { name: `s${number}`, port: { number: 80 } } }
  const http = { paths: [{ path: '/', pathType: 'Prefix' as const, backend }] }
  return {
    metadata: metadataOf(number),
    spec: { ingressClassName: 'shoal', rules: [{ host: `s${number}.test`, http }] },
  }
}

/** The machine that looks is `self`. It has no Pod, and so answers for no load balancer address. */
export class ServedCluster implements MembershipView {
  readonly self = 'self'
  readonly api: ToldApi
  readonly serviceCount: number
  readonly #machines: number
  /** By the number of their Service. */
  readonly #endpoints: (readonly Endpoint[])[]
  readonly #listeners = new Set<() => void>()
  #members: readonly MemberView[]
  #podsMade = 0
  #version = 1
  #steps = 0

  constructor(machines: number) {
    this.#machines = machines
    this.serviceCount = (machines * podsPerMachine) / podsPerService
    const numbers = Array.from({ length: this.serviceCount }, (_, number) => number)
    this.#endpoints = numbers.map(() => Array.from({ length: podsPerService }, () => this.#newEndpoint()))
    const names = [...Array.from({ length: machines }, (_, number) => `m${number}`), this.self]
    this.#members = names.map((name) => ({ name, peerId: name, state: 'alive', sinceMs: 0 }))
    const nodes = names.map((name, number): Node => ({
      metadata: { name },
      status: { addresses: [{ type: 'InternalIP', address: addressIn('10.200', number) }] },
    }))
    const ingressClass: IngressClass = { metadata: { name: 'shoal' }, spec: { controller: 'shoal.dev/ingress' } }
    this.api = new ToldApi(
      new Map<string, readonly ApiObject[]>([
        ['nodes', nodes],
        ['services', numbers.map(serviceOf)],
        ['endpointslices', numbers.map((number) => this.#sliceOf(number))],
        ['ingressclasses', [ingressClass]],
        ['ingresses', numbers.filter((number) => number % 5 === 0).map(ingressOf)],
      ]),
    )
  }

  members(): readonly MemberView[] {
    return [...this.#members]
  }

  onChange(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  suspect(name: string): void {
    this.#members = this.#members.map((member) => (member.name === name ? { ...member, state: 'suspect' } : member))
    for (const listener of this.#listeners) listener()
  }

  /**
   * One change of one endpoint. In turn a Pod begins to end, and a new one takes its place. Answers the address of the
   * one that ends.
   */
  step(): string {
    const number = (this.#steps >> 1) % this.serviceCount
    const [oldest = this.#newEndpoint(), ...others] = this.#endpoints[number] ?? []
    const ending = { ...oldest, conditions: { ready: false, serving: true, terminating: true } }
    this.#endpoints[number] = this.#steps++ % 2 === 0 ? [ending, ...others] : [...others, this.#newEndpoint()]
    this.#version++
    this.api.tell('endpointslices', this.#sliceOf(number))
    return oldest.addresses[0] ?? ''
  }

  #newEndpoint(): Endpoint {
    const number = this.#podsMade++
    return {
      addresses: [addressIn('10.244', number)],
      nodeName: `m${number % this.#machines}`,
      conditions: { ready: true, serving: true, terminating: false },
    }
  }

  #sliceOf(number: number): EndpointSlice {
    const metadata = {
      ...metadataOf(number),
      resourceVersion: String(this.#version),
      labels: { [serviceNameLabel]: `s${number}` },
    }
    return {
      metadata,
      addressType: 'IPv4',
      ports: [{ port: 8080, protocol: 'TCP' }],
      endpoints: this.#endpoints[number] ?? [],
    }
  }
}
