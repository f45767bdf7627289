// Where the machines of `bench uptime` stand.

/** A cluster that `shoal up` can make. */
export interface Layout {
  readonly name: string
  /** Arguments of `shoal up`. With `--homes`, peer-1 is the public machine. */
  readonly up: readonly string[]
  /** One machine of each home. */
  readonly homes: readonly string[]
}

/** How many machines `shoal up` makes for it. */
export const machineCount = ({ up: [flag, value = ''] }: Layout): number =>
  flag === '--peers' ? Number(value) : value.split(',').length

/** Two machines behind one line, which together have the quorum. */
export const oneHome: Layout = { name: 'one-home', up: ['--homes', 'public,restricted,same'], homes: ['peer-2'] }

/** No machine is public. */
export const lan: Layout = { name: 'lan', up: ['--peers', '3'], homes: [] }

/** Two public machines and a box. It has a project and faults of its own: see dns-site.ts. */
export const twoServers: Layout = {
  name: 'two-servers',
  up: ['--homes', 'public,public,restricted'],
  homes: ['peer-3'],
}

/** The layouts with one server. */
export const layouts: readonly Layout[] = [
  { name: 'server', up: ['--homes', 'public'], homes: [] },
  { name: 'one-box', up: ['--homes', 'public,restricted'], homes: ['peer-2'] },
  oneHome,
  { name: 'two-homes', up: ['--homes', 'public,restricted,cone'], homes: ['peer-2', 'peer-3'] },
  lan,
]
