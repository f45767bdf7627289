// Taints keep Pods off that do not tolerate them; taints that only ask (PreferNoSchedule) cost points.
// Source: Kubernetes concepts, Taints and Tolerations.
import type { Taint } from '../../objects/generated/core-v1.ts'
import { hasHealthyNode } from '../../objects/nodes/confinement.ts'
import { taintUnhealthy } from '../../objects/nodes/health.ts'
import { tolerates, untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { type Plugin, reject } from '../types.ts'
import { rejectionText } from '../../objects/scheduling/rejections.ts'

export const taintToleration: Plugin = {
  name: 'TaintToleration', weight: 3,
  prepare: (pod, { volumes }) => ({
    filter: (nodes) => {
      let hasAlternative: boolean | undefined
      // A Pod that can run only on an unhealthy node, as for its volume, is better off there than nowhere.
      const counts = ({ key }: Taint): boolean =>
        key !== taintUnhealthy || (hasAlternative ??= hasHealthyNode(pod, nodes.map(({ node }) => node), volumes))
      return ({ node }) => {
        const taint = untoleratedTaint(pod, node.spec?.taints?.filter(counts), ['NoSchedule', 'NoExecute'])
        return taint && reject(rejectionText({ kind: 'taint', key: taint.key, value: taint.value ?? '' }), false)
      }
    },
    score: () => ({ node }) => (node.spec?.taints ?? [])
      .filter((taint) => taint.effect === 'PreferNoSchedule' && !(pod.spec?.tolerations ?? []).some((one) => tolerates(one, taint))).length,
    scale: 'lowestBest',
    isExplicit: true,
  }),
}
