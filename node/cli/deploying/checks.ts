// What is asked of the cluster before anything is built, because a deployment would succeed and its sites would not be
// served as meant.
import type { Client } from '../../client/client.ts'
import { ApiError, ifOutOfReach } from '../../client/errors.ts'
import { nodes } from '../../client/resource-types.ts'
import type { Conversion } from '../../deploy/convert/types.ts'
import { hasOlderNodes } from '../../deploy/registries/postponing.ts'
import { sidecarsUnsupported } from '../../deploy/rollout/errors.ts'
import { lookupName } from '../../images/model/lookup.ts'
import { imagesPath, platformsName } from '../../images/model/upload.ts'
import { comeBackSetting, oneLineSetting } from '../../copies/api.ts'
import { lonePublicMachine } from '../../objects/node-address.ts'
import { declaredFeatures } from '../../objects/pods/declared-features.ts'
import { oneLineWarning } from '../../objects/volumes/fencing.ts'

/** One warning for each volume that asks to come back by itself, and would not from the only public machine. */
export async function comeBackWarnings(client: Client, { objects }: Conversion): Promise<readonly string[]> {
  const asking = objects.filter(
    ({ metadata: { annotations } }) =>
      (annotations?.[comeBackSetting] ?? 'never') !== 'never' && annotations?.[oneLineSetting] !== 'true',
  )
  if (asking.length === 0) return []
  const listed = await client.resource(nodes).list({}).catch(ifOutOfReach(undefined))
  const server = lonePublicMachine(listed?.items ?? [])
  if (server === undefined) return []
  const warning = oneLineWarning(server, '`come_back_behind_one_line: true`')
  return asking.map(({ metadata }) => `warning: volume ${metadata.name}: come_back_after ${warning}`)
}

/** Throws SHOAL_SIDECARS_UNSUPPORTED if a node would start services without waiting for their sidecar's tunnel. */
export async function checkSidecars(client: Client, namespace: string, { workloads }: Conversion): Promise<void> {
  const services = workloads.flatMap(({ members = [] }) => members)
  if (services.length > 0 && (await hasOlderNodes({ client, namespace }, declaredFeatures.sharedNetwork)))
    throw sidecarsUnsupported.make({ services })
}

/** Whether the cluster is from before `shoal deploy`, or another Kubernetes. That it takes no images is the sign. */
export async function isOlderCluster({ transport }: Client, namespace: string): Promise<boolean> {
  try {
    await transport.send({ method: 'GET', path: `${imagesPath(namespace)}/${platformsName}` })
    return false
  } catch (error) {
    if (error instanceof ApiError) return error.code === 404
    throw error
  }
}

/** Whether the cluster ignores the annotations for Docker's defaults. Such versions have no image lookups either. */
export async function lacksDockerDefaults({ transport }: Client, namespace: string): Promise<boolean> {
  try {
    // A version that has lookups refuses an empty one as a bad request.
    await transport.send({ method: 'POST', path: `${imagesPath(namespace)}/${lookupName}`, body: {} })
    return false
  } catch (error) {
    if (error instanceof ApiError) return error.code === 404 || error.code === 405
    throw error
  }
}
