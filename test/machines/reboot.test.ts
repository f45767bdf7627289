// Reboots of a whole machine, by the real systemd and logind: Pods stop in order before anything else does, and all is
// back after the boot. That no request fails is held with several machines in test/e2e/unattended/shutdown.test.ts.
import { equal, match } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const patienceMs = 900_000

/** Takes three seconds to stop, and notes on the machine's disk that it has had them. */
const slowPod = (name: string, more = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  nodeName: m1
  ${more}
  volumes: [{ name: notes, hostPath: { path: /var/notes, type: DirectoryOrCreate } }]
  containers:
  - name: main
    image: busybox
    imagePullPolicy: IfNotPresent
    command: [sh, -c, 'trap "echo ${name} stops >> /notes/order; sleep 3; echo ${name} has stopped >> /notes/order; exit" TERM; sleep 100000 & wait']
    volumeMounts: [{ name: notes, mountPath: /notes }]
`
const inOrder = 'bare stops\nbare has stopped\ncritical stops\ncritical has stopped\n'

describe('machines / reboot', () => {
  const machines = new WholeMachines()
  const run = (command: string): string => machines.run('m1', command)

  /** An emulated machine that starts Pods misses limits of time, and one that reboots does not answer. */
  const patiently = (what: string, ask: () => string): Promise<string> =>
    eventually(
      what,
      () => {
        try {
          return `${ask()}\n`
        } catch {
          return undefined
        }
      },
      patienceMs,
    )
  const until = (command: string): Promise<string> => patiently(command, () => run(`sleep 2; ${command}`))
  const kubectl = (args: readonly string[], input?: string): Promise<string> =>
    patiently(`kubectl ${args.join(' ')}`, () => machines.kubectl('m1')(args, input))
  const boot = (): string => run('cat /proc/sys/kernel/random/boot_id').trim()
  const rebooted = (before: string): Promise<string> => until(`! grep -q ${before} /proc/sys/kernel/random/boot_id`)
  const lockIsHeld = (): Promise<string> => until('systemd-inhibit --list | grep -q "^Shoal.*shutdown.*delay"')
  const podsRun = (): Promise<string> => until('test "$(pgrep -cxf "sleep 100000")" = 2')
  const takeNotes = (): string => run('cat /var/notes/order; rm /var/notes/order')

  before(async () => {
    await machines.startInstalled('m1')
    machines.init('m1')
    await kubectl(
      ['apply', '-f', '-'],
      [slowPod('bare'), slowPod('critical', 'priorityClassName: system-node-critical')].join('---'),
    )
    await podsRun()
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it('a restart of the unit stops no Pod, and logind gives five minutes', async () => {
    run('systemctl restart shoal-shutdown')
    await lockIsHeld()
    match(
      run(
        'busctl get-property org.freedesktop.login1 /org/freedesktop/login1 org.freedesktop.login1.Manager InhibitDelayMaxUSec',
      ),
      /^t 300000000$/m,
    )
    equal(run('ls /var/notes'), '')
  })

  it('a reboot that systemd fails to begin is taken back', async () => {
    const before = boot()
    run('systemctl reboot && systemctl mask --runtime reboot.target')
    await until('grep -q "critical has stopped" /var/notes/order')
    await podsRun()
    await lockIsHeld()
    equal(boot(), before)
    equal(takeNotes(), inOrder)
    run('systemctl unmask --runtime reboot.target')
  })

  it('it reboots by itself when its system asks for that: Pods stop in order under the lock, and come back', async () => {
    const before = boot()
    run(
      'touch /run/reboot-required; echo SHOAL_REBOOT_WHEN_REQUIRED=true >> /etc/default/shoal; systemctl restart shoal',
    )
    await rebooted(before)
    equal(takeNotes(), inOrder)
    match(
      run('journalctl --boot=-1 --output=cat | grep -E "may go down|Stopping shoal" | tail -5'),
      /the machine may go down[^]*Stopping shoal-shutdown/,
    )
    await podsRun()
  })

  it('without logind they stop in order all the same', async () => {
    const before = boot()
    run('systemctl mask --runtime --now systemd-logind && systemd-run --on-active=1 systemctl reboot')
    await rebooted(before)
    equal(takeNotes(), inOrder)
  })
})
