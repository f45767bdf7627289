// The holder with the kernel's own addresses, in a network namespace: what somebody takes away comes back, and this machine's own
// connections do not begin at an address that may move.
import { equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { isIpv6On } from '../../../../node/platform/ipv6.ts'

const zone = join(import.meta.dirname, '../../../../node')
const addresses = isIpv6On() ? ['192.0.2.80', 'fd00::80'] : ['192.0.2.80']

/** `ending` stops the holder. */
const script = (ending: string): string => `
import { execFileSync } from 'node:child_process'
import { AddressHolder } from '${zone}/network/loadbalancer/holder.ts'
import { silentLogger } from '${zone}/base/logger.ts'
import { noMetrics } from '${zone}/base/metrics.ts'
const ip = (...args) => execFileSync('ip', args, { encoding: 'utf8' })
const addresses = ${JSON.stringify(addresses)}
const objects = {
  services: [{ metadata: { name: 'web', namespace: 'default' }, spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: addresses.map((ip) => ({ ip })) } } }],
  nodes: [{ metadata: { name: 'self' }, status: { addresses: [{ type: 'InternalIP', address: '192.0.2.1' }] } }],
}
const cacheOf = (all = []) => ({ list: () => all, get: () => undefined, byIndex: () => all })
const informerOf = ({ resource }) => ({ cache: cacheOf(objects[resource]), addIndex() {}, onChange: () => () => {} })
const informers = { of: informerOf, whenSynced: async () => {} }
const members = []
let tick
const clock = { after: (_, run) => { tick = run; return { cancel() {} } }, bootMs: () => 0 }
const holder = new AddressHolder({ informers, membership: { members: () => members, onChange: () => () => {} }, clock, logger: silentLogger, metrics: noMetrics }, { self: 'self', outside: 'here', families: ['IPv4', 'IPv6'] })
const there = async () => {
  while (!addresses.every((address) => ip('-o', 'addr', 'show', 'dev', 'here').includes(' ' + address + '/'))) {
    tick()
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}
await holder.start()
await there()
for (const address of addresses) ip('addr', 'del', address + (address.includes(':') ? '/128' : '/32'), 'dev', 'here')
await there()
if (addresses.length > 1) console.log(/ src (\\S+)/.exec(ip('-6', 'route', 'get', 'fd00::9'))[1])
${ending}
console.log(addresses.filter((address) => ip('-o', 'addr').includes(address)).length)
`

const shell = `ip link add here type veth peer name there; ip link set there up; ip addr add 192.0.2.1/24 dev here; ip addr add fd00::1/64 dev here nodad 2> /dev/null; ip link set here up
exec "$0" --input-type=module -e "$1"`

function run(ending: string): { readonly stdout: string; readonly stderr: string } {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  return spawnSync('unshare', [...user, '--net', 'sh', '-c', shell, process.execPath, script(ending)], { encoding: 'utf8', timeout: 18_000, killSignal: 'SIGKILL' })
}

describe('network / load balancer / holder', () => {
  it('leaves an address to the next daemon only if no other machine can take it over', () => {
    const leftBeside = (state: string): number => Number(run(`
      objects.nodes.push({ metadata: { name: 'b' }, status: { addresses: [{ type: 'InternalIP', address: '192.0.2.2' }] } })
      members.push({ name: 'b', state: '${state}' })
      await holder.stop(true)`).stdout.split('\n').at(-2))
    equal(leftBeside('dead'), addresses.length)
    equal(leftBeside('alive'), 0)
  })

  it('puts an address back that somebody took away, and begins no connection of its own there', () => {
    const { stdout, stderr } = run('await holder.stop()')
    equal(stdout, addresses.length > 1 ? 'fd00::1\n0\n' : '0\n', stderr)
  })
})
