// The thread of trimming.ts. What it calls holds for all threads of the process.
import koffi from 'koffi'

/** See PR_SET_THP_DISABLE(2const). */
const setThpDisable = 41

const libc = koffi.load('libc.so.6')
// Pages of 2 MiB shorten a start, but the kernel would join what is left into such pages again, holes and all, within a minute.
libc.func('int prctl(int, unsigned long, unsigned long, unsigned long, unsigned long)')(setThpDisable, 1, 0, 0, 0)
libc.func('int malloc_trim(size_t pad)')(0)
