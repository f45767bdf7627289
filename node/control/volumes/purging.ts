// Has peers remove the folders that they keep of deleted volumes. The wish stands on the Node, so a peer that is away
// fulfils it when it is back; `shoal undo` does not offer such a folder from then on.
import type { Client } from '../../client/client.ts'
import { isConflict } from '../../client/errors.ts'
import { nodes } from '../../client/resource-types.ts'
import { keptOn, purgeAnnotation, purgeKeyOf, purgeKeysOf } from '../../objects/volumes/deleted.ts'

/** A Node changes with every report of its peer. */
const attemptsMost = 5

/** `keys` name deletions on this peer; those that it does not keep are passed over. */
export async function purgeOn(client: Client, peer: string, keys: readonly string[]): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const node = await client.resource(nodes).get(peer)
    const added = keptOn(node)
      .map(purgeKeyOf)
      .filter((key) => keys.includes(key))
    if (added.length === 0) return
    const annotations = { [purgeAnnotation]: [...purgeKeysOf(node), ...added].join() }
    try {
      await client
        .resource(nodes)
        .patch(peer, undefined, { metadata: { resourceVersion: node.metadata.resourceVersion, annotations } })
      return
    } catch (error) {
      if (!isConflict(error) || attempt === attemptsMost) throw error
    }
  }
}
