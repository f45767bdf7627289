// Tells whether the legacy iptables is in use. nft does not see its rules, and the kernel announces no change of them.
import { readFileSync } from 'node:fs'
import { expecting } from '../../platform/failures.ts'

/** `family` is `ip` or `ip6`. The kernel has these names at hand, so no other thread is woken to read them. */
export function hasLegacyFilter(family: string): boolean {
  try {
    return readFileSync(`/proc/net/${family}_tables_names`, 'utf8').split('\n').includes('filter')
  } catch (error) {
    return expecting(['ENOENT', 'EACCES'], false)(error)
  }
}
