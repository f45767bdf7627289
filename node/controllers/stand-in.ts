// Stands in for a controller until it is needed, and then loads it. A cluster that does not use the feature pays for a
// watch, and for none of its code.
import { type Controller, type KeySink, settled } from './controller.ts'

const loadKey = 'load'

/** `watchForNeed` returns the function that ends its watch. `load` resolves once the informers have synced. */
export function standIn(
  name: string,
  watchForNeed: (onNeed: () => void) => () => void,
  load: (signal: AbortSignal) => Promise<Controller | undefined>,
): Controller {
  let loaded: Controller | undefined
  let watching: { readonly sink: KeySink; readonly end: () => void } | undefined

  function watch(sink: KeySink): void {
    watching?.end()
    watching = { sink, end: loaded?.watch(sink) ?? watchForNeed(() => sink.add(loadKey)) }
  }

  return {
    name,
    watch: (sink) => {
      watch(sink)
      return () => {
        watching?.end()
        watching = undefined
      }
    },
    reconcile: async (key, signal) => {
      if (loaded !== undefined) return key === loadKey ? settled : loaded.reconcile(key, signal)
      loaded = await load(signal)
      if (loaded !== undefined && watching !== undefined) watch(watching.sink)
      return settled
    },
  }
}
