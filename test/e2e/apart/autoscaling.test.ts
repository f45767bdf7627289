// What Pods use, and the autoscaler that follows it, on the web example.
import { match } from 'node:assert/strict'
import { join } from 'node:path'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const examples = join(import.meta.dirname, '../../../docs/examples')

describe('e2e / autoscaling', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(args)

  before(async () => {
    cluster = await TestCluster.up('--peers', '2')
    await kubectl('apply', '-f', join(examples, 'web-svr-deployment.yaml'))
    await kubectl('rollout', 'status', 'deployment/web-svr', '--timeout=50s')
  })
  after(() => cluster?.purge())

  it('kubectl top shows what is used, and the autoscaler follows the load up and down', async () => {
    match(
      await eventually('figures of all nodes', async () => {
        const { status, stdout } = await cluster.kubectl.run(['top', 'nodes', '--no-headers'])
        return status === 0 && !stdout.includes('unknown') ? stdout : undefined
      }),
      /peer-1 +\d+m +\d+%[^]*peer-2 +\d+m/,
    )
    match(
      await eventually(
        'figures of the containers',
        async () => {
          const { stdout } = await cluster.kubectl.run([
            'top',
            'pods',
            '--containers',
            '-l',
            'app=web-svr',
            '--no-headers',
          ])
          return stdout.trim().split('\n').length === 3 ? stdout : undefined
        },
        20_000,
      ),
      /web-svr-\S+ +nginx +\d+m +\d+Mi/,
    )
    await kubectl('apply', '-f', join(examples, 'autoscaling/web-svr-hpa.yaml'))
    await kubectl('wait', '--for=condition=ScalingActive', 'hpa/web-svr', '--timeout=30s')
    const startMs = performance.now()
    const busy = (await cluster.readyPods('app=web-svr'))[0]?.metadata.name ?? ''
    const load = cluster.kubectl.start(['exec', busy, '--', 'sh', '-c', 'while :; do :; done'])
    await eventually('more Pods', async () => (await cluster.readyPods('app=web-svr')).length > 3, 60_000)
    report('load to the first new Pod Ready', startMs)
    load.kill()
    // The example's window of five minutes is too long for a test; everything else is the example's.
    await kubectl(
      'patch',
      'hpa',
      'web-svr',
      '--type=merge',
      '-p',
      '{"spec":{"behavior":{"scaleDown":{"stabilizationWindowSeconds":5}}}}',
    )
    // The command goes on in the container when its client is gone: it ends with its Pod.
    await kubectl('delete', 'pod', busy, '--wait=false', '--grace-period=1')
    await kubectl('wait', '--for=jsonpath={.spec.replicas}=3', 'deployment/web-svr', '--timeout=60s')
    match(
      await kubectl('describe', 'hpa', 'web-svr'),
      /ScalingActive +True +ValidMetricFound[^]*SuccessfulRescale[^]*above target/,
    )
    match(
      await kubectl(
        'get',
        'horizontalpodautoscalers.v1.autoscaling',
        'web-svr',
        '-o',
        'jsonpath={.spec.targetCPUUtilizationPercentage} {.metadata.annotations}',
      ),
      /^60 .*current-metrics.*currentAverageUtilization/,
    )
    match(await kubectl('get', 'hpa', 'web-svr'), /Deployment\/web-svr +cpu: \d+%\/60% +3 +8/)
    await kubectl('patch', 'hpa', 'web-svr', '--type=merge', '-p', '{"spec":{"scaleTargetRef":{"name":"nobody"}}}')
    await kubectl('wait', '--for=condition=AbleToScale=false', 'hpa/web-svr', '--timeout=20s')
    match(await kubectl('describe', 'hpa', 'web-svr'), /FailedGetScale/)
  })
})
