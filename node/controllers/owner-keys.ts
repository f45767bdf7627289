// Which owners a change of a child is a matter of: its controller, or, for an orphan, whoever might adopt it. Controllers of
// owners watch their children by this. It decides nothing about adoption; the claim does.
import type { Informer } from '../client/informer.ts'
import { keyOf } from '../client/object-cache.ts'
import type { ApiObject } from '../client/types.ts'
import type { LabelSelector } from '../objects/generated/meta-v1.ts'
import { selects } from '../objects/pods/label-match.ts'
import { controllerOf } from '../objects/pods/owners.ts'
import type { KeySink } from './controller.ts'
import { selecting } from './label-index.ts'

/** An owner that chooses its children by labels. */
export type Selecting = ApiObject & { readonly spec?: { readonly selector?: LabelSelector | undefined } | undefined }

/** Finds the owners that may select an orphan, and perhaps others. */
export type Owners<Owner> = (orphan: ApiObject) => readonly Owner[]

/** Finds them among the objects of an informer. */
export const ownersIn = <Owner extends Selecting>(informer: Informer<Owner>): Owners<Owner> =>
  (orphan) => selecting(informer, ({ spec }) => spec?.selector?.matchLabels, orphan)

/** Keys of the owners of `kind` that a child belongs to or, as an orphan, might. `fits` is what an owner asks for besides labels. */
export function ownerKeys<Owner extends Selecting, Child extends ApiObject>(
  kind: string, owners: Owners<Owner>, child: Child, fits: (owner: Owner, child: Child) => boolean = () => true,
): readonly string[] {
  const { namespace, labels } = child.metadata
  const controller = controllerOf(child.metadata)
  if (controller !== undefined) return controller.kind === kind ? [`${namespace}/${controller.name}`] : []
  return owners(child).filter((owner) => selects(owner.spec?.selector, labels) && fits(owner, child)).map(keyOf)
}

/**
 * Adds the owners of each child that changes: those of now, and those of before, who must see that it is theirs no more. `waitMs` says how
 * long an update can wait for an owner.
 */
export function watchChildren<Child extends ApiObject>(
  children: Informer<Child>, sink: KeySink, ownersOf: (child: Child) => readonly string[], waitMs: (key: string, before: Child, after: Child) => number = () => 0,
): () => void {
  return children.onChange(({ kind, object, previous }) => {
    const add = (key: string): void => {
      const afterMs = kind === 'updated' ? waitMs(key, previous, object) : 0
      if (afterMs > 0) sink.addAfter(key, afterMs)
      else sink.add(key)
    }
    ownersOf(object).forEach(add)
    if (previous !== undefined && previous !== object) ownersOf(previous).forEach(add)
  })
}
