// Where a copy of Shoal has its systemd units. An installation that fails goes back to the copy before it, which may be
// older or newer, so each version must find the units of the other.
import { existsSync, mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'

const unitsFolder = 'node/cli/installing/systemd'
/** Where versions below feature level 10 have their units, and look for those of every other version. */
const earlierFolder = 'docs'

/** The file of a unit in a copy of any version. It does not exist if that version lacks the unit. */
export function unitFile(copy: string, unit: string): string {
  const file = join(copy, unitsFolder, unit)
  return existsSync(file) ? file : join(copy, earlierFolder, unit)
}

/**
 * Lets earlier versions find a unit of an installed copy. A link, unlike a file, leaves the id of the build as it is.
 */
export function linkForEarlierVersions(copy: string, unit: string): void {
  const link = join(copy, earlierFolder, unit)
  if (existsSync(link) || !existsSync(unitFile(copy, unit))) return
  mkdirSync(join(copy, earlierFolder), { recursive: true })
  symlinkSync(join('..', unitsFolder, unit), link)
}
