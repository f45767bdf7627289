// The state as a guest sees it (guest-view.ts). Whatever a verb makes of it, be it a list, a table, a selector, a patch
// or a refusal, can tell no more than this. The view of a stored object is made once for all guests; who is none pays
// nothing.
import { shownState } from '../../store/shown-state.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { guestViewOf, isPartlySeen } from './guest-view.ts'

/** A GuestView, as it is stored. */
interface StoredView {
  readonly node: string | undefined
  readonly others: StoredValue | undefined
}

const known = new WeakMap<StoredValue, StoredView>()

/** The state as the guest with this Node sees it. */
export const stateFor = (node: string, store: StateReader): StateReader =>
  shownState(store, {
    touches: isPartlySeen,
    see: (stored) => {
      const view = viewOf(stored)
      return view === undefined || view.node === node ? stored : view.others
    },
    hides: true,
  })

/** Undefined for kinds of which guests see all. */
function viewOf(stored: StoredValue): StoredView | undefined {
  const found = known.get(stored)
  if (found !== undefined) return found
  const view = guestViewOf(stored)
  if (view === undefined) return undefined
  const made = {
    node: view.node,
    others: view.others === undefined ? undefined : { ...stored, value: Buffer.from(JSON.stringify(view.others)) },
  }
  known.set(stored, made)
  return made
}
