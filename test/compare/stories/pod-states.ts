// The status that a kubelet would write of a Pod with one container, for the few states that stories need.
import type { Pod, PodStatus } from '../../../node/objects/generated/core-v1.ts'

/** It runs, or has ended with this code. */
export type PodState = 'ready' | 'unready' | { readonly exitCode: number } | { readonly restarts: number }

const podIP = '10.244.0.7'

/** To be merged into what the Pod has. */
export function podStatus(pod: Pod, state: PodState, now: string): PodStatus {
  const { name = '', image = '' } = pod.spec?.containers[0] ?? {}
  const ready = state === 'ready'
  const restartCount = typeof state === 'object' && 'restarts' in state ? state.restarts : 0
  const container = { name, image, imageID: '', ready, restartCount }
  const conditions = [{ type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime: now }]
  const common = { conditions, podIP, podIPs: [{ ip: podIP }], startTime: now }
  if (typeof state === 'string' || 'restarts' in state) {
    return {
      ...common,
      phase: 'Running',
      containerStatuses: [{ ...container, state: { running: { startedAt: now } } }],
    }
  }
  // Long ago, so that the back-off of a Job is over.
  const terminated = { exitCode: state.exitCode, startedAt: '2020-01-01T00:00:00Z', finishedAt: '2020-01-01T00:00:01Z' }
  const ended = { ...container, state: { running: undefined, terminated } }
  return { ...common, phase: state.exitCode === 0 ? 'Succeeded' : 'Failed', containerStatuses: [ended] }
}
