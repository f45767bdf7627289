// Carries out single steps of the plans of claims and volumes. Every write names the object's uid and version, so that a plan
// made from an old copy is refused and made again. What deletes data is asked of the API first.
import { ifAlreadyExists, ifNotFound } from '../../client/errors.ts'
import type { Informer } from '../../client/informer.ts'
import { persistentVolumeClaims as claimType, persistentVolumes as volumeType } from '../../client/resource-types.ts'
import type { PersistentVolume, PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import { bindCompleted, boundByController, claimToRemake, olderStorageProvisioner, selectedNode, storageProvisioner } from '../../objects/volumes/annotations.ts'
import type { ControllerDeps } from '../controller.ts'
import { setFinalizers } from '../finalizers.ts'
import { deleteObject } from '../writing.ts'
import type { ClaimStep, VolumeStep } from './types.ts'

export interface ActDeps extends Pick<ControllerDeps, 'client'> {
  readonly claims: Informer<PersistentVolumeClaim>
  readonly volumes: Informer<PersistentVolume>
}

/** What a patch must name so that it changes this object at this version only. */
const as = ({ metadata }: PersistentVolumeClaim | PersistentVolume): { readonly uid: string | undefined; readonly resourceVersion: string | undefined } => ({ uid: metadata.uid, resourceVersion: metadata.resourceVersion })

/** Patches this version of the claim, or with `status` its status. */
export async function patchClaim(deps: ActDeps, claim: PersistentVolumeClaim, body: { readonly metadata?: object; readonly spec?: object; readonly status?: object }): Promise<void> {
  const { name = '', namespace } = claim.metadata
  const subresource = body.status === undefined ? {} : { subresource: 'status' }
  deps.claims.assume(await deps.client.resource(claimType).patch(name, namespace, { ...body, metadata: { ...body.metadata, ...as(claim) } }, subresource))
}

/** The same for a volume. */
export async function patchVolume(deps: ActDeps, volume: PersistentVolume, body: { readonly metadata?: object; readonly spec?: object; readonly status?: object }): Promise<void> {
  const subresource = body.status === undefined ? {} : { subresource: 'status' }
  deps.volumes.assume(await deps.client.resource(volumeType).patch(volume.metadata.name ?? '', undefined, { ...body, metadata: { ...body.metadata, ...as(volume) } }, subresource))
}

const byUs = (chosen: boolean): object => (chosen ? { [boundByController]: 'yes' } : {})

/** Writes one step of a claim. */
export async function actOnClaim(deps: ActDeps, claim: PersistentVolumeClaim, step: ClaimStep): Promise<void> {
  const { name = '', namespace, uid } = claim.metadata
  switch (step.kind) {
    case 'finalizers': return setFinalizers(deps.client, deps.claims, claim, step.finalizers)
    case 'status': {
      const { accessModes = null, capacity = null, ...rest } = step.status
      return patchClaim(deps, claim, { status: { ...rest, accessModes, capacity } })
    }
    case 'assign class': return patchClaim(deps, claim, { spec: { storageClassName: step.name } })
    case 'take': {
      const claimRef = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', namespace, name, uid, resourceVersion: claim.metadata.resourceVersion }
      return patchVolume(deps, step.volume, { metadata: { annotations: byUs(step.chosen) }, spec: { claimRef } })
    }
    case 'bind': return patchClaim(deps, claim, { metadata: { annotations: { [bindCompleted]: 'yes', ...byUs(step.chosen) } }, spec: { volumeName: step.volume.metadata.name } })
    case 'grow': return patchVolume(deps, step.volume, { spec: { capacity: { storage: step.storage } } })
    case 'provision': return createVolume(deps, step.volume)
    case 'leave to': return patchClaim(deps, claim, { metadata: { annotations: { [storageProvisioner]: step.provisioner, [olderStorageProvisioner]: step.provisioner } } })
    case 'unselect': return patchClaim(deps, claim, { metadata: { annotations: { [selectedNode]: null } } })
    case 'remember': return patchVolume(deps, step.volume, { metadata: { annotations: { [claimToRemake]: step.text ?? null } } })
    case 'delete':
      await deleteObject(deps.client, deps.claims, claim, { resourceVersion: claim.metadata.resourceVersion })
  }
}

/** Makes the volume, unless it is there. */
export async function createVolume(deps: ActDeps, volume: PersistentVolume): Promise<void> {
  await deps.client.resource(volumeType).create(volume).then((made) => deps.volumes.assume(made), ifAlreadyExists(undefined))
}

/** Writes one step of a volume. */
export async function actOnVolume(deps: ActDeps, volume: PersistentVolume, step: VolumeStep): Promise<void> {
  switch (step.kind) {
    case 'phase': return patchVolume(deps, volume, { status: { phase: step.phase, message: step.message ?? null } })
    case 'release': {
      if (await isClaimThere(deps, volume)) return
      return patchVolume(deps, volume, { status: { phase: 'Released' } })
    }
    case 'unbind': return patchVolume(deps, volume, { metadata: { annotations: { [boundByController]: null } }, spec: { claimRef: step.keepName ? { uid: null, resourceVersion: null } : null } })
    case 'remake': return remakeClaim(deps, step.claim)
    case 'forget': return patchVolume(deps, volume, { metadata: { annotations: { [claimToRemake]: null } } })
    case 'delete':
      await deleteObject(deps.client, deps.volumes, volume, { resourceVersion: volume.metadata.resourceVersion })
      return
    case 'finalizers': return setFinalizers(deps.client, deps.volumes, volume, step.finalizers)
  }
}

/** Whether the API has the very claim that the volume names; our copy of the claims may be older than that of the volumes. */
async function isClaimThere(deps: ActDeps, volume: PersistentVolume): Promise<boolean> {
  const { name = '', namespace, uid } = volume.spec?.claimRef ?? {}
  return deps.client.resource(claimType).get(name, namespace).then(({ metadata }) => metadata.uid === uid, ifNotFound(false))
}

async function remakeClaim(deps: ActDeps, claim: PersistentVolumeClaim): Promise<void> {
  // Its StatefulSet may have been quicker.
  await deps.client.resource(claimType).create(claim).then((made) => deps.claims.assume(made), ifAlreadyExists(undefined))
}
