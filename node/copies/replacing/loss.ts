// Volumes whose peer is gone. Their claims wait, and their Pods say so; unless somebody gives a volume up, or its class says
// that all such volumes are: then the claim is deleted and made anew, empty. What is to be made is noted on the volume first.
// Pure. Shoal's own: Kubernetes leaves this to people.
import { keyOf } from '../../client/object-cache.ts'
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { isShutDown } from '../../objects/pods/shutdown.ts'
import { isTied } from '../../objects/pods/tie.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { abandonVolume, bindCompleted, boundByController, claimToRemake, olderStorageProvisioner, selectedNode, storageProvisioner } from '../../objects/volumes/annotations.ts'
import { onPeerLossAnnotation } from '../../objects/volumes/classes.ts'
import { copiesOf, copySettingsOf, isOn, newestCopy, notAsking, oneLineSetting, previousVolume, replaceProgress, requestOf } from '../api.ts'
import { lonePublicMachine } from '../../objects/node-address.ts'
import { isUnfenced, oneLineReason } from '../../objects/volumes/fencing.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { importedFolderOf, isImportedVolume, otherNodeRemedy } from '../../objects/volumes/imported.ts'
import type { ClaimPlan } from '../../controllers/persistent-volume/types.ts'

interface LossView {
  readonly claim: PersistentVolumeClaim
  readonly storageClass: StorageClass | undefined
  readonly nodes: readonly Node[]
  readonly users: readonly Pod[]
}

/** The name of the peer that alone has the volume, when it is gone by the agreed state. */
export function goneHome(volume: PersistentVolume, nodes: readonly Node[]): string | undefined {
  const home = homeOf(volume)
  if (home === undefined) return undefined
  const node = nodes.find((one) => one.metadata.name === home)
  return node === undefined || isUnreachable(node) ? home : undefined
}

/** Why the cluster must not give the volume up by itself, whatever its claim asks for; undefined if it may. */
export function whyNotMovable({ claim, storageClass, nodes, users }: LossView, volume: PersistentVolume): string | undefined {
  const home = homeOf(volume) ?? ''
  const node = nodes.find(({ metadata }) => metadata.name === home)
  // A person has removed the machine.
  if (node === undefined) return undefined
  const present = nodes.filter((one) => one === node || !isUnreachable(one))
  if (lonePublicMachine(present) === home && !isOn(oneLineSetting, claim, storageClass)) return oneLineReason(home)
  const mayWrite = isUnfenced(volume) || users.some((pod) => isTied(pod) && !isPodTerminal(pod))
  return mayWrite ? `${home} has not confirmed that its Pods stop when it is cut off` : undefined
}

/** Whether the claim is made anew by itself when its peer is gone: its class says so, and it has not asked to come back from a copy. */
export function beginsEmpty(claim: PersistentVolumeClaim, volume: PersistentVolume, storageClass: StorageClass | undefined): boolean {
  // Its node may only have had another name in the cluster that it comes from.
  if (isImportedVolume(volume)) return false
  if (storageClass?.metadata.annotations?.[onPeerLossAnnotation] !== 'recreate' || requestOf(claim) !== undefined) return false
  return copySettingsOf(claim, storageClass)?.comeBackAfterMs === undefined || newestCopy(volume) === undefined
}

/** Steps towards a new claim, or undefined when the volume is not given up. */
export function planLoss(view: LossView, volume: PersistentVolume): ClaimPlan | undefined {
  const { claim, storageClass, nodes, users } = view
  const isAsked = claim.metadata.annotations?.[abandonVolume] === volume.metadata.name
  // While a Pod may still be there the volume is not given up by itself: the peer may come back with it.
  const isAutomatic = beginsEmpty(claim, volume, storageClass) && goneHome(volume, nodes) !== undefined
    && !users.some((pod) => (pod.spec?.nodeName ?? '') !== '')
    && whyNotMovable(view, volume) === undefined
  const noted = volume.metadata.annotations?.[claimToRemake]
  if (!isAsked && !isAutomatic) return noted === undefined ? undefined : { step: { kind: 'remember', volume, text: undefined } }
  const text = remakeText(claim)
  if (text !== undefined && noted !== text) return { step: { kind: 'remember', volume, text } }
  const kept = copiesOf(volume).length === 0 ? '' : ` Its copies are kept: shoal volume copies ${keyOf(claim)}`
  const message = `The volume ${volume.metadata.name} on the node ${homeOf(volume) ?? 'that had it'} is given up. The claim is made anew, empty.${kept}`
  return { step: { kind: 'delete' }, tell: { type: 'Warning', reason: 'VolumeAbandoned', message } }
}

const ofBinding = new Set<string>([bindCompleted, boundByController, selectedNode, storageProvisioner, olderStorageProvisioner, abandonVolume, previousVolume, replaceProgress, ...Object.keys(notAsking)])

/** The claim without its binding, as JSON; undefined for claims that come and go with a Pod. */
function remakeText(claim: PersistentVolumeClaim): string | undefined {
  if (controllerOf(claim.metadata)?.kind === 'Pod') return undefined
  const { name, namespace, labels, annotations, ownerReferences } = claim.metadata
  const kept = Object.fromEntries(Object.entries(annotations ?? {}).filter(([key]) => !ofBinding.has(key)))
  return JSON.stringify({ metadata: { name, namespace, labels, annotations: kept, ownerReferences }, spec: { ...claim.spec, volumeName: undefined } })
}

/** What a Pod is told that waits for a peer because of its volume; undefined when it does not. `whyNot` answers as `whyNotAutomatic` does. */
export function waitingMessage(
  pod: Pod, volumes: readonly PersistentVolume[], nodes: readonly Node[], whyNot: (volume: PersistentVolume) => string | undefined = () => '',
): string | undefined {
  if (isPodTerminal(pod)) return undefined
  for (const volume of volumes) {
    const home = goneHome(volume, nodes)
    const at = pod.spec?.nodeName ?? ''
    if (home === undefined || (at !== '' && at !== home)) continue
    const { namespace, name } = volume.spec?.claimRef ?? {}
    const imported = importedFolderOf(volume)
    if (imported !== undefined && !nodes.some((node) => node.metadata.name === home)) {
      const unknown = `The imported volume of its claim ${name} is on the node ${home}, which is not in this cluster`
      return `${unknown}. ${otherNodeRemedy(imported)}.`
    }
    const how = nodes.some((node) => node.metadata.name === home && isShutDown(node)) ? 'was shut down' : 'is gone'
    const lost = `The volume of its claim ${name} lies on the node ${home}, which ${how}`
    if (imported !== undefined) return `${lost}: the Pod waits until it is back.`
    const copy = newestCopy(volume)
    if (copy !== undefined) return `${lost}. ${outlook(whyNot(volume))} To go on now from the copy of ${copy.at}: shoal volume recover ${namespace}/${name}`
    const held = whyNot(volume) ?? ''
    const abandon = `To give up the data and begin empty elsewhere: shoal volume abandon ${namespace}/${name}.`
    if (held !== '') return `${lost}. ${outlook(held)} ${abandon}`
    const always = volume.spec?.storageClassName === undefined ? '' : ` To have that done always: kubectl annotate storageclass ${volume.spec.storageClassName} ${onPeerLossAnnotation}=recreate`
    return `${lost}: the Pod waits until it is back. ${abandon}${always}`
  }
  return undefined
}

function outlook(whyNot: string | undefined): string {
  if (whyNot === undefined) return 'Unless it is back in time, the claim comes back by itself.'
  return whyNot === '' ? 'The Pod waits until it is back.' : `The claim does not come back by itself: ${whyNot}.`
}
