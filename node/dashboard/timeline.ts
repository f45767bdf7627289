// The time line of failures and healing, made of events, of the Nodes' conditions and of Pods: each trouble of an object begins with its first warning and is healed
// when a later event says that it works again. A Node is one entry with the time that it was gone, and a Pod that was lost with it one
// with the time until its replacement was Ready. Pure; the names of reasons are those of the reference's components.
import { duration, eventMs } from './health.ts'
import type { Autoscaler, Condition, KubeEvent, Node, Pod } from './objects.ts'

export interface Episode {
  readonly key: string
  readonly kind: string
  readonly namespace: string
  readonly name: string
  readonly beginMs: number
  /** When it worked again; undefined while it does not. */
  readonly endMs: number | undefined
  readonly reason: string
  readonly message: string
  readonly healedBy: string
}

/** Reasons of ordinary events that tell of the end of a trouble. */
const healing = new Set(['Started', 'NodeReady', 'Scheduled', 'Pulled', 'SuccessfulCreate', 'Healthy', 'SuccessfulRescale', 'Killing', 'TaintManagerEviction'])
/** Ordinary events that tell of a trouble nevertheless. */
const failing = new Set(['NodeNotSchedulable', 'BackOff'])

const isTrouble = ({ type, reason = '' }: KubeEvent): boolean => type === 'Warning' || failing.has(reason)

/** A moment at which a Node was lost, or was back. */
interface Turn {
  readonly atMs: number
  readonly isReady: boolean
  readonly reason: string
  readonly message: string
}

/** What events and the condition Ready tell of one Node, in order of time. A folded event tells of its first time and of its last. */
function turnsOf({ metadata, status }: Node, told: readonly KubeEvent[]): readonly Turn[] {
  const turns = told.flatMap((event) => {
    const { reason = '', message = '', firstTimestamp } = event
    const lastMs = eventMs(event)
    const firstMs = firstTimestamp == null ? lastMs : Date.parse(firstTimestamp)
    return [...new Set([firstMs, lastMs])].map((atMs): Turn => ({ atMs, isReady: reason === 'NodeReady', reason, message }))
  })
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  if (ready !== undefined) turns.push({ atMs: Date.parse(ready.lastTransitionTime ?? metadata.creationTimestamp ?? ''), isReady: ready.status === 'True', reason: ready.reason ?? 'NotReady', message: ready.message ?? '' })
  return turns.sort((a, b) => a.atMs - b.atMs)
}

/**
 * Nodes that are not Ready, and those that were not and are back. That one was lost is told by the event `NodeNotReady`; that it is back by the event `NodeReady` or,
 * of the last time, by when its condition Ready turned. A Node counts as lost from when the cluster said so, which is some seconds after it fell silent.
 */
export function nodeEpisodes(nodes: readonly Node[], events: readonly KubeEvent[]): readonly Episode[] {
  const told = Map.groupBy(events.filter(({ involvedObject, reason }) => involvedObject.kind === 'Node' && (reason === 'NodeNotReady' || reason === 'NodeReady')), ({ involvedObject }) => involvedObject.name)
  return nodes.flatMap((node) => {
    const { name, uid } = node.metadata
    const found: Episode[] = []
    let lost: Turn | undefined
    const add = (begin: Turn, end: Turn | undefined): void => {
      const message = end === undefined ? begin.message : `${name} was gone for ${duration(end.atMs - begin.atMs)}`
      found.push({ key: `Node/${uid}/${begin.atMs}`, kind: 'Node', namespace: '', name, beginMs: begin.atMs, endMs: end?.atMs, reason: begin.reason, message, healedBy: end?.reason ?? '' })
    }
    const turns = turnsOf(node, told.get(name) ?? [])
    for (const turn of turns) {
      if (!turn.isReady) lost ??= turn
      else if (lost !== undefined) {
        add(lost, turn)
        lost = undefined
      }
    }
    // A Node that is Ready is back, also when the clock that dated its loss is ahead of its own.
    const isBack = node.status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true
    const back = isBack ? turns.findLast(({ isReady }) => isReady) : undefined
    if (lost !== undefined) add(lost, back === undefined ? undefined : { ...back, atMs: lost.atMs })
    return found
  })
}

/** A Pod that is made later than this after another was lost is not there in its place. */
const replacedWithinMs = 300_000

/** Name of the owner as Pods carry it in theirs: `web-7d4b9` of `web-7d4b9-x2x4v`. */
const ownerIn = (podName: string): string => podName.slice(0, Math.max(0, podName.lastIndexOf('-')))

/**
 * Pods that were given up with their Node, each with the Pod that its owner made in its place: the trouble lasts until that one is Ready. Of a Pod that nobody
 * replaced, or whose replacement is gone as well, nothing is told.
 */
export function replacementEpisodes(pods: readonly Pod[], events: readonly KubeEvent[]): readonly Episode[] {
  const evictions = events.filter(({ involvedObject, reason }) => involvedObject.kind === 'Pod' && reason === 'TaintManagerEviction').sort((a, b) => eventMs(b) - eventMs(a))
  if (evictions.length === 0) return []
  const owned = Map.groupBy(pods, ({ metadata }) => `${metadata.namespace ?? ''}/${metadata.ownerReferences?.find(({ controller }) => controller === true)?.name ?? ''}`)
  const taken = new Set<string>()
  // The newest first: a replacement that was lost in its turn has a replacement of its own.
  return evictions.flatMap((event) => {
    const { namespace = '', name = '', uid } = event.involvedObject
    const beginMs = eventMs(event)
    const isInItsPlace = ({ metadata }: Pod): boolean => {
      const afterMs = Date.parse(metadata.creationTimestamp ?? '') - beginMs
      // Pods of a StatefulSet keep their names, those of others never do.
      const isNameRight = metadata.ownerReferences?.some(({ kind }) => kind === 'StatefulSet') !== true || metadata.name === name
      return isNameRight && metadata.uid !== uid && !taken.has(metadata.uid) && afterMs >= 0 && afterMs <= replacedWithinMs
    }
    const candidates = (owned.get(`${namespace}/${ownerIn(name)}`) ?? []).filter(isInItsPlace)
    const next = candidates.sort((a, b) => Date.parse(a.metadata.creationTimestamp ?? '') - Date.parse(b.metadata.creationTimestamp ?? ''))[0]
    if (next === undefined) return []
    taken.add(next.metadata.uid)
    const ready = next.status?.conditions?.find(({ type }) => type === 'Ready')
    const endMs = ready?.status !== 'True' || typeof ready.lastTransitionTime !== 'string' ? undefined : Math.max(beginMs, Date.parse(ready.lastTransitionTime))
    const message = `by ${next.metadata.name}${next.spec?.nodeName === undefined ? '' : ` on ${next.spec.nodeName}`}${endMs === undefined ? ', which is not Ready yet' : `, Ready after ${duration(endMs - beginMs)}`}`
    return [{ key: `Replaced/${uid ?? name}`, kind: 'Pod', namespace, name, beginMs, endMs, reason: 'Replaced', message, healedBy: 'Ready' }]
  })
}

/** Objects as they are now. */
export interface Present {
  readonly pods: readonly Pod[]
  readonly autoscalers: readonly Autoscaler[]
}

type PodsByName = ReadonlyMap<string, Pod>

/**
 * When a trouble ended that no event tells the end of: a Pod became Ready, an autoscaler got its measures, or the Pod went, of which only
 * its last event is known. Undefined when it lasts, or for other kinds.
 */
function endNow({ kind, namespace, name, beginMs }: Episode, lastMs: number, pods: PodsByName, autoscalers: readonly Autoscaler[]): { readonly endMs: number; readonly healedBy: string } | undefined {
  const isIt = ({ metadata }: Autoscaler): boolean => metadata.name === name && (metadata.namespace ?? '') === namespace
  if (kind !== 'Pod' && kind !== 'HorizontalPodAutoscaler') return undefined
  const pod = kind === 'Pod' ? pods.get(`${namespace}/${name}`) : undefined
  if (pod?.status?.phase === 'Succeeded') return { endMs: lastMs, healedBy: 'Completed' }
  const found = pod ?? (kind === 'Pod' ? undefined : autoscalers.find(isIt))
  if (found === undefined) return { endMs: lastMs, healedBy: 'Deleted' }
  const works = found.status?.conditions?.find(({ type, status }: Condition) => (type === 'Ready' || type === 'ScalingActive') && status === 'True')
  return works === undefined ? undefined : { endMs: Math.max(beginMs, Date.parse(works.lastTransitionTime ?? '') || lastMs), healedBy: works.type }
}

/** What happens in the first minute of a Pod, and is over with it, is how Pods start: an image that is not there yet, a first probe too soon. */
const startMs = 60_000

/**
 * What a Pod that still is there says of its newest trouble. Events tell that a container was started, and not that the Pod was Ready ever
 * after: so a trouble is over when the Pod says so. Undefined for a trouble that is none.
 */
function toldByPod(episode: Episode, { metadata, status }: Pod): Episode | undefined {
  const bornMs = Date.parse(metadata.creationTimestamp ?? '')
  const ready = status?.conditions?.find(({ type }) => type === 'Ready')
  const isOver = ready?.status === 'True' || status?.phase === 'Succeeded'
  if (!isOver) return { ...episode, endMs: undefined, healedBy: '' }
  const endMs = Math.max(episode.endMs ?? episode.beginMs, Date.parse(ready?.lastTransitionTime ?? '') || 0)
  return endMs - bornMs < startMs ? undefined : { ...episode, endMs, healedBy: episode.healedBy === '' ? 'Ready' : episode.healedBy }
}

/** The same with the newest trouble of each Pod as the Pod tells it. `all` has the newest first. */
function withPods(all: readonly Episode[], byName: PodsByName): readonly Episode[] {
  const told = new Set<string>()
  return all.flatMap((episode) => {
    const name = `${episode.namespace}/${episode.name}`
    const pod = episode.kind === 'Pod' && !told.has(name) ? byName.get(name) : undefined
    if (pod === undefined) return [episode]
    told.add(name)
    return toldByPod(episode, pod) ?? []
  })
}

/** The newest first. Events of one object that follow each other are one episode; what is known of now ends those that no event ends. */
export function episodes(events: readonly KubeEvent[], present?: Present): readonly Episode[] {
  const ordered = [...events].sort((a, b) => eventMs(a) - eventMs(b))
  const open = new Map<string, Episode>()
  const lastMs = new Map<string, number>()
  const done: Episode[] = []
  for (const event of ordered) {
    const { kind = '', namespace = '', name = '' } = event.involvedObject
    const key = `${kind}/${namespace}/${name}`
    const known = open.get(key)
    if (isTrouble(event)) {
      lastMs.set(key, eventMs(event))
      if (known === undefined) {
        const beginMs = event.firstTimestamp == null ? eventMs(event) : Date.parse(event.firstTimestamp)
        open.set(key, { key: `${key}/${event.metadata.uid}`, kind, namespace, name, beginMs, endMs: undefined, reason: event.reason ?? '', message: event.message ?? '', healedBy: '' })
      }
    } else if (known !== undefined && healing.has(event.reason ?? '')) {
      done.push({ ...known, endMs: Math.max(known.beginMs, eventMs(event)), healedBy: event.reason ?? '' })
      open.delete(key)
    }
  }
  const pods = new Map(present?.pods.map((pod) => [`${pod.metadata.namespace ?? ''}/${pod.metadata.name}`, pod]))
  const lasting = [...open].map(([key, episode]) => ({ ...episode, ...(present === undefined ? undefined : endNow(episode, lastMs.get(key) ?? episode.beginMs, pods, present.autoscalers)) }))
  const all = [...done, ...lasting].sort((a, b) => b.beginMs - a.beginMs)
  return present === undefined ? all : withPods(all, pods)
}
