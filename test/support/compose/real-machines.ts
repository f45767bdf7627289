// Containers that are like real machines: Debian with systemd as the first process, no Shoal, and a network that leads nowhere. What
// systemd would change of the kernel that they share with this machine is masked.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { CommandResult } from '../clusters/cluster.ts'
import { crashesIn, failOnCrashes } from '../clusters/crashes.ts'
import { eventually } from '../eventually.ts'
import { Kubectl } from '../kubectl.ts'
import { peerContainer } from './cluster.ts'
import { docker, must, tryDocker } from './docker.ts'
import { baseImage } from './image.ts'

const image = 'shoal-test-machine'
const masked = ['systemd-sysctl.service', 'systemd-modules-load.service', 'systemd-udevd.service', 'systemd-udev-trigger.service', 'systemd-remount-fs.service', 'getty.target', 'console-getty.service', 'systemd-logind.service', 'apt-daily.timer', 'apt-daily-upgrade.timer']

/** Docker gives control groups and /proc/sys read-only; a machine has them for itself. */
const begin = 'for path in /proc/sys $(awk \'$2 ~ "^/sys/fs/cgroup" { print $2 }\' /proc/mounts); do mount -o remount,rw,bind $path 2> /dev/null || mount -o remount,rw $path; done; exec /sbin/init'

const recipe = (): string => `FROM ${baseImage()}
RUN apt-get update -qq && DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends systemd systemd-sysv procps && rm -rf /var/lib/apt/lists/* /usr/local/bin/node /usr/local/lib/node_modules /usr/local/bin/npm
RUN dpkg --purge libatomic1
RUN systemctl mask ${masked.join(' ')}
STOPSIGNAL SIGRTMIN+3
ENV container=docker
CMD ${JSON.stringify(['sh', '-c', begin])}
`

export class RealMachines {
  readonly #network: string
  readonly #provoked: RegExp[] = []
  readonly #folder = mkdtempSync('/tmp/shoal-machines-')
  readonly names: readonly string[]

  constructor(network: string, names: readonly string[]) {
    this.#network = network
    this.names = names
  }

  /** Starts them, and waits until systemd has. */
  async start(): Promise<void> {
    await must('docker', ['build', '--quiet', '--network', 'host', '--tag', image, '-'], recipe())
    await docker('network', 'create', '--internal', this.#network)
    for (const name of this.names) {
      await docker('run', '--detach', '--name', name, '--hostname', name, '--network', this.#network, '--cgroupns', 'private', ...peerContainer, '--device', '/dev/net/tun', '--tmpfs', '/tmp:exec', '--volume', '/var/lib', image)
    }
    for (const name of this.names) await eventually(`systemd of ${name}`, async () => /running|degraded/.test((await this.on(name, 'systemctl is-system-running')).stdout), 60_000)
  }

  /** What somebody types on a machine, as root; never throws. */
  on(name: string, commands: string): Promise<CommandResult> {
    return tryDocker('exec', name, 'bash', '-c', commands)
  }

  /** The same, when it must succeed. */
  async type(name: string, commands: string): Promise<string> {
    const { status, stdout, stderr } = await this.on(name, commands)
    if (status !== 0) throw new Error(`${commands} on ${name} ended with ${status}: ${stderr}${stdout}`)
    return stdout
  }

  /** kubectl of this machine with the configuration that a peer prints. */
  async kubectl(name: string): Promise<Kubectl> {
    const file = join(this.#folder, name)
    writeFileSync(file, await this.type(name, 'shoal kubeconfig'))
    return new Kubectl(file, this.#folder)
  }

  /** For a test that breaks a daemon on purpose. */
  expectCrashes(pattern: RegExp): void {
    this.#provoked.push(pattern)
  }

  async stop(): Promise<void> {
    const logs = await Promise.all(this.names.map((name) => this.on(name, 'journalctl --unit=shoal --output=cat')))
    for (const name of this.names) await tryDocker('rm', '--force', '--volumes', name)
    await tryDocker('network', 'rm', this.#network)
    rmSync(this.#folder, { recursive: true, force: true })
    const crashes = logs.flatMap(({ stdout }) => crashesIn(stdout))
    failOnCrashes(crashes.filter((crash) => !this.#provoked.some((pattern) => pattern.test(crash))))
  }
}
