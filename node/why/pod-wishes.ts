// What a Pod asks for and its Node does not give: a feature that kernel or container runtime lack, or a new size. Pure.
import type { Pod } from '../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition } from '../objects/pods/lifecycle.ts'
import { broken, type Cause } from './answer.ts'

/** The kubelet ends what it says of a missing feature with the remedy, in a sentence of its own. */
const unsupported =
  /^(?:Failed to create pod sandbox: |Pod was rejected: )?(.* not supported) in this node: (.*)\. (.*)$/

/** What runtimes say of a volume whose file system cannot map the owners of files. */
const unmappable = /MOUNT_ATTR_IDMAP|idmap|id-map/i

/** Why a Pod cannot start on its Node as that is. */
export function inabilityCauses({ spec, status }: Pod): readonly Cause[] {
  const states = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(
    ({ state, lastState }) =>
      state?.running === undefined ? [state?.waiting, state?.terminated, lastState?.terminated] : [],
  )
  const messages = [status, ...states].flatMap((each) => each?.message ?? [])
  const [, what, cause, remedy] =
    messages.map((message) => unsupported.exec(message)).find((found) => found !== null) ?? []
  if (what !== undefined) return [broken(`${what} on its Node ${spec?.nodeName}: ${cause}`, remedy)]
  const said = spec?.hostUsers === false ? messages.find((message) => unmappable.test(message)) : undefined
  if (said === undefined) return []
  return [
    broken(
      `One of its volumes cannot be used in a user namespace: ${said}`,
      'NFS and some other file systems cannot: use another kind of volume, or leave out hostUsers: false.',
    ),
  ]
}

/** Why a Pod does not have the size that its spec says. It runs on with the old one, so these are notes. */
export function resizeNotes(pod: Pod): readonly Cause[] {
  if (isPodTerminal(pod)) return []
  const note = (what: string, remedy: string): Cause => ({ level: 'note', what, remedy })
  const [pending, inProgress] = [podCondition(pod, 'PodResizePending'), podCondition(pod, 'PodResizeInProgress')]
  const notes: Cause[] = []
  if (pending?.reason === 'Infeasible') {
    notes.push(
      note(
        `Its Node is too small for the new size: ${pending.message}`,
        'Ask for less, or replace the Pod, so that it can go to a larger Node.',
      ),
    )
  } else if (pending !== undefined) {
    notes.push(
      note(
        `Its new size waits for room: ${pending.message}`,
        'It comes by itself when other Pods end or shrink. Or ask for less, or replace the Pod.',
      ),
    )
  }
  if (inProgress?.reason === 'Error') {
    const remedy =
      inProgress.message?.includes('below current usage') === true
        ? 'It is tried again, until the program uses less. Or raise the limit.'
        : 'It is tried again.'
    notes.push(note(`Its new size is not in force: ${inProgress.message}`, remedy))
  }
  return notes
}
