// Keeps Pods off cordoned nodes, unless they tolerate the taint that says so.
// Source: Kubernetes reference, scheduling plugins, NodeUnschedulable.
import { taintUnschedulable, tolerates } from '../../objects/pods/tolerations.ts'
import { type Plugin, reject } from '../types.ts'
import { rejectionTexts } from '../../objects/scheduling/rejections.ts'

export const nodeUnschedulable: Plugin = {
  name: 'NodeUnschedulable', weight: 0,
  prepare: (pod) => {
    const taint = { key: taintUnschedulable, effect: 'NoSchedule' }
    const isTolerated = (pod.spec?.tolerations ?? []).some((one) => tolerates(one, taint))
    const cordoned = reject(rejectionTexts.cordoned, false)
    return { filter: () => ({ node }) => (node.spec?.unschedulable === true && !isTolerated ? cordoned : undefined) }
  },
}
