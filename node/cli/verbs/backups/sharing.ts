// Lets the peers use the folder or bucket that a command names. They read and write the data of volumes themselves, so
// a command that runs outside the cluster serves its folder to them for as long as it runs.
import { hostname } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { folderNotConnected } from '../../../backup/errors.ts'
import { type FolderRules, FolderServer } from '../../../backup/places/client/folder-server.ts'
import { FolderPlace } from '../../../backup/places/folder.ts'
import { marksAt, repositoriesFolder } from '../../../backup/places/marks.ts'
import { clientScheme, isBucket } from '../../../backup/places/place.ts'
import { messageOf } from '../../../base/errors.ts'
import type { ControlRequest } from '../../../control/route.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { isFolder, placeFields } from '../../backup-places.ts'
import { requestRefused } from '../../errors.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon, findTarget } from '../../target.ts'
import type { CliContext } from '../../verb.ts'
import { folderRules } from './shared-files.ts'

/**
 * A peer checks and prunes a repository after its backup is complete. It is done when it has been quiet for so long.
 */
const quietMs = 3_000
/** Behind an address that the peers share, each connection may reach another one. */
const mostAttempts = 100

/** A folder or bucket that the peers can use. */
export interface SharedPlace {
  /** What to tell the peers of it. */
  readonly fields: Awaited<ReturnType<typeof placeFields>>
  /** As the user knows it. */
  readonly name: string
  /** Only if the command serves it: for how long no peer has used it. */
  readonly idleMs?: () => number
}

/** What a folder or bucket is shared for. */
export interface Sharing {
  readonly address: string
  readonly isWritable: boolean
  /** The id of the cluster whose files are needed. In a restore it is the one that made the backup. */
  readonly cluster: () => Promise<string>
}

async function rulesFor(folder: FolderPlace, { isWritable, cluster }: Sharing): Promise<FolderRules> {
  const has = (name: string): Promise<boolean> => isFolder(join(folder.address, name))
  const hasVolumes = await has(repositoriesFolder)
  // A backup without data beside it may be a pipe such as /dev/stdin, which `cluster` would use up.
  if (!isWritable && !hasVolumes && !(await has('images'))) return { isWritable, isShared: () => false }
  return folderRules(await cluster(), hasVolumes ? await marksAt(folder) : [], isWritable)
}

/** Asks the daemon that the folder is connected to. Any other refuses before it does anything. */
export async function askWithPlace<Answer>(
  context: CliContext,
  flags: TargetFlags,
  request: ControlRequest<Answer>,
): Promise<Answer> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await askDaemon(context, flags, request)
    } catch (error) {
      const isOtherPeer = requestRefused.is(error) && error.details.code === folderNotConnected.spec.code
      if (!isOtherPeer || attempt === mostAttempts) throw error
    }
  }
}

/** Runs `use` while the peers can reach the folder or bucket. */
export async function withSharedPlace<T>(
  context: CliContext,
  flags: TargetFlags,
  sharing: Sharing,
  use: (place: SharedPlace) => Promise<T>,
): Promise<T> {
  const { address, isWritable } = sharing
  const fields = await placeFields(context, address)
  const name = fields.to
  const access = await findTarget(context, flags)
  if (access === undefined || isBucket(address)) return use({ fields, name })

  const to = `${clientScheme}${hostname()}${name}`
  const folder = new FolderPlace(name)
  const server = new FolderServer(folder, await rulesFor(folder, sharing), () => performance.now())
  const request = controlRoutes.connectFolder.request({ query: { address: to }, stream: server.replies })
  const requests = await askDaemon(context, flags, request)
  // The peer may have nothing to ask for a long time.
  requests.setTimeout(0)
  let isNeeded = true
  const serving = server.serve(requests).catch((error: unknown) => {
    // The peer then fails what it was doing, and `use` reports that.
    if (isNeeded) context.err(`The connection that serves ${name} to the cluster was lost: ${messageOf(error)}`)
  })
  try {
    const result = await use({ fields: { to }, name, idleMs: () => server.idleMs() })
    if (isWritable) while (server.idleMs() < quietMs) await sleep(quietMs - server.idleMs())
    return result
  } finally {
    isNeeded = false
    requests.destroy()
    await serving
  }
}
