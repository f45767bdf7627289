// Beside other programs' firewalls, with a real nft and iptables and a Pod in a network namespace: the Pod asks for
// names, and reaches nothing else of the machine that they close.
import { deepEqual } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const zone = join(import.meta.dirname, '../../../../node/network')

/** What closes a machine, and how the same program begins anew. */
const firewalls: { readonly [program: string]: string } = {
  'ufw and Docker':
    'iptables -F; iptables -P INPUT DROP; iptables -P FORWARD DROP; iptables -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT',
  'a configuration of nftables':
    'nft add table inet filter; nft delete table inet filter; nft add table inet filter; nft "add chain inet filter input { type filter hook input priority filter; policy drop; }"',
  firewalld:
    'nft add table inet firewalld; nft delete table inet firewalld; nft "table inet firewalld { chain filter_INPUT { type filter hook input priority filter + 10; policy accept; ct state { established, related } accept; iifname lo accept; reject with icmpx admin-prohibited; }; }"',
  'a rule behind a final REJECT':
    'iptables -F; iptables -A INPUT -j REJECT; iptables -A INPUT -p tcp --dport 80 -j ACCEPT',
  'a REJECT that is put first, with a comment': 'iptables -I INPUT -m comment --comment "the rest" -j REJECT',
  'a chain that counts and drops':
    'iptables -F; iptables -X; iptables -N last; iptables -A last; iptables -A last -j DROP; iptables -A INPUT -j last',
  'the older iptables with a DROP that is put first': 'iptables-legacy -I INPUT -j DROP',
  'the older iptables':
    'iptables-legacy -F; iptables-legacy -P FORWARD DROP; iptables-legacy -A INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT; iptables-legacy -A INPUT -j DROP',
}

const machine = `
import { execFileSync } from 'node:child_process'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { NftDriver } from '${zone}/proxy/nft-driver.ts'

const [firewall, pod] = process.argv.slice(1)
const sh = (text, ...before) => execFileSync([...before, 'bash'][0], [...before.slice(1), ...(before.length > 0 ? ['bash'] : []), '-c', text], { encoding: 'utf8' })
const say = (text, port) => sh('echo ' + text + ' > /dev/udp/10.96.0.10/' + port, 'nsenter', '--net=/proc/' + pod + '/ns/net')
const driver = new NftDriver([{ family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo', dnsAddress: '10.96.0.10' }], { warn: console.error, info: () => {} })
await driver.apply([])
const heard = []
const listen = async (port) => {
  const socket = createSocket('udp4').bind(port)
  await once(socket, 'listening')
  socket.on('message', (text) => heard.push(String(text).trim()))
  return socket
}
const names = await listen(7453)
const other = await listen(54)
for (const time of ['first', 'again']) {
  sh(firewall)
  say('closed', 53)
  // On a slow machine it is looked at again before the first look has ended.
  await Promise.all([driver.isIntact(), driver.isIntact()])
  say('elsewhere', 54)
  say(time, 53)
  // Packets arrive in order: what was sent before is lost when this one is there.
  while (!heard.includes(time)) await once(names, 'message')
}
names.close()
other.close()
driver.close()
const rules = sh('nft list ruleset; iptables-legacy -S 2> /dev/null || true').match(/ip daddr 10.96.0.10 counter packets \\d+ bytes \\d+ accept|-i shoal0 -j ACCEPT/g)
process.stdout.write(JSON.stringify([heard, driver.obstacles(), rules.length, sh('iptables-save > /dev/null && echo readable').trim()]))
`

const shell = `ip link set lo up; ip addr add 10.96.0.10/32 dev lo
unshare --net sleep infinity & pod=$!
until [ "$(readlink /proc/$pod/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
ip link add shoal0 type bridge; ip link add pod type veth peer name eth0 netns $pod; ip link set pod master shoal0 up
ip addr add 10.244.1.1/24 dev shoal0; ip link set shoal0 up
there() { nsenter --net=/proc/$pod/ns/net "$@"; }
there ip addr add 10.244.1.9/24 dev eth0; there ip link set eth0 up; there ip route add default via 10.244.1.1
exec "$0" --input-type=module -e "$1" "$2" $pod`

// The kernel shows an ordinary user's machines nothing of the older iptables, and has none of it where it was built so.
const hasOlder =
  spawnSync('unshare', ['--net', 'sh', '-c', 'iptables-legacy -S && cat /proc/net/ip_tables_names']).status === 0

describe('network / firewall', () => {
  for (const [program, closes] of Object.entries(firewalls)) {
    if (program.startsWith('the older iptables') && !hasOlder) continue
    it(`Pods resolve names beside ${program}, also after it has begun anew, and reach nothing else there`, () => {
      const { stdout, stderr } = spawnSync(
        'unshare',
        [
          '--net',
          '--pid',
          '--fork',
          '--kill-child',
          '--mount-proc',
          'bash',
          '-c',
          shell,
          process.execPath,
          machine,
          closes,
        ],
        { encoding: 'utf8', timeout: 18_000, killSignal: 'SIGKILL' },
      )
      deepEqual(JSON.parse(stdout || JSON.stringify(stderr)), [['first', 'again'], [], 1, 'readable'])
    })
  }

  it('asks firewalld itself where nobody else may change its table, once', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-firewall-'))
    // It notes what it is told, and does it: the nft that listens is the owner of the table.
    const command = `#!/bin/sh
echo "$@" >> ${folder}/told
case $3 in *interface*) match=iifname ;; *) match="ip saddr" ;; esac
echo "add rule inet firewalld filter_INPUT_ZONES $match \${3#*=} accept" > ${folder}/owner
until nft list table inet firewalld | grep -q "\${3#*=}"; do sleep 0.05; done
`
    const script = `
import { readFileSync } from 'node:fs'
import { Firewall } from '${zone}/firewall/firewall.ts'
const logged = []
const firewall = new Firewall([{ family: 'IPv4', clusterCidr: '10.244.0.0/16', dnsAddress: '10.96.0.10' }], { warn: (text) => logged.push(text), info: (text) => logged.push(text) })
for (const time of [1, 2]) await firewall.open()
process.stdout.write(JSON.stringify([readFileSync('${folder}/told', 'utf8'), logged.length, firewall.obstacles()]))
`
    const owner = `mkfifo ${folder}/owner; exec 3<> ${folder}/owner; nft --interactive < ${folder}/owner > ${folder}/said 2>&1 &
echo 'add table inet firewalld { flags owner; }; add chain inet firewalld filter_INPUT_ZONES; add chain inet firewalld filter_INPUT { type filter hook input priority 10; policy accept; }; add rule inet firewalld filter_INPUT jump filter_INPUT_ZONES; add rule inet firewalld filter_INPUT reject' > ${folder}/owner
until nft list table inet firewalld 2> /dev/null | grep -q reject; do sleep 0.05; done; exec "$0" --input-type=module -e "$1"`
    try {
      writeFileSync(join(folder, 'firewall-cmd'), command, { mode: 0o755 })
      const { stdout, stderr } = spawnSync(
        'unshare',
        ['--net', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash', '-c', owner, process.execPath, script],
        {
          encoding: 'utf8',
          timeout: 18_000,
          killSignal: 'SIGKILL',
          env: { ...process.env, PATH: `${folder}:${process.env['PATH']}` },
        },
      )
      deepEqual(JSON.parse(stdout || JSON.stringify(stderr)), [
        '--quiet --zone=trusted --add-source=10.244.0.0/16\n--quiet --zone=trusted --change-interface=shoal.in\n',
        1,
        [],
      ])
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
