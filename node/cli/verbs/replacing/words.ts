// What the command shows of a claim's copies, and says before a volume comes back or moves. Pure.
import type { VolumeSummary } from '../../../base/control.ts'
import { keyOf } from '../../../client/object-cache.ts'
import { inTermsOf, isDeployed } from '../../../deploy/project-words.ts'
import { homeOf } from '../../../objects/volumes/matching.ts'
import {
  ageWords,
  claimInstants,
  type ClaimReport,
  holdersWords,
  type Instant,
  setAsideAt,
  setAsideOf,
  type SetAsideSummary,
} from '../../../copies/api.ts'
import { sizeText } from '../../sizes.ts'
import { table } from '../../table.ts'
import { sizeCell } from '../../volume-words.ts'

const states: { readonly [state in VolumeSummary['peerState']]: string } = {
  alive: '',
  gone: ' (gone)',
  removed: ' (removed)',
  any: '',
}

/** A peer's name, and what is wrong with it. */
export const peerWords = (peer: string | undefined, state: VolumeSummary['peerState']): string =>
  `${peer}${states[state]}`

/** Where a claim's volume is, and who uses it. */
export function claimWords({ claim, volume, peerState, pods }: ClaimReport): string {
  const users = pods.map(({ name }) => name).join(', ') || inTermsOf(claim, 'no Pod')
  return `${keyOf(claim)} has its volume on ${peerWords(homeOf(volume), peerState)}; used by ${users}.`
}

/** What ending these claims' Pods costs beyond a restart. */
export function podWarnings(reports: readonly ClaimReport[]): readonly string[] {
  const bare = reports
    .filter(({ peerState }) => peerState === 'alive')
    .flatMap(({ pods }) => pods)
    .filter(({ isReplaced }) => !isReplaced)
  return [...new Set(bare.map(({ name }) => `The Pod ${name} will be deleted, and has no controller to recreate it.`))]
}

/** All that a claim can come back with. */
export function describeCopies(report: ClaimReport): readonly string[] {
  const { claim, volume, volumes, nowMs } = report
  const instants = claimInstants(claim, volumes)
  const aside = setAsideOf(claim, volumes)
  if (instants.length === 0 && aside.length === 0) {
    const { name, namespace } = claim.metadata
    const remedy = isDeployed(claim)
      ? 'add `x-shoal: { copies: 2 }` to the volume in the compose file, and deploy'
      : `kubectl annotate pvc -n ${namespace} ${name} shoal.dev/copies=2`
    return [claimWords(report), `It has no copies. To have some: ${remedy}`]
  }
  const note = (instant: Instant): string =>
    [
      ...(instant.isDamaged ? ['may be damaged'] : []),
      ...(instant.volume === volume.metadata.name ? [] : [`of ${instant.volume}`]),
    ].join(', ')
  const rows = instants.map((instant) => [
    instant.id,
    ageWords(instant.at, nowMs),
    instant.at,
    sizeText(instant.bytes),
    holdersWords(instant),
    note(instant),
  ])
  const asideRows = aside.map((one) => [one.metadata.name ?? '', ageWords(setAsideAt(one), nowMs), homeOf(one) ?? ''])
  return [
    claimWords(report),
    ...(rows.length === 0 ? [] : ['', ...table([['COPY', 'AGE', 'TAKEN', 'SIZE', 'HELD BY', ''], ...rows])]),
    ...(asideRows.length === 0 ? [] : ['', ...table([['SET ASIDE', 'SINCE', 'PEER'], ...asideRows])]),
    '',
    `To recover from one of these: shoal volume recover ${keyOf(claim)} --from <its name>`,
  ]
}

/** The volumes that are set aside, and what can be done with one. */
export function describeSetAside(volumes: readonly SetAsideSummary[], areOfProjects = false): readonly string[] {
  if (volumes.length === 0) return []
  const rows = volumes.map((one) => [
    one.volume,
    one.claim,
    peerWords(one.peer, one.peerState),
    one.age,
    sizeCell(one.sizeBytes),
  ])
  return [
    '',
    ...table([['SET ASIDE', areOfProjects ? 'OF' : 'CLAIM', 'PEER', 'SINCE', 'ON DISK'], ...rows]),
    `Go back to one (shoal volume recover ${areOfProjects ? '<project>/<name>' : '<claim>'} --from <volume>), ` +
      'save it (shoal volume backup <volume>), or remove it (shoal volume discard <volume>).',
  ]
}
