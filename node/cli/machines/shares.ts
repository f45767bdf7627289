// How many machines `shoal up` makes, and which of them are guests. Machines are only ever added, each behind the last,
// so a guest may stand between full peers. Pure.
import type { YardConfig } from './layout.ts'

/** Full peers of a new cluster when nobody says how many. */
export const usualPeers = 3

/** How many machines, and the numbers of the guests among them. */
type Shares = Required<Pick<YardConfig, 'peers' | 'guests'>>

/**
 * Of a cluster that is there, `up` adds what is missing: never fewer peers, never fewer guests. `full` left out: as
 * many as there are.
 */
export function sharesOf(
  before: Partial<Shares> | undefined,
  wanted: { readonly full: number | undefined; readonly guests: number },
): Shares {
  const { peers: had = 0, guests = [] } = before ?? {}
  const hadFull = had - guests.length
  const moreFull = Math.max(0, (wanted.full ?? (hadFull === 0 ? usualPeers : hadFull)) - hadFull)
  const moreGuests = Math.max(0, wanted.guests - guests.length)
  return {
    peers: had + moreFull + moreGuests,
    guests: [...guests, ...Array.from({ length: moreGuests }, (_, i) => had + moreFull + i + 1)],
  }
}
