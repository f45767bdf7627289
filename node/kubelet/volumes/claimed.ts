// Volumes behind claims: finds the PersistentVolume that a Pod's claim is bound to, or says why the Pod cannot have it here. How the
// volume gets onto this machine is its kind's affair. Pure.
import type { Node, PersistentVolume, PersistentVolumeClaim, Pod, Volume } from '../../objects/generated/core-v1.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { isBound, reaches } from '../../objects/volumes/matching.ts'
import { volumeFailed } from '../errors.ts'
import { containersOf } from '../view.ts'

/** Claims and volumes of one Pod. */
export interface ClaimObjects {
  /** By name, in the Pod's namespace. */
  claim(name: string): PersistentVolumeClaim | undefined
  /** By the name that a claim is bound to. */
  volume(name: string): PersistentVolume | undefined
}

/** Where containers want the volume as something else than it is: a device as a folder, or the other way round. */
function misplaced(pod: Pod, volume: Volume, mode: string): 'volumeMounts' | 'volumeDevices' | undefined {
  const place = mode === 'Block' ? 'volumeMounts' : 'volumeDevices'
  return containersOf(pod).some(({ container }) => container[place]?.some(({ name }) => name === volume.name) === true) ? place : undefined
}

/** The volume behind the claim. `node` is this peer's, undefined if it is not known. Throws volumeFailed with the reason. */
export function claimedVolume(pod: Pod, volume: Volume, objects: ClaimObjects, node: Node | undefined): PersistentVolume {
  const refuse = (reason: string): Error => volumeFailed.make({ volume: volume.name, reason })
  const used = claimOf(pod, volume)
  const claim = objects.claim(used?.name ?? '')
  if (used === undefined || claim === undefined) throw refuse(`persistentvolumeclaim "${used?.name}" not found`)
  if (used.isEphemeral && controllerOf(claim.metadata)?.uid !== pod.metadata.uid) throw refuse(`PVC ${pod.metadata.namespace}/${used.name} was not created for pod ${pod.metadata.namespace}/${pod.metadata.name} (pod is not owner)`)
  // One that runs already keeps its claim.
  if (claim.metadata.deletionTimestamp !== undefined && (pod.status?.phase ?? 'Pending') === 'Pending') throw refuse(`can't start pod because PVC "${used.name}" is being deleted`)
  if (!isBound(claim)) throw refuse(`PVC "${used.name}" is not bound`)
  const name = claim.spec?.volumeName ?? ''
  const found = objects.volume(name)
  if (found === undefined) throw refuse(`failed to fetch PV ${name} from API server`)
  if (found.spec?.claimRef?.uid !== claim.metadata.uid) throw refuse(`unexpected claimRef of PV ${name}: it belongs to another claim`)
  if (node !== undefined && !reaches(found, node)) throw refuse(`the volume ${name} cannot be reached from this node: its node affinity does not match`)
  const mode = found.spec?.volumeMode ?? 'Filesystem'
  const wrong = misplaced(pod, volume, mode)
  if (wrong !== undefined) throw refuse(`volume ${volume.name} has volumeMode ${mode}, but is specified in ${wrong}`)
  return found
}
