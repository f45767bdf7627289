// Adds the single points of failure to the report of `shoal doctor`. The analysis is loaded when it is first asked for.
import { compareTexts } from '../../protocol/base/text-order.ts'
import type { Clock } from '../base/clock.ts'
import type { DoctorReport } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import { reported, warning } from '../base/findings/finding.ts'
import type { Client } from '../client/client.ts'
import type { Peer } from '../peer/peer.ts'
import type { Location } from '../tunnel/member/location.ts'

/** The parts of a member that the analysis reads. */
export interface AvailabilityParts {
  readonly peer: Pick<Peer, 'peers' | 'voters' | 'members'>
  readonly client: Client
  readonly clock: Clock
  readonly location?: Pick<Location, 'paths'>
}

/** If the analysis fails, that is a finding: the rest of the report is needed all the more. */
export async function withAvailability(report: DoctorReport, parts: AvailabilityParts): Promise<DoctorReport> {
  const { peer, client, clock, location } = parts
  const gone = peer.members.members().filter(({ state }) => state === 'dead' || state === 'left')
  const dead = new Set(gone.map(({ name }) => name))
  const members = peer
    .peers()
    .map(({ name, zone, peer: id }) => ({ name, zone, votes: peer.voters().includes(id), isAlive: !dead.has(name) }))
    .sort((a, b) => compareTexts(a.name, b.name))
  try {
    const { readAvailability } = await import('../why/reading/availability.ts')
    const paths = report.paths ?? (await location?.paths())
    return { ...report, availability: await readAvailability(client, members, paths?.pairs ?? [], clock.wallMs()) }
  } catch (error) {
    const text = `single points of failure could not be examined: ${messageOf(error)}`
    return { ...report, findings: [...report.findings, reported([], warning('check-failed', text))] }
  }
}
