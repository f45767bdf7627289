// How busy the whole machine is: whether threads wait for a processor at this very moment, and its idle time.
import { cpus } from 'node:os'
import { kernelTable } from './table.ts'

/**
 * By the text of /proc/loadavg, whose fourth field counts the threads that run or could (proc_loadavg(5)). The caller
 * is one of them.
 */
export function isCrowded(loadavg: string, processors: number): boolean {
  return Number.parseInt(loadavg.split(' ')[3] ?? '', 10) > processors
}

/** Counted once: that reads a file for each of them. */
let processorCount: number | undefined

/** False where the kernel does not say. */
export function threadsWait(): boolean {
  const loadavg = kernelTable('/proc/loadavg') ?? ''
  processorCount ||= cpus().length
  return isCrowded(loadavg, processorCount)
}

/** For how long all processors together have been idle (proc_uptime(5)). NaN where the kernel does not say. */
export const idleCpuMs = (): number => Number(kernelTable('/proc/uptime')?.split(' ')[1]) * 1_000
