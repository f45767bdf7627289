// Kubernetes' own scheduler as a second one beside Shoal's, in a Pod and with the roles that Kubernetes gives it: it
// places plain Pods and Pods with claims, and the container sees the device. The machines run the newest containerd of
// Debian, since 1.6 knows no CDI.
import { deepEqual, equal, match, notEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { resultsOf } from '../../../node/objects/devices/claims.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import type { ClusterRole } from '../../../node/objects/generated/rbac-v1.ts'
import type { ResourceClaim } from '../../../node/objects/generated/resource-v1.ts'
import { podCondition } from '../../../node/objects/pods/lifecycle.ts'
import { TestClaimDriver } from '../../support/devices/claim-driver.ts'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { condaProgram } from '../../support/conda.ts'
import { gpuClass, gpus, makeDeviceClaim, makeSlice } from '../../support/devices/device-fixtures.ts'
import { eventually } from '../../support/eventually.ts'
import { logOf, startProgram } from './strangers/in-pod.ts'

const second = 'second-scheduler'
const waitMs = 60_000
const apiVersion = 'resource.k8s.io/v1'

/** Real devices of every machine; what a container reads from them tells which one it has. */
const hostPaths: { readonly [device: string]: string } = { 'gpu-0': '/dev/null', 'gpu-1': '/dev/zero' }
const cdiSpec = {
  cdiVersion: '0.5.0',
  kind: 'example.com/gpu',
  devices: Object.entries(hostPaths).map(([name, hostPath]) => ({
    name,
    containerEdits: { env: [`GPU=${name}`], deviceNodes: [{ path: '/dev/gpu', hostPath }] },
  })),
}

const withClaim = { resourceClaims: [{ name: 'gpu', resourceClaimTemplateName: 'gpu' }] }

function podOf(name: string, spec: object, limits: object = {}): object {
  const resources = { limits, claims: 'resourceClaims' in spec ? [{ name: 'gpu' }] : [] }
  const containers = [{ name: 'main', image: 'busybox', command: ['sleep', '3600'], resources }]
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name },
    spec: { terminationGracePeriodSeconds: 0, containers, ...spec },
  }
}

describe('e2e / kubernetes / the real scheduler, and claims of devices', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let driver: TestClaimDriver
  let machine: string

  const apply = (...items: readonly object[]): Promise<string> =>
    cluster.apply(JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const ready = (...names: readonly string[]): Promise<unknown> =>
    eventually(
      `${names.join(' and ')} to be ready`,
      async () => {
        const all = await Promise.all(names.map((name) => cluster.get<Pod>('pod', name)))
        return all.every((pod) => podCondition(pod, 'Ready')?.status === 'True')
      },
      waitMs,
    ).catch(async (error: unknown) => {
      throw new Error(`${String(error)}\n${await cluster.kubectl.ok(['get', 'events'])}`)
    })
  const seenBy = async (name: string): Promise<string> =>
    (await cluster.kubectl.ok(['exec', name, '--', 'sh', '-c', 'echo $GPU $(head -c 3 /dev/gpu | wc -c)'])).trim()
  const placedBy = (name: string): Promise<string> =>
    eventually(
      `the event of ${name}`,
      async () => {
        const query = ['events', `--field-selector=reason=Scheduled,involvedObject.name=${name}`]
        const {
          items: [event],
        } = await cluster.get<{ items: readonly { reportingComponent?: string; source?: { component?: string } }[] }>(
          ...query,
        )
        return event?.reportingComponent || event?.source?.component
      },
      waitMs,
    )

  async function startScheduler(): Promise<void> {
    const config = cluster.file(
      'scheduler.json',
      JSON.stringify({
        apiVersion: 'kubescheduler.config.k8s.io/v1',
        kind: 'KubeSchedulerConfiguration',
        leaderElection: { leaderElect: false },
        profiles: [{ schedulerName: second }],
      }),
    )
    const roles = await cluster.get<{ items: readonly ClusterRole[] }>(
      'clusterroles',
      'system:kube-scheduler',
      'system:volume-scheduler',
    )
    const command = [condaProgram('kube-scheduler'), `--config=${config}`, '--secure-port=0']
    await startProgram(cluster, {
      name: second,
      command,
      paths: [config],
      rules: roles.items.flatMap(({ rules }) => rules ?? []),
    })
  }

  before(async () => {
    const newer = execFileSync(join(import.meta.dirname, '../../later-package.sh'), ['forky', 'containerd'], {
      encoding: 'utf8',
    }).trim()
    // The launcher looks here before it looks at the system's programs.
    const home = freshHome()
    mkdirSync(join(home, 'debian/usr'), { recursive: true })
    symlinkSync(join(newer, 'usr/bin'), join(home, 'debian/usr/bin'))
    cluster = await TestCluster.upIn(home, '--peers', '1')
    machine = cluster.names[0] ?? ''
    await startScheduler()
    await cluster.inside(
      machine,
      'sh',
      '-c',
      'mkdir -p /run/cdi && echo "$0" > /run/cdi/gpu.json',
      JSON.stringify(cdiSpec),
    )
    driver = await new TestClaimDriver({
      registry: join(cluster.dataDirectory(machine), 'kubelet/plugins_registry'),
      devicesOf: async ({ name }) =>
        resultsOf(await cluster.get<ResourceClaim>('resourceclaim', name)).map(({ request, pool, device }) => ({
          requestNames: [request],
          poolName: pool,
          deviceName: device,
          cdiDeviceIds: [`example.com/gpu=${device}`],
        })),
    }).start()
    await eventually('the registration of the driver', () => driver.isRegistered, waitMs)
    await apply(
      { apiVersion, kind: 'ResourceSlice', ...makeSlice(machine, gpus(2)) },
      { apiVersion, kind: 'DeviceClass', ...gpuClass({ extendedResourceName: 'example.com/gpu' }) },
      {
        apiVersion,
        kind: 'ResourceClaimTemplate',
        metadata: { name: 'gpu' },
        spec: { spec: makeDeviceClaim('').spec },
      },
    )
  })
  after(async () => {
    driver?.stop()
    await cluster?.purge()
  })
  afterEach(() => deepEqual(cluster.crashes(), []))

  it('places a plain Pod', async () => {
    await apply(podOf('plain', { schedulerName: second }))
    await ready('plain')
    equal(await placedBy('plain'), second)
  })

  it("gives a Pod a device, beside one that Shoal's scheduler gives at the same time", async () => {
    await apply(podOf('theirs', { ...withClaim, schedulerName: second }), podOf('ours', withClaim))
    await ready('theirs', 'ours')
    deepEqual([await placedBy('theirs'), await placedBy('ours')], [second, 'default-scheduler'])
    deepEqual([await seenBy('theirs'), await seenBy('ours')].sort(), ['gpu-0 0', 'gpu-1 3'])
  })

  it('has a Pod wait while all are taken, and gives it one that is free again, also after the daemon was killed', async () => {
    const freed = await seenBy('ours')
    await apply(podOf('next', { ...withClaim, schedulerName: second }))
    const reason = await eventually(
      'the reason',
      async () => podCondition(await cluster.get<Pod>('pod', 'next'), 'PodScheduled')?.message,
      waitMs,
    )
    match(reason, /cannot allocate all claims/)
    await cluster.local.killDaemon(machine)
    await cluster.member(machine)
    await cluster.kubectl.ok(['delete', 'pod', 'ours'])
    await ready('next')
    equal(await seenBy('next'), freed)
    notEqual(
      driver.calls.findIndex((call) => call.startsWith('unprepare ours-')),
      -1,
    )
    deepEqual(
      (await logOf(cluster, second)).split('\n').filter((line) => /forbidden/i.test(line)),
      [],
    )
  })

  it("gives a device for an extended resource by Shoal's scheduler, and tells the Pod its health", async () => {
    const freed = await seenBy('theirs')
    await apply(podOf('extended', {}, { 'example.com/gpu': 1 }))
    await cluster.kubectl.ok(['delete', 'pod', 'theirs'])
    await ready('extended')
    equal(await seenBy('extended'), freed)
    const health = await eventually(
      'the health',
      async () => {
        driver.tell(machine, freed.split(' ')[0] ?? '', { health: 'UNHEALTHY', message: 'too hot' })
        const [status] = (await cluster.get<Pod>('pod', 'extended')).status?.containerStatuses ?? []
        return status?.allocatedResourcesStatus?.[0]?.resources?.find((one) => one.health === 'Unhealthy')
      },
      waitMs,
    )
    equal(health.message, 'too hot')
  })
})
