// What a claim's request for another volume needs next. Pure; one write at a time, and all that is known stands in the
// objects, so the controller may die between any two. Until one last write the claim has its old volume: an attempt
// that fails has changed nothing. Shoal's own: in Kubernetes a claim keeps its volume for ever.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import { timestamp } from '../../base/clock.ts'
import { keyOf } from '../../client/object-cache.ts'
import { controllerOf } from '../../objects/pods/owners.ts'
import { namesItsNode } from '../../objects/pods/pinned.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import { isOwnVolume } from '../../objects/volumes/classes.ts'
import {
  type Choice,
  choiceOf,
  copiesOf,
  current,
  isToBeFilled,
  type Progress,
  progressAnnotation,
  progressOf,
  replacedBy,
  replaces,
  type Request,
  requestOf,
  requestText,
  runningOf,
} from '../api.ts'
import { setAside } from '../../objects/volumes/set-aside.ts'
import { homeOf } from '../../objects/volumes/matching.ts'
import { goneHome } from './loss.ts'
import { planMove } from './move.ts'
import { noChoice, planRecovery } from './recovery.ts'
import { failing, mayRun, successorOf } from './steps.ts'
import type { Attempt, ReplacingPlan, ReplacingView } from './types.ts'

/** The next write for the claim's request; undefined if it has none. */
export function planReplacing(view: ReplacingView): ReplacingPlan | undefined {
  const { claim, volume, nowMs } = view
  const request = requestOf(claim)
  if (request === undefined) {
    const left = progressOf(claim)
    if (left?.state !== 'running') return undefined
    const annotations = progressAnnotation({
      ...left,
      state: 'failed',
      message: 'The request was withdrawn.',
      at: timestamp(nowMs),
    })
    return { step: { kind: 'claim', annotations } }
  }
  const progress = runningOf(claim)
  // What an earlier attempt has left on the volume is taken away first (volume-plan.ts).
  if (progress === undefined)
    return [replacedBy, replaces, setAside].some((mark) => volume.metadata.annotations?.[mark] !== undefined)
      ? {}
      : takingUp(view, request)
  const attempt = { ...view, request, progress }
  const obstacle = obstacleOf(attempt)
  if (obstacle !== undefined) return failing(attempt, obstacle)
  if (progress.place === '') return {}
  return request.source === current ? planMove(attempt) : planRecovery(attempt)
}

/** Begins an attempt, and tells the scheduler which peers are good for it. */
function takingUp(view: ReplacingView, request: Request): ReplacingPlan {
  const { claim, volume, meant, nowMs } = view
  const choice = request.source === current ? undefined : choiceOf(claim, meant, request.source)
  const from = homeOf(volume) ?? ''
  const progress: Progress = {
    state: 'running',
    message: 'waiting for the scheduler to choose a node',
    at: timestamp(nowMs),
    request: requestText(request),
    attempt: claim.metadata.resourceVersion ?? '0',
    from,
    place: '',
    noPlace: '',
    only: (choice?.kind === 'set aside' ? homeOf(choice.volume) : request.peer) ?? '',
    preferred: [...new Set([from, ...holdersFor(view, choice)])],
  }
  const attempt = { ...view, request, progress }
  const obstacle =
    obstacleOf(attempt) ??
    (request.source !== current && choice === undefined ? noChoice(view, request.source) : undefined)
  return obstacle === undefined
    ? { step: { kind: 'claim', annotations: progressAnnotation(progress) } }
    : failing(attempt, obstacle)
}

/** On a holder the data is there already. */
function holdersFor({ volume }: ReplacingView, choice: Choice | undefined): readonly string[] {
  return (choice?.kind === 'copy' ? choice.instant.copies : copiesOf(volume)).map(({ holder }) => holder)
}

/** What ends an attempt, at whichever step it is. */
function obstacleOf(attempt: Attempt): string | undefined {
  const { claim, volume, nodes, users, request, progress } = attempt
  const { from, place, noPlace } = progress
  const isGone = goneHome(volume, nodes) !== undefined
  const node = (name: string) => nodes.find(({ metadata }) => metadata.name === name)
  if (attempt.featureLevel < copiesLevel) return 'not all nodes run a Shoal that can do that. See: shoal upgrade'
  if (!isOwnVolume(volume)) return 'Shoal has not made it, and has no copies of it.'
  if (request.source === current && isGone)
    return `that node is gone. To go on from a copy: shoal volume recover ${keyOf(claim)}`
  if (request.source === current && isToBeFilled(volume)) return 'it is still being filled.'
  if (successorOf(attempt)?.metadata.deletionTimestamp !== undefined) return 'the new volume was deleted.'
  if (request.because === 'peer-loss' && !isGone) return `${from} is back.`
  const held = request.because === 'peer-loss' ? attempt.whyNotMovable(attempt) : undefined
  if (held !== undefined) return `${held}.`
  if (request.because === 'drain' && node(from)?.spec?.unschedulable !== true) return 'the drain has ended.'
  // It would be made anew on the old peer as often as it is ended, and never find its volume on another.
  const pinned = users.find((pod) => mayRun(pod) && namesItsNode(pod) && controllerOf(pod.metadata) !== undefined)
  if (pinned !== undefined)
    return `the template of its Pod ${pinned.metadata.name} names a node. Take nodeName out of it, or scale it to zero.`
  if (noPlace !== '') return `no node can take it and its Pods: ${noPlace}`
  const target = node(place)
  return place !== '' && (target === undefined || isUnreachable(target))
    ? `${place}, which was to get it, is gone.`
    : undefined
}
