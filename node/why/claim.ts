// Why a volume claim cannot be used: its class, its volume, the Node that has the volume, or the Pods that keep it from
// going; and what is wrong with its copies. Pure.
import { broken, note, waiting } from '../base/findings/finding.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../objects/generated/core-v1.ts'
import type { StorageClass } from '../objects/generated/storage-v1.ts'
import { isPodTerminal } from '../objects/pods/lifecycle.ts'
import { isUnreachable } from '../objects/pods/tolerations.ts'
import { releasePatch } from '../objects/returning/volumes.ts'
import { claimsOf } from '../objects/volumes/claims.ts'
import { defaultClassOf, ownProvisioner, ownRefusal } from '../objects/volumes/classes.ts'
import { ageWords, newestCopy, progressOf, requestOf } from '../copies/api.ts'
import { classNameOf, homeOf, isBound, isDelayed, selectedNodeOf } from '../objects/volumes/matching.ts'
import { importedFolderOf, missingVolumeRemedy, otherNodeRemedy } from '../objects/volumes/imported.ts'
import { copyCauses } from './volumes/copies.ts'
import { volumeStatusOf } from './volumes/overview.ts'
import { rollbackCauses } from './volumes/rollback.ts'
import { hasLasted, subjectOf } from './answer.ts'
import type { Answer, Cause } from './answer.ts'
import { ownVolumeOf } from './claim-data.ts'
import { finalizerCauses } from './deletion.ts'
import { kinds } from './kinds.ts'
import { longestUnreadyMs } from './limits.ts'
import { whyNode } from './node.ts'
import { setAsideCauses } from './set-aside.ts'
import { listed } from './words.ts'
import { ifThere } from './world.ts'
import type { World } from './world.ts'

const anew = 'The class of a claim cannot be changed: delete and recreate it'

function usersOf({ metadata: { namespace = '', name } }: PersistentVolumeClaim, world: World): readonly Pod[] {
  return (world.list(kinds.pods, namespace) ?? []).filter(
    (pod) => !isPodTerminal(pod) && claimsOf(pod).some((used) => used.name === name),
  )
}

function missingClass(name: string, classes: readonly StorageClass[] | undefined): Cause {
  const usual = defaultClassOf(classes ?? [])?.metadata.name
  const figures =
    classes === undefined || classes.length === 0
      ? []
      : [`The cluster has ${listed(classes.map(({ metadata }) => metadata.name ?? ''))}.`]
  const remedy = `${anew} without storageClassName${usual === undefined ? '' : `, which gives it ${usual}`}. Or create a StorageClass of that name.`
  return { ...broken('storage-class-missing', `Its StorageClass "${name}" does not exist`, remedy), figures }
}

/** A restored claim has its old uid, and so also the warnings about the volume that it had. */
const bindingFailures = new Set(['ProvisioningFailed', 'FailedBinding', 'VolumeMismatch'])

function pendingCause(claim: PersistentVolumeClaim, world: World): Cause {
  const name = classNameOf(claim)
  const wantedVolume = claim.spec?.volumeName ?? ''
  const said = world
    .eventsOf(claim)
    .findLast(({ type, reason = '' }) => type === 'Warning' && bindingFailures.has(reason))?.message
  if (wantedVolume !== '')
    return broken(
      'claim-unbound',
      `It is not bound to the PersistentVolume ${wantedVolume} that it names`,
      said ?? 'Create that volume, with at least the size and the access modes of the claim.',
    )
  if (name === '')
    return broken(
      'claim-unbound',
      'It has no StorageClass, and no free PersistentVolume fits it',
      'Create a volume with its size and access modes, or recreate the claim with a storageClassName.',
    )
  const classes = world.list(kinds.storageClasses)
  const own = classes?.find(({ metadata }) => metadata.name === name)
  // Who may not read classes has the word of the controller.
  const isMissing = classes === undefined ? said?.endsWith(`"${name}" not found`) === true : own === undefined
  if (isMissing) return missingClass(name, classes)
  const refusal = own?.provisioner === ownProvisioner ? ownRefusal(claim) : undefined
  if (refusal !== undefined)
    return broken(
      'provisioning-failed',
      `Its volume cannot be created: ${refusal}`,
      'That cannot be changed in a claim: delete and recreate it.',
    )
  if (said !== undefined) return broken('provisioning-failed', `Its volume has not been created: ${said}`)
  if ((own === undefined || isDelayed(own)) && selectedNodeOf(claim) === undefined)
    return note('claim-pending', 'It gets its volume when a Pod that uses it has a Node')
  if (!hasLasted(claim.metadata.creationTimestamp, longestUnreadyMs, world.nowMs))
    return waiting('claim-pending', 'Its volume is being created')
  return broken(
    'provisioning-failed',
    `The provisioner ${own?.provisioner ?? `of ${name}`} has not created its volume`,
    `Check that it is running. ${anew} if you want another one.`,
  )
}

/** What keeps a claim that was bound, here or in the cluster that it was exported from, from its volume. */
function bindingCause(claim: PersistentVolumeClaim, world: World): Cause | undefined {
  const { volumeName = '' } = claim.spec ?? {}
  const { name, namespace, uid } = claim.metadata
  const volume = world.get(kinds.volumes, '', volumeName)
  if (volume === 'missing' && claim.status?.phase === 'Pending') {
    const text = `It was exported from another cluster, and waits for its PersistentVolume ${volumeName}`
    return broken('claim-unbound', text, `${missingVolumeRemedy(volumeName)}.`)
  }
  const reference = ifThere(volume)?.spec?.claimRef
  if (reference === undefined || (reference.uid ?? uid) === uid) return undefined
  if (reference.name !== name || reference.namespace !== namespace) {
    const text = `Its PersistentVolume ${volumeName} belongs to the claim ${reference.namespace}/${reference.name}`
    return broken(
      'claim-unbound',
      text,
      'Recreate the claim with another spec.volumeName, or with none to start empty.',
    )
  }
  return broken(
    'claim-unbound',
    `The claimRef of its PersistentVolume ${volumeName} has the uid of an earlier claim of this name`,
    `To give it that volume: kubectl patch pv ${volumeName} -p '${JSON.stringify(releasePatch)}'`,
  )
}

/** A volume that lies on one Node is gone with it. */
function homeCauses({ metadata, spec }: PersistentVolumeClaim, world: World): readonly Cause[] {
  const volume = ifThere(world.get(kinds.volumes, '', spec?.volumeName ?? ''))
  const home = volume === undefined ? undefined : homeOf(volume)
  if (volume === undefined || home === undefined) return []
  const node = world.get(kinds.nodes, '', home)
  if (node === 'hidden' || (node !== 'missing' && !isUnreachable(node))) return []
  const imported = importedFolderOf(volume)
  if (imported !== undefined && node === 'missing') {
    const text = `Its imported volume is on the Node ${home}, which is not in this cluster`
    return [broken('volume-node-lost', text, `${otherNodeRemedy(imported)}.`)]
  }
  const key = `${metadata.namespace}/${metadata.name}`
  const copy = newestCopy(volume)
  const otherwise =
    copy === undefined
      ? `To give up the data and start empty elsewhere: shoal volume abandon ${key}`
      : `Or start on another one from the copy of ${ageWords(copy.at, world.nowMs)} ago: \`shoal volume recover ${key}\``
  const remedy = `Bring that node back. ${otherwise}`
  return [
    {
      ...broken('volume-node-lost', `Its volume is on the Node ${home}, which is gone`, remedy),
      behind: node === 'missing' ? [] : [whyNode(node, world)],
    },
  ]
}

function causesOf(claim: PersistentVolumeClaim, world: World): readonly Cause[] {
  const [held] = finalizerCauses(kinds.claims, claim, world.nowMs)
  if (held !== undefined) {
    const users = usersOf(claim, world).map(({ metadata }) => metadata.name ?? '')
    return [users.length === 0 ? held : { ...held, figures: [`It is used by ${listed(users)}.`] }]
  }
  const unbound = isBound(claim) && claim.status?.phase !== 'Bound' ? bindingCause(claim, world) : undefined
  if (unbound !== undefined) return [unbound]
  if (claim.status?.phase === 'Lost')
    return [
      broken(
        'volume-lost',
        `Its PersistentVolume ${claim.spec?.volumeName} is gone`,
        'Restore the volume from a backup, or recreate the claim to start empty.',
      ),
    ]
  if (requestOf(claim) !== undefined)
    return [
      {
        ...waiting('volume-replacing', 'Its volume is being replaced'),
        figures: [progressOf(claim)?.message ?? 'That was just requested.'],
      },
    ]
  return claim.status?.phase === 'Bound' ? homeCauses(claim, world) : [pendingCause(claim, world)]
}

/** Its Pods have the kubelet's word on this, but a stopped service has no Pod. */
function missingCauses(volume: PersistentVolume | undefined, world: World): readonly Cause[] {
  if (volume === undefined) return []
  const { claim, peer, isMissing } = volumeStatusOf(volume, world.list(kinds.nodes) ?? [], world.nowMs)
  if (isMissing !== true) return []
  const otherwise =
    newestCopy(volume) === undefined
      ? `restore it from a backup, or start empty: \`shoal volume abandon ${claim} --force\``
      : `start from its copy: \`shoal volume recover ${claim}\``
  const remedy = `If its disk is not mounted, mount it. Otherwise ${otherwise}`
  return [broken('volume-lost', `The folder of its volume is missing on ${peer}`, remedy)]
}

/** A claim as far as its Pods depend on it. */
export function whyClaimUnusable(claim: PersistentVolumeClaim, world: World): Answer {
  const { spec, status } = claim
  const well =
    status?.phase === 'Bound'
      ? `It is bound to the volume ${spec?.volumeName} of ${status.capacity?.['storage'] ?? 'unknown size'}.`
      : 'Nothing is wrong with it.'
  return { subject: subjectOf(kinds.claims, claim), causes: causesOf(claim, world), well }
}

/** A claim by itself. Of a machine that is gone no copies are expected. */
export function whyClaim(claim: PersistentVolumeClaim, world: World): Answer {
  const answer = whyClaimUnusable(claim, world)
  const volume = ownVolumeOf(claim, world)
  const causes =
    answer.causes.length > 0 ? answer.causes : [...missingCauses(volume, world), ...copyCauses(volume, world)]
  return { ...answer, causes: [...causes, ...rollbackCauses(volume, world.nowMs), ...setAsideCauses(claim, world)] }
}
