// What a guest sees of objects that are not its own: its network needs something of every Pod, and each volume lies on
// one machine. Kinds that are not listed here it reads whole or not at all, as node-authorizing.ts decides. Pure.
import type { Container, PersistentVolume, Pod } from '../../objects/generated/core-v1.ts'
import { homeOf } from '../../objects/volumes/matching.ts'

/** How an object looks to guests. */
export interface GuestView {
  /** The Node that it belongs to, which sees all of it. */
  readonly node: string | undefined
  /** What all other guests see; undefined for nothing. */
  readonly others: Pod | undefined
}

/** By where objects of the kind are stored, from their text. */
const views: ReadonlyMap<string, (text: string) => GuestView> = new Map([
  [
    '/registry/core/pods/',
    (text: string): GuestView => {
      const pod: Pod = JSON.parse(text)
      return { node: pod.spec?.nodeName, others: outlineOf(pod) }
    },
  ],
  [
    '/registry/core/persistentvolumes/',
    (text: string): GuestView => {
      const volume: PersistentVolume = JSON.parse(text)
      return { node: homeOf(volume), others: undefined }
    },
  ],
])

/** Whether there is anything under a prefix that does not look to guests as it is. */
export const isPartlySeen = (prefix: string): boolean =>
  [...views.keys()].some((place) => prefix.startsWith(place) || place.startsWith(prefix))

/** How a stored object looks to guests; undefined if all see it as it is. */
export function guestViewOf({
  key,
  value,
}: {
  readonly key: string
  readonly value: Uint8Array
}): GuestView | undefined {
  for (const [place, view] of views) if (key.startsWith(place)) return view(new TextDecoder().decode(value))
  return undefined
}

/**
 * What network policies ask of a Pod anywhere: whom their selectors mean, where it is reached, and the numbers of named
 * ports.
 */
function outlineOf({ metadata, spec, status }: Pod): Pod {
  const { name, namespace, uid, labels, deletionTimestamp } = metadata
  const { nodeName, hostNetwork, containers = [], initContainers } = spec ?? {}
  return {
    metadata: { name, namespace, uid, labels, deletionTimestamp },
    spec: { nodeName, hostNetwork, initContainers: initContainers?.map(portsOf), containers: containers.map(portsOf) },
    status: { phase: status?.phase, podIP: status?.podIP, podIPs: status?.podIPs },
  }
}

const portsOf = ({ name, ports }: Container): Container => ({
  name,
  ports: ports?.map(({ name: portName, containerPort, protocol }) => ({ name: portName, containerPort, protocol })),
})
