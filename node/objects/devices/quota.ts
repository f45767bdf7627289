// What claims of devices use of a quota. The devices of a class are limited under a name of their own, and under the
// names of the extended resources that stand for the class, whichever way a Pod asks for them. Pure.
// Source: Kubernetes documentation, "Resource Quotas", quota for DRA resource claims.
import { numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../access.ts'
import type { DeviceClass, DeviceSubRequest, ResourceClaim } from '../generated/resource-v1.ts'
import type { JsonObject } from '../json.ts'
import { type Quantity, quantity } from '../quantity.ts'
import type { JsonOf } from '../typed-json.ts'
import { classResourcePrefix, extendedClaimAnnotation } from './claims.ts'
import { claimDevicesMost } from './limits.ts'

type Amounts = ReadonlyMap<string, Quantity>

/** The kind, as quotas name it. */
export const deviceClaimKind = { group: 'resource.k8s.io', resource: 'resourceclaims' } as const

/** Whether group and resource are those of claims of devices. */
export const isDeviceClaimKind = (group: string, resource: string): boolean =>
  group === deviceClaimKind.group && resource === deviceClaimKind.resource

const classSuffix = '.deviceclass.resource.k8s.io/devices'

/** Whether a quota's name is that of the devices of a class. */
export const isClassLimit = (name: string): boolean => name.endsWith(classSuffix)

/** Those of them that are in claims for extended resources. No quota can have this name. */
const extendedName = (className: string): string => `extended ${className}`

const isExtended = (claim: JsonOf<ResourceClaim>): boolean =>
  stringIn(claim, 'metadata', 'annotations', extendedClaimAnnotation) === 'true'

/** The claim without what no quota looks at. */
export const deviceClaimOutline = (claim: JsonOf<ResourceClaim>): JsonObject => ({
  metadata: { annotations: isExtended(claim) ? { [extendedClaimAnnotation]: 'true' } : {} },
  spec: { devices: { requests: objectsIn(claim, 'spec', 'devices', 'requests') } },
})

const mostOf = (wanted: JsonOf<Pick<DeviceSubRequest, 'allocationMode' | 'count'>>): number =>
  stringIn(wanted, 'allocationMode') === 'All' ? claimDevicesMost : (numberIn(wanted, 'count') ?? 0)

/** The most devices of each class that the claim can come to have. */
export function* deviceClaimUsage(claim: JsonOf<ResourceClaim>): Iterable<readonly [string, Quantity]> {
  const counts = new Map<string, bigint>()
  for (const request of objectsIn(claim, 'spec', 'devices', 'requests')) {
    const alternatives = objectsIn(request, 'firstAvailable')
    const byClass = Map.groupBy(alternatives.length > 0 ? alternatives : [objectIn(request, 'exactly')], (wanted) =>
      stringIn(wanted, 'deviceClassName'),
    )
    for (const [className, own] of byClass)
      counts.set(className, (counts.get(className) ?? 0n) + BigInt(Math.max(...own.map(mostOf))))
  }
  for (const [className, count] of counts) {
    yield [`${className}${classSuffix}`, quantity(String(count))]
    if (isExtended(claim)) yield [extendedName(className), quantity(String(count))]
  }
}

/**
 * Whether the quota has a limit that may be one of devices in claims too. Scopes are about Pods, so a quota with some
 * counts no claims.
 */
export function mayLimitClaims(quota: JsonObject): boolean {
  const isScoped =
    stringsIn(quota, 'spec', 'scopes').length + objectsIn(quota, 'spec', 'scopeSelector', 'matchExpressions').length > 0
  return (
    !isScoped &&
    Object.keys(objectIn(quota, 'spec', 'hard')).some((name) => name.startsWith('requests.') && name.includes('/'))
  )
}

/** The names under which quotas count Pods that ask for devices of the class as an extended resource. */
function resourceNamesOf(deviceClass: JsonOf<DeviceClass>): readonly string[] {
  const names = [
    `${classResourcePrefix}${stringIn(deviceClass, 'metadata', 'name')}`,
    stringIn(deviceClass, 'spec', 'extendedResourceName'),
  ]
  return names.filter((name) => name !== '').map((name) => `requests.${name}`)
}

/**
 * What the Pods and the claims of a namespace use together, with the devices of claims under the names of extended
 * resources too. A Pod counts from its creation on, so the claim that the scheduler makes for it later counts only as
 * far as it is more than Pods have asked for.
 */
export function withClaimedDevices(used: Amounts, classes: Iterable<JsonOf<DeviceClass>>): Amounts {
  const nanosOf = (name: string): bigint => used.get(name)?.nanos ?? 0n
  const byName = new Map<string, { claimed: bigint; extended: bigint }>()
  for (const deviceClass of classes) {
    const className = stringIn(deviceClass, 'metadata', 'name')
    for (const name of resourceNamesOf(deviceClass)) {
      const { claimed = 0n, extended = 0n } = byName.get(name) ?? {}
      byName.set(name, {
        claimed: claimed + nanosOf(`${className}${classSuffix}`),
        extended: extended + nanosOf(extendedName(className)),
      })
    }
  }
  const all = new Map(used)
  for (const [name, { claimed, extended }] of byName) {
    const ofPods = nanosOf(name)
    all.set(name, { nanos: ofPods + claimed - (extended < ofPods ? extended : ofPods), format: 'DecimalSI' })
  }
  return all
}
