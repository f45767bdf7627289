// What `shoal doctor` reports about single points of failure, as the daemon sends it to the command.
import type { RiskCode } from './findings/codes.ts'

/** What a failure does to a host or a site, the worst first. */
export const effects = ['stops', 'failsOver', 'changesStop'] as const

export type Effect = (typeof effects)[number]

/** Why a failure has its effect. */
export interface Reason {
  /** Daemons up to 0.2.0 send none. */
  readonly code?: RiskCode
  readonly text: string
  /** Absent where nothing needs to be done. */
  readonly remedy?: string
}

/** Failures of which each one alone has the same effect, for the same reasons. */
export interface Risk {
  readonly machines: readonly string[]
  /** The sites whose lines are meant. */
  readonly lines: readonly string[]
  readonly effect: Effect
  readonly reasons: readonly Reason[]
}

/** Hosts or sites that have the same risks. */
export interface Exposure {
  readonly names: readonly string[]
  /** The worst first. Failures that do nothing to them are left out. */
  readonly risks: readonly Risk[]
  /** What could not be judged, and why. */
  readonly unknown: readonly string[]
}

/** The most exposed first. */
export interface AvailabilityReport {
  readonly hosts: readonly Exposure[]
  readonly sites: readonly Exposure[]
}
