// The text of /metrics/probes, for a Pod with a probe that passes.
import { match } from 'node:assert/strict'
import { probeMetricsText } from '../../../../node/kubelet/probes/metrics-text.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / probes / metrics text', () => {
  it('names container, Pod and kind of the probe as the reference does', () => {
    const text = probeMetricsText([
      { pod: makePod(), probes: [{ container: 'main', kind: 'readiness', result: 'successful', times: 3 }] },
    ])
    match(
      text,
      /^prober_probe_total\{container="main",namespace="default",pod="web",pod_uid="uid-1",probe_type="Readiness",result="successful"\} 3$/m,
    )
  })
})
