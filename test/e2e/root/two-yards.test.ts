// Two clusters of `shoal up` on one host: each has its subnet, and neither takes forwarding from the other. Also what a
// flat yard does with a move and with other settings. It turns forwarding off, and so wants a network namespace of its
// own, as the runner gives it.
import { deepEqual, equal, match, notEqual } from 'node:assert/strict'
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { controlRequest } from '../../../node/cli/control-client.ts'
import { claimSubnet, unlinkHost } from '../../../node/cli/machines/host-link.ts'
import { freshHome, run, shoal, TestCluster } from '../../support/clusters/cluster.ts'

const forwardSetting = '/proc/sys/net/ipv4/ip_forward'
const forwards = (): boolean => readFileSync(forwardSetting, 'utf8').trim() === '1'
const small = ['--apart', '--peers', '1']

describe('e2e / two yards', function () {
  this.timeout(180_000)
  const folders: string[] = []
  let flat: TestCluster
  let homes: TestCluster

  function up(...args: readonly string[]): Promise<TestCluster> {
    const home = freshHome()
    folders.push(home)
    return TestCluster.upIn(home, ...small, ...args)
  }

  before(async () => {
    equal((await run('ip', ['route'])).stdout, '', 'a network namespace of its own')
    writeFileSync(forwardSetting, '0')
    ;[flat, homes] = await Promise.all([up('--overlay', 'vxlan'), up('--homes', 'public')])
  })
  after(() => Promise.all(folders.map((home) => shoal(home, 'down', '--purge'))))

  it('those that start at the same moment take different subnets', async () => {
    notEqual(flat.local.config.subnet, homes.local.config.subnet)
    const ids = ['aaaaa1', 'aaaaa2', 'aaaaa3', 'aaaaa4']
    const subnets = await Promise.all(ids.map((id) => claimSubnet(id, undefined, false)))
    await Promise.all(ids.map((id) => unlinkHost(id, flat.home)))
    deepEqual(
      subnets.toSorted((a, b) => a - b),
      [2, 3, 4, 5],
    )
  })

  it('a killed machine does not answer, even while its network namespace still exists', async () => {
    const ping = () => run('ping', ['-c1', '-W1', `10.213.${flat.local.config.subnet}.1`])
    const pids = await flat.local.pids()
    // This keeps the namespace, as do sockets that wait for another killed machine to acknowledge their FIN.
    const namespace = openSync(`/proc/${pids.get('peer-1')?.machinePid}/ns/net`, 'r')
    try {
      equal((await ping()).status, 0)
      await flat.local.killMachine('peer-1')
      equal((await ping()).status, 1)
    } finally {
      closeSync(namespace)
      await flat.local.startMachine('peer-1')
    }
  })

  it('a machine of the flat yard moves, and its daemon is told the new address when it starts again', async () => {
    const address = `10.213.${flat.local.config.subnet}.100`
    equal((await flat.shoal('machine', 'move', 'peer-1')).stdout, `peer-1 is ${address}\n`)
    await flat.must('ping', '-c1', address)
    await flat.local.killMachine('peer-1')
    await flat.local.startMachine('peer-1')
    match(readFileSync(flat.local.machine('peer-1').init, 'utf8'), new RegExp(`'--address' '${address}'`))
    match((await flat.shoal('machine', 'move', 'peer-1', '--to', 'cone')).stderr, /created without --homes/)
  })

  it('a cluster that exists refuses other settings', async () => {
    equal((await flat.shoal('up', ...small)).status, 0)
    await controlRequest(flat.local.machine('peer-1').socket, {
      method: 'POST',
      path: '/init',
      body: { overlay: 'vxlan' },
    })
    match(
      (await flat.shoal('up', ...small, '--overlay', 'wireguard')).stderr,
      /--overlay wireguard: this cluster was created with --overlay vxlan/,
    )
  })

  it('forwarding stays on until the last one is down', async () => {
    for (const [first, last] of [
      [flat, homes],
      [homes, flat],
    ] as const) {
      await first.shoal('down')
      equal(forwards(), true)
      await last.shoal('down')
      equal(forwards(), false)
      // The one that turns it on is the first to go.
      if (first === flat) for (const cluster of [homes, flat]) equal((await cluster.shoal('up', ...small)).status, 0)
    }
    equal((await run('nft', ['list', 'tables'])).stdout, '')
  })

  it('if its subnet was taken meanwhile, a flat cluster says by what, and one with homes takes another', async () => {
    for (const id of ['bbbbb1', 'bbbbb2']) await claimSubnet(id, undefined, false)
    match(
      (await flat.shoal('up', ...small)).stderr,
      /was taken while it was stopped \(.*shoal-bbbbb.*SHOAL_SUBNET_TAKEN/s,
    )
    const again = await TestCluster.upIn(homes.home, ...small)
    equal(again.local.config.subnet, 2)
    await again.inside('peer-1', 'ping', '-c1', '10.213.2.253')
    for (const id of ['bbbbb1', 'bbbbb2']) await unlinkHost(id, flat.home)
  })
})
