// The words in which stories are written: templates, choices of Pods, and conditions to wait for.
import { events, pods, type ResourceType } from '../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../node/client/types.ts'
import type { Pod, PodSpec, PodTemplateSpec } from '../../../node/objects/generated/core-v1.ts'
import { isPodActive, isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import type { Condition } from './stage.ts'

export const labels = { app: 'web' }
export const selector = { matchLabels: labels }

/** Of a Pod that goes to the first Node, so that chance has no say. */
export function podSpec(image = 'one', more: Partial<PodSpec> = {}): PodSpec {
  return { containers: [{ name: 'main', image }], nodeSelector: { 'kubernetes.io/hostname': 'a' }, ...more }
}

export const template = (image = 'one', more: Partial<PodSpec> = {}): PodTemplateSpec => ({
  metadata: { labels },
  spec: podSpec(image, more),
})
export const pod = (name: string, more: Partial<PodSpec> = {}): Pod => ({
  metadata: { name, labels },
  spec: podSpec('one', more),
})

/** A patch that gives a workload another template. */
export const withImage = (image: string): object => ({
  spec: { template: { spec: { containers: [{ name: 'main', image }] } } },
})

const isStarting = (one: Pod): boolean => isPodActive(one) && !isPodReady(one)
const isEnding = (one: Pod): boolean => one.metadata.deletionTimestamp !== undefined

export const all = <T>(objects: readonly T[]): readonly T[] => objects
export const starting = (objects: readonly Pod[]): readonly Pod[] => objects.filter(isStarting)
export const active = (objects: readonly Pod[]): readonly Pod[] => objects.filter(isPodActive)
export const oneActive = (objects: readonly Pod[]): readonly Pod[] => active(objects).slice(0, 1)

/** So many Pods have a Node and are not ready yet, are ready, and are being deleted. What is not named is 0. */
export function podsAre(wanted: {
  readonly starting?: number
  readonly ready?: number
  readonly ending?: number
}): Condition {
  return (seen) => {
    const bound = seen(pods).filter((one) => one.spec?.nodeName !== undefined)
    const ready = active(bound).filter(isPodReady)
    return (
      starting(bound).length === (wanted.starting ?? 0) &&
      ready.length === (wanted.ready ?? 0) &&
      bound.filter(isEnding).length === (wanted.ending ?? 0)
    )
  }
}

/** There are so many of a kind. */
export function count<T extends ApiObject>(kind: ResourceType<T>, wanted: number): Condition {
  return (seen) => seen(kind).length === wanted
}

/** One of a kind is so. */
export function some<T extends ApiObject>(kind: ResourceType<T>, is: (object: T) => boolean): Condition {
  return (seen) => seen(kind).some(is)
}

interface WithConditions extends ApiObject {
  readonly status?:
    | { readonly conditions?: readonly { readonly type: string; readonly reason?: string | undefined }[] | undefined }
    | undefined
}

/** One of a kind has a condition of this type or reason. */
export function says<T extends WithConditions>(kind: ResourceType<T>, word: string): Condition {
  return some(kind, ({ status }) =>
    (status?.conditions ?? []).some(({ type, reason }) => type === word || reason === word),
  )
}

/** There is an event with this reason. */
export const told = (reason: string): Condition => some(events, (event) => event.reason === reason)
