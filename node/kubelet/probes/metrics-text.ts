// The text of /metrics/probes: how often the probes of this kubelet's Pods came out how, as Kubernetes' kubelet says
// it. A Pod that is gone is named no more. Pure.
import { expositionText } from '../../base/exposition.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { identityOf } from '../view.ts'
import type { ProbeCount } from './prober.ts'

const types: { readonly [kind in ProbeCount['kind']]: string } = {
  liveness: 'Liveness',
  readiness: 'Readiness',
  startup: 'Startup',
}

export function probeMetricsText(
  pods: readonly { readonly pod: Pod; readonly probes: readonly ProbeCount[] }[],
): string {
  const samples = pods.flatMap(({ pod, probes }) => {
    const { namespace, name, uid } = identityOf(pod)
    return probes.map(({ container, kind, result, times }) => ({
      labels: { container, namespace, pod: name, pod_uid: uid, probe_type: types[kind], result },
      value: times,
    }))
  })
  return expositionText([
    { name: 'prober_probe_total', type: 'counter', help: 'Probes of containers by result.', samples },
  ])
}
