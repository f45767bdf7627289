// `flush ruleset` on a machine with two Pods, with the real kernel: connections wait for the proxy's tables.
import { deepEqual, equal } from 'node:assert/strict'
import { dnsServerPort } from '../../../../node/objects/services/fixed-addresses.ts'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const machine = `
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { NftDriver } from '${sources}/network/proxy/nft-driver.ts'
sh(\`echo 1 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding
  ip addr add fd00:1::1/64 dev shoal0 nodad; ip route add unreachable 10.96.0.0/16; ip route add unreachable fd00:2::/64
  # Docker sets these, and the bridge's own table would not be needed.
  for each in /proc/sys/net/bridge/bridge-nf-call-ip*; do [ ! -e $each ] || echo 0 > $each; done\`)
for (const n of [2, 3]) sh(\`ip netns add pod\${n}
  ip link add pod\${n} master shoal0 up type veth peer name eth0 netns pod\${n}
  ip netns exec pod\${n} sh -ec 'ip link set eth0 up
    ip addr add 10.244.1.\${n}/24 dev eth0; ip route add default via 10.244.1.1
    ip addr add fd00:1::\${n}/64 dev eth0 nodad; ip route add default via fd00:1::1'\`)
const inPod = (n, ...words) => spawn('ip', ['netns', 'exec', 'pod' + n, ...words])
inPod(3, 'socat', 'TCP6-LISTEN:8080,fork', 'PIPE')
await until(() => sh('ip netns exec pod3 ss -ltn').includes(':8080'))

const driver = new NftDriver([
  { family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo', dnsAddress: '10.96.0.10' },
  { family: 'IPv6', podCidr: 'fd00:1::/64', clusterCidr: 'fd00::/16', outside: 'lo' },
], logger)
const service = (address, backend) =>
  ({ frontend: { address, protocol: 'tcp', port: 80 }, backends: [{ address: backend, port: 8080 }] })
const load = async () => {
  await driver.isIntact()
  await driver.apply([service('10.96.0.3', '10.244.1.3'), service('fd00:2::3', 'fd00:1::3')])
}
await load()

/** Sends a line over its connection. The answer is that line, or "failed". */
const connection = (target, protocol = 'TCP') => {
  const client = inPod(2, 'socat', '-', protocol + ':' + target)
  const lines = createInterface(client.stdout)[Symbol.asyncIterator]()
  return async (line) => {
    client.stdin.write(line + '\\n')
    return (await lines.next()).value ?? 'failed'
  }
}
const targets = ['10.96.0.3:80', '[fd00:2::3]:80', '10.244.1.3:8080']
`

const acrossFlush = `
const open = targets.map((target) => connection(target))
for (const send of open) await send('first')
sh('nft flush ruleset')
let answered = 0
const asked = [...open.map((send) => send('open')), ...targets.map((target) => connection(target)('new'))]
for (const one of asked) void one.then(() => answered++)
const waiting = () => sh('ip netns exec pod2 ss -Htni').match(/ retrans:/g)?.length ?? 0
await until(() => answered + waiting() === asked.length)
const early = answered
await load()
answer({ early, answers: await Promise.all(asked) })`

describe('network / flush guard', function () {
  this.timeout(60_000)

  it('open and new connections wait for the tables, and none passes without them', () => {
    deepEqual(onOwnMachine(machine + acrossFlush), { early: 0, answers: ['open', 'open', 'open', 'new', 'new', 'new'] })
  })

  it("the cluster's DNS answers meanwhile", () => {
    const found = onOwnMachine(`${machine}
      sh('ip addr add 10.96.0.10/32 dev lo')
      spawn('socat', ['UDP-LISTEN:${dnsServerPort},bind=10.96.0.10', 'PIPE'])
      await until(() => sh('ss -lun').includes('10.96.0.10'))
      sh('nft flush ruleset')
      answer(await connection('10.96.0.10:53', 'UDP')('query'))`)
    equal(found, 'query')
  })

  it('ends with the driver, and then Pods reach each other but no Service', () => {
    const found = onOwnMachine(`${machine}
      driver.close()
      await until(() => !sh('nft list tables').includes('flush_guard'))
      sh('nft flush ruleset')
      answer(await Promise.all(targets.map((target) => connection(target)('new'))))`)
    deepEqual(found, ['failed', 'failed', 'new'])
  })

  it('a ruleset that was saved with it can be loaded again', () => {
    const found = onOwnMachine(`${machine}
      const guards = () => sh('nft list tables | grep flush_guard')
      const before = guards()
      sh('(echo flush ruleset; nft list ruleset) > /run/saved; nft -f /run/saved')
      await load()
      answer([guards() === before, await connection(targets[0])('new')])`)
    deepEqual(found, [true, 'new'])
  })

  it("leaves no mark for other programs' rules", () => {
    const found = onOwnMachine(`${machine}
      sh('nft "table inet other { chain last { type filter hook forward priority 9; meta mark != 0 counter; }; }"')
      await connection(targets[2])('new')
      answer(/packets (\\d+)/.exec(sh('nft list table inet other'))[1])`)
    equal(found, '0')
  })
})
