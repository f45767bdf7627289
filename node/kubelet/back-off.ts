// Waits that double: after crashes, failed pulls and failed attempts. Pure; whoever waits keeps the count.
import { backOffMs } from '../base/back-off.ts'
import { restartBackOffFirstMs, restartBackOffMostMs, restartBackOffResetMs } from './limits.ts'
import type { RuntimeContainerStatus } from './runtime/types.ts'

export { backOffMs }

/** The wait before a container starts again after so many quick crashes. Kubernetes starts it at once after the first. */
export const restartDelayMs = (crashes: number, mostMs = restartBackOffMostMs): number => backOffMs(crashes, restartBackOffFirstMs, mostMs)

/** Whether it ran so long that the crashes before it are forgotten. One that could not be started has no time of start. */
export const ranLong = ({ startedMs, finishedMs }: RuntimeContainerStatus): boolean => startedMs > 0 && finishedMs - startedMs >= restartBackOffResetMs
