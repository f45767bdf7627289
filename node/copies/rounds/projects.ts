// Which volumes of a node have their rounds together, so that a project's data is of one instant. Pure.
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { companionPatienceMs, maxVolumesPerInstant } from '../limits.ts'
import { requestsOf, tagOf } from '../model/requests.ts'
import { type Delivery, isForMove, isRoutine, type RoundView, waitingDeliveries } from './plan.ts'

/** A volume that this node copies. */
export interface Candidate extends Pick<RoundView, 'volume' | 'assignment'> {
  /** The deliveries of the round that it is in. */
  readonly running?: readonly Delivery[] | undefined
}

/** A volume, and what it delivers. */
export interface Participant extends Candidate {
  readonly deliveries: readonly Delivery[]
}

/** The volumes that join a round. */
export type GroupPlan = { readonly companions: readonly Participant[] } | 'wait'

function namespacesOf(volume: PersistentVolume): readonly string[] {
  const namespace = volume.spec?.claimRef?.namespace
  return hostFolderOf(volume)?.namespaces ?? (namespace === undefined ? [] : [namespace])
}

/** The name of its PersistentVolume. */
export const nameOf = ({ volume }: Candidate): string => volume.metadata.name ?? ''

/** The volumes of the same project, by name. Projects that share a host folder count as one. */
function projectOf(own: Candidate, others: readonly Candidate[]): readonly Candidate[] {
  const members = new Set([own])
  const namespaces = new Set(namespacesOf(own.volume))
  for (const namespace of namespaces) {
    for (const other of others.filter(({ volume }) => namespacesOf(volume).includes(namespace))) {
      members.add(other)
      for (const further of namespacesOf(other.volume)) namespaces.add(further)
    }
  }
  return [...members].toSorted((a, b) => nameOf(a).localeCompare(nameOf(b)))
}

/** The others in the volume's part of a project that may be too large for one instant. */
function sharing(own: Candidate, project: readonly Candidate[]): readonly Candidate[] {
  const start = Math.floor(project.indexOf(own) / maxVolumesPerInstant) * maxVolumesPerInstant
  return project.slice(start, start + maxVolumesPerInstant).filter((member) => member !== own)
}

/** What a volume delivers beside a round with these deliveries: the same backup, or else its regular copies. */
export function deliveriesBeside(candidate: Candidate, leading: readonly Delivery[]): readonly Delivery[] {
  const wanted = leading.flatMap(({ tags }) => tags)
  const waiting = waitingDeliveries(candidate)
  if (wanted.length > 0) return waiting.filter(({ tags }) => tags.some((tag) => wanted.includes(tag)))
  const { volume, assignment } = candidate
  if (waiting.some(isForMove)) return []
  return waiting.filter((delivery) => assignment.holders.includes(delivery.holder) && isRoutine(delivery, volume))
}

const joining = (candidates: readonly Candidate[], { deliveries }: Participant): readonly Participant[] =>
  candidates
    .map((candidate) => ({ ...candidate, deliveries: deliveriesBeside(candidate, deliveries) }))
    .filter((participant) => participant.deliveries.length > 0)

/** A backup's requests reach the volumes one after the other. */
function forBackup(own: Participant, others: readonly Candidate[], waitedMs: number): GroupPlan {
  const tags = own.deliveries.flatMap((delivery) => delivery.tags)
  const asked = others.filter(({ assignment }) => assignment.requests.some((one) => tags.includes(tagOf(one))))
  const project = projectOf(own, asked)
  const requests = project.flatMap(({ volume }) => requestsOf(volume)).filter((one) => tags.includes(tagOf(one)))
  const isComplete = requests.every(({ together = 1 }) => together <= project.length)
  if (!isComplete && waitedMs < companionPatienceMs) return 'wait'
  const companions = joining(sharing(own, project), own)
  if (companions.some(({ running }) => running !== undefined)) return 'wait'
  return { companions }
}

/** A volume with a longer interval takes the others along when it is due itself. */
function forCopies(own: Participant, others: readonly Candidate[], waitedMs: number): GroupPlan {
  const { everyMs = 0 } = own.assignment
  const regular = others.filter(({ assignment }) => (assignment.everyMs ?? Infinity) <= everyMs)
  const companions = joining(sharing(own, projectOf(own, regular)), own)
  const endsSoon = ({ running, volume }: Candidate): boolean =>
    running?.some((delivery) => isRoutine(delivery, volume)) === true
  if (companions.some(endsSoon) && waitedMs < everyMs) return 'wait'
  return { companions: companions.filter(({ running }) => running === undefined) }
}

/** Who joins the round of `own`, which has been due for `waitedMs`. Moves, first copies and retries go alone. */
export function planGroup(own: Participant, others: readonly Candidate[], waitedMs: number): GroupPlan {
  const { deliveries, volume } = own
  if (deliveries.some(isForMove)) return { companions: [] }
  if (deliveries.some(({ tags }) => tags.length > 0)) return forBackup(own, others, waitedMs)
  return deliveries.some((delivery) => isRoutine(delivery, volume))
    ? forCopies(own, others, waitedMs)
    : { companions: [] }
}
