// What the control socket answers about the content of volumes: an archive of it, and another content in its place.
// Both pass through this peer between the command and the one peer that has the data.
import type { KubeletConnections } from '../../apiserver/kubelets/kubelet-connection.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound, isNotFound } from '../../client/errors.ts'
import {
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  pods as podType,
} from '../../client/resource-types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import { noOwnVolume, noSuchClaim, volumeInUse } from '../errors.ts'
import { otherPeerFailed } from '../../kubelet/remote/errors.ts'
import { volumeSendTimeoutMs } from '../limits.ts'
import { callKubelet, readKubelet } from '../../kubelet/remote/other-kubelets.ts'
import type { ControlRoutes } from '../control-server.ts'

export interface VolumeContentParts {
  readonly client: Client
  readonly access: Pick<KubeletConnections, 'endpoint'>
}

/** The volume of a claim, `namespace/name`, or the one of this name that is set aside. Throws noSuchClaim. */
async function volumeOf(client: Client, key: string): Promise<PersistentVolume | undefined> {
  const [namespace = '', name] = key.split('/')
  if (name === undefined) {
    const volume = key === '' ? undefined : await client.resource(volumeType).get(key).catch(ifNotFound(undefined))
    if (volume === undefined || !isSetAside(volume)) throw noSuchClaim.make({ claim: key })
    return volume
  }
  const claim = await client
    .resource(claimType)
    .get(name, namespace)
    .catch((error: unknown) => {
      throw isNotFound(error) ? noSuchClaim.make({ claim: key }) : error
    })
  return isBound(claim) ? client.resource(volumeType).get(claim.spec?.volumeName ?? '') : undefined
}

/**
 * Where the content of that volume is: its peer, and the path there. Throws noSuchClaim, noOwnVolume or
 * otherPeerFailed.
 */
async function placeOf({ client, access }: VolumeContentParts, key: string) {
  const volume = await volumeOf(client, key)
  const peer = volume === undefined || !isOwnVolume(volume) ? undefined : homeOf(volume)
  if (volume === undefined || peer === undefined) throw noOwnVolume.make({ claim: key, isBound: volume !== undefined })
  const at = access.endpoint(peer)
  if (at === undefined) throw otherPeerFailed.make({ peer, reason: 'its address is not known' })
  return { peer, at, path: `/shoal/volume?name=${encodeURIComponent(volume.metadata.name ?? '')}` }
}

/** Routes of `shoal volume backup` and `shoal volume restore`. */
export function volumeContentRoutes(parts: VolumeContentParts): ControlRoutes {
  return {
    'GET /volumes/content': async ({ query }) => {
      const { peer, at, path } = await placeOf(parts, query.get('claim') ?? '')
      return readKubelet(peer, at, { method: 'GET', path, timeoutMs: volumeSendTimeoutMs })
    },
    'POST /volumes/content': async ({ query, stream }) => {
      const claim = query.get('claim') ?? ''
      const { peer, at, path } = await placeOf(parts, claim)
      const users = (await parts.client.resource(podType).list({ namespace: claim.split('/')[0] ?? '' })).items.filter(
        (pod) => !isPodTerminal(pod) && pod.spec?.nodeName !== undefined && claimKeysOf(pod).includes(claim),
      )
      if (users.length > 0) throw volumeInUse.make({ claim, pods: users.map(({ metadata }) => metadata.name ?? '') })
      await callKubelet(peer, at, { method: 'POST', path, timeoutMs: volumeSendTimeoutMs, stream })
    },
  }
}
