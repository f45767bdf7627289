// docs/start.md on the smallest server that people rent: one core and 1 GiB, with ufw, AppArmor, systemd-resolved and a
// Docker whose container has to go on working. Only the server is emulated.
import { deepEqual, doesNotMatch, equal, match, rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import type { SshMachine } from '../support/clusters/ssh-machines.ts'
import { firstSteps } from '../support/docs/first-steps.ts'
import { laptopAndServer } from '../support/docs/laptop-and-server.ts'
import { testImage } from '../support/kubelet/containerd.ts'
import { WholeMachines } from './whole-machines.ts'

const serverAddress = '192.168.77.11'
const patienceMs = 1_500_000

/** Docker publishes it, which ufw does not prevent. */
const dockerPort = 8080
/** systemd-resolved listens there (LLMNR), and ufw does not let it in. */
const closedPort = 5355

/** Its name, its containers, the application, or an address of Pods, Services or the tunnel. */
const traceOfShoal = /shoal|k8s\.io|-h \/www|\b10\.(96|244|248)\.\d+\.|fd00:10:/i

describe('machines / first steps', () => {
  const machines = new WholeMachines({ system: 'rented', cores: 1, memoryMiB: 1024 })
  const onServer = (command: string): string => machines.run('m1', command).trim()
  const dockerAndUfw = (): string => onServer('docker inspect --format {{.State.Pid}} earlier && ufw status verbose')
  let beforeShoal: string

  async function startServer(laptop: SshMachine, dnsServer: string): Promise<string> {
    // The laptop is the server's gateway and name server.
    await laptop.sh(`nft 'add table ip provider
      add chain ip provider dns { type nat hook prerouting priority dstnat; }
      add rule ip provider dns meta l4proto { tcp, udp } th dport 53 dnat to ${dnsServer}'`)
    await machines.startBeside('m1', laptop)
    onServer("hostnamectl hostname server && echo '127.0.1.1 server' >> /etc/hosts")
    machines.run('m1', 'docker load', readFileSync(await testImage('busybox')))
    onServer(
      `docker run --detach --name earlier --hostname earlier --publish ${dockerPort}:80 busybox httpd -f -h /etc`,
    )
    beforeShoal = dockerAndUfw()
    return serverAddress
  }

  const setting = laptopAndServer(startServer)
  const onLaptop = (commands: string): Promise<string> => setting.type(commands, patienceMs)
  before(async () => {
    // As from a clone: the server builds the image of sandboxes itself, and asks its own resolver for the site's name.
    await onLaptop('rm -r images; unset SHOAL_ACME_DNS_SERVER')
    await setting.addDnsRecord('other.example.org')
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  async function checkDockerAndUfw(): Promise<void> {
    equal(dockerAndUfw(), beforeShoal)
    equal(await onLaptop(`curl -sS http://${serverAddress}:${dockerPort}/hostname`), 'earlier\n')
    match(onServer('docker run --rm busybox nslookup -type=a other.example.org'), new RegExp(serverAddress))
    await rejects(
      onLaptop(`curl -sS --connect-timeout 3 --max-time 30 http://${serverAddress}:${closedPort}`),
      /Failed to connect.*Timeout|Connection timed out/,
    )
  }

  it('the server has one core, 1 GiB without swap, and a firewall that drops by default', () => {
    equal(onServer('nproc'), '1')
    match(onServer('free --mebi'), /^Mem: +9\d\d .*\nSwap: +0 /m)
    match(beforeShoal, /deny \(incoming\), allow \(outgoing\), deny \(routed\)/)
    match(onServer('cat /etc/resolv.conf'), /^nameserver 127\.0\.0\.53$/m)
  })

  firstSteps(setting, patienceMs)

  it('AppArmor confines the application, which resolves names outside the cluster', async () => {
    const script = 'cat /proc/1/attr/current; nslookup -type=a other.example.org'
    const output = await onLaptop(`shoal exec hello sh -c '${script}' < /dev/null`)
    match(output, /^cri-containerd\.apparmor\.d \(enforce\)$/m)
    match(output, new RegExp(serverAddress))
  })

  it('the doctor finds nothing wrong', () => {
    match(onServer('shoal doctor'), /^nothing is wrong/m)
  })

  it('Docker and ufw work as before', checkDockerAndUfw)

  it('the memory was enough, AppArmor has denied nothing, and the daemon has not restarted', () => {
    doesNotMatch(onServer('journalctl --output cat _TRANSPORT=kernel _TRANSPORT=audit'), /oom-kill|apparmor="DENIED"/)
    equal(onServer('systemctl show --value --property NRestarts shoal'), '0')
  })

  it('`shoal uninstall` leaves no unit, process, mount, device, rule or file', () => {
    onServer('shoal uninstall --purge --yes')
    const listings = [
      'systemctl list-units --all',
      'ps -eo args',
      'cat /proc/mounts',
      'ip address',
      'ip route',
      'nft list ruleset',
      'find /etc /opt /usr/local /var/cache /var/lib /var/opt -maxdepth 4',
    ]
    const lines = listings.flatMap((command) => onServer(command).split('\n'))
    deepEqual(
      lines.filter((line) => traceOfShoal.test(line)),
      [],
    )
  })

  it('Docker and ufw still work', checkDockerAndUfw)
})
