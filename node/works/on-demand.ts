// Stands in for a controller until the Secret with its settings exists, and then loads it. A cluster that does not use
// the feature pays for the watch of one Secret, and for none of its code. These controllers act on outside services, so
// they wait during the rehearsal of a restore.
import { secrets } from '../client/resource-types.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controllers/controller.ts'

const loadKey = 'load'

/** `secret` is a name in kube-system. `load` resolves once the controller's informers have synced. */
export function onDemand(
  { informers, rehearsal }: Pick<ControllerDeps, 'informers' | 'rehearsal'>,
  { name, secret }: { readonly name: string; readonly secret: string },
  load: (signal: AbortSignal) => Promise<Controller>,
): Controller {
  const settings = informers.of(secrets, `metadata.namespace=kube-system,metadata.name=${secret}`)
  let loaded: Controller | undefined
  let watching: { readonly sink: KeySink; readonly ends: (() => void)[] } | undefined

  function handOver(): void {
    if (loaded !== undefined) watching?.ends.push(loaded.watch(watching.sink))
  }

  return {
    name,
    watch: (sink) => {
      const ends = [settings.onChange(() => sink.add(loadKey))]
      watching = { sink, ends }
      handOver()
      return () => {
        for (const end of ends) end()
        watching = undefined
      }
    },
    reconcile: async (key, signal) => {
      if (rehearsal?.() !== undefined) return settled
      if (loaded !== undefined) return key === loadKey ? settled : loaded.reconcile(key, signal)
      loaded = await load(signal)
      handOver()
      return settled
    },
  }
}
