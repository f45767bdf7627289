// Keeps the status of quotas: what their namespaces use. Nothing depends on it but people; the API counts for itself with each write.
import type { WorkResult } from '../../base/work-queue.ts'
import { isNotFound } from '../../client/errors.ts'
import type { Informer } from '../../client/informer.ts'
import { keyOf } from '../../client/object-cache.ts'
import { deviceClasses, resourceQuotas } from '../../client/resource-types.ts'
import type { ApiObject } from '../../client/types.ts'
import { objectIn } from '../../objects/access.ts'
import { mayLimitClaims } from '../../objects/devices/quota.ts'
import { isObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { sameJson } from '../../objects/pods/fnv.ts'
import { Footprints } from '../../objects/footprints.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../controller.ts'
import { patchStatus } from '../writing.ts'
import { isSameUse, kindsOf, planUsage } from './plan.ts'

/** Objects that change within this time are counted together. */
const afterChangeMs = 200
/** How often a quota is counted while one of its kinds is not served, or its objects are not known yet. */
const missingEveryMs = 5_000
/** How often it is counted otherwise, though nothing has changed: a kind may be served in another version by then. */
const countEveryMs = 120_000
/** Kinds younger than this are found at the next count. */
const catalogFreshForMs = 30_000

/** The controller of quotas. Keys are theirs. */
export function resourceQuotaController({ client, informers, catalog }: ControllerDeps): Controller {
  const quotas = informers.of(resourceQuotas)
  const footprints = new Footprints<ApiObject>()
  /** The informers of kinds that a quota has named, and how to stop listening to each. */
  const followed = new Map<Informer<ApiObject>, () => void>()
  let sink: KeySink | undefined

  const follow = (informer: Informer<ApiObject>): void => {
    if (sink === undefined || followed.has(informer)) return
    followed.set(informer, informer.onChange(({ object }) => {
      for (const quota of quotas.cache.inNamespace(object.metadata.namespace)) sink?.addAfter(keyOf(quota), afterChangeMs)
    }))
  }

  const reconcile = async (key: string): Promise<WorkResult> => {
    const served = await catalog.refresh(catalogFreshForMs)
    const quota = quotas.cache.get(key)
    if (quota === undefined) return settled
    const plain = asObject(quota)
    const kinds = kindsOf(plain)
    // A kind that nobody serves has no objects.
    const counted = kinds.flatMap(({ group, resource }) => served.find((one) => one.group === group && one.resource === resource && one.namespaced) ?? []).map((type) => informers.of(type))
    counted.forEach(follow)
    // A cluster that speaks an earlier release has no classes of devices.
    const hasClasses = served.some(({ group, resource }) => group === deviceClasses.group && resource === deviceClasses.resource)
    const classes = hasClasses && mayLimitClaims(plain) ? [informers.of(deviceClasses)] : []
    if (![...counted, ...classes].every((informer) => informer.hasSynced())) return { againAfterMs: missingEveryMs }
    const counts = counted.flatMap(({ type, cache }) => [...footprints.count(type.group, type.resource, cache.inNamespace(quota.metadata.namespace), asObject)])
    const status = planUsage(plain, counts, classes.flatMap(({ cache }) => cache.list().map(asObject)))
    try {
      if (!isSameUse(objectIn(plain, 'status'), status)) await patchStatus(client, quotas, quota, withoutOld(objectIn(plain, 'status'), status))
    } catch (error) {
      if (!isNotFound(error)) throw error
    }
    return { againAfterMs: counted.length < kinds.length ? missingEveryMs : countEveryMs }
  }

  const watch = (given: KeySink): (() => void) => {
    sink = given
    // Its own status is no reason to count again at once.
    const end = quotas.onChange(({ object, previous }) => given.addAfter(keyOf(object), sameJson(object.spec, previous?.spec) ? afterChangeMs : 0))
    return () => {
      sink = undefined
      for (const stop of [end, ...followed.values()]) stop()
      followed.clear()
    }
  }
  return { name: 'resource-quota', watch, reconcile }
}

/** What came as JSON, or would go as it. */
const asJson = (value: unknown): Json => (typeof value === 'object' ? value as Json : null)

function asObject(object: ApiObject): JsonObject {
  const plain = asJson(object)
  return isObject(plain) ? plain : {}
}

/** Limits that the quota no longer has go from the status. */
function withoutOld(before: JsonObject, status: { readonly hard: JsonObject; readonly used: JsonObject }): object {
  const nulls = (field: 'hard' | 'used'): object => Object.fromEntries(Object.keys(objectIn(before, field)).filter((name) => status[field][name] === undefined).map((name) => [name, null]))
  return { hard: { ...nulls('hard'), ...status.hard }, used: { ...nulls('used'), ...status.used } }
}
