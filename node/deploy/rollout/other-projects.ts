// Asks the cluster which folders of machines and NFS servers the other projects write, and which hosts they serve.
import { ifOutOfReach } from '../../client/errors.ts'
import { findHostConflict } from '../../why/reading/host-conflicts.ts'
import { pods } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { folderOf, mountsOf, pinnedMachine } from '../convert/live.ts'
import { holdsData } from '../convert/storage/machine-paths.ts'
import { type Conversion, type FolderWriter, managerLabel, type ProjectObject } from '../convert/types.ts'
import { hostTaken } from './errors.ts'
import { manager, projectOf, serviceOf } from './kinds.ts'
import { readWorkloads } from './reading.ts'
import type { Session } from './session.ts'

/** The folders that a workload writes. `running` tells where it is if it names no machine. Pure. */
export function writersIn(object: ProjectObject, running: readonly Pod[] = []): readonly FolderWriter[] {
  const { namespace = '' } = object.metadata
  return mountsOf(object).flatMap(({ service, target, readOnly, volume, subPath, pod }) => {
    const folder = folderOf(volume, subPath)
    if (folder === undefined || readOnly || !holdsData(folder, target)) return []
    const placed = running.find(
      (each) => each.metadata.namespace === namespace && serviceOf(each) === serviceOf(object),
    )
    const machine = pinnedMachine(pod) ?? (object.kind === 'DaemonSet' ? undefined : placed?.spec?.nodeName)
    return [{ namespace, service, image: pod.containers[0]?.image ?? '', folder, target, machine }]
  })
}

/** Undefined if the user may not look into other namespaces. */
export async function readOtherWriters({
  client,
  namespace,
}: Pick<Session, 'client' | 'namespace'>): Promise<readonly FolderWriter[] | undefined> {
  const found = await Promise.all([
    readWorkloads({ client, namespace: undefined }),
    client.resource(pods).list({ labelSelector: `${managerLabel}=${manager}` }),
  ]).catch(ifOutOfReach(undefined))
  if (found === undefined) return undefined
  const [workloads, { items }] = found
  return workloads
    .filter((object) => projectOf(object) !== undefined && object.metadata.namespace !== namespace)
    .flatMap((object) => writersIn(object, items))
}

/** Throws SHOAL_HOST_TAKEN if another namespace gets the requests for a host, and the user may see that. */
export async function checkHosts(
  { client, clock }: Pick<Session, 'client' | 'clock'>,
  { namespace, hosts }: Conversion,
): Promise<void> {
  const text = await findHostConflict(client, clock, namespace, hosts)
  if (text !== undefined) throw hostTaken.make({ text })
}
