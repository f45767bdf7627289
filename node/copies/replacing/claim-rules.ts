// What takes precedence over ordinary binding: a claim that is restored, and a volume that is given up. Pure.
import {
  bindTo,
  type ClaimRules,
  type ClaimView,
  inform,
  waiting,
  withStatus,
} from '../../controllers/persistent-volume/plan.ts'
import { planProvisioning } from '../../controllers/persistent-volume/provisioning.ts'
import { type ClaimPlan, type Tell, warn } from '../../controllers/persistent-volume/types.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { ownProvisioner } from '../../objects/volumes/classes.ts'
import { classNameOf, isDelayed, selectedNodeOf } from '../../objects/volumes/matching.ts'
import { rancherProvisioner } from '../../objects/volumes/imported.ts'
import { awaitedBy, inPlaceOf, restoredName, restoringFrom } from '../model/restoring.ts'
import { planLoss } from './loss.ts'

/**
 * A claim from a backup takes no volume but the one that is filled with its data. One that no Pod had is given a Node by
 * the restore.
 */
function planRestored(view: ClaimView): ClaimPlan | undefined {
  const { claim, meant, storageClass, users } = view
  const awaited = awaitedBy(claim)
  if (awaited === undefined) return undefined
  const named = (name: string): PersistentVolume | undefined => meant.find(({ metadata }) => metadata.name === name)
  const pending = (tell: Tell): ClaimPlan => withStatus(claim, { phase: 'Pending' }, tell)
  const made = named(restoredName(awaited))
  if (made !== undefined) return bindTo(claim, made, true)
  const placeholder = named(awaited)
  const missing = `waiting for the PersistentVolume ${awaited}, which names its data in the backup; without the annotation ${restoringFrom} it begins empty`
  if (placeholder === undefined) return pending(inform('WaitForRestore', missing))
  if (storageClass === undefined)
    return pending(warn('ProvisioningFailed', `storageclass.storage.k8s.io "${classNameOf(claim)}" not found`))
  if (isDelayed(storageClass) && selectedNodeOf(claim) === undefined) return pending(waiting(users))
  // That provisioner cannot fill a volume, and its volumes are in backups too.
  const provisioner = storageClass.provisioner === rancherProvisioner ? ownProvisioner : storageClass.provisioner
  const next = planProvisioning(view, { ...storageClass, provisioner }, restoredName(awaited))
  if (next.kind === 'volume') return { step: { kind: 'provision', volume: inPlaceOf(placeholder, next.volume) } }
  if (next.kind === 'elsewhere') return { step: { kind: 'unselect' }, tell: warn('ProvisioningFailed', next.reason) }
  return pending(
    warn(
      'ProvisioningFailed',
      'reason' in next ? next.reason : `its data comes from a backup only into a class of ${ownProvisioner}`,
    ),
  )
}

/** The rules for the volume controller's plan. */
export const claimRules: ClaimRules = { unbound: planRestored, bound: planLoss }
