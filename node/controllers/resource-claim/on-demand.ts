// Stands in for the controllers of devices until the cluster has a claim, or a Pod that asks for one, and then loads
// them. It follows only kinds that others follow anyway.
import { together } from '../../client/informer.ts'
import {
  pods,
  resourceClaims,
  resourceClaimTemplates,
  resourceSlices,
  type ResourceType,
} from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import type { Controller, ControllerDeps, ControllerFactory } from '../controller.ts'
import { standIn } from '../stand-in.ts'

/**
 * `needs` is the further kind that the controller follows. Others are not waited for: that of a custom resource may
 * never be in.
 */
function onDemand<T extends ApiObject>(
  name: string,
  needs: ResourceType<T>,
  load: () => Promise<ControllerFactory>,
): ControllerFactory {
  return (deps: ControllerDeps): Controller => {
    const [allPods, claims] = [deps.informers.of(pods), deps.informers.of(resourceClaims)]
    const watchForNeed = (onNeed: () => void): (() => void) =>
      together(
        claims.onChange(onNeed),
        allPods.onChange(({ object }) => {
          if (object.spec?.resourceClaims !== undefined) onNeed()
        }),
      )

    return standIn(name, watchForNeed, async (signal) => {
      const make = await load()
      if (signal.aborted) return undefined
      const controller = make(deps)
      await deps.informers.of(needs).whenSynced(signal)
      return signal.aborted ? undefined : controller
    })
  }
}

/** Makes the claims of Pods, and frees the devices of those that no Pod uses any more. */
export const resourceClaimController = onDemand(
  'resourceclaim',
  resourceClaimTemplates,
  async () => (await import('./controller.ts')).claimsController,
)

/** Ends Pods whose devices have got a taint that they do not tolerate. */
export const deviceTaintController = onDemand(
  'devicetainteviction',
  resourceSlices,
  async () => (await import('./taint-controller.ts')).taintController,
)
