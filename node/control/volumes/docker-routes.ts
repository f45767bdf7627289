// Asks the kubelets about the data that Docker keeps on their nodes.
import { messageOf } from '../../base/errors.ts'
import { otherPeerFailed } from '../../kubelet/remote/errors.ts'
import { callKubelet } from '../../kubelet/remote/other-kubelets.ts'
import type { NodeSurvey } from '../../objects/docker/survey.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { isGuestNode } from '../../objects/guest-nodes.ts'
import type { ClusterAccess } from '../cluster-access.ts'
import type { ControlRoutes } from '../control-server.ts'
import { handling } from '../handlers.ts'
import { volumeSendTimeoutMs } from '../limits.ts'

/** A node that takes longer is reported as not checked. */
const surveyTimeoutMs = 20_000

const isReady = ({ status }: Node): boolean =>
  status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true

/** The handlers of `dockerRoutes`. */
export function dockerHandlers(access: Pick<ClusterAccess, 'endpoint' | 'nodes'>): ControlRoutes {
  async function ask<Answer>(peer: string, query: Record<string, string>, timeoutMs: number): Promise<Answer> {
    const at = access.endpoint(peer)
    if (at === undefined) throw otherPeerFailed.make({ peer, reason: 'its address is not known' })
    const path = `/shoal/docker?${new URLSearchParams(query).toString()}`
    return JSON.parse(await callKubelet(peer, at, { method: 'GET', path, timeoutMs }))
  }

  async function surveyOf(node: Node, project: string): Promise<NodeSurvey> {
    const who = { node: node.metadata.name ?? '', isGuest: isGuestNode(node) }
    if (!isReady(node)) return { ...who, failure: 'it is not ready' }
    try {
      return { ...who, survey: await ask(who.node, { project }, surveyTimeoutMs) }
    } catch (error) {
      return { ...who, failure: otherPeerFailed.is(error) ? error.details.reason : messageOf(error) }
    }
  }

  return handling({
    dockerSurvey: ({ query }) => Promise.all(access.nodes().map((node) => surveyOf(node, query.project))),
    dockerFolder: ({ query }) => ask(query.node, { folder: query.folder }, volumeSendTimeoutMs),
  })
}
