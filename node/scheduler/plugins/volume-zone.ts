// A volume that its labels place in a zone or region is reached from there only. Newer volumes say it in their node
// affinity.
// Source: Kubernetes reference, scheduling plugins, VolumeZone, with its words.
import type { Node, PersistentVolume } from '../../objects/generated/core-v1.ts'
import { claimKeysOf } from '../../objects/volumes/claims.ts'
import { type Plugin, reject } from '../types.ts'

/** Each label, with the name that it had before. */
const places: readonly (readonly string[])[] = [
  ['topology.kubernetes.io/zone', 'failure-domain.beta.kubernetes.io/zone'],
  ['topology.kubernetes.io/region', 'failure-domain.beta.kubernetes.io/region'],
]

/** A volume in several zones names them all in one label. */
const separator = '__'

const valueOf = ({ metadata }: Node | PersistentVolume, names: readonly string[]): string | undefined =>
  names.map((name) => metadata.labels?.[name]).find((value) => value !== undefined)

/** Whether the labels place it anywhere. */
const isPlaced = (object: Node | PersistentVolume): boolean => valueOf(object, places.flat()) !== undefined

const isWithin = (volume: PersistentVolume, node: Node): boolean =>
  places.every((names) => {
    const allowed = valueOf(volume, names)
    return allowed === undefined || allowed.split(separator).includes(valueOf(node, names) ?? '')
  })

export const volumeZone: Plugin = {
  name: 'VolumeZone',
  weight: 0,
  prepare: (pod, { volumes }) => {
    const placed = claimKeysOf(pod)
      .flatMap((key) => volumes.volume(volumes.claim(key)?.spec?.volumeName ?? '') ?? [])
      .filter(isPlaced)
    if (placed.length === 0) return {}
    // In a cluster without zones nobody labels Nodes.
    return {
      filter:
        () =>
        ({ node }) =>
          !isPlaced(node) || placed.every((volume) => isWithin(volume, node))
            ? undefined
            : reject('node(s) had no available volume zone', false),
    }
  },
}
