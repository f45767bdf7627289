// Which fields of stored objects can be null. Go writes null for an unset list, map, time or pointer that lacks
// `omitempty`, and so does node/objects/decode.ts. odd-objects.test.ts holds the API to the resulting types.

/** The schema calls these required, but the API accepts objects without them, as Kubernetes does. */
const notEnforced: ReadonlySet<string> = new Set([
  'CSINodeSpec.drivers',
  'Condition.lastTransitionTime',
  'Event.eventTime',
  'EventSeries.lastObservedTime',
  'LimitRangeSpec.limits',
  'PodFailurePolicy.rules',
  'ScaleIOPersistentVolumeSource.secretRef',
  'ScaleIOVolumeSource.secretRef',
])

/** Whether the zero value of a type of the field table is written as null. */
export const hasNullZero = (type: string): boolean => /^(array-of |map-of |Time$|MicroTime$)/.test(type)

/** Whether a field, named like `ContainerImage.names`, can be null in an object that the API has accepted. */
export function canBeNull(name: string, field: { type: string; zero: string; isRequired: boolean }): boolean {
  const { type, zero, isRequired } = field
  const isUnsetNull = zero === 'null' || (zero === 'written' && (type === 'bytes' || hasNullZero(type)))
  return isUnsetNull && (!isRequired || notEnforced.has(name))
}
