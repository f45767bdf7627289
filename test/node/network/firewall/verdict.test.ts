// The predicted verdicts of firewalls, held against what the kernel does with the same rules.
import { deepEqual } from 'node:assert/strict'
import { readNftTable } from '../../../../node/network/firewall/chains.ts'
import { mayAdmit } from '../../../../node/network/firewall/verdict.ts'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

/** Each admits everybody at the ports 1 to 3, and 192.0.2.2 also at 4 and 5. */
const firewalls = {
  'chains as ufw makes them': `iptables-nft-restore <<END
*filter
:INPUT DROP
:before -
:not-local -
:user -
:limited -
-A INPUT -j before
-A INPUT -j user
-A INPUT -m limit --limit 3/min -j LOG --log-prefix "[BLOCK] "
-A before -i lo -j ACCEPT
-A before -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
-A before -m conntrack --ctstate INVALID -j DROP
-A before -p icmp -j ACCEPT
-A before -j not-local
-A before -d 224.0.0.251/32 -j ACCEPT
-A not-local -m addrtype --dst-type LOCAL -j RETURN
-A not-local -j DROP
-A user -s 192.0.2.99 -j DROP
-A user -p tcp -m multiport --dports 1,2:3 -m comment --comment "-p udp" -j ACCEPT
-A user -p tcp --dport 4 -s 192.0.2.2 -j ACCEPT
-A user -p tcp --dport 5 -j limited
-A user -p udp --dport 6 -j ACCEPT
-A user ! -i wa+ -j ACCEPT
-A limited ! -s 192.0.2.2 -j DROP
-A limited -j ACCEPT
COMMIT
END`,
  'zones, sets and verdict maps': `nft 'table inet filter {
    set office { type ipv4_addr; elements = { 192.0.2.2 }; }
    chain allowed { tcp dport { 1, 2-3 } ct state { new, untracked } counter accept comment "drop others"; }
    chain public { jump allowed; ip saddr @office tcp dport 4-5 accept; udp dport 6 accept; }
    chain input {
      type filter hook input priority 0; policy drop;
      ct state vmap { established : accept, invalid : drop }
      ct status dnat accept
      icmp type echo-request limit rate 5/second accept
      ip6 saddr fe80::/10 accept
      meta nfproto ipv6 accept
      iifname vmap { lo : accept, wan : goto public }
      accept
    }
  }'`,
}

const script = (firewall: string): string => `
import { createServer } from 'node:net'
import { readOpenPorts } from '${sources}/control/exposure/reading.ts'
sh(\`ip netns add far; ip link add wan up type veth peer name eth0 netns far; ip addr add 192.0.2.1/24 dev wan
ip -n far link set eth0 up; for host in 2 3; do ip -n far addr add 192.0.2.$host/24 dev eth0; done
${firewall}\`)
await until(() => sh('ip link show wan').includes('state UP'))
const ports = [1, 2, 3, 4, 5, 6]
for (const port of ports) createServer().listen(port)
const listed = await readOpenPorts('node')
const numbers = (some) => some.map(({ port }) => parseInt(port))
const reached = (host) => ports.filter((port) =>
  sh(\`ip netns exec far socat -u /dev/null TCP:192.0.2.1:\${port},bind=192.0.2.\${host},connect-timeout=0.3 2>&1 || true\`) === '')
answer({
  listed: { stranger: numbers(listed.filter(({ only }) => only.length === 0)), office: numbers(listed) },
  reached: { stranger: reached(3), office: reached(2) },
})`

describe('network / firewall / verdict', () => {
  for (const [name, firewall] of Object.entries(firewalls)) {
    it(`agrees with the kernel about ${name}`, () => {
      const expected = { stranger: [1, 2, 3], office: [1, 2, 3, 4, 5] }
      deepEqual(onOwnMachine(script(firewall)), { listed: expected, reached: expected })
    }).timeout(60_000)
  }

  for (const rules of [
    ['tcp dport @open accept', 'drop'],
    ['tcp dport != @open drop'],
    ['tcp dport vmap @ports', 'drop'],
    ['ip daddr . tcp dport { 192.0.2.1 . 22 } accept', 'drop'],
    ['tcp dport < 1024 accept', 'drop'],
    ['limit rate over 9/second drop'],
    ['ct state new add @rates { ip saddr limit rate 9/second } accept', 'drop'],
  ]) {
    it(`does not call a port closed for ${rules[0]}`, () => {
      const table = readNftTable(`\tchain input {\n${rules.map((rule) => `\t\t${rule}\n`).join('')}\t}\n`)
      const packet = { device: 'eth0', protocol: 'tcp', address: '192.0.2.1', port: 22, isStranger: true }
      deepEqual(mayAdmit(table, 'input', packet), true)
    })
  }
})
