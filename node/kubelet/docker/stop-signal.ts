// Stops a container with the signal that its Pod names. The runtime itself sends only the image's STOPSIGNAL.
import { type Clock, delay } from '../../base/clock.ts'
import { signalNumber, stopSignalAnnotation } from '../../objects/docker/annotations.ts'
import { settingsOf } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { failureCode } from '../../platform/failures.ts'
import type { Runtime } from '../runtime/types.ts'
import { specOf } from '../view.ts'

const pollMs = 200

/** What sending a stop signal needs. */
export interface StopSignalDeps {
  readonly clock: Clock
  readonly runtime: Pick<Runtime, 'containerPid'> & { containerStatus(id: string): Promise<{ readonly state: string }> }
}

/** The signal for this container, if it is not left to the runtime. */
export function stopSignalOf(pod: Pod, container: string): number | undefined {
  const { containers, runtimeClassName } = specOf(pod)
  // Another runtime may report the process of a virtual machine.
  if (runtimeClassName !== undefined || !containers.some(({ name }) => name === container)) return undefined
  return signalNumber(settingsOf(pod, 'containers', container).metadata?.annotations?.[stopSignalAnnotation] ?? '')
}

/** Sends the signal, and waits until the container has ended or `hasTime` is false. False if it could not be sent. */
export async function signalAndWait(
  { clock, runtime }: StopSignalDeps,
  containerId: string,
  signal: number,
  hasTime: () => boolean,
): Promise<boolean> {
  const isRunning = async (): Promise<boolean> => (await runtime.containerStatus(containerId)).state === 'running'
  const pid = await runtime.containerPid(containerId)
  if (pid === undefined || !(await isRunning())) return false
  try {
    process.kill(pid, signal)
  } catch (error) {
    if (failureCode(error) === 'ESRCH' || failureCode(error) === 'EPERM') return false
    throw error
  }
  while (hasTime() && (await isRunning())) await delay(clock, pollMs)
  return true
}
