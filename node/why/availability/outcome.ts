// What one failure does, and how many such outcomes become a short list of risks. Pure.
import { type Effect, effects, type Exposure, type Reason, type Risk } from '../../base/availability.ts'
import type { RiskCode } from '../../base/findings/codes.ts'
import { listed } from '../words.ts'
import type { Failure, Layout } from './layout.ts'

/** One consequence of a failure. */
export interface Outcome extends Reason {
  readonly code: RiskCode
  readonly effect: Effect
}

/** Serving ends until the machine or the line is back. */
export const stops = (code: RiskCode, text: string, remedy: string): Outcome => ({
  effect: 'stops',
  code,
  text,
  remedy,
})

/** Serving goes on elsewhere, and nobody has to act. */
export const failsOver = (code: RiskCode, text: string): Outcome => ({ effect: 'failsOver', code, text })

/** How the machines outside a failure could keep their quorum. */
export function quorumRemedy(layout: Layout, failure: Failure): string {
  if (layout.deadVoters.length > 0) return `Bring back or replace ${listed(layout.deadVoters)}.`
  if (layout.leavesMajority(failure)) {
    return 'The other voters need it as their relay: forward 7447/udp to one of them, or add a public node.'
  }
  const need =
    failure.kind === 'line'
      ? 'A quorum survives the loss of one line with voters at three sites: add a node or a witness elsewhere'
      : 'A quorum survives the loss of one node with three voters: add nodes or a witness'
  return `${need} (\`shoal token create --witness\`).`
}

/** The quorum is lost, and what runs goes on. */
export const changesStop = (layout: Layout, failure: Failure): Outcome => ({
  effect: 'changesStop',
  code: 'risk-quorum',
  text: 'the quorum is lost',
  remedy: quorumRemedy(layout, failure),
})

const rankOf = (risk: Risk | undefined): number => (risk === undefined ? effects.length : effects.indexOf(risk.effect))

/** The worst effect of each failure with all its reasons. Failures that do the same are one risk. */
export function risksOf(failures: readonly Failure[], outcomesOf: (failure: Failure) => readonly Outcome[]): Risk[] {
  const risks = new Map<string, Risk & { machines: string[]; lines: string[] }>()
  for (const failure of failures) {
    const outcomes = outcomesOf(failure)
    const effect = effects.find((one) => outcomes.some((outcome) => outcome.effect === one))
    if (effect === undefined) continue
    const worst = outcomes.filter((outcome) => outcome.effect === effect)
    const reasons = [...new Map(worst.map(({ effect: _effect, ...reason }) => [reason.text, reason])).values()]
    const key = JSON.stringify([effect, reasons])
    const risk = risks.get(key) ?? { machines: [], lines: [], effect, reasons }
    risk[failure.kind === 'line' ? 'lines' : 'machines'].push(failure.name)
    risks.set(key, risk)
  }
  return [...risks.values()]
    .map((risk) => ({ ...risk, machines: risk.machines.toSorted(), lines: risk.lines.toSorted() }))
    .sort((a, b) => rankOf(a) - rankOf(b))
}

/** Joins hosts or sites of which the same is said, the most exposed first. */
export function joined(exposures: readonly Exposure[]): readonly Exposure[] {
  const groups = Map.groupBy(exposures, ({ risks, unknown }) => JSON.stringify([risks, unknown]))
  return [...groups.values()]
    .flatMap((group) => group.slice(0, 1).map((first) => ({ ...first, names: group.flatMap(({ names }) => names) })))
    .sort((a, b) => rankOf(a.risks[0]) - rankOf(b.risks[0]))
}
