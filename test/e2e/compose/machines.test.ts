// The page of real machines, on machines with systemd and without a network: the archive is made here, unpacked there, and installs
// all that is missing. What the units promise is tried: a killed daemon is back, Pods outlive it, a newer version takes its place.
import { equal, match } from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { report, shoal } from '../../support/clusters/cluster.ts'
import { must } from '../../support/compose/docker.ts'
import { RealMachines } from '../../support/compose/real-machines.ts'
import { eventually } from '../../support/eventually.ts'
import type { Kubectl } from '../../support/kubectl.ts'

/** What there is of Shoal on a machine: files, and processes of the daemon, its runtime and Pods. */
const left = 'ls -d /opt/shoal /var/lib/shoal* /etc/shoal* /etc/systemd/system/shoal* /usr/lib/systemd/system/shoal* 2> /dev/null | sort; pgrep -af "shoal|containerd-shim"'

const page = readFileSync(join(import.meta.dirname, '../../../docs/install.md'), 'utf8')

describe('e2e / compose / real machines', function () {
  this.timeout(480_000)
  const machines = new RealMachines('shoal-office', ['office-1', 'office-2'])
  const folder = mkdtempSync('/tmp/shoal-archive-')
  let kubectl: Kubectl

  after(async () => {
    await machines.stop()
    rmSync(folder, { recursive: true })
  })
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return
    for (const name of machines.names) process.stdout.write((await machines.on(name, 'systemctl --no-pager status "shoal*"; journalctl --no-pager -n 60 -u "shoal*"')).stdout)
  })

  /** A Pod's container, which is another one when it was started anew. */
  const container = async (pod = 'web'): Promise<string | undefined> => (JSON.parse(await kubectl.ok(['get', 'pod', pod, '-o', 'json'])) as Pod).status?.containerStatuses?.[0]?.containerID
  const mainPid = async (name: string): Promise<string> => (await machines.type(name, 'systemctl show --value --property MainPID shoal')).trim()
  /** Waits until another daemon than that one runs and knows the cluster. */
  const successor = (name: string, before: string): Promise<boolean> => eventually('a new daemon that knows the cluster', async () => {
    const now = await mainPid(name)
    return now !== before && now !== '0' && (await machines.on(name, 'shoal status')).status === 0
  }, 30_000)
  const active = (name: string): Promise<string> => machines.type(name, 'systemctl is-active shoal shoal-containerd shoal-warden')

  it('an archive installs everything where no network is, and systemd runs it', async () => {
    const startMs = performance.now()
    const archive = join(folder, 'shoal.tar.gz')
    const { status, stderr } = await shoal(folder, 'bundle', archive)
    equal(status, 0, stderr)
    report('the archive', startMs)
    await machines.start()
    for (const name of machines.names) {
      const installMs = performance.now()
      await must('sh', ['-c', 'docker exec -i "$1" tar -C /root -xz < "$2"', 'sh', name, archive])
      match(await machines.type(name, '/root/shoal/shoal install 2>&1'), /the daemon and its container runtime run/)
      report(`installed on ${name}`, installMs)
      equal(await active(name), 'active\nactive\nactive\n')
    }
  })

  it('init on one and join on the other make a cluster', async () => {
    await machines.type('office-1', 'shoal init')
    const invitation = (await machines.type('office-1', 'shoal token create')).trim()
    match(await machines.type('office-2', `shoal join ${invitation}`), /is a node of the cluster/)
    kubectl = await machines.kubectl('office-1')
    await kubectl.ok(['wait', '--for=create', 'node/office-2', '--timeout=60s'])
    await kubectl.ok(['wait', '--for=condition=Ready', 'node/office-1', 'node/office-2', '--timeout=60s'])
  })

  it('an image that came along runs in a Pod', async () => {
    // It stays however long its Node is not heard of: what is asked here is what systemd and the runtime do to it, not how soon a daemon is back.
    const tolerations = ['unreachable', 'not-ready'].map((taint) => ({ key: `node.kubernetes.io/${taint}`, operator: 'Exists', effect: 'NoExecute' }))
    const overrides = { spec: { nodeName: 'office-2', tolerations } }
    await kubectl.ok(['run', 'web', '--image=nginx', '--image-pull-policy=IfNotPresent', `--overrides=${JSON.stringify(overrides)}`])
    await kubectl.ok(['wait', '--for=condition=Ready', 'pod/web', '--timeout=60s'])
  })

  it('a killed daemon is back, and the Pod runs on', async () => {
    const before = await container()
    const daemon = await mainPid('office-2')
    const startMs = performance.now()
    await machines.type('office-2', 'systemctl kill --kill-who=main --signal=KILL shoal')
    await successor('office-2', daemon)
    report('back after it was killed', startMs)
    await kubectl.ok(['wait', '--for=condition=Ready', 'node/office-2', 'pod/web', '--timeout=60s'])
    equal(await container(), before)
  })

  it('installed again, as a newer version is, it is the same peer with the same Pod', async () => {
    const before = await container()
    const daemon = await mainPid('office-2')
    await machines.type('office-2', '/root/shoal/shoal install')
    await successor('office-2', daemon)
    await kubectl.ok(['wait', '--for=condition=Ready', 'node/office-2', 'pod/web', '--timeout=60s'])
    equal(await container(), before)
  })

  it('a version that does not start makes room for the old one', async () => {
    const before = await container()
    machines.expectCrashes(/broken on purpose/)
    await machines.type('office-2', `cp -a /root/shoal /root/broken && echo 'throw new TypeError("broken on purpose")' > /root/broken/node/daemon.ts`)
    const { status, stdout } = await machines.on('office-2', '/root/broken/shoal install 2>&1')
    equal(status, 1)
    match(stdout, /SHOAL_UPDATE_UNDONE/)
    await eventually('the old version', async () => (await machines.on('office-2', 'shoal status')).status === 0, 30_000)
    await kubectl.ok(['wait', '--for=condition=Ready', 'node/office-2', 'pod/web', '--timeout=60s'])
    equal(await container(), before)
  })

  it('the commands that take it away leave nothing', async () => {
    const commands = page.slice(page.indexOf('## Uninstall Shoal')).split('\n').filter((line) => line.startsWith('    ')).map((line) => line.trim())
    await machines.type('office-2', `set -e\n${commands.map((line) => `${line} --yes`).join('\n')}`)
    await eventually('the Node is gone', async () => !(await kubectl.ok(['get', 'nodes', '-o', 'name'])).includes('office-2'), 30_000)
    equal((await machines.on('office-2', left)).stdout, '')
  })

  it('a Debian package brings the same, and a newer one comes under a running Pod', async () => {
    const startMs = performance.now()
    const archive = join(folder, 'shoal.deb')
    const { status, stderr } = await shoal(folder, 'bundle', '--deb', archive)
    equal(status, 0, stderr)
    report('the Debian package', startMs)
    await must('sh', ['-c', 'docker exec -i "$1" sh -c "cat > /tmp/shoal.deb" < "$2"', 'sh', 'office-2', archive])
    await machines.type('office-2', 'apt-get install -y /tmp/shoal.deb 2>&1')
    equal(await active('office-2'), 'active\nactive\nactive\n')
    await machines.type('office-2', `shoal join ${(await machines.type('office-1', 'shoal token create')).trim()}`)
    await kubectl.ok(['run', 'still', '--image=registry.k8s.io/pause:3.6', '--image-pull-policy=IfNotPresent', '--overrides={"spec":{"nodeName":"office-2"}}'])
    await kubectl.ok(['wait', '--for=condition=Ready', 'pod/still', '--timeout=60s'])
    const [before, daemon] = [await container('still'), await mainPid('office-2')]
    await machines.type('office-2', 'apt-get install -y --reinstall /tmp/shoal.deb 2>&1')
    await successor('office-2', daemon)
    await kubectl.ok(['wait', '--for=condition=Ready', 'node/office-2', 'pod/still', '--timeout=60s'])
    equal(await container('still'), before)
  })

  it('removed it leaves the data and no Pod, purged nothing', async () => {
    await machines.type('office-2', 'apt-get remove -y shoal 2>&1')
    equal((await machines.on('office-2', left)).stdout, '/etc/shoal\n/var/lib/shoal\n/var/lib/shoal-containerd\n')
    await machines.type('office-2', 'apt-get purge -y shoal 2>&1')
    equal((await machines.on('office-2', left)).stdout, '')
  })
})
