// What the kubelet's metrics look up when somebody asks for them.
import { doesNotMatch, match } from 'node:assert/strict'
import { tmpdir } from 'node:os'
import { recordFigures } from '../../../../node/kubelet/stats/figures.ts'
import type { ReadyVolume } from '../../../../node/kubelet/volumes/ready-volumes.ts'
import { createMetrics } from '../../../../node/telemetry/metrics.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

describe('kubelet / stats / figures', () => {
  it('tells of the Node, its certificate, volumes, and the disks under claims, as long as they are there', async () => {
    const { server } = await testCertificates()
    const metrics = createMetrics()
    const claimed = (name: string, path: string): ReadyVolume => ({
      plugin: 'kubernetes.io/persistent-claim',
      path,
      claim: { namespace: 'shop', name },
    })
    let ready = [claimed('data', tmpdir()), claimed('lost', '/nowhere')]
    const pods = [
      makePod({
        containers: [{ name: 'main', volumeMounts: ['data', 'tmp'].map((name) => ({ name, mountPath: `/${name}` })) }],
        volumes: [
          { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
          { name: 'tmp', emptyDir: {} },
        ],
      }),
    ]
    recordFigures(
      {
        metrics,
        clock: { wallMs: Date.now },
        pods: () => pods,
        readyVolumes: () => ready,
        roomOf: ({ path }) =>
          Promise.resolve(
            path === '/nowhere'
              ? undefined
              : { bytes: 100, freeBytes: 40, availableBytes: 30, inodes: 9, freeInodes: 4 },
          ),
        certificate: () => server.certificate,
      },
      'n1',
    )
    const text = await metrics.text()
    match(text, /^kubelet_node_name\{node="n1"\} 1$/m)
    match(text, /^kubelet_certificate_manager_server_ttl_seconds 77[67]\d{4}$/m)
    match(
      text,
      /^volume_manager_total_volumes\{plugin_name="kubernetes.io\/empty-dir",state="desired_state_of_world"\} 1$/m,
    )
    match(
      text,
      /^volume_manager_total_volumes\{plugin_name="kubernetes.io\/persistent-claim",state="actual_state_of_world"\} 2$/m,
    )
    match(text, /^kubelet_volume_stats_capacity_bytes\{namespace="shop",persistentvolumeclaim="data"\} 100$/m)
    match(text, /^kubelet_volume_stats_used_bytes\{namespace="shop",persistentvolumeclaim="data"\} 60$/m)
    doesNotMatch(text, /persistentvolumeclaim="lost"/)
    ready = []
    doesNotMatch(await metrics.text(), /persistentvolumeclaim="data"/)
  })
})
