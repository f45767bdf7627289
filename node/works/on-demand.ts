// Stands in for a controller until the Secret with its settings exists, and then loads it. A cluster that does not use
// the feature pays for the watch of one Secret, and for none of its code. These controllers act on outside services, so
// they wait during the rehearsal of a restore.
import { secrets } from '../client/resource-types.ts'
import { type Controller, type ControllerDeps, settled } from '../controllers/controller.ts'
import { standIn } from '../controllers/stand-in.ts'

/** `secret` is a name in kube-system. `load` resolves once the controller's informers have synced. */
export function onDemand(
  { informers, rehearsal }: Pick<ControllerDeps, 'informers' | 'rehearsal'>,
  { name, secret }: { readonly name: string; readonly secret: string },
  load: (signal: AbortSignal) => Promise<Controller>,
): Controller {
  const settings = informers.of(secrets, `metadata.namespace=kube-system,metadata.name=${secret}`)
  const controller = standIn(name, (onNeed) => settings.onChange(onNeed), load)
  return {
    ...controller,
    reconcile: async (key, signal) => (rehearsal() === undefined ? controller.reconcile(key, signal) : settled),
  }
}
