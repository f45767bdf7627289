// Which Services a change concerns: a Service itself, or those that select a Pod or selected it before. Shared by the two controllers
// that write endpoints down, which must see the same changes. Both sides are found by labels: to compare ten thousand Pods with a
// thousand Services takes the thread so long that the daemon counts as hung.
import type { Informer } from '../../client/informer.ts'
import { together } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import type { ApiObject } from '../../client/types.ts'
import type { Pod, Service } from '../../objects/generated/core-v1.ts'
import { containsLabels } from '../../objects/pods/label-match.ts'
import type { KeySink } from '../controller.ts'
import { candidates, selecting } from '../label-index.ts'
import { hasDerivedEndpoints } from '../../objects/services/pod-addresses.ts'

/** What is used of informers. */
export type Followed<T extends ApiObject> = Pick<Informer<T>, 'addIndex' | 'cache' | 'onChange'>

/** Adds the keys of Services that a change of a Service or Pod concerns. */
export function watchServicesAndPods(services: Followed<Service>, pods: Followed<Pod>, sink: KeySink): () => void {
  const addSelecting = (pod: Pod): void => {
    for (const service of selecting(services, ({ spec }) => spec?.selector, pod)) {
      if (hasDerivedEndpoints(service) && selectsPod(service, pod)) sink.add(keyOf(service))
    }
  }
  let isBegun = false
  const ends = together(
    services.onChange(({ object }) => sink.add(keyOf(object))),
    pods.onChange(({ object, previous }) => {
      // Of the Pods that are there already every Service has just been told.
      if (!isBegun) return
      addSelecting(object)
      if (previous !== undefined && previous.metadata.labels !== object.metadata.labels) addSelecting(previous)
    }),
  )
  isBegun = true
  return ends
}

/** The Pods that the Service selects. */
export function podsOfService(service: Service, pods: Followed<Pod>): readonly Pod[] {
  if (!hasDerivedEndpoints(service)) return []
  return candidates(pods, service, service.spec?.selector).filter((pod) => selectsPod(service, pod))
}

function selectsPod(service: Service, pod: Pod): boolean {
  return containsLabels(service.spec?.selector ?? {}, pod.metadata.labels)
}
