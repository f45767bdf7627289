// What `shoal doctor` says of turns to reboot that went wrong. Pure.
import { broken, onNodes, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import { isOverdue } from './plan.ts'
import { type Reboots, rebootTurnsOf } from './records.ts'

interface Member {
  readonly peer: string
  readonly name: string
}

/** A machine that is not back stops all others; one whose turn failed only itself. */
export function rebootFindings(reboots: Reboots, peers: readonly Member[], nowMs: number): readonly ReportedFinding[] {
  const { past, notes } = reboots
  const missed = new Set(
    rebootTurnsOf(reboots)
      .filter((turn) => isOverdue(turn, nowMs))
      .map(({ peer }) => peer),
  )
  return peers.flatMap(({ peer, name }) => {
    const isMissed = missed.has(peer)
    const note = notes[name]
    if (note === undefined || (!isMissed && past[peer]?.failure === undefined)) return []
    const cause = `${name}: ${note}`
    return [onNodes([name], isMissed ? broken('reboot-overdue', cause) : warning('reboot-failed', cause))]
  })
}
