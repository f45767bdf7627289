// The guard of a sidecar's tunnel in the real kernel, beside the policy routing of the real wg-quick.
import { equal, match } from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TunnelGuard } from '../../../node/kubelet/docker/sidecars/tunnel-guard.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import {
  inNetworkOf,
  nearAddress,
  newNetwork,
  Provider,
  providerAddress,
  siteAddress,
} from '../../support/docker/vpn.ts'
import { makeContainer, makePod, makeSandbox, makeView, named } from '../../support/kubelet/pod-fixtures.ts'

describe("e2e / root / the guard of a sidecar's tunnel", function () {
  this.timeout(120_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-guard-'))
  const device = `vpn${process.pid}`
  const config = join(folder, `${device}.conf`)
  const clock = new ManualClock()
  const view = makeView({
    pod: makePod({ containers: [named('vpn'), named('app')] }),
    sandboxes: [makeSandbox()],
    addresses: [nearAddress],
    containers: [makeContainer({ name: 'vpn' })],
  })
  let pod: ChildProcess
  let provider: Provider
  let guard: TunnelGuard
  const inside = (script: string): Promise<string> => inNetworkOf(pod.pid, script)
  const ping = (address: string): Promise<string> => inside(`ping -c1 -W10 ${address} 2>&1 || true`)
  const tunnelUp = (): Promise<string> => inside(`wg-quick up ${config} >/dev/null 2>&1`)
  const stateAfter = async (ms: number): Promise<string | undefined> => {
    await guard.look(view)
    clock.advance(ms)
    return (await guard.look(view))?.state
  }

  before(async () => {
    pod = await newNetwork()
    provider = await Provider.start(folder, pod.pid, 'eth0')
    await inside(`ip route add default via ${providerAddress}`)
    await inside('ip address add fd00::2/64 dev eth0 nodad; ip route add default via fd00::1')
    const own = `[Interface]\nPrivateKey = ${readFileSync(join(folder, 'key'), 'utf8')}\nAddress = 198.19.0.2/32\n`
    const peer = `PublicKey = ${provider.publicKey}\nEndpoint = ${providerAddress}:51999\nAllowedIPs = 0.0.0.0/0\n`
    writeFileSync(config, `${own}[Peer]\n${peer}`, { mode: 0o600 })
    const runtime = { sandboxPid: () => Promise.resolve(pod.pid) }
    guard = new TunnelGuard({ clock, runtime, clusterRanges: ['10.96.0.0/16'] })
  })
  afterEach(async () => equal(await provider.packets('wire'), 0))
  after(async () => {
    await inside(`if ip link show ${device}; then ip link delete ${device}; fi`)
    provider?.stop()
    pod?.kill()
    rmSync(folder, { recursive: true, force: true })
  })

  it("leaves a network alone that is not the Pod's", async () => {
    equal((await guard.look({ ...view, addresses: ['198.18.0.3'], containers: [] }))?.state, 'unknown')
    equal(await inside('ip route show 10.96.0.0/16'), '')
  })

  it('changes no route while the tunnel is up, and keeps the cluster beside it', async () => {
    await guard.look({ ...view, containers: [] })
    equal(await stateAfter(5_000), 'absent')
    await tunnelUp()
    equal(await stateAfter(0), 'starting')
    equal(await stateAfter(2_000), 'up')
    match(await ping(siteAddress), /1 received/)
    match(await inside('ip route get 10.96.0.10'), /dev eth0/)
    // As wireguard-go without a mark asks for the way to its peer.
    match(await inside('ip route get 198.18.1.1 oif eth0'), /via 198.18.0.1/)
  })

  it('lets no IPv6 out beside a tunnel for all of IPv4', async () => {
    await ping('-W1 2001:db8::1')
    equal(await inside('ip neighbour show fd00::1'), '')
  })

  it('closes as the device goes, and opens for the next one', async () => {
    await inside(`wg-quick down ${config} 2>&1`)
    match(await ping(siteAddress), /No route to host/)
    equal(await stateAfter(29_000), 'starting')
    await tunnelUp()
    equal(await stateAfter(2_000), 'up')
    match(await ping(siteAddress), /1 received/)
  })

  it('gives up a tunnel that does not come back', async () => {
    await inside(`ip link delete ${device}`)
    match(await ping(siteAddress), /No route to host/)
    match(await ping('127.0.0.1'), /1 received/)
    equal(await stateAfter(30_000), 'lost')
  })
})
