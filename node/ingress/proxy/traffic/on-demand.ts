// Loads a node's record of Ingress and Gateway traffic with the first report or question.
import type { NodeTraffic } from './node-traffic.ts'

/** Every call of the result resolves with the same record. */
export function trafficOnDemand(...parts: ConstructorParameters<typeof NodeTraffic>): () => Promise<NodeTraffic> {
  let traffic: Promise<NodeTraffic> | undefined
  return () => (traffic ??= import('./node-traffic.ts').then((loaded) => new loaded.NodeTraffic(...parts)))
}
