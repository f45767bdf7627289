// What the control socket answers about the content of volumes: an archive of it, and another content in its place.
// Both pass through this peer between the command and the one peer that has the data.
import type { Readable } from 'node:stream'
import type { KubeletConnections } from '../../apiserver/kubelets/kubelet-connection.ts'
import type { Client } from '../../client/client.ts'
import { ifNotFound, isNotFound } from '../../client/errors.ts'
import {
  persistentVolumeClaims as claimType,
  persistentVolumes as volumeType,
  pods as podType,
} from '../../client/resource-types.ts'
import { whyClosed } from '../../copies/api.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { homeOf, isBound } from '../../objects/volumes/matching.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import { noOwnVolume, noSuchClaim, volumeInUse } from '../errors.ts'
import { otherPeerFailed } from '../../kubelet/remote/errors.ts'
import { handling } from '../handlers.ts'
import { volumeSendTimeoutMs } from '../limits.ts'
import { callKubelet, readKubelet } from '../../kubelet/remote/other-kubelets.ts'
import type { ControlRoutes } from '../control-server.ts'
import { volumeBusy } from './errors.ts'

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
 * Where the content of that volume is: its peer, and the query that names it there. Throws noSuchClaim, noOwnVolume or
 * otherPeerFailed.
 */
async function placeOf({ client, access }: VolumeContentParts, key: string) {
  const volume = await volumeOf(client, key)
  const peer = volume === undefined || !isOwnVolume(volume) ? undefined : homeOf(volume)
  if (volume === undefined || peer === undefined) throw noOwnVolume.make({ claim: key, isBound: volume !== undefined })
  const at = access.endpoint(peer)
  if (at === undefined) throw otherPeerFailed.make({ peer, reason: 'its address is not known' })
  return { peer, at, volume, query: `name=${encodeURIComponent(volume.metadata.name ?? '')}` }
}

/** A move or recovery would overwrite the new content, or leave it behind. Throws volumeBusy. */
function checkSettled(claim: string, before: PersistentVolume, now: PersistentVolume | undefined): void {
  if (now === undefined || now.metadata.name !== before.metadata.name)
    throw volumeBusy.make({ claim, reason: 'was replaced meanwhile' })
  const reason = isSetAside(now) ? undefined : whyClosed(now)
  if (reason !== undefined) throw volumeBusy.make({ claim, reason })
}

/** Has the volume's kubelet change its content, and returns the kubelet's answer. */
async function changeContent<Answer>(
  parts: VolumeContentParts,
  claim: string,
  request: (query: string) => { readonly path: string; readonly stream?: Readable },
): Promise<Answer> {
  const { peer, at, volume, query } = await placeOf(parts, claim)
  const users = (await parts.client.resource(podType).list({ namespace: claim.split('/')[0] ?? '' })).items.filter(
    (pod) => !isPodTerminal(pod) && pod.spec?.nodeName !== undefined && claimKeysOf(pod).includes(claim),
  )
  if (users.length > 0) throw volumeInUse.make({ claim, pods: users.map(({ metadata }) => metadata.name ?? '') })
  checkSettled(claim, volume, volume)
  const answer = await callKubelet(peer, at, { method: 'POST', timeoutMs: volumeSendTimeoutMs, ...request(query) })
  checkSettled(claim, volume, await volumeOf(parts.client, claim))
  return JSON.parse(answer)
}

/** Routes of `shoal volume backup`, `restore` and `revert`. */
export function volumeContentRoutes(parts: VolumeContentParts): ControlRoutes {
  return handling({
    readVolume: async ({ query }) => {
      const { peer, at, query: named } = await placeOf(parts, query.claim)
      return readKubelet(peer, at, { method: 'GET', path: `/shoal/volume?${named}`, timeoutMs: volumeSendTimeoutMs })
    },
    writeVolume: ({ query, stream }) =>
      changeContent(parts, query.claim, (named) => ({ path: `/shoal/volume?${named}`, stream })),
    revertVolume: ({ query }) =>
      changeContent(parts, query.claim, (named) => ({
        path: `/shoal/volume-revert?${named}&steps=${query.steps}`,
      })),
  })
}
