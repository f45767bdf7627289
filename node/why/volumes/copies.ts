// Explains what is wrong with the copies of a volume, with a remedy for each cause. Pure.
import { about, broken, note, waiting } from '../../base/findings/finding.ts'
import { holderWords } from '../../copies/api.ts'
import type { PersistentVolume } from '../../objects/generated/core-v1.ts'
import { isUnreachable } from '../../objects/pods/tolerations.ts'
import type { Cause } from '../answer.ts'
import { kinds } from '../kinds.ts'
import { whyNode } from '../node.ts'
import { ifThere, type World } from '../world.ts'
import { sendable } from './backups.ts'
import { type CopyFault, copyHealthOf } from './copy-health.ts'
import { overdueWords, trafficRemedy, trafficWords } from './overview.ts'

const remedies: Record<CopyFault['kind'] | 'overdue', string> = {
  alone: 'Add a node, or set shoal.dev/copy-to-bucket on the claim.',
  full: 'Free disk space there, or add a node.',
  holder: 'Shoal retries. `shoal doctor` checks the connections between the nodes.',
  volume: 'Fix the cause that `shoal status` shows, such as a failing hook or a full disk. Shoal tries again.',
  damaged: 'Shoal makes a new copy by itself. Check the disk or bucket that stores it.',
  unread: "`shoal doctor` checks the nodes' connections and their versions of restic.",
  trial: 'Fix the cause that `shoal status` shows. Shoal repeats the trial.',
  overdue: "Copies need a quorum and a running daemon on the volume's node: check both with `shoal status`.",
}

/** A failure on the volume's own node may quote the output of a hook. */
const summaryOf = ({ kind, holder, phrase }: CopyFault): string =>
  kind === 'volume' ? `its node could not make the copy for ${holderWords(holder)}` : sendable(phrase)

/** One cause for these faults, and for the overdue copy that follows from them. */
function causeOf(faults: readonly CopyFault[], overdue: readonly string[], world: World): Cause {
  const phrase = [...overdue, ...faults.map(summaryOf)].join('; ')
  const what = phrase.charAt(0).toUpperCase() + phrase.slice(1)
  const remedy = [...new Set(faults.map(({ kind }) => remedies[kind]))].join(' ') || remedies.overdue
  const figures = faults.filter((fault) => summaryOf(fault) !== fault.phrase).map((fault) => fault.phrase)
  const lostNodes = faults
    .flatMap(({ kind, holder }) => (kind === 'holder' ? (ifThere(world.get(kinds.nodes, '', holder)) ?? []) : []))
    .filter(isUnreachable)
  const behind = lostNodes.length === faults.length ? lostNodes.map((node) => whyNode(node, world)) : []
  const found = overdue.length > 0 ? broken('copy-overdue', what, remedy) : waiting('copy-failed', what, remedy)
  return { ...found, figures, behind }
}

/** The causes for a volume; none if its copies are well, or it is to have none. */
export function copyCauses(volume: PersistentVolume | undefined, world: World): readonly Cause[] {
  const health = volume === undefined ? undefined : copyHealthOf(volume, world.nowMs)
  if (health === undefined) return []
  const { trials, others = [] } = Object.groupBy(health.faults, ({ kind }) => (kind === 'trial' ? 'trials' : 'others'))
  const overdue = health.isOverdue ? [overdueWords(health)] : []
  const causes: Cause[] = []
  if (others.length + overdue.length > 0) causes.push(causeOf(others, overdue, world))
  if (trials !== undefined) causes.push(about('trial restore', causeOf(trials, [], world)))
  if (causes.length === 0 && health.lack !== undefined)
    causes.push(note('copies-too-few', `It has fewer copies than it asks for: ${health.lack}`))
  if (health.traffic.sendsMuch === true)
    causes.push(note('copy-traffic', `Its ${trafficWords(health.traffic)}`, trafficRemedy))
  return causes
}
