// What the control socket answers about the folders that peers keep of deleted volumes: which there are, and that some
// are to go.
import type { Client } from '../../client/client.ts'
import { handling } from '../handlers.ts'
import { type OverviewParts, readVolumes } from './overview.ts'
import { purgeOn } from './purging.ts'
import type { ControlRoutes } from '../control-server.ts'

/** Routes about deleted volumes. */
export function deletedVolumeRoutes(parts: OverviewParts & { readonly client: Client }): ControlRoutes {
  return handling({
    deletedVolumes: async () => ({ deleted: (await readVolumes(parts))?.deleted ?? [] }),
    purgeVolumes: ({ body }) => purgeOn(parts.client, body.peer, body.keys),
  })
}
