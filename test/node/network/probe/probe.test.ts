// Probes on a real bridge: what they find when packets are lost, and that nothing of them stays.
import { deepEqual, equal } from 'node:assert/strict'
import { probeAddress } from '../../../../node/network/probe/plan.ts'
import { onOwnMachine, sources } from '../../../support/network/own-machine.ts'

const prepared = `
import { startProbe } from '${sources}/network/probe/probe.ts'
const service = { name: 'api.test', address: '10.244.1.1', port: 443 }
const options = { podCidr: '10.244.1.0/24', mtu: 1420, ipamDirectory: '/run/ipam', avoided: [], dnsAddress: '10.244.1.1', service }
`

describe('network / probe', function () {
  this.timeout(60_000)

  it('tells a path that works from one that loses large packets, and from none', () => {
    const found = onOwnMachine(`${prepared}
      const probes = await Promise.all([1, 2, 3].map(() => startProbe(options)))
      const [own, good, narrow] = probes
      sh("nft 'table bridge t { chain c { type filter hook forward priority 0; ip daddr " + narrow.address + " ip length > 1400 drop; }; }'")
      const result = await own.run([good.address, narrow.address, '10.244.1.7'], 5)
      answer([result, await Promise.all(probes.map((probe) => probe.stop())), sh('ip link show type veth')])`)
    deepEqual(found, [{ dns: false, service: false, targets: ['large', 'small', 'none'] }, [true, true, true], ''])
  })

  it('leaves no device and no file if its daemon is killed', () => {
    const daemon = `${prepared} console.log((await startProbe(options)).address); process.kill(process.pid, 'SIGKILL')`
    const found = onOwnMachine(`
      import { spawnSync } from 'node:child_process'
      const { stdout } = spawnSync(process.execPath, ['--input-type=module'], { input: ${JSON.stringify(daemon)} })
      await until(() => sh('ip link show type veth') === '')
      answer([String(stdout), sh('find /run -type f ! -path "/run/mount/*"')])`)
    deepEqual(found, ['10.244.1.128\n', ''])
  })

  it('takes a free address far from the next Pod, or none', () => {
    equal(probeAddress('10.244.1.0/24', new Set(), '10.244.1.200'), '10.244.1.74')
    equal(probeAddress('10.244.1.0/24', new Set(['10.244.1.74']), '10.244.1.200'), '10.244.1.75')
    equal(probeAddress('10.244.1.0/27', new Set(), ''), undefined)
  })
})
