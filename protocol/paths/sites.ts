// Which site a machine belongs to: those that reach each other within a LAN are one. Its name is the machine's default
// zone. Pure. A name stays while machines are off or get other addresses, and changes only if a machine has gone
// somewhere else.
import type { MachineId, PathKind } from './types.ts'

/** A machine as the agreed table has it. */
export interface SiteMember {
  readonly id: MachineId
  readonly name: string
  /** Empty while it has none. */
  readonly zone: string
  readonly sleeps: boolean
}

/** Of a label's value in Kubernetes. */
const zoneMostChars = 63

/** The name of the site that a machine founds. */
export const siteOf = (name: string): string => `site-${name}`.slice(0, zoneMostChars).replace(/[^a-z\d]+$/, '')

/** Machines that stay where they are come first, so that a visiting laptop renames nothing. */
const seniority = (a: SiteMember, b: SiteMember): number => Number(a.sleeps) - Number(b.sleeps) || a.id - b.id

/** The zone that `self` should have. `others`: with the kind of the path to each. */
export function chooseZone(self: SiteMember, others: readonly (SiteMember & { readonly path: PathKind })[]): string {
  const neighbours = others.filter(({ path, zone }) => path === 'lan' && zone !== '')
  const [senior] = neighbours.toSorted(seniority)
  if (senior !== undefined && (self.zone === '' || seniority(senior, self) < 0)) return senior.zone
  const isElsewhere = ({ path }: { readonly path: PathKind }): boolean =>
    path === 'direct' || path === 'punched' || path === 'relay'
  const hasLeft = others.some((other) => other.zone === self.zone && isElsewhere(other))
  return self.zone === '' || hasLeft ? siteOf(self.name) : self.zone
}
