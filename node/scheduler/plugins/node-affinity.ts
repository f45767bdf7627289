// nodeSelector and node affinity: the required ones decide, the preferred ones give points.
// Source: Kubernetes concepts, Assigning Pods to Nodes.
import { allowsNode, nodePreference } from '../../objects/pods/node-match.ts'
import { type Plugin, reject } from '../types.ts'
import { rejectionTexts } from '../../objects/scheduling/rejections.ts'

export const nodeAffinity: Plugin = {
  name: 'NodeAffinity', weight: 2,
  prepare: (pod) => ({
    filter: () => ({ node }) => (allowsNode(pod, node) ? undefined : reject(rejectionTexts.nodeAffinity, false)),
    ...(pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution === undefined ? {} : {
      score: () => ({ node }) => nodePreference(pod, node),
      scale: 'highestBest' as const,
      isExplicit: true,
      hasFavourites: true,
    }),
  }),
}
