// Pressure in a machine with systemd and control groups of version 2, where the daemon may also step out of the OOM
// killer's way. test/e2e/unattended has the ways in which Pods press a machine.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import type { Pod } from '../../node/objects/generated/core-v1.ts'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const patienceMs = 600_000
const mebi = 1024 ** 2
/** Pods come whatever the test before has left the Node with. */
const tolerant = JSON.stringify({ spec: { tolerations: [{ operator: 'Exists' }] } })

describe('machines / pressure', () => {
  const machines = new WholeMachines()
  const outside = (script: string): string => machines.run('m1', script).trim()
  /** kubectl gives a handshake ten seconds, and an emulated machine may need more. */
  const kubectl = (...args: readonly string[]): Promise<string> =>
    eventually(
      'a connection to the API',
      () => {
        try {
          return machines.kubectl('m1')(args)
        } catch (error) {
          if (!String(error).includes('TLS handshake timeout')) throw error
          return undefined
        }
      },
      patienceMs,
    )
  const run = (name: string, script: string): Promise<string> =>
    kubectl(
      'run',
      name,
      '--image=busybox',
      '--image-pull-policy=IfNotPresent',
      '--restart=Never',
      `--overrides=${tolerant}`,
      '--',
      'sh',
      '-c',
      script,
    )
  const reaches = (name: string, phase: string): Promise<Pod> =>
    eventually(
      `${name} to be ${phase}`,
      async () => {
        const pod: Pod = JSON.parse(await kubectl('get', 'pod', name, '-o', 'json'))
        return pod.status?.phase === phase ? pod : undefined
      },
      patienceMs,
    )

  before(async () => {
    await machines.startInstalled('m1')
    // Little for Pods: an emulated machine fills its memory slowly.
    outside(
      'echo SHOAL_SYSTEM_RESERVED=memory=80% >> /etc/default/shoal && echo SHOAL_POD_MAX_PIDS=50 >> /etc/default/shoal && systemctl restart shoal',
    )
    machines.init('m1')
    await eventually(
      'the service account',
      async () => (await kubectl('get', 'serviceaccount', 'default', '--ignore-not-found')) !== '',
      patienceMs,
    )
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('the kernel bounds the processes of a Pod, and the memory and the processes of all', async () => {
    await run('forks', '(while :; do sleep 9999 & done); exec sleep 9999')
    const {
      metadata: { uid },
    } = await reaches('forks', 'Running')
    await eventually('the refusal', async () => (await kubectl('logs', 'forks')).includes("can't fork"), patienceMs)
    const [own, processes, memory = NaN] = outside(
      `cd /sys/fs/cgroup/kubepods && cat besteffort/pod${uid}/pids.max pids.max memory.max`,
    )
      .split('\n')
      .map(Number)
    equal(own, 50)
    ok(Number.isInteger(processes) && memory < 450 * mebi)
  })

  it('the daemon, the runtime, the warden and sshd are killed last, and what the daemon starts is not spared', () => {
    const scoreOf = (pid: string): number => Number(outside(`cat /proc/${pid}/oom_score_adj`))
    const mainOf = (unit: string): string => `$(systemctl show --value -p MainPID ${unit})`
    deepEqual(['shoal', 'shoal-containerd', 'shoal-warden', 'ssh'].map(mainOf).map(scoreOf), [-999, -999, -999, -1000])
    deepEqual([`$(pgrep -o -x -P ${mainOf('shoal')} sh)`, '$(pgrep -n -f "^sleep 9999")'].map(scoreOf), [0, 1000])
  })

  it('a leak is evicted, a fast one is ended by the kernel, and their neighbour runs on', async () => {
    const mebibytes = Number(outside('cat /sys/fs/cgroup/kubepods/memory.max')) / mebi
    await run('gushes', 'exec tail /dev/zero')
    const { status } = await reaches('gushes', 'Failed')
    match(`${status?.reason} ${status?.containerStatuses?.[0]?.state?.terminated?.reason}`, /Evicted|OOMKilled/)
    await run('leaks', `{ dd if=/dev/zero bs=1M count=${mebibytes - 70}; sleep 9999; } | tail`)
    match(
      (await reaches('leaks', 'Failed')).status?.message ?? '',
      /^The node was low on resource: memory\. Threshold quantity: 100Mi/,
    )
    await reaches('forks', 'Running')
  })

  it('the bounds hold also where systemd makes the control groups', async () => {
    await kubectl('delete', 'pods', '--all', '--grace-period=1')
    outside(
      `sed -i 's/BinaryName = "runc"/&\\nSystemdCgroup = true/' /etc/shoal/containerd.toml && systemctl restart shoal-containerd shoal`,
    )
    outside('until shoal status; do sleep 5; done')
    await run('sliced', 'exec sleep 9999')
    await reaches('sliced', 'Running')
    const bounds = outside(
      'systemctl daemon-reload && cd /sys/fs/cgroup/kubepods.slice && cat */*-pod*/pids.max memory.max',
    ).split('\n')
    deepEqual(bounds, ['50', outside('cat /sys/fs/cgroup/kubepods/memory.max')])
  })
})
