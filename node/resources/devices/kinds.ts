// The four kinds of dynamic resource allocation: slices say which devices there are, classes and claims which ones are
// wanted, and templates make a claim for each Pod. Their checks are loaded with the first write. Source: Kubernetes API
// reference, resource.k8s.io/v1.
import { timestamp } from '../../base/clock.ts'
import {
  has,
  isTrue,
  mapField,
  mapItems,
  objectIn,
  objectsIn,
  stringIn,
  withDefaults,
  withFields,
  withNumbers,
  withTexts,
} from '../../objects/access.ts'
import type {
  AllocatedDeviceStatus,
  DeviceRequestAllocationResult,
  DeviceSubRequest,
  ExactDeviceRequest,
  ResourceClaim,
  ResourceClaimSpec,
  ResourceSlice,
} from '../../objects/generated/resource-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { allocationRefused } from '../errors.ts'
import { defineKind, isDeleting } from '../kind.ts'
import { withLateChecks } from '../late-checks.ts'

type ClaimChecks = typeof import('./claim-checks.ts')
type SliceChecks = typeof import('./slice-checks.ts')

const loadClaimChecks = (): Promise<ClaimChecks> => import('./claim-checks.ts')

function withRequestDefaults(
  request: JsonOf<Pick<ExactDeviceRequest | DeviceSubRequest, 'allocationMode' | 'count' | 'tolerations'>>,
): JsonObject {
  const withMode = withTexts(request, { allocationMode: 'ExactCount' })
  const counted = stringIn(withMode, 'allocationMode') === 'ExactCount' ? withNumbers(withMode, { count: 1 }) : withMode
  return mapItems(counted, 'tolerations', (toleration) => withTexts(toleration, { operator: 'Equal' }))
}

const withSpecDefaults = (spec: JsonOf<ResourceClaimSpec>): JsonObject =>
  mapField(spec, 'devices', (devices) =>
    mapItems(devices, 'requests', (request) =>
      mapItems(mapField(request, 'exactly', withRequestDefaults), 'firstAvailable', withRequestDefaults),
    ),
  )

const withStatusDefaults = (claim: JsonOf<ResourceClaim>): JsonObject =>
  mapField(claim, 'status', (status) =>
    mapField(status, 'allocation', (allocation) =>
      mapField(allocation, 'devices', (devices) =>
        mapItems(devices, 'results', (result) =>
          mapItems(result, 'tolerations', (toleration) => withTexts(toleration, { operator: 'Equal' })),
        ),
      ),
    ),
  )

const resultsIn = (claim: JsonOf<ResourceClaim> | undefined): readonly JsonOf<DeviceRequestAllocationResult>[] =>
  objectsIn(claim, 'status', 'allocation', 'devices', 'results')

type Named = JsonOf<Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>>

const idOf = (named: Named): string =>
  [stringIn(named, 'driver'), stringIn(named, 'pool'), stringIn(named, 'device')].join('/')
const shareOf = (named: Named): string => `${idOf(named)} ${stringIn(named, 'shareID')}`

/** What drivers have said of devices goes when the claim gives them back. */
function withoutReleased(claim: JsonOf<ResourceClaim>, old: JsonOf<ResourceClaim> | undefined): JsonObject {
  const released = new Set(resultsIn(old).map(shareOf)).difference(new Set(resultsIn(claim).map(shareOf)))
  if (released.size === 0) return claim
  const kept = objectsIn(claim, 'status', 'devices').filter((device) => !released.has(shareOf(device)))
  return mapField(claim, 'status', (status) => withFields(status, { devices: kept.length === 0 ? undefined : kept }))
}

const isExclusive = (result: JsonOf<DeviceRequestAllocationResult>): boolean =>
  !isTrue(result, 'adminAccess') && !has(result, 'shareID')
const allocationKeyOf = (result: JsonOf<DeviceRequestAllocationResult>): string => `devices/${idOf(result)}`

/**
 * Two schedulers may choose the same device at the same moment: the one that writes second is refused, and chooses
 * another.
 */
function refuseTaken(
  claim: JsonOf<ResourceClaim>,
  old: JsonOf<ResourceClaim> | undefined,
  taken: (key: string) => boolean,
): JsonObject {
  if (has(old, 'status', 'allocation')) return claim
  for (const [at, result] of resultsIn(claim).entries()) {
    if (!isExclusive(result) || !taken(allocationKeyOf(result))) continue
    const field = `status.allocation.devices.results[${at}].device`
    throw allocationRefused.make({
      field,
      value: JSON.stringify(stringIn(result, 'device')),
      message: 'is already allocated to another claim',
    })
  }
  return claim
}

function stateCell(claim: JsonOf<ResourceClaim>): string {
  const deleted = isDeleting(claim) ? ['deleted'] : []
  if (!has(claim, 'status', 'allocation')) return deleted[0] ?? 'pending'
  const reserved = objectsIn(claim, 'status', 'reservedFor').length > 0 ? ['reserved'] : []
  return [...deleted, 'allocated', ...reserved].join(',')
}

/** A toleration's seconds count from the time at which a taint came. */
const withTaintTimes = (slice: JsonOf<ResourceSlice>, nowMs: number): JsonObject =>
  mapField(slice, 'spec', (spec) =>
    mapItems(spec, 'devices', (device) =>
      mapItems(device, 'taints', (taint) => withDefaults(taint, { timeAdded: timestamp(nowMs) })),
    ),
  )

export const deviceClasses = withLateChecks(
  (checks?: ClaimChecks) =>
    defineKind({
      key: 'resource.k8s.io/v1/deviceclasses',
      definition: 'io.k8s.api.resource.v1.DeviceClass',
      hasGeneration: true,
      validate: (errors, object) => checks?.validateClass(errors, object),
      cells: (object, nowMs) => [name(object), age(object, nowMs)],
    }),
  loadClaimChecks,
)

export const resourceClaims = withLateChecks(
  (checks?: ClaimChecks) =>
    defineKind({
      key: 'resource.k8s.io/v1/resourceclaims',
      definition: 'io.k8s.api.resource.v1.ResourceClaim',
      subresources: ['status'],
      defaults: (object) => withStatusDefaults(mapField(object, 'spec', withSpecDefaults)),
      prepare: withoutReleased,
      validate: (errors, object, old, { subresource }) => checks?.validateClaim(errors, object, old, subresource),
      allocations: (object) =>
        resultsIn(object)
          .filter(isExclusive)
          .map((result) => ({ key: allocationKeyOf(result) })),
      allocate: refuseTaken,
      cells: (object, nowMs) => [name(object), stateCell(object), age(object, nowMs)],
    }),
  loadClaimChecks,
)

export const resourceClaimTemplates = withLateChecks(
  (checks?: ClaimChecks) =>
    defineKind({
      key: 'resource.k8s.io/v1/resourceclaimtemplates',
      definition: 'io.k8s.api.resource.v1.ResourceClaimTemplate',
      defaults: (object) => mapField(object, 'spec', (spec) => mapField(spec, 'spec', withSpecDefaults)),
      validate: (errors, object, old) => checks?.validateTemplate(errors, object, old),
      cells: (object, nowMs) => [name(object), age(object, nowMs)],
    }),
  loadClaimChecks,
)

export const resourceSlices = withLateChecks(
  (checks?: SliceChecks) =>
    defineKind({
      key: 'resource.k8s.io/v1/resourceslices',
      definition: 'io.k8s.api.resource.v1.ResourceSlice',
      hasGeneration: true,
      hasNamespaceLabel: false,
      prepare: (object, _, { nowMs }) => withTaintTimes(object, nowMs),
      validate: (errors, object, old) => checks?.validateSlice(errors, object, old),
      selectable: (object) => ({
        'spec.nodeName': stringIn(object, 'spec', 'nodeName'),
        'spec.driver': stringIn(object, 'spec', 'driver'),
      }),
      cells: (object, nowMs) => {
        const spec = objectIn(object, 'spec')
        return [
          name(object),
          stringIn(spec, 'nodeName'),
          stringIn(spec, 'driver'),
          stringIn(spec, 'pool', 'name'),
          age(object, nowMs),
        ]
      },
    }),
  (): Promise<SliceChecks> => import('./slice-checks.ts'),
)
