// Whether threads wait for a processor at this very moment, on the whole machine.
import { cpus } from 'node:os'
import { kernelTable } from './table.ts'

/**
 * By the text of /proc/loadavg, whose fourth field counts the threads that run or could (proc_loadavg(5)). The caller
 * is one of them.
 */
export function isCrowded(loadavg: string, processors: number): boolean {
  return Number.parseInt(loadavg.split(' ')[3] ?? '', 10) > processors
}

/** False where the kernel does not say. */
export const threadsWait = (): boolean => isCrowded(kernelTable('/proc/loadavg') ?? '', cpus().length)
