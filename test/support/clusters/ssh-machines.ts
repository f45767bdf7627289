// A laptop and machines that it reaches by Debian's sshd, for tests of `shoal add`. Each is a set of namespaces with
// its own /etc, /usr, /opt and /var; they are on one bridge, and reach nothing else. A script stands in for systemd: it
// starts the daemon, and a container runtime only for tests that want Pods. Needs root, as sshd and sudo do.
import { equal } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { copyTree } from '../../../node/cli/installing/tree.ts'
import { removeCgroup } from '../../../node/platform/cgroups.ts'
import { failureCode } from '../../../node/platform/failures.ts'
import { quoted } from '../../../node/platform/standing-shells.ts'
import { type CommandResult, run } from './cluster.ts'
import { testImage } from '../kubelet/containerd.ts'
import { crashesIn, failOnCrashes } from './crashes.ts'
import { eventually } from '../eventually.ts'
import { kubectlPath } from '../kubectl.ts'
import { Shell } from '../docs/start-page.ts'

const root = join(import.meta.dirname, '../../..')
const network = '192.168.77'
const commandTimeoutMs = 580_000
const environment = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/run/home/root' }

/** Of the user `asked`. The user `free` needs none for sudo, and the user `plain` may not use sudo. */
export const sudoPassword = "it's a $ecret"

/**
 * As much of systemd as Shoal asks of it. While /run/broken exists, nothing starts. /run/pods has the daemon's options
 * for Pods.
 */
const systemctl = `#!/bin/bash
runs() { [ -e /run/daemon ] && kill -0 "$(cat /run/daemon)" 2> /dev/null; }
stop() { while runs; do kill "$(cat /run/daemon)"; sleep 0.2; done; }
case $1 in
  stop)
    stop
    if [ "$2" = shoal-containerd.service ] && [ -e /run/runtime ]; then
      while kill "$(cat /run/runtime)" 2> /dev/null; do sleep 0.2; done
      rm /run/runtime
    fi ;;
  restart)
    case "$* " in *' shoal '* | *' shoal.service '*) ;; *) exit 0 ;; esac
    [ ! -e /run/broken ] || { echo 'Job for shoal.service failed.' >&2; exit 1; }
    stop
    echo started >> /run/starts
    if [ -e /run/pods ] && [ ! -e /run/runtime ]; then
      setsid containerd --config /etc/shoal/containerd.toml < /dev/null >> /var/log/containerd.log 2>&1 &
      echo $! > /run/runtime
      until /opt/shoal/node/cli/installing/import-images.sh 2> /dev/null; do sleep 0.2; done
    fi
    # A service gets nothing of the caller's environment.
    setsid env -i PATH=/usr/bin:/bin SHOAL_CNI_DIR=/var/lib/shoal/cni $(grep -hs ^SHOAL_ /run/pods /etc/default/shoal) \\
      /opt/shoal/shoal daemon < /dev/null >> /var/log/daemon.log 2>&1 &
    echo $! > /run/daemon ;;
  show) case "$*" in *NRestarts*) echo 0 ;; *) if runs; then echo ActiveState=active; else echo ActiveState=inactive; fi ;; esac ;;
esac
`

/** The first process of a machine: $1 is the folder of all, $2 its own, $3 its host name. */
const boot = `set -e
cd "$2"
for folder in etc usr; do
  mkdir $folder $folder.work
  mount -t overlay overlay -o "lowerdir=/$folder,upperdir=$2/$folder,workdir=$2/$folder.work" /$folder
done
for folder in opt var/lib var/cache var/log var/opt; do mkdir -p $folder; mount --bind $folder /$folder; done
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/systemd/system /run/sshd /run/home/root
hostname "$3"
ip link set lo up
rm -rf /etc/default/shoal /etc/hosts /etc/resolv.conf /etc/ssh/ssh_config.d
echo "127.0.0.1 localhost $3" > /etc/hosts
install "$1/systemctl" /usr/bin/systemctl
sed -i '/^root:/s|:/root:|:/run/home/root:|' /etc/passwd
for user in free asked plain; do useradd --no-log-init --create-home --base-dir /run/home --shell /bin/bash --password '*' $user; done
chpasswd < "$1/passwords"
printf 'root ALL=(ALL) ALL\\nfree ALL=(ALL) NOPASSWD: ALL\\nasked ALL=(ALL) ALL\\n' > /etc/sudoers
# Login scripts that print something are common.
echo 'printf "uid=0 welcome"' > /run/home/free/.bashrc
install -m 644 "$1/key.pub" /etc/ssh/authorized
/usr/sbin/sshd -f /dev/null -h "$1/host-key" -o AuthorizedKeysFile=/etc/ssh/authorized -o UsePAM=yes -o PasswordAuthentication=no -E /var/log/sshd.log
: > booted
while :; do sleep 60 & wait; done
`

/** Reads something of a process that may end meanwhile, or be one that is closed even to root. */
function ofProcess(read: () => string): string {
  try {
    return read()
  } catch (error) {
    if (['ENOENT', 'ESRCH', 'EACCES'].includes(failureCode(error) ?? '')) return ''
    throw error
  }
}

/** One set of namespaces. */
export class SshMachine {
  readonly address: string
  readonly #process: ChildProcess

  constructor(address: string, process: ChildProcess) {
    this.address = address
    this.#process = process
  }

  /** Of a process in its network namespace. */
  get pid(): string {
    return String(this.#process.pid)
  }

  /** The arguments of nsenter that run a script there, as root. */
  entering(script: string): readonly string[] {
    return [
      '--target',
      this.pid,
      '--net',
      '--mount',
      '--uts',
      `--pid=/proc/${this.pid}/ns/pid_for_children`,
      'sh',
      '-c',
      script,
    ]
  }

  /** Runs a script, which has to succeed; answers what it prints. */
  async sh(script: string): Promise<string> {
    const { status, stdout, stderr } = await run(
      'nsenter',
      this.entering(script),
      environment,
      undefined,
      commandTimeoutMs,
    )
    equal(status, 0, `${script}: ${stdout}${stderr}`)
    return stdout.trim()
  }

  /** Empty if the machine has ended, or never had a daemon. */
  async daemonLog(): Promise<string> {
    if (this.#process.exitCode !== null || this.#process.signalCode !== null) return ''
    return (await run('nsenter', this.entering('cat /var/log/daemon.log'), environment)).stdout
  }

  async end(): Promise<void> {
    if (this.#process.exitCode !== null) return
    const ended = once(this.#process, 'exit')
    this.#process.kill('SIGKILL')
    await ended
  }
}

/** The laptop, with a copy of this checkout, and the machines around it. */
export class SshMachines {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-ssh-'))
  readonly #project = join(this.#folder, 'shoal')
  readonly #all: SshMachine[] = []
  /** All machines share one kernel, and so its control groups. */
  readonly #cgroup = `/${basename(this.#folder)}`

  /** Makes the laptop. It knows the key of every machine, and has a key for all their users. */
  async start(): Promise<SshMachine> {
    const file = (name: string): string => join(this.#folder, name)
    for (const name of ['key', 'host-key'])
      execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file(name)])
    writeFileSync(file('systemctl'), systemctl)
    writeFileSync(file('passwords'), `asked:${sudoPassword}\n`)
    await copyTree(root, this.#project, process.execPath)
    // Without it the machines would ask apt for busybox. No runtime reads it here.
    mkdirSync(join(this.#project, 'images'))
    writeFileSync(join(this.#project, 'images/00-pause.tar'), '')
    const laptop = await this.#boot('laptop')
    await laptop.sh(`set -e
      ip link add lan type bridge; ip address add ${laptop.address}/24 dev lan; ip link set lan up
      mkdir ~/.ssh; cp ${file('key')} ~/.ssh/id_ed25519
      echo "* $(cat ${file('host-key.pub')})" > ~/.ssh/known_hosts`)
    return laptop
  }

  /** Starts a machine with this host name. */
  async machine(hostName: string): Promise<SshMachine> {
    const machine = await this.#boot(hostName)
    const port = `port${machine.pid}`
    await this.#laptop.sh(`ip link add ${port} type veth peer name ${port}b && ip link set ${port} master lan up`)
    // From here, where the machine's process has a number.
    execFileSync('nsenter', [
      '--target',
      this.#laptop.pid,
      '--net',
      'ip',
      'link',
      'set',
      `${port}b`,
      'netns',
      machine.pid,
      'name',
      'eth0',
    ])
    await machine.sh(
      `ip address add ${machine.address}/24 dev eth0 && ip link set eth0 up && ip route add default via ${this.#laptop.address}`,
    )
    return machine
  }

  /** Starts a machine on which Pods will run. */
  async machineForPods(hostName: string): Promise<SshMachine> {
    copyFileSync(await testImage('pause'), join(this.#project, 'images/00-pause.tar'))
    const machine = await this.machine(hostName)
    const options = [
      'SHOAL_CRI_ENDPOINT=/run/shoal-containerd/containerd.sock',
      `SHOAL_CGROUP_ROOT=${this.#cgroup}/${machine.pid}`,
    ]
    await machine.sh(`mount --make-rshared / && printf '%s\\n' ${options.join(' ')} > /run/pods`)
    return machine
  }

  /** A shell on the laptop, in its copy of this checkout. */
  shell(more: NodeJS.ProcessEnv): Shell {
    return new Shell('the laptop', 'nsenter', this.#laptop.entering(`cd ${quoted(this.#project)} && exec bash`), {
      ...environment,
      ...more,
    })
  }

  /** Runs `shoal add` on the laptop, without a terminal. */
  add(...args: readonly string[]): Promise<CommandResult> {
    return run('nsenter', this.#laptop.entering(this.#addLine(args)), environment, undefined, commandTimeoutMs)
  }

  /** The same on a terminal, where each question gets the next answer. All output is in `stdout`. */
  async addOnTerminal(answers: readonly string[], ...args: readonly string[]): Promise<CommandResult> {
    const onTerminal = `script --quiet --return --command ${quoted(this.#addLine(args))} /dev/null`
    const child = spawn('nsenter', this.#laptop.entering(onTerminal), { env: environment, timeout: commandTimeoutMs })
    let stdout = ''
    let answered = 0
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text
      const asked = stdout.match(/Password for sudo|\[Y\/n\]/g)?.length ?? 0
      if (asked > answered) child.stdin.write(`${answers[answered++] ?? ''}\r`)
    })
    await once(child, 'close')
    return { status: child.exitCode ?? 1, stdout, stderr: '' }
  }

  /** The names of the Nodes, by kubectl on the laptop with its own kubeconfig, once there are so many. */
  nodes(count: number): Promise<readonly string[]> {
    return eventually(
      `${count} Nodes`,
      async () => {
        const listed = await this.#laptop.sh(`${kubectlPath()} get nodes --output name`)
        const names = [...listed.matchAll(/^node\/(.*)$/gm)].map(([, name = '']) => name)
        return names.length === count ? names : undefined
      },
      60_000,
    )
  }

  /** The command lines of all processes on the laptop and the machines. */
  commandLines(): readonly string[] {
    const networkOf = (pid: string): string => ofProcess(() => readlinkSync(`/proc/${pid}/ns/net`))
    const networks = new Set(this.#all.map(({ pid }) => networkOf(pid)))
    const pids = readdirSync('/proc').filter((name) => /^\d+$/.test(name) && networks.has(networkOf(name)))
    return pids.map((pid) => ofProcess(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8')).replaceAll('\0', ' '))
  }

  async end(): Promise<void> {
    const logs = await Promise.all(this.#all.map((machine) => machine.daemonLog()))
    await Promise.all(this.#all.map((machine) => machine.end()))
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 10 })
    await eventually('the end of all Pods', () => removeCgroup(this.#cgroup))
    failOnCrashes(logs.flatMap(crashesIn))
  }

  get #laptop(): SshMachine {
    const [laptop] = this.#all
    if (laptop === undefined) throw new Error('the laptop is not started')
    return laptop
  }

  #addLine(args: readonly string[]): string {
    return [join(this.#project, 'shoal'), 'add', ...args].map(quoted).join(' ')
  }

  async #boot(hostName: string): Promise<SshMachine> {
    const number = this.#all.length + 1
    const own = join(this.#folder, `machine-${number}`)
    mkdirSync(own)
    const namespaces = ['--net', '--mount', '--uts', '--pid', '--mount-proc', '--kill-child']
    const child = spawn('unshare', [...namespaces, 'bash', '-c', boot, 'boot', this.#folder, own, hostName], {
      env: environment,
      stdio: ['ignore', 'ignore', 'inherit'],
    })
    const machine = new SshMachine(`${network}.${number}`, child)
    this.#all.push(machine)
    await eventually(
      `the start of ${hostName}`,
      () => {
        equal(child.exitCode, null, `${hostName} has ended`)
        return existsSync(join(own, 'booted'))
      },
      60_000,
    )
    return machine
  }
}
