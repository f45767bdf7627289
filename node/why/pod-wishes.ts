// What a Pod asks for and its Node does not give: a feature that kernel or container runtime lack, or a new size. Pure.
import { broken, note, quoting } from '../base/findings/finding.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { isPodTerminal, podCondition } from '../objects/pods/lifecycle.ts'
import type { Cause } from './answer.ts'

/** Kubernetes' words for a missing feature. */
const unsupported = 'not supported in this node: '

/** What runtimes say of a volume whose file system cannot map the owners of files. */
const unmappable = /MOUNT_ATTR_IDMAP|idmap|id-map/i

/** Why a Pod cannot start on its Node as that is. */
export function inabilityCauses({ spec, status }: Pod): readonly Cause[] {
  const states = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])].flatMap(
    ({ state, lastState }) =>
      state?.running === undefined ? [state?.waiting, state?.terminated, lastState?.terminated] : [],
  )
  const messages = [status, ...states].flatMap((each) => each?.message ?? [])
  const lack = messages.find((message) => message.includes(unsupported))
  if (lack !== undefined) {
    const advice = 'Enable the feature on that Node, or run the Pod on a Node that has it.'
    return [quoting(broken('feature-unsupported', `Its Node ${spec?.nodeName} lacks a feature`, advice), lack)]
  }
  const said = spec?.hostUsers === false ? messages.find((message) => unmappable.test(message)) : undefined
  if (said === undefined) return []
  const remedy = 'NFS and some other file systems cannot: use another kind of volume, or leave out hostUsers: false.'
  return [quoting(broken('feature-unsupported', 'One of its volumes cannot be used in a user namespace', remedy), said)]
}

/** Why a Pod does not have the size that its spec says. It runs on with the old one, so these are notes. */
export function resizeNotes(pod: Pod): readonly Cause[] {
  if (isPodTerminal(pod)) return []
  const [pending, inProgress] = [podCondition(pod, 'PodResizePending'), podCondition(pod, 'PodResizeInProgress')]
  const notes: Cause[] = []
  if (pending?.reason === 'Infeasible') {
    notes.push(
      note(
        'resize-failed',
        `Its Node is too small for the new size: ${pending.message}`,
        'Request less, or replace the Pod, so that it can go to a larger Node.',
      ),
    )
  } else if (pending !== undefined) {
    notes.push(
      note(
        'resize-pending',
        `Its new size waits for free resources: ${pending.message}`,
        'It is applied when other Pods end or shrink. Or request less, or replace the Pod.',
      ),
    )
  }
  if (inProgress?.reason === 'Error') {
    const remedy =
      inProgress.message?.includes('below current usage') === true
        ? 'It is retried until the program uses less. Or raise the limit.'
        : 'It is retried.'
    notes.push(note('resize-failed', `Its new size is not applied: ${inProgress.message}`, remedy))
  }
  return notes
}
