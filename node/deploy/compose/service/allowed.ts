// Who may connect, as `x-shoal.allow` and `--routes` spell it: `all`, or `site` and address ranges. Pure.
import { plainAddress, plainNetwork } from '../../../objects/address-ranges.ts'
import type { Allowed } from '../types.ts'

/** Undefined for `all`. Throws what `mistake` makes of a text that goes on from the name of the setting. */
export function parseAllowed(text: string, mistake: (text: string) => Error): Allowed | undefined {
  const words: readonly string[] = text.match(/[^\s,]+/g) ?? []
  // A variable that is not set must not open the port.
  if (words.length === 0) throw mistake('is empty; to allow everybody, write all')
  if (words.includes('all')) {
    if (words.length > 1) throw mistake('cannot list all together with other values')
    return undefined
  }
  const rangeOf = (word: string): string => {
    const address = plainAddress(word)
    const range = address === undefined ? plainNetwork(word) : `${address}/${address.includes(':') ? 128 : 32}`
    if (range === undefined) throw mistake(`must be site, all, or addresses such as 192.0.2.0/24, not "${word}"`)
    return range
  }
  const ranges = words.filter((word) => word !== 'site').map(rangeOf)
  return { site: words.includes('site'), ranges: [...new Set(ranges)] }
}

/** The text that `parseAllowed` reads. */
export function allowText(allowed: Allowed | undefined): string {
  return allowed === undefined ? 'all' : [...(allowed.site ? ['site'] : []), ...allowed.ranges].join()
}
