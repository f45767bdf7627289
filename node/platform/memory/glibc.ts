// The calls of glibc that Node lacks. They hold for all threads of the process. It is loaded on first use.
import koffi from 'koffi'

/** See PR_SET_THP_DISABLE(2const). */
const setThpDisable = 41

const libc = koffi.load('libc.so.6')
const prctl = libc.func('int prctl(int, unsigned long, unsigned long, unsigned long, unsigned long)')
const mallocTrim = libc.func('int malloc_trim(size_t pad)')

/** Gives the free pages of all arenas back to the system. */
export function trim(): void {
  // Pages of 2 MiB shorten a start, but the kernel would join what is left into such pages again, holes and all, within
  // a minute.
  prctl(setThpDisable, 1, 0, 0, 0)
  mallocTrim(0)
}
