// Records the warnings about unhealthy containers, in the words of Kubernetes' kubelet.
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import type { AttemptResult } from '../probes/attempts.ts'
import type { ProbeKind } from '../probes/tally.ts'
import type { PodPlan } from './plan.ts'

const probeNames = { liveness: 'Liveness', readiness: 'Readiness', startup: 'Startup' }

/** One attempt of a probe has failed, passed with a warning, or could not be made. */
export function tellProbeFailure(
  recorder: EventRecorder,
  pod: Pod,
  kind: ProbeKind,
  container: Container,
  result: AttemptResult,
): void {
  const failure = result.isUnknown === true ? 'errored' : 'failed'
  const reason = result.ok ? 'ProbeWarning' : 'Unhealthy'
  const message = `${probeNames[kind]} probe ${result.ok ? 'warning' : failure}: ${result.message}`
  recorder.event(referenceTo(pods, pod, `spec.containers{${container.name}}`), 'Warning', reason, message)
}

/** One event for each container that waits in a crash loop. */
export function tellBackOffs(recorder: EventRecorder, pod: Pod, plan: PodPlan): void {
  const { name, namespace, uid } = pod.metadata
  for (const [container, { reason }] of plan.waiting) {
    if (reason !== 'CrashLoopBackOff') continue
    const message = `Back-off restarting failed container ${container} in pod ${name}_${namespace}(${uid})`
    recorder.event(referenceTo(pods, pod, `spec.containers{${container}}`), 'Warning', 'BackOff', message)
  }
}
