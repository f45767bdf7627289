// Pods in a machine with Debian's own kernel and control groups of version 2: first with the container runtime of that
// release, which has no user namespaces, and then with the newest containerd and runc that Debian has.
import { equal, match, ok } from 'node:assert/strict'
import { busyboxRecipe } from '../../node/cli/machines/images.ts'
import { isPodReady } from '../../node/objects/pods/lifecycle.ts'
import {
  isolationStories,
  Pods,
  resizeStories,
  resizesWholePod,
  siteRecipe,
  type Stage,
} from '../e2e/kubernetes/pod-stories.ts'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const patienceMs = 600_000

describe('machines / pods', () => {
  const machines = new WholeMachines()
  const stage: Stage = {
    node: 'm1',
    patienceMs,
    kubectl: machines.patientKubectl('m1', patienceMs),
    inside: ({ metadata: { name = '' } }, script) =>
      stage.kubectl(['exec', name, '-c', 'main', '--', 'sh', '-c', script]),
    outside: (script) => machines.run('m1', script),
    restartDaemon: async () => void stage.outside('systemctl restart shoal && until shoal status; do sleep 5; done'),
  }
  const pods = new Pods(stage)

  before(async () => {
    machines.offerPackages('forky', 'containerd', 'runc')
    await machines.startInstalled('m1', [busyboxRecipe, siteRecipe])
    machines.init('m1')
    await eventually(
      'the service account',
      async () => (await stage.kubectl(['get', 'serviceaccount', 'default', '--ignore-not-found'])) !== '',
      patienceMs,
    )
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('a Pod says why it gets no user namespace, and starts once the runtime is newer', async () => {
    await pods.create('early', { hostUsers: false })
    await pods.until(
      'early',
      (pod) => pod.status?.containerStatuses?.[0]?.state?.waiting?.message?.includes('not supported') === true,
    )
    match(
      stage.outside('shoal why pod/early || true').replaceAll(/\s+/g, ' '),
      /User namespaces .* containerd 1\..* Install containerd 2\.0 or later/,
    )
    stage.outside('mount -o ro /dev/vda /mnt && ln -s /mnt/bin/* /usr/local/bin && systemctl restart shoal-containerd')
    await pods.until('early', isPodReady)
  })

  isolationStories(stage)
  resizeStories(stage)

  it('tells what the machine, Pods and containers have waited for', async () => {
    const read = (path: string): Promise<string> => stage.kubectl(['get', '--raw', `/api/v1/nodes/m1/proxy/${path}`])
    const {
      node,
      pods: [pod],
    } = await eventually(
      'the first measures',
      async () => {
        const summary = JSON.parse(await read('stats/summary'))
        return summary.pods.length > 0 ? summary : undefined
      },
      stage.patienceMs,
    )
    for (const each of [node, pod, pod.containers[0]])
      ok(each.cpu.psi.some.total > 0 && each.memory.psi.full.total >= 0 && each.io.psi.some.avg10 >= 0)
    match(await read('metrics/cadvisor'), /^container_pressure_cpu_waiting_seconds_total\{container="main"/m)
  })

  it('limits of a whole Pod hold also where systemd makes the control groups', async () => {
    await stage.kubectl(['delete', 'pods', '--all'])
    stage.outside(
      `sed -i 's/BinaryName = "runc"/&\\nSystemdCgroup = true/' /etc/shoal/containerd.toml && systemctl restart shoal-containerd`,
    )
    await resizesWholePod(stage, 'sliced')
    const pod = await pods.until('sliced', isPodReady)
    const before = pods.podBounds(pod).join()
    stage.outside('systemctl daemon-reload')
    equal(pods.podBounds(pod).join(), before)
    match(stage.outside('ls /run/systemd/system.control'), /pod.*\.slice\.d/)
  })
})
