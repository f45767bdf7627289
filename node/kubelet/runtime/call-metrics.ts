// Counts and times the calls to the container runtime, under the names that Kubernetes' kubelet has for them.
import type { Metrics } from '../../base/metrics.ts'
import { runtimeCalls, runtimeErrors, runtimeSeconds } from '../metrics.ts'
import type { CallRecorder } from '../rpc.ts'

/** `RunPodSandbox` is `run_podsandbox` there, and `ListContainers` `list_containers`. */
export const operationType = (call: string): string =>
  call
    .replace('PodSandbox', 'Podsandbox')
    .replace(/\B[A-Z]/g, (letter) => `_${letter}`)
    .toLowerCase()

export function callRecorder(metrics: Metrics): CallRecorder {
  const [calls, errors, seconds] = [
    metrics.counter(runtimeCalls),
    metrics.counter(runtimeErrors),
    metrics.histogram(runtimeSeconds),
  ]
  return (call, tookMs, hasFailed) => {
    const labels = { operation_type: operationType(call) }
    calls.add(labels)
    if (hasFailed) errors.add(labels)
    seconds.observe(labels, tookMs / 1000)
  }
}
