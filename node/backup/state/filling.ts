// Which claims still wait for their data, for `shoal restore`, which waits with them.
import type { FillingVolume } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { events } from '../../client/resource-types.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { fillingOf, isToBeFilled } from '../../copies/api.ts'
import { outsideFolderOf } from '../../objects/volumes/imported.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import type { StateReader } from '../../store/types.ts'
import { folderSubjectsIn, nodeNamed, subjectsIn } from './objects.ts'

/** All of them. A peer that cannot fill a volume says so by an event, and tries again. */
export async function fillingVolumes({
  store,
  client,
}: {
  readonly store: StateReader
  readonly client: Client
}): Promise<readonly FillingVolume[]> {
  const waiting = [...subjectsIn(store), ...folderSubjectsIn(store)].filter(({ volume }) => isToBeFilled(volume))
  if (waiting.length === 0) return []
  const { items } = await client
    .resource(events)
    .list({ fieldSelector: 'involvedObject.kind=PersistentVolume,reason=ProvisioningFailed' })
  return waiting.map(({ claim, volume }) => {
    const peer = homeOf(volume)
    const home = peer === undefined ? undefined : nodeNamed(store, peer)
    if (home !== undefined && isUnreachable(home)) return { claim, peer, failure: 'Its node is gone' }
    // A folder keeps its volume, whose events may be of an earlier restore.
    if (outsideFolderOf(volume) !== undefined) {
      const said = fillingOf(volume)
      return { claim, peer, failure: said?.state === 'failed' ? said.message : undefined }
    }
    const told = items.findLast(({ involvedObject }) => involvedObject?.name === volume.metadata.name)
    return { claim, peer, failure: told?.message }
  })
}
