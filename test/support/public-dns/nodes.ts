// Nodes as public DNS sees them: with their addresses and their Ready condition.
import type { Node } from '../../../node/objects/generated/core-v1.ts'

/** A Node in the tunnel with these ExternalIPs. */
export function nodeAt(name: string, external: readonly string[], isReady = true): Node {
  const addresses = external.map((address) => ({ type: 'ExternalIP', address }))
  return {
    metadata: { name },
    status: {
      addresses: [{ type: 'InternalIP', address: '10.214.0.1' }, ...addresses],
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }],
    },
  }
}
