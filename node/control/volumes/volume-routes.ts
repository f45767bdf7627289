// What the control socket answers about volumes: which claims there are, where their data lies, and that a volume is given up.
// Giving up is a note on the claim; the controllers do the rest, so that it goes on whoever dies meanwhile.
import type { Clock } from '../../base/clock.ts'
import type { VolumeSummary } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { isNotFound } from '../../client/errors.ts'
import { nodes as nodeType, persistentVolumeClaims as claimType, persistentVolumes as volumeType, pods as podType } from '../../client/resource-types.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { ageCell } from '../../objects/times.ts'
import { abandonVolume } from '../../objects/volumes/annotations.ts'
import { isOfProject } from '../../objects/pods/projects.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import { ageWords, lastCopiesAt, type ListedVolume, moving, setAsideAt, type SetAsideSummary } from '../../copies/api.ts'
import { classNameOf, homeOf, isBound } from '../../objects/volumes/matching.ts'
import { volumeStatusOf } from '../../why/volumes/overview.ts'
import { isSetAside } from '../../objects/volumes/set-aside.ts'
import { noLocalVolume, noSuchClaim, volumePeerLives } from '../errors.ts'
import { unusedFolders } from '../../backup/folders/unused.ts'
import { hostFolderOf, isMachineClaim } from '../../objects/volumes/host-folders.ts'
import { type ControlRoutes } from '../control-server.ts'
import { handling } from '../handlers.ts'

export interface VolumeParts {
  readonly client: Client
  readonly clock: Clock
}

/** The agreed word on a peer, not this peer's own impression. */
export function peerState(home: string | undefined, nodes: readonly Node[]): VolumeSummary['peerState'] {
  if (home === undefined) return 'any'
  const node = nodes.find((one) => one.metadata.name === home)
  if (node === undefined) return 'removed'
  return isUnreachable(node) ? 'gone' : 'alive'
}

/** One claim as the command shows it. Pure. */
export function summaryOf(claim: PersistentVolumeClaim, volume: PersistentVolume | undefined, nodes: readonly Node[], pods: readonly Pod[], nowMs: number): ListedVolume {
  const { name = '', namespace = '', uid = '', creationTimestamp } = claim.metadata
  const home = volume === undefined ? undefined : homeOf(volume)
  const key = `${namespace}/${name}`
  const status = volume === undefined || !isOwnVolume(volume) ? undefined : volumeStatusOf(volume, nodes, nowMs)
  const isMissing = status?.isMissing === true
  const phase = isMissing ? 'Missing' : claim.status?.phase ?? 'Pending'
  return {
    ...(status === undefined ? {} : { sizeBytes: isMissing ? undefined : status.sizeBytes, copy: status.copy }),
    ...(isOfProject(claim) ? { isOfProject: true } : {}),
    ...(isMachineClaim(claim) ? { isInternal: true } : {}),
    claim: key, uid, phase: claim.metadata.deletionTimestamp === undefined ? phase : 'Terminating',
    volume: volume?.metadata.name ?? '', size: (volume?.spec?.capacity ?? claim.spec?.resources?.requests)?.['storage'] ?? '', storageClass: classNameOf(claim),
    reclaimPolicy: volume?.spec?.persistentVolumeReclaimPolicy ?? '', age: ageCell(creationTimestamp, nowMs),
    peer: home ?? '', peerState: volume === undefined ? 'any' : peerState(home, nodes),
    pods: pods.filter((pod) => claimKeysOf(pod).includes(key)).map((pod) => ({ name: pod.metadata.name ?? '', node: pod.spec?.nodeName ?? '' })),
  }
}

function setAsideSummaryOf(volume: PersistentVolume, nodes: readonly Node[], nowMs: number): SetAsideSummary {
  const { volume: name, claim, peer, sizeBytes } = volumeStatusOf(volume, nodes, nowMs)
  return { volume: name, claim, peer, sizeBytes, peerState: peerState(peer, nodes), age: ageWords(setAsideAt(volume), nowMs) }
}

async function summaries({ client, clock }: VolumeParts): Promise<{ readonly volumes: readonly ListedVolume[]; readonly setAside: readonly SetAsideSummary[] }> {
  const [claims, volumes, nodes, pods] = await Promise.all([
    client.resource(claimType).list(), client.resource(volumeType).list(), client.resource(nodeType).list(), client.resource(podType).list(),
  ])
  const byName = new Map(volumes.items.map((volume) => [volume.metadata.name, volume]))
  const aside = volumes.items.filter((volume) => isSetAside(volume) && volume.metadata.deletionTimestamp === undefined)
  return {
    volumes: claims.items.map((claim) => summaryOf(claim, isBound(claim) ? byName.get(claim.spec?.volumeName) : undefined, nodes.items, pods.items, clock.wallMs())),
    setAside: aside.map((volume) => setAsideSummaryOf(volume, nodes.items, clock.wallMs())),
  }
}

/** The claims, `namespace/name`, whose data lies on this Node alone, sorted; of a volume that no claim has, its own name. Then the last copies that it holds. */
export async function claimsAt(client: Client, node: string): Promise<readonly string[]> {
  const [volumes, claims, nodes] = await Promise.all([client.resource(volumeType).list(), client.resource(claimType).list(), client.resource(nodeType).list()])
  const named = new Set(claims.items.map(({ spec }) => spec?.volumeName))
  // What a move has left behind is deleted in a moment.
  const isLeftOver = ({ metadata }: PersistentVolume): boolean => metadata.annotations?.[moving] !== undefined && !named.has(metadata.name)
  const goingWithPods = new Set(claims.items.filter(({ metadata }) => controllerOf(metadata)?.kind === 'Pod').map(({ spec }) => spec?.volumeName))
  const lasts = (volume: PersistentVolume): boolean => volume.metadata.deletionTimestamp === undefined && !isLeftOver(volume) && !goingWithPods.has(volume.metadata.name)
  const unused = await unusedFolders(client, node, volumes.items)
  const here = volumes.items.filter((volume) => homeOf(volume) === node && lasts(volume) && !unused.includes(volume))
  const nameOf = (volume: PersistentVolume): string => {
    const reference = volume.spec?.claimRef
    const folder = hostFolderOf(volume)
    if (folder !== undefined) return `${folder.path} (host folder)`
    if (isSetAside(volume)) return `${volume.metadata.name} (set aside)`
    return reference === undefined ? volume.metadata.name ?? '' : `${reference.namespace ?? ''}/${reference.name ?? ''}`
  }
  return [...here.map(nameOf).sort(), ...lastCopiesAt(node, volumes.items, nodes.items)]
}

/** Notes on the claim that its volume is given up. Throws noSuchClaim, noLocalVolume or volumePeerLives. */
async function abandon({ client, clock }: VolumeParts, key: string, isForced: boolean): Promise<void> {
  const [namespace = '', name = ''] = key.split('/')
  try {
    const claim = await client.resource(claimType).get(name, namespace)
    const volume = isBound(claim) ? await client.resource(volumeType).get(claim.spec?.volumeName ?? '') : undefined
    const summary = summaryOf(claim, volume, (await client.resource(nodeType).list()).items, [], clock.wallMs())
    if (summary.peer === '') throw noLocalVolume.make({ claim: key })
    if (summary.peerState === 'alive' && !isForced) throw volumePeerLives.make({ claim: key, peer: summary.peer })
    await client.resource(claimType).patch(name, namespace, { metadata: { uid: claim.metadata.uid, annotations: { [abandonVolume]: summary.volume } } })
  } catch (error) {
    if (isNotFound(error)) throw noSuchClaim.make({ claim: key })
    throw error
  }
}

/** Routes about volumes. */
export function volumeRoutes(parts: VolumeParts): ControlRoutes {
  return handling({
    volumes: () => summaries(parts),
    abandonVolume: async ({ body }) => abandon(parts, body.claim, body.force),
  })
}
