// One decision: filter the nodes until enough are left, score those, choose. Pure but for the chance that samples and breaks ties.
// When no node is left it says why, in the words of the reference scheduler, because people and tools read them.
import type { Random } from '../../protocol/base/random.ts'
import { type ExceptionSite, reportException, withoutFailing } from '../base/exceptions.ts'
import type { Pod } from '../objects/generated/core-v1.ts'
import { comparedNodesMost } from './limits.ts'
import { shuffled } from './sample.ts'
import type { ClusterState, Look, NodeState, Plugin, Rejection, Surroundings, Verdict } from './types.ts'

export type Decision =
  | { readonly kind: 'node'; readonly name: string }
  /**
   * `why` is the message without what it says of preemption; on the preemptible nodes fewer Pods could help. One that was refused was not
   * compared with any node: what it needs is not there yet.
   */
  | { readonly kind: 'unschedulable'; readonly message: string; readonly why: string; readonly preemptible: readonly NodeState[]; readonly isRefused?: true }

/** A plugin that has read the Pod. */
export interface Prepared {
  readonly plugin: Plugin
  readonly verdict: Verdict
}

interface Explanation {
  readonly message: string
  readonly why: string
}

const noNodes = 'no nodes available to schedule pods'

/** Chooses a node for the Pod. */
export function decide(pod: Pod, cluster: ClusterState, plugins: readonly Plugin[], random: Random): Decision {
  if (cluster.nodes.length === 0) return { kind: 'unschedulable', message: noNodes, why: noNodes, preemptible: [] }
  const prepared = prepare(pod, cluster, plugins)
  const refusal = prepared.find(({ verdict }) => verdict.refusal !== undefined)?.verdict.refusal
  if (refusal !== undefined) return { kind: 'unschedulable', ...explainRefusal(pod, cluster.nodes.length, refusal), preemptible: [], isRefused: true }
  const reject = rejections(prepared, cluster.nodes)
  // Room was made for it there, or somebody counts on it going there.
  const nominatedName = pod.status?.nominatedNodeName
  const nominated = nominatedName === undefined ? undefined : cluster.nodes.find(({ node }) => node.metadata.name === nominatedName)
  if (nominated !== undefined && reject(nominated) === undefined) return { kind: 'node', name: nominated.node.metadata.name ?? '' }
  const feasible: NodeState[] = []
  const rejected: { readonly node: NodeState; readonly rejection: Rejection }[] = []
  const isSampled = cluster.nodes.length > comparedNodesMost && !prepared.some(({ verdict }) => verdict.hasFavourites === true)
  for (const node of isSampled ? shuffled(cluster.nodes, random) : cluster.nodes) {
    const rejection = reject(node)
    if (rejection?.isFatal === true) {
      const explanation = explainRefusal(pod, cluster.nodes.length, rejection.reasons.join(', '))
      return { kind: 'unschedulable', ...explanation, preemptible: [] }
    }
    if (rejection === undefined) feasible.push(node)
    else rejected.push({ node, rejection })
    if (isSampled && feasible.length === comparedNodesMost) break
  }
  if (feasible.length === 0) {
    return {
      kind: 'unschedulable',
      ...explain(pod, cluster.nodes.length, rejected.map((one) => one.rejection)),
      preemptible: rejected.filter((one) => one.rejection.preemptionHelps).map((one) => one.node),
    }
  }
  const candidates = shortlisted(feasible, prepared, cluster.nodes)
  const best = withHighest(candidates, totalsOf(candidates, prepared, cluster.nodes, isSampled))
  return { kind: 'node', name: random.pick(best).node.metadata.name ?? '' }
}

function withHighest(candidates: readonly NodeState[], totals: readonly number[]): readonly NodeState[] {
  const highest = Math.max(...totals)
  return candidates.filter((_, number) => totals[number] === highest)
}

/** The feasible nodes that the plugins' shortlists keep, of those that best meet what users have asked for. */
function shortlisted(
  feasible: readonly NodeState[], prepared: readonly Prepared[], nodes: readonly NodeState[],
): readonly NodeState[] {
  const shortlists = prepared.flatMap(({ verdict }) => verdict.shortlist ?? [])
  if (shortlists.length === 0) return feasible
  const explicit = prepared.filter(({ verdict }) => verdict.isExplicit === true)
  const wanted = withHighest(feasible, totalsOf(feasible, explicit, nodes, false))
  return shortlists.reduce((left, shortlist) => shortlist(left, nodes), wanted)
}

/** Lets every plugin read the Pod: once for a decision, and once more to find out who must make room for it. */
export const prepare = (pod: Pod, surroundings: Surroundings, plugins: readonly Plugin[]): readonly Prepared[] =>
  plugins.map((plugin) => ({ plugin, verdict: plugin.prepare(pod, surroundings) }))

const faulty: Rejection = { reasons: ['node(s) caused an internal error in the scheduler'], preemptionHelps: false }
const siteOf = ({ node }: NodeState): ExceptionSite => ({ loop: 'scheduler', object: node })

/** A plugin's answers. A node on which it throws gets `fallback`, and the others are judged without that node. */
function isolatedLook<T>(look: Look<T>, nodes: readonly NodeState[], fallback: T): (node: NodeState) => T {
  const { result: answer, failed } = withoutFailing(nodes, look, siteOf)
  return (node) => {
    try {
      return failed.has(node) ? fallback : answer(node)
    } catch (error) {
      reportException(siteOf(node), error)
      return fallback
    }
  }
}

/** Why the Pod cannot go to a node, while the nodes are these: the first plugin that rejects it words the reason. */
export function rejections(prepared: readonly Prepared[], nodes: readonly NodeState[]): (node: NodeState) => Rejection | undefined {
  const filters = prepared.flatMap(({ verdict }) =>
    (verdict.filter === undefined ? [] : isolatedLook(verdict.filter, nodes, faulty)))
  return (node) => {
    for (const filter of filters) {
      const rejection = filter(node)
      if (rejection !== undefined) return rejection
    }
    return undefined
  }
}

/** The points of each feasible node. */
function totalsOf(feasible: readonly NodeState[], prepared: readonly Prepared[], nodes: readonly NodeState[], isSample: boolean): readonly number[] {
  const totals = feasible.map(() => 0)
  for (const { plugin, verdict } of prepared) {
    const { score: scoring } = verdict
    if (scoring === undefined) continue
    const sampleOf = (some: readonly NodeState[]): readonly NodeState[] =>
      (some === nodes ? feasible : feasible.filter((node) => some.includes(node)))
    const score = isolatedLook((some) => scoring(some, isSample ? sampleOf(some) : undefined), nodes, 0)
    scaled(feasible.map((node) => score(node)), verdict.scale ?? 'plain').forEach((points, number) => {
      totals[number] = (totals[number] ?? 0) + points * plugin.weight
    })
  }
  return totals
}

/** Scores between 0 and 100, in whole points so that small differences do not decide. */
function scaled(raw: readonly number[], scale: 'plain' | 'highestBest' | 'lowestBest'): readonly number[] {
  if (scale === 'plain') return raw.map((points) => Math.floor(points))
  const most = Math.max(...raw, 0)
  const least = Math.min(...raw, 0)
  if (most === least) return raw.map(() => (scale === 'lowestBest' ? 100 : 0))
  return raw.map((points) => {
    const part = Math.floor((100 * (points - least)) / (most - least))
    return scale === 'lowestBest' ? 100 - part : part
  })
}

/** `0/3 nodes are available: 1 node(s) were unschedulable, 2 Insufficient cpu. preemption: …` */
function explain(pod: Pod, nodes: number, rejections: readonly Rejection[]): Explanation {
  const head = `0/${nodes} nodes are available`
  const why = `${head}: ${counted(rejections.flatMap((one) => one.reasons))}.`
  return { why, message: `${why} preemption: ${explainPreemption(pod, head, rejections)}` }
}

/** `0/3 nodes are available: persistentvolumeclaim "data" not found. preemption: …` */
function explainRefusal(pod: Pod, nodes: number, refusal: string): Explanation {
  const rejections = Array.from({ length: nodes }, () => ({ reasons: [refusal], preemptionHelps: false }))
  const head = `0/${nodes} nodes are available`
  const why = `${head}: ${refusal}.`
  return { why, message: `${why} preemption: ${explainPreemption(pod, head, rejections)}` }
}

function explainPreemption(pod: Pod, head: string, rejections: readonly Rejection[]): string {
  if (pod.spec?.preemptionPolicy === 'Never') return 'not eligible due to preemptionPolicy=Never.'
  const texts = rejections.map((one) => (one.preemptionHelps ? 'No preemption victims found for incoming pod' : 'Preemption is not helpful for scheduling'))
  return `${head}: ${counted(texts)}.`
}

function counted(texts: readonly string[]): string {
  const counts = new Map<string, number>()
  for (const text of texts) counts.set(text, (counts.get(text) ?? 0) + 1)
  return [...counts].map(([text, count]) => `${count} ${text}`).sort().join(', ')
}
