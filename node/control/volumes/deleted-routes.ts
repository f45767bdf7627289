// What the control socket answers about the folders that peers keep of deleted volumes: which there are, and that some
// are to go.
import { fieldOf } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { type OverviewParts, readVolumes } from './overview.ts'
import { purgeOn } from './purging.ts'
import type { ControlRoutes } from '../control-server.ts'

/** Routes about deleted volumes. */
export function deletedVolumeRoutes(parts: OverviewParts & { readonly client: Client }): ControlRoutes {
  return {
    'GET /volumes/deleted': async () => ({ deleted: (await readVolumes(parts))?.deleted ?? [] }),
    'POST /volumes/purge': async ({ body }) => {
      const asked = await body()
      const keys = fieldOf(asked, 'keys')
      await purgeOn(parts.client, String(fieldOf(asked, 'peer')), Array.isArray(keys) ? keys.map(String) : [])
    },
  }
}
