// How busy the whole machine is, by its idle time.
import { kernelTable } from './table.ts'

/** For how long all processors together have been idle (proc_uptime(5)). NaN where the kernel does not say. */
export const idleCpuMs = (): number => Number(kernelTable('/proc/uptime')?.split(' ')[1]) * 1_000
