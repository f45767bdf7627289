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
import { type Controller, type ControllerDeps, type ControllerFactory, type KeySink, settled } from '../controller.ts'

const loadKey = 'load'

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
    let loaded: Controller | undefined
    let watching: { readonly sink: KeySink; readonly end: () => void } | undefined

    const watchForNeed = (sink: KeySink): (() => void) =>
      together(
        claims.onChange(() => sink.add(loadKey)),
        allPods.onChange(({ object }) => {
          if (object.spec?.resourceClaims !== undefined) sink.add(loadKey)
        }),
      )

    async function takeOver(signal: AbortSignal): Promise<void> {
      const make = await load()
      if (signal.aborted) return
      const controller = make(deps)
      await deps.informers.of(needs).whenSynced(signal)
      if (signal.aborted) return
      loaded = controller
      if (watching === undefined) return
      watching.end()
      watching = { sink: watching.sink, end: controller.watch(watching.sink) }
    }

    return {
      name,
      watch: (sink) => {
        watching = { sink, end: loaded?.watch(sink) ?? watchForNeed(sink) }
        return () => {
          watching?.end()
          watching = undefined
        }
      },
      reconcile: async (key, signal) => {
        if (loaded === undefined) await takeOver(signal)
        return loaded === undefined || key === loadKey ? settled : loaded.reconcile(key, signal)
      },
    }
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
