// Which claims still wait for their data, for `shoal restore`, which waits with them.
import type { FillingVolume } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { events } from '../../client/resource-types.ts'
import { isToBeFilled } from '../../objects/volumes/copies/copies.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import type { StateReader } from '../../store/types.ts'
import { subjectsIn } from './objects.ts'

/** All of them. A peer that cannot fill a volume says so by an event, and tries again. */
export async function fillingVolumes({ store, client }: { readonly store: StateReader; readonly client: Client }): Promise<readonly FillingVolume[]> {
  const waiting = subjectsIn(store).filter(({ volume }) => isToBeFilled(volume))
  if (waiting.length === 0) return []
  const { items } = await client.resource(events).list({ fieldSelector: 'involvedObject.kind=PersistentVolume,reason=ProvisioningFailed' })
  return waiting.map(({ claim, volume }) => {
    const failure = items.findLast(({ involvedObject }) => involvedObject?.name === volume.metadata.name)?.message
    return { claim, peer: homeOf(volume), failure }
  })
}
