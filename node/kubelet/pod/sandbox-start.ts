// One attempt to make a Pod's sandbox: it waits for the Pod network and for devices, and notes in the Pod's attempts
// why it did not succeed.
import type { Clock } from '../../base/clock.ts'
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { failureCode } from '../../platform/failures.ts'
import type { Devices } from '../devices/devices.ts'
import { nodeUnable, runtimeError } from '../errors.ts'
import { syncBackOffFirstMs } from '../limits.ts'
import { specOf } from '../view.ts'
import { type Attempts, sandboxStep } from './attempts.ts'
import type { PodCounts } from './counts.ts'
import type { Starter } from './starter.ts'

export interface SandboxDeps {
  readonly clock: Clock
  readonly recorder: EventRecorder
  readonly counts: PodCounts
  readonly starter: Pick<Starter, 'createSandbox'>
  readonly devices: Pick<Devices, 'prepare'>
  /** Bounds how many sandboxes are made at the same time. With addresses, the sandbox gets them if they are free. */
  readonly startSlot: <T>(run: () => Promise<T>, addresses: readonly string[]) => Promise<T>
  /** Whether the Pod network is there; Pods in the host's network do not wait for it. */
  readonly networkReady: () => boolean
}

/** `failed`: the attempts have a new reason to tell. `heldBack`: the wait after the last failure is not over. */
export async function startSandbox(
  deps: SandboxDeps,
  attempts: Attempts,
  pod: Pod,
  attempt: number,
  signal: AbortSignal,
): Promise<'made' | 'failed' | 'heldBack'> {
  const isInHostNetwork = specOf(pod).hostNetwork === true
  if (!isInHostNetwork && !deps.networkReady()) {
    const message = 'network is not ready: the Pod network of this node is not set up yet'
    const isNew = attempts.postponed(
      sandboxStep,
      { reason: 'ContainerCreating', message },
      deps.clock.bootMs() + syncBackOffFirstMs,
    )
    if (isNew) deps.recorder.event(referenceTo(pods, pod), 'Warning', 'NetworkNotReady', message)
    return 'failed'
  }
  if (attempts.isHeldBack(sandboxStep)) return 'heldBack'
  const unprepared = await deps.devices.prepare(pod, signal)
  if (unprepared !== undefined) {
    attempts.failed(sandboxStep, { reason: 'ContainerCreating', message: unprepared }, undefined)
    return 'failed'
  }
  deps.counts.started(pod)
  try {
    // A machine that starts while it is cut off cannot tell the others new addresses: its Pods keep those that are
    // known.
    const known = isInHostNetwork ? [] : (pod.status?.podIPs?.map(({ ip }) => ip) ?? [])
    await deps.startSlot(() => deps.starter.createSandbox(pod, attempt), known)
    attempts.succeeded(sandboxStep)
    return 'made'
  } catch (error) {
    deps.counts.failed()
    // Folders may fail as well: on a full disk, or for a Pod whose name is too long for one.
    const reason = runtimeError.is(error) || nodeUnable.is(error) ? error.details.reason : failureCode(error)
    if (reason === undefined) throw error
    const message = `Failed to create pod sandbox: ${reason}`
    deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedCreatePodSandBox', message)
    attempts.failed(sandboxStep, { reason: 'ContainerCreating', message }, undefined)
    return 'failed'
  }
}
