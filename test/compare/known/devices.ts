// Known differences from the real server in dynamic resource allocation.
import type { KnownDifference } from './types.ts'

/** Of classes, claims, templates and slices of devices. */
export const ofDevices: readonly KnownDifference[] = [
  {
    because: 'newer',
    reason: 'A slice without devices leaves the field out.',
    id: /^ResourceSlice\//,
    sorts: ['object'],
    where: /^spec\.devices$|f:spec\.f:devices$/,
    real: /^(null|\{\})$/,
  },
  {
    because: 'newer',
    reason: 'Counters lie in slices of their own, which devices of the whole pool refer to, and have other limits.',
    id: /^ResourceSlice\/(\S+ \S+ spec\.(sharedCounters|devices\[0\]\.consumesCounters)|counters \S+ spec\.devices)/,
    sorts: ['accepted', 'refused', 'cause'],
    where: /^spec($|\.sharedCounters$|\.devices\[0\]($|\.consumesCounters))/,
  },
  {
    because: 'newer',
    reason: 'A device has up to 16 taints, and their effect may be None.',
    id: /^Resource(Slice|Claim|ClaimTemplate)\/.*(taints|tolerations)/,
    sorts: ['cause'],
    ours: /, "None"$|at most 16 items$/,
  },
  {
    because: 'newer',
    reason: 'The items of a list of a claim, a class or a slice are not checked if it has too many.',
    id: /^(DeviceClass|Resource(Slice|Claim|ClaimTemplate))\/.* = 33 items$/,
    sorts: ['cause'],
    where: /\[\d+\][^[]*$/,
  },
  {
    because: 'meant',
    reason: 'The step of a range of capacity must be above zero. The real server divides by it.',
    id: /^ResourceSlice\/.*validRange\.step = /,
    ours: /must be greater than zero/,
  },
  {
    because: 'unmended',
    reason: 'A message about a claim or a slice shows a list that was sent empty as null.',
    id: /^Resource(Slice|Claim|ClaimTemplate)\//,
    sorts: ['cause'],
    real: /(?<=[: ])\[\](?=[,:}])/,
    ours: /(?<=[: ])null(?=[,:}])/,
  },
]
