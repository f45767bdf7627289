// Swaps two paths in one step, which Node has no call for. Between two renames, a power cut could leave neither in place.
import { resolve } from 'node:path'

/** RENAME_EXCHANGE of renameat2(2). */
const exchangeFlag = 2

/** False, with nothing changed, if a path is missing or the file system cannot do it. Linux only. */
export async function exchangePaths(one: string, other: string): Promise<boolean> {
  const { default: koffi } = await import('koffi')
  const renameat2 = koffi.load('libc.so.6').func('int renameat2(int, const char *, int, const char *, unsigned int)')
  // The descriptors are ignored for absolute paths.
  return renameat2(-1, resolve(one), -1, resolve(other), exchangeFlag) === 0
}
