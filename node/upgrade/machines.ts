// The machines as upgrades and turns to reboot see them, and which of them may be away together in a large cluster.
// Pure.
import type { PeerId } from '../../protocol/base/ids.ts'
import { atOnceMost, atOnceShare, toleratedShare } from './limits.ts'
import type { Report } from './records.ts'

/** A member as the leader sees it. */
export interface Machine {
  readonly peer: PeerId
  readonly name: string
  readonly leads: boolean
  readonly votes: boolean
  /** It holds the state. */
  readonly isHolder?: boolean
  /** Empty or absent without one. */
  readonly zone?: string
  readonly state: 'alive' | 'suspect' | 'gone'
  /** Whether its Node is Ready; true of a witness, which has none. */
  readonly ready: boolean
  /** It has the turn to reboot, and is not overdue. */
  readonly reboots?: boolean
  /** Undefined where Shoal was not installed, or is too old to say anything. */
  readonly report: Report | undefined
}

/** Who leads hands that over only once, and whoever votes is missed more than who does not. */
const rank = ({ leads, votes }: Machine): number => (leads ? 2 : votes ? 1 : 0)

/** Who comes first. */
export const inOrder = (a: Machine, b: Machine): number => rank(a) - rank(b) || (a.name < b.name ? -1 : 1)

/** Whether others depend on it: it votes, or serves them the state. */
export const isDependedOn = (machine: Machine): boolean => rank(machine) > 0 || machine.isHolder === true

/**
 * How many of all machines may be away at once. It grows with those that came back well, so that a bad version meets
 * few.
 */
export const atOnce = (all: number, well: number): number =>
  Math.min(atOnceMost, Math.ceil(all * atOnceShare), well + 1)

/** How many machines may fail without stopping the others. */
export const tolerated = (well: number): number => Math.floor(well * toleratedShare)

/**
 * Why a voter must not go now; undefined if it may. One that votes alone has nobody to wait for: it hands its vote over
 * if it can.
 */
export function majorityHindrance(machine: Machine, machines: readonly Machine[]): string | undefined {
  if (!machine.votes) return undefined
  const voters = machines.filter(({ votes }) => votes)
  const others = voters.filter((voter) => voter !== machine && voter.state === 'alive' && voter.ready)
  if (voters.length === 1 || others.length > voters.length / 2) return undefined
  const missing = voters.filter((voter) => voter !== machine && !others.includes(voter)).map(({ name }) => name)
  return `the other voters would have no quorum${missing.length === 0 ? '' : ` without ${missing.join(', ')}`}`
}

/** Why a machine should not be away even for a moment, unless it must; undefined if it may. */
export function absenceHindrance(name: string, machines: readonly Machine[], isUpgrading: boolean): string | undefined {
  if (isUpgrading) return 'an upgrade is under way'
  const rebooting = machines.find(({ reboots }) => reboots === true)
  if (rebooting !== undefined) return `it is the turn of ${rebooting.name} to reboot`
  const machine = machines.find((one) => one.name === name)
  return machine === undefined ? undefined : majorityHindrance(machine, machines)
}

export interface Choice {
  readonly machines: readonly Machine[]
  /** Those that could go now. */
  readonly candidates: readonly Machine[]
  /** Those that have a turn already. */
  readonly away: readonly Machine[]
  /** With those. */
  readonly most: number
  /** Whether disruption budgets allow it beside these. */
  readonly fits?: ((machine: Machine, beside: readonly Machine[]) => boolean) | undefined
}

/**
 * Who goes next. Voters go alone and after the others; of the other holders one at a time, and of a zone at most half.
 */
export function chooseSeveral({ machines, candidates, away, most, fits = () => true }: Choice): readonly Machine[] {
  if (away.some((machine) => rank(machine) > 0)) return []
  const plain = candidates.filter((machine) => rank(machine) === 0)
  if (plain.length === 0) return away.length > 0 ? [] : candidates.toSorted(inOrder).slice(0, 1)
  // Holders take as many rounds as there are of them, so they begin early; but no holder is the very first.
  const lateness = (machine: Machine): number => Number((machine.isHolder === true) === (most === 1))
  // By id, not by name: machines with like names often stand in for each other.
  const ordered = plain.toSorted((a, b) => lateness(a) - lateness(b) || (a.peer < b.peer ? -1 : 1))
  const zones = Map.groupBy(machines, ({ zone = '' }) => zone)
  const taken = [...away]
  const hasRoomIn = (zone: string): boolean => {
    const half = Math.floor((zones.get(zone)?.length ?? 0) / 2)
    return zone === '' || taken.filter((other) => other.zone === zone).length < Math.max(1, half)
  }
  for (const machine of ordered) {
    if (taken.length >= most) break
    const isSecondHolder = machine.isHolder === true && taken.some(isDependedOn)
    if (!isSecondHolder && hasRoomIn(machine.zone ?? '') && fits(machine, taken)) taken.push(machine)
  }
  return taken.slice(away.length)
}
