// Two whole machines with the kernel's WireGuard, behind ufw with nothing open but ssh, and the peers' port on the
// first: they are one cluster, also after both have got other addresses in their LAN.
import { doesNotMatch, equal, match } from 'node:assert/strict'
import { eventually } from '../support/eventually.ts'
import { WholeMachines } from './whole-machines.ts'

const pod = (node: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${node} }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 0
  tolerations: [{ operator: Exists }]
  containers:
  - name: main
    image: busybox
    imagePullPolicy: Never
    command: [sh, -c, 'cd /tmp && hostname | tee index.html && exec httpd -f -p 8080']
`

describe('machines / wireguard', () => {
  const machines = new WholeMachines()
  const until = (what: string, holds: () => boolean): Promise<boolean> => eventually(what, holds, 400_000)
  const status = (): string => machines.run('m1', 'shoal status 2>&1 || true')
  let kubectl: ReturnType<WholeMachines['kubectl']>

  async function podsSpeak(): Promise<void> {
    const address = kubectl(['get', 'pod', 'm2', '-o', 'jsonpath={.status.podIP}'])
    await until(
      'an answer of the other Pod',
      () =>
        kubectl(['exec', 'm1', '--', 'sh', '-c', `timeout 10 wget -qO- http://${address}:8080/ || true`]) === 'm2\n',
    )
  }

  function isApiReady(): boolean {
    try {
      return kubectl(['get', '--raw', '/readyz']) === 'ok'
    } catch (error) {
      if (!/Unable to connect|refused|Error from server/.test(String(error))) throw error
      return false
    }
  }

  before(async () => {
    for (const name of ['m1', 'm2']) await machines.startInstalled(name)
    machines.run('m1', 'ufw allow proto tcp to any port 22,7447 && ufw allow from 192.168.77.1 && ufw --force enable')
    machines.run('m2', 'ufw allow 22/tcp && ufw --force enable')
    machines.init('m1')
    const invitation = machines.run('m1', 'shoal token create').trim()
    machines.run('m2', `shoal join ${invitation} || until shoal status; do sleep 5; done`)
    kubectl = machines.kubectl('m1')
  })
  machines.printLogsOnFailure()
  after(() => machines.stop())

  it("Pods speak and logs come through the kernel's device, while the firewall guards other ports", async () => {
    for (const name of ['m1', 'm2'])
      match(machines.run(name, 'ip -d link show shoal.wg; pgrep -c wireguard-go || true'), /\n +wireguard [^]*\n0\n$/)
    kubectl(['apply', '-f', '-'], `${pod('m1')}---${pod('m2')}`)
    const patientKubectl = machines.patientKubectl('m1', 400_000)
    await patientKubectl(['wait', '--for=condition=Ready', 'pod/m1', 'pod/m2', '--timeout=400s'])
    await podsSpeak()
    equal(kubectl(['logs', 'm2']), 'm2\n')
    machines.run(
      'm1',
      'systemd-run --quiet socat TCP-LISTEN:9999,fork,reuseaddr SYSTEM:"echo open" && until socat -u TCP:127.0.0.1:9999 - | grep -q open; do sleep 1; done',
    )
    doesNotMatch(machines.run('m2', 'timeout 5 socat -u TCP:10.248.0.1:9999 - || true'), /open/)
  })

  it('UDP is taken once its port is open', async () => {
    machines.run('m1', 'ufw allow 7447/udp')
    await until('the LAN', () => /m1 +m2 +LAN/.test(status()))
    await podsSpeak()
  })

  it('a broadcast finds the other machine after both have got other addresses', async () => {
    // To a firewall, the answer to a broadcast is a packet that nobody has asked for.
    machines.run('m2', 'ufw allow 7447/udp')
    // ssh needs the old ones back, so they go for a while only, and the machines note meanwhile what they have found.
    const away = (last: number): string => `systemd-run --quiet --unit=away sh -c '
      device=$(ip -o route get 192.168.77.1 | cut -d" " -f3); sleep 20; systemctl stop systemd-networkd.socket systemd-networkd
      ip addr flush dev $device; ip addr add 192.168.77.${last + 100}/24 dev $device; ip route replace default via 192.168.77.1
      for i in $(seq 90); do wg show shoal.wg endpoints | grep "77[.]11.:" && ping -c1 -W2 10.248.0.${13 - last} && touch /run/found && break; sleep 1; done
      sleep 20; ip addr flush dev $device; systemctl start systemd-networkd; touch /run/back'`
    machines.run('m1', away(11))
    machines.run('m2', away(12))
    const answers = (name: string, command: string): boolean => {
      try {
        return machines.run(name, `${command} && echo yes || true`) === 'yes\n'
      } catch {
        // It is away.
        return false
      }
    }
    for (const name of ['m1', 'm2']) await until(`${name} to be back`, () => answers(name, 'test -e /run/back'))
    for (const name of ['m1', 'm2']) equal(answers(name, 'test -e /run/found'), true, name)
    // The daemon notices that its first address is back, restarts, and only then gets a certificate for that address.
    await until('the API at its first address', isApiReady)
    await podsSpeak()
  })
})
